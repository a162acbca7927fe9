//! Layer 3: several nodes that act as one server. The nodes share the log; this package is for everything else that they
//! exchange over NATS: their status, snapshots of their stores, uploaded files, typing, presence and the state of sliding
//! sync connections.

mod bootstrap;
mod catch_up;
mod ephemeral;
mod fencing;
mod machines;
mod maintenance;
mod manager;
mod media;
mod members;
mod monitoring;
mod number_claim;
mod self_repair;
mod sliding_sync;
mod snapshot;
mod trim;

pub use bootstrap::{BootstrapError, StoreBootstrap, watch_quarantine, write_marker};
pub use catch_up::{CatchUpError, catch_up};
pub use ephemeral::replicate_ephemeral;
pub use fencing::reject_when_fenced;
pub use machines::{AddMachineError, MACHINES, Machine, Machines, Stage, Step};
pub use maintenance::{DRILL_HOLDER, Maintenance, Obstacle, Turn};
pub use manager::Manager;
pub use media::{FileSpace, SharedMedia, file_share_of};
pub use members::{CallContact, CallLoad, Members, NodeRelease, NodeStatus, PendingRestart, StandbyStatus};
pub use monitoring::{ReplicaCount, count_replicas, exchange_measurements, incomplete_streams};
pub use self_repair::repair_when_damaged;
pub use sliding_sync::{ReplicatedConnections, replicate_connections};
pub use snapshot::{SnapshotError, serve_snapshots};
pub use trim::{Trimmer, report_positions};
