//! Layer 4: what operators see without Prometheus. Each node keeps a short history of its own metrics, from which the
//! figures of the page *Operation* and the plan of disk space follow. The module `support` decides what a support bundle
//! can contain. See `docs/decisions/0082-nodes-keep-a-history-of-their-metrics.md`.

mod api;
pub mod checks;
pub mod cli;
pub mod doctor;
mod exposition;
mod figures;
pub mod health;
mod history;
mod metrics;
pub mod monitor;
mod overload;
mod plan;
mod reading;
pub mod support;

use alphorn_model::DAY_MS;
pub use api::{HistorySource, routes};
pub use history::{Histories, History, SAMPLE_INTERVAL};
pub use plan::{Outlook, StoragePlan, plan};
pub use reading::{Reading, Storage};

const HOUR_MS: u64 = 3_600_000;
