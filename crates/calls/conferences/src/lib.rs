//! Layer 4: telephones in meetings. `docs/calls/call-a-phone.md` describes what users see.
//!
//! The log lists each telephone with its state, and with the process that has its call (`ledger`). Requests on any node only
//! change that list. The node that sends alerts dials the telephones that have no living process (`dispatcher`), which covers
//! both new calls and those of a node that has died. Each call is a task (`line`), which ends when the log says so.

mod alerts;
mod api;
mod dial_in;
mod dial_out;
mod dispatcher;
mod doctor;
mod exchange;
mod handle;
mod ledger;
mod line;
mod metrics;
mod peers;
mod pin_budget;
mod queries;
mod service;
mod silent_calls;
pub mod start;
mod tables;
mod texts;

pub use api::routes;
pub use service::Conferences;
pub use tables::ConferenceTables;
