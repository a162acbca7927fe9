//! Layer 4: the journal of archived rooms. It copies their events, receipts and files to a target that is written once.
//! `docs/records/start-the-room-journal.md` describes what operators see, and decision 0087 the design. The emergency
//! journal of alerts is unrelated.

mod alarm;
mod api;
pub mod cli;
mod error;
mod leader;
mod metrics;
mod objects;
mod plan;
mod queries;
mod service;
mod session;
mod source;
pub mod start;
mod status;
mod verify;

pub use alarm::Alarm;
use alphorn_model::DAY_MS;
pub use api::routes;
pub use error::JournalError;
pub use plan::PlanRequest;
pub use service::Journal;
pub use status::{PlanSummary, Status};
pub use verify::{Verification, verify};

/// Clocks that differ by more than this are not just inexact: one of them is wrong.
const CLOCK_ERROR_MS: alphorn_model::TimestampMs = 3_600_000;
