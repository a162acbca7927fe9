//! Takes the steps of purges of history (`docs/decisions/0092`).

use alphorn_model::{Aggregate, Fact, Position, Refusal, TimestampMs, fact::RoomFact};
use alphorn_store::{HistoryPurge, HistoryRow, Reader, server_of};

use super::{DeleteBlob, EVENTS_PER_STEP_MAX, ROOMS_PER_READ_MAX, STEPS_PER_ROOM_MAX};
use crate::{Engine, ReadError, view::EventHead};

/// Rows of the timeline that one step examines. It reads the events of only some of them.
const ROWS_PER_STEP_MAX: usize = 1_000;

/// Decides the next step of a purge.
#[derive(Clone)]
struct Planner {
    purge: HistoryPurge,
    server: String,
    now: TimestampMs,
}

/// One step of a purge.
struct Step {
    room: String,
    /// The last position that it examines.
    up_to: Position,
    /// The messages that it removes.
    messages: Vec<Position>,
    /// The position up to which the room's messages have expired.
    expired: Position,
    is_last: bool,
    is_protected: bool,
}

impl Planner {
    fn step(&self, reader: &Reader<'_>) -> Result<Step, ReadError> {
        let purge = &self.purge;
        let room = reader.room_by_nid(purge.room)?.ok_or_else(|| Refusal::internal())?;
        // The store lets the purge of a protected room fail.
        let is_protected = reader.is_history_protected(&room, self.now)?;
        let rows = match is_protected {
            true => Vec::new(),
            false => reader.history_rows(room.nid, purge.done, purge.up_to, ROWS_PER_STEP_MAX)?,
        };
        let mut step = Step {
            room: room.room_id,
            up_to: purge.done,
            messages: Vec::new(),
            expired: room.expired,
            is_last: rows.len() < ROWS_PER_STEP_MAX && !is_protected,
            is_protected,
        };
        let mut examined = 0;
        for row in rows {
            let is_too_recent = purge.until_ms.is_some_and(|until| row.time > until);
            if is_too_recent || examined == EVENTS_PER_STEP_MAX {
                step.is_last = is_too_recent;
                break;
            }
            step.up_to = row.position;
            if !row.is_state && (purge.is_permanent || row.is_intact) {
                examined += 1;
                if purge.is_permanent || self.is_from_elsewhere(reader, &row)? {
                    step.messages.push(row.position);
                }
            }
        }
        Ok(step)
    }

    /// Returns true for a message of another server. Redactions stay, because clients need them.
    fn is_from_elsewhere(&self, reader: &Reader<'_>, row: &HistoryRow) -> Result<bool, ReadError> {
        reader.require_intact_messages();
        let Some(event) = reader.event_of_graph(&row.event_id)? else { return Ok(false) };
        let head = EventHead::parse(&event)?;
        Ok(server_of(&head.sender) != self.server && head.event_type != "m.room.redaction")
    }

    /// Returns the facts of a step. A permanent purge lets messages expire, as far as expiry reaches them.
    fn facts(&self, step: &Step) -> Vec<Fact> {
        let (up_to, is_last) = (step.up_to, step.is_last);
        let expires = |position: Position| self.purge.is_permanent && position > step.expired;
        let positions = step.messages.iter().copied().filter(|position| !expires(*position)).collect();
        let purged = RoomFact::HistoryPurged { id: self.purge.id.clone(), up_to, positions, is_last };
        let expired = expires(up_to).then_some(RoomFact::Expired { up_to, state: false });
        std::iter::once(purged).chain(expired).map(Fact::Room).collect()
    }
}

impl Engine {
    /// Takes some steps of each purge. Returns true if there were any.
    pub(super) async fn continue_history_purges(&self, delete_blob: &DeleteBlob) -> Result<bool, Refusal> {
        let purges = self.read(|reader| Ok(reader.active_history_purges(0, ROOMS_PER_READ_MAX)?)).await?;
        let (more, mut failure) = (!purges.is_empty(), None);
        for purge in purges {
            // One room must not stop the others.
            failure = self.continue_history_purge(purge, delete_blob).await.err().or(failure);
        }
        failure.map_or(Ok(more), Err)
    }

    async fn continue_history_purge(
        &self,
        mut purge: HistoryPurge,
        delete_blob: &DeleteBlob,
    ) -> Result<(), Refusal> {
        for number in 1..=STEPS_PER_ROOM_MAX {
            let planner =
                Planner { purge: purge.clone(), server: self.server_name().to_string(), now: self.now_ms() };
            let first = planner.clone();
            let read = self.read(move |reader| {
                let (step, mut uses) = (first.step(reader)?, Vec::new());
                for position in &step.messages {
                    uses.extend(reader.media_used_at(*position)?.into_iter().map(|media| (media, *position)));
                }
                Ok((step, uses))
            });
            let (mut step, uses) = read.await?;
            // A step that removes nothing needs a record only now and then. Expiry also removes what is in no timeline.
            let ends = step.is_last || step.is_protected;
            if purge.is_permanent || ends || !step.messages.is_empty() || number == STEPS_PER_ROOM_MAX {
                // Files come first: after an interruption, the events still lead to them.
                self.remove_files(uses, (purge.room, step.up_to, false), delete_blob).await?;
                let decided = self.decide(Aggregate::Room(step.room), move |reader| {
                    let step = planner.step(reader)?;
                    Ok((planner.facts(&step), step))
                });
                step = decided.await?;
            }
            if step.is_last || step.is_protected {
                tracing::info!(room = %step.room, "the purge of a room's history has ended");
                break;
            }
            purge.done = step.up_to;
        }
        Ok(())
    }
}
