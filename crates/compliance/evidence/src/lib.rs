//! Layer 4: evidence for auditors, the security log, access reviews and deadlines of incidents. `docs/reference/evidence.md`
//! describes what people see, and decision 0090 the design.
//!
//! The *recorder* runs in `alphorn watch` on another machine. Everything else runs in the server.

mod access_review;
mod api;
mod availability;
pub mod cli;
pub mod config;
mod deadlines;
mod probes;
mod quarter;
mod queries;
mod report;
mod security_log;
mod service;
pub mod start;
mod tables;

pub use api::routes;
pub use probes::{Probe, ProbeResult, Recorder, RecorderSettings};
pub use quarter::Quarter;
pub use report::{Format, Framework};
pub use security_log::{Collector, Forwarder, record_failures, run_failures};
pub use service::{Evidence, Host, IncidentAccess, Principal};
pub use tables::EvidenceTables;
