//! Changes of unread counts in rooms without new events.

use alphorn_model::{Position, Seq};

use crate::context::{ReadResult, SyncContext};

impl SyncContext<'_> {
    /// Returns true if the user's own receipts in a room changed after a record. Reading on another device changes the
    /// unread counts, even if the receipt itself is not part of the response.
    pub(crate) fn own_receipt_changed(&self, room: i64, after: Seq) -> ReadResult<bool> {
        if self.reader.are_receipts_unchanged(room, after)? {
            return Ok(false);
        }
        Ok(self.reader.receipts_of(room, self.user.as_str())?.iter().any(|receipt| receipt.seq > after))
    }

    /// Returns true if the user changed push rules or ignored users after a record, and has unread events in a room.
    pub(crate) fn push_preferences_changed(
        &self,
        room: i64,
        joined_since: Position,
        after: Seq,
    ) -> ReadResult<bool> {
        if self.view.preferences_seq()? <= after {
            return Ok(false);
        }
        let receipts = self.reader.receipts_of(room, self.user.as_str())?;
        let read_up_to = receipts
            .iter()
            .filter(|receipt| receipt.thread.is_empty())
            .map(|receipt| receipt.position)
            .max()
            .unwrap_or_default();
        Ok(self.reader.timeline_has(room, read_up_to.max(joined_since), Position::END)?)
    }
}
