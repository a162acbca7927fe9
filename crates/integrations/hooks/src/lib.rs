//! Layer 4: webhooks of rooms, slash commands and bots. Each hook writes as a member of its own, which has no account.
//! `docs/integrations/index.md` describes what users see.

mod api;
mod bots;
mod commands;
pub mod config;
mod groups;
mod incoming;
mod listing;
mod membership;
mod outgoing;
mod service;
mod setup;
pub mod start;

pub use api::routes;
pub use commands::typed::run_typed_commands;
pub use outgoing::run_outgoing;
pub use service::{Creators, Hooks, Settings};
