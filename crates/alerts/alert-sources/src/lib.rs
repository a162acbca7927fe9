//! Layer 4: alerts from and to other systems: sources, incoming mail, CAP, webhooks and the watcher.

mod api;
pub mod arguments;
mod call_list;
pub mod cap;
pub mod cli;
pub mod control;
mod doctor;
mod mail_intake;
mod mail_port;
mod queries;
pub mod sources;
pub mod start;
mod texts;
mod watcher;
pub mod webhooks;

pub use sources::intake::check_watcher;
pub use watcher::{CheckResult, OnCheck, WatchSettings, WatchState, Watcher};
