//! Layer 4: continuous encrypted backups, restores to a point in time, and their rehearsal.
//! `docs/operate/start-backups.md` describes what operators see, and decision 0080 the format.
//!
//! The modules `seal` and `segment` sign and encrypt records, and know nothing of backups.

mod alarm;
mod api;
mod archive;
pub mod cli;
pub mod doctor;
mod erasures;
mod error;
mod file_order;
mod file_restore;
mod first_plan;
mod follower;
mod hash;
mod history;
mod inspection;
mod keys;
mod leader;
mod metrics;
mod names;
mod own_rehearsal;
mod plan;
mod rehearsal;
mod report;
mod seal;
mod segment;
mod service;
mod snapshot;
pub mod start;
mod state;
mod status;
mod target;
mod time;

pub use alarm::Alarm;
pub use api::routes;
pub use archive::{Archive, Period, RestoredFiles, RestoredLog};
pub use error::BackupError;
pub use history::{has_plan, has_proven_restore, lacks_recent_rehearsal, restore_action};
pub use keys::{KeyFile, NewKeys};
pub use plan::{PlanRequest, check_canary};
pub use rehearsal::{Rehearsal, report_lost_key};
pub use report::Report;
pub use segment::{IdentityFiles, Segment};
pub use service::{Backups, Host};
pub use status::{PlanSummary, Status};
pub use target::Target;
