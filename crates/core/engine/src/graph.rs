//! Rooms that several servers share: placing events in a room's graph, and reading it for other servers. Changes are
//! decided on a snapshot of the store, and take turns with the room's task.

mod arrival;
mod early;
mod entry;
mod entry_parts;
mod erasures;
mod handle;
mod history;
mod holes;
mod placement;
mod purged;
mod room_graph;
mod server_view;
mod state;

pub use arrival::{Arrival, ReportedState, Verdict};
pub use handle::GraphHandle;
pub use history::Backfill;
pub use holes::HoleBudget;
pub use server_view::{ServerView, StateResponse};
pub(crate) use state::distances_from_current;
