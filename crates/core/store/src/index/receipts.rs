//! Read receipts. Specification: Client-Server API, "Receipts".

use alphorn_model::{EventId, Position, RoomId, Seq};

use super::{Write, outgoing};
use crate::{Reader, Result, markers::Kind, query_cache::QueryKey};

/// A read receipt.
#[derive(Debug, Clone)]
pub struct StoredReceipt {
    /// The user.
    pub user: String,
    /// `m.read` or `m.read.private`.
    pub kind: String,
    /// `main`, the id of a thread's root event, or empty for an unthreaded receipt.
    pub thread: String,
    /// The last read event.
    pub event_id: String,
    /// The position of that event.
    pub position: Position,
    /// When it was read, in milliseconds since the Unix epoch.
    pub ts: u64,
    /// The record that moved the receipt.
    pub seq: Seq,
}

const COLUMNS: &str = "user, kind, thread, event_id, pos, ts, seq";

fn row(row: &rusqlite::Row<'_>) -> rusqlite::Result<StoredReceipt> {
    Ok(StoredReceipt {
        user: row.get(0)?,
        kind: row.get(1)?,
        thread: row.get(2)?,
        event_id: row.get(3)?,
        position: Position(row.get(4)?),
        ts: row.get(5)?,
        seq: row.get(6)?,
    })
}

impl Reader<'_> {
    /// Returns a user's receipts in a room.
    pub fn receipts_of(&self, room: i64, user: &str) -> Result<Vec<StoredReceipt>> {
        let query = || {
            self.all(
                &format!("SELECT {COLUMNS} FROM receipts WHERE room = ?1 AND user = ?2"),
                (room, user),
                row,
            )
        };
        Ok(self
            .cached(QueryKey::new("receipts", room, user, ""), &[Kind::OwnReceipts.of_user(user)], query)?
            .to_vec())
    }

    /// Returns true if no receipt of a room moved after a record. It can also return false without a change.
    pub fn are_receipts_unchanged(&self, room: i64, after: Seq) -> Result<bool> {
        self.is_unchanged(Kind::Receipts.of_room(room), after)
    }

    /// Returns a record after which no receipt of a room has moved.
    pub fn last_receipt_change(&self, room: i64) -> Result<Seq> {
        self.last_change(Kind::Receipts.of_room(room))
    }

    /// Returns at most `limit` receipts of a room that moved in `(after, up_to]`, newest first.
    pub fn receipt_changes(
        &self,
        room: i64,
        after: Seq,
        up_to: Seq,
        limit: usize,
    ) -> Result<Vec<StoredReceipt>> {
        if self.are_receipts_unchanged(room, after)? {
            return Ok(Vec::new());
        }
        self.all(
            &format!(
                "SELECT {COLUMNS} FROM receipts INDEXED BY receipts_by_seq WHERE room = ?1 AND seq > ?2 AND seq <= ?3 \
                 ORDER BY seq DESC LIMIT ?4"
            ),
            (room, after, up_to, limit),
            row,
        )
    }
}

/// Moves a receipt forwards. Specification: "Receipts", server behaviour.
pub(super) fn set(
    write: &Write<'_>,
    room: &RoomId,
    kind: &str,
    thread: Option<&str>,
    event: &EventId,
    ts: u64,
) -> Result<()> {
    let Some((nid, pos)) = write.reader().event_position(event.as_str())? else { return Ok(()) };
    if write.reader().room(room.as_str())?.is_none_or(|row| row.nid != nid) {
        return Ok(());
    }
    let moved = write.run(
        "INSERT INTO receipts VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8) ON CONFLICT (room, user, kind, thread) \
         DO UPDATE SET event_id = excluded.event_id, pos = excluded.pos, ts = excluded.ts, seq = excluded.seq \
         WHERE excluded.pos >= pos",
        (nid, write.subject, kind, thread.unwrap_or(""), event.as_str(), pos.0, ts, write.seq),
    )?;
    if moved > 0 && kind == "m.read" {
        outgoing::add_receipt(write, nid, thread.unwrap_or(""))?;
    }
    crate::table_set::each(|set| set.note_activity(write, nid, write.subject, Some(pos)))
}
