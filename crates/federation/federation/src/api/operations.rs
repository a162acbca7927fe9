//! What the API needs from the packages that send transactions and share rooms.

use alphorn_engine::Engine;
use alphorn_model::{
    Aggregate, Fact, OwnedRoomId, Refusal, ServerName, TimestampMs,
    fact::{Actor, AdministrationFact},
};
use futures_util::future::BoxFuture;
use schemars::JsonSchema;
use serde::Serialize;

/// The events that wait for a site.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub struct Backlog {
    /// Their number. Large backlogs are not counted to the end.
    pub events: u64,
    /// The time of the oldest one.
    pub oldest_at: Option<TimestampMs>,
}

/// A room that was not the same here and at a site.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Difference {
    /// The room.
    pub room_id: String,
    /// When the difference was found.
    pub found_at: TimestampMs,
    /// The number of events that this server lacked.
    pub missing_events: u64,
    /// Whether the room is the same now.
    pub is_repaired: bool,
}

/// The state of transactions and shared rooms.
pub trait Operations: Send + Sync {
    /// Returns what waits for a site.
    fn backlog<'a>(&'a self, site: &'a ServerName) -> BoxFuture<'a, Result<Backlog, Refusal>>;

    /// Returns the latest differences between this server and a site.
    fn differences(&self, site: &ServerName) -> Vec<Difference>;

    /// Resolves the state of a room again, and returns the number of entries that changed.
    fn repair<'a>(&'a self, room: &'a OwnedRoomId) -> BoxFuture<'a, Result<usize, Refusal>>;
}

/// Repairs a room for an administrator, and writes that to the audit log.
///
/// # Errors
/// The refusal of the repair, or that nothing can be written now.
pub async fn repair_room(
    engine: &Engine,
    operations: &dyn Operations,
    actor: Actor,
    room: &OwnedRoomId,
) -> Result<usize, Refusal> {
    let mut action = engine.admin(actor).action("rooms.repair").on_target(room.as_str());
    let outcome = operations.repair(room).await;
    match &outcome {
        Ok(changed) => action = action.with("changed", *changed),
        Err(refusal) => action.refused = Some(refusal.code.as_str().to_owned()),
    }
    engine
        .append_facts(Aggregate::Server, vec![Fact::Administration(AdministrationFact::Acted(action))])
        .await?;
    outcome
}
