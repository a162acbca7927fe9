//! Tells devices and other sites of erased events, with a redaction for each (`docs/decisions/0175`). The store knows which are
//! left, so any node can continue after a crash.

use alphorn_engine::Engine;
use alphorn_model::{Refusal, RoomId};

/// Most redactions of one record. Other events of the room wait for at most that many.
const REDACTIONS_PER_STEP_MAX: usize = 50;

/// Most redactions of one round.
const REDACTIONS_PER_ROUND_MAX: usize = 500;

/// A step counts as at least this many redactions, because each costs a commit and a sync for every member.
const STEP_COST_MIN: usize = 10;

/// Visits the rooms in turns, so that a large one or one that fails does not keep the others waiting.
#[derive(Default)]
pub(crate) struct Announcer {
    /// The numeric id of the room of the last step.
    last_room: i64,
}

impl Announcer {
    /// Announces some erased events. Returns true if there may be more.
    pub(crate) async fn round(&mut self, engine: &Engine) -> Result<bool, Refusal> {
        let (mut cost, mut failure) = (0, None);
        while cost < REDACTIONS_PER_ROUND_MAX {
            let after = self.last_room;
            let next = engine.read(move |reader| {
                Ok(reader.next_unannounced_room(after)?.or(reader.next_unannounced_room(0)?))
            });
            let Some((nid, room)) = next.await? else { return Ok(false) };
            self.last_room = nid;

            let room = RoomId::parse(room).map_err(|error| Refusal::caused_by(&error))?;
            let step = engine.graph(&room).announce_erasures(REDACTIONS_PER_STEP_MAX).await;
            cost += step.as_ref().map_or(0, |count| *count).max(STEP_COST_MIN);
            failure = step.err().or(failure);
        }
        failure.map_or(Ok(true), Err)
    }
}
