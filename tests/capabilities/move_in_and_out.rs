//! An organisation imports its people and history from another system, and exports them again.

mod commands;
mod from_alphorn;
mod from_slack_and_mattermost;
mod from_synapse;
