//! Layer 4: self-drills. A production cluster drains or kills one of its own machines, and a watcher on another machine
//! measures what clients notice. `docs/operate/failover-drills.md` describes what operators see, and decision 0086 the design.
//!
//! The *coordinator* runs on one node, and announces, checks and publishes. The *executor* runs on every node, and injects
//! the fault into its own machine. The *judge* runs in `alphorn watch`. Each step is a record of the log.

mod api;
pub mod cli;
mod conditions;
mod coordinator;
mod drill;
mod executor;
mod host;
mod judge;
mod plan;
mod protocol;
mod service;
mod sites;
mod situation;
pub mod start;
mod state;
mod status;
mod texts;

pub use api::routes;
pub use conditions::{ClusterView, Condition, NodeView, StandbyView, Unmet};
pub use drill::{DrillResult, Outcome, SiteChange, Stage};
pub use host::{Host, Machine};
pub use judge::{Judge, JudgeSettings};
pub use plan::{Kind, LIMIT_MS_MAX, Plan, PlanChange, Slot};
pub use service::Drills;
pub use sites::SiteStatus;
pub use status::{CurrentDrill, KindStatus, NextDrill, Readiness, Status};
pub use texts::result_sentence;
