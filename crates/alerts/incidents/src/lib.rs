//! Layer 4: incidents, with their API, commands and follower.

mod api;
pub mod arguments;
mod by_server;
pub mod cli;
pub mod control;
pub mod incidents;
mod meetings;
mod queries;
pub mod start;
mod texts;

pub use by_server::open_incident;
