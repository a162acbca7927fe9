//! What consecutive events of one record share. Statements about their room run once instead of once for each event, and result
//! in the same tables.

use alphorn_model::{TimestampMs, fact::EventFact};
use rusqlite::Connection;

use super::{Write, retention, timeline::Head, transactions};
use crate::Result;

/// The state between consecutive events of a record. [`EventSequence::finish`] must precede every other fact.
#[derive(Default)]
pub(super) struct EventSequence {
    /// The change of the forward extremities that is not written yet.
    extremity: Option<NewExtremity>,
    /// Whether the room has a message that can expire.
    has_message: bool,
    /// A time at which no transaction is old enough to be deleted.
    transactions_checked_at: Option<TimestampMs>,
    /// Whether the room is known to have no other server. A change of its state must reset this.
    pub(super) is_local: bool,
}

/// The last event of a chain, and the forward extremities that the chain replaces.
struct NewExtremity {
    nid: i64,
    replaced: Vec<String>,
    event_id: String,
    depth: u64,
}

impl EventSequence {
    /// Writes what was deferred, and starts a new sequence.
    pub(super) fn finish(&mut self, connection: &Connection) -> Result<()> {
        std::mem::take(self).extremity.map_or(Ok(()), |extremity| extremity.write(connection))
    }

    /// Records that the room has a message that can expire.
    pub(super) fn add_message(&mut self, write: &Write<'_>, nid: i64) -> Result<()> {
        if !std::mem::replace(&mut self.has_message, true) {
            retention::message_added(write, nid)?;
        }
        Ok(())
    }

    /// Deletes a few old transactions.
    pub(super) fn delete_old_transactions(&mut self, write: &Write<'_>) -> Result<()> {
        if self.transactions_checked_at != Some(write.time) {
            self.transactions_checked_at = (!transactions::delete_old(write)?).then_some(write.time);
        }
        Ok(())
    }

    /// Replaces the previous events by the new one as forward extremity.
    pub(super) fn move_extremities(
        &mut self,
        write: &Write<'_>,
        nid: i64,
        fact: &EventFact,
        head: &Head<'_>,
    ) -> Result<()> {
        // An imported history can have gaps, each of which would leave an extremity.
        if fact.original_time.is_some() {
            self.extremity = None;
            write.run("DELETE FROM extremities WHERE room = ?1", [nid])?;
        }
        let mut replaced = head.previous();
        replaced.extend(fact.graph.iter().flat_map(|graph| &graph.superseded).map(ToString::to_string));
        match self.extremity.take() {
            Some(last) if replaced == [last.event_id.as_str()] => replaced = last.replaced,
            Some(last) => last.write(write.connection)?,
            None => {}
        }
        let event_id = fact.event_id.as_str().to_owned();
        self.extremity = Some(NewExtremity { nid, replaced, event_id, depth: head.depth });
        Ok(())
    }
}

impl NewExtremity {
    fn write(&self, connection: &Connection) -> Result<()> {
        let Self { nid, replaced, event_id, depth } = self;
        // Usually the chain follows the only extremity, and one statement is enough.
        if let [previous] = &replaced[..] {
            let sql = "UPDATE OR REPLACE extremities SET event_id = ?3, depth = ?4 WHERE room = ?1 AND event_id = ?2";
            if connection.prepare_cached(sql)?.execute((nid, previous, event_id, depth))? > 0 {
                return Ok(());
            }
        }
        for previous in replaced {
            let sql = "DELETE FROM extremities WHERE room = ?1 AND event_id = ?2";
            connection.prepare_cached(sql)?.execute((nid, previous))?;
        }
        let sql = "INSERT OR REPLACE INTO extremities VALUES (?1, ?2, ?3)";
        connection.prepare_cached(sql)?.execute((nid, event_id, depth))?;
        Ok(())
    }
}
