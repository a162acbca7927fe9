//! The format of Slack's exports: `users.json`, lists of channels, and a file for each channel and day.

mod export;
mod import;

pub use export::export;
pub use import::import;
