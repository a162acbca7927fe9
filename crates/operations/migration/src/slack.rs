//! The format of Slack's exports: `users.json`, lists of channels, and a file for each channel and day.

mod content;
mod export;
mod import;
mod layout;
mod messages;

pub use export::export;
pub use import::import;
