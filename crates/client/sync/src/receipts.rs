//! Read receipts. Specification: Client-Server API, "Receipts".

use alphorn_engine::gathers_changes;
use alphorn_model::Seq;
use alphorn_store::{StoreError, StoredReceipt};
use serde_json::{json, value::RawValue};

use crate::{
    context::{ReadResult, SyncContext},
    receipt_feeds::Receipt,
};

/// The maximum number of receipts of a room that is new to a client, the newest first. The user's own are added.
const FIRST_RECEIPTS_MAX: usize = 500;

/// The same for changes. It is more than a node accepts while it gathers them.
const RECEIPTS_MAX: usize = 50_000;

impl SyncContext<'_> {
    /// Returns `m.receipt` with the receipts of a room that changed after a record.
    pub(crate) fn receipts_after(&self, room: i64, after: Seq) -> ReadResult<Option<Box<RawValue>>> {
        let up_to = self.reader.last_receipt_change(room)?;
        if up_to <= after {
            return Ok(None);
        }
        let limit = if after == 0 { FIRST_RECEIPTS_MAX } else { RECEIPTS_MAX };
        let read = |after| -> ReadResult<Vec<Receipt>> {
            Ok(self
                .reader
                .receipt_changes(room, after, up_to, limit)?
                .into_iter()
                .map(Receipt::new)
                .collect())
        };

        let is_shared =
            after > 0 && self.reader.room_by_nid(room)?.is_some_and(|row| gathers_changes(row.joined));
        let Some(feeds) = self.attempt.feeds.filter(|_| is_shared) else {
            let mut receipts = read(after)?;
            // After an absence, the user's receipts are among the oldest. A client needs them to tell what is unread.
            if receipts.len() == limit {
                let own = self.reader.receipts_of(room, self.user.as_str())?;
                receipts.extend(own.into_iter().map(Receipt::new));
            }
            return self.receipt_event(receipts.iter());
        };
        let feed = feeds.receipts.of_room(room);
        self.receipt_event(feed.changes(after, up_to, read)?.newest_first())
    }

    /// Returns `m.receipt` with these receipts, or `None` if none is visible to the user. Private receipts are visible only
    /// to their owner, and those of ignored users are not visible.
    pub(crate) fn receipt_event<'r>(
        &self,
        newest_first: impl Iterator<Item = &'r Receipt>,
    ) -> ReadResult<Option<Box<RawValue>>> {
        let ignored = self.view.ignored()?;
        let is_visible = |receipt: &&Receipt| {
            (!receipt.is_private || receipt.stored.user == self.user.as_str())
                && !ignored.contains(&receipt.stored.user)
        };
        let mut receipts: Vec<_> = newest_first.filter(is_visible).collect();
        if receipts.is_empty() {
            return Ok(None);
        }

        // An event has one receipt of each type and user: the unthreaded one, or else the newest. Specification: MSC4102.
        receipts.sort_by_key(|receipt| (receipt.place(), !receipt.stored.thread.is_empty()));
        receipts.dedup_by_key(|receipt| receipt.place());

        let event = RawValue::from_string(to_json(&receipts));
        Ok(Some(event.map_err(|error| StoreError::Inconsistent(error.to_string()))?))
    }
}

/// Writes `m.receipt` with at least one receipt. They are sorted by their place.
fn to_json(receipts: &[&Receipt]) -> String {
    let mut text = String::from(r#"{"type":"m.receipt","content":{"#);
    let mut previous: Option<&Receipt> = None;
    for receipt in receipts {
        let StoredReceipt { event_id, kind, position, .. } = &receipt.stored;
        match previous.replace(receipt) {
            Some(last) if last.stored.position == *position && last.is_private == receipt.is_private => {
                text.push(',');
            }
            Some(last) if last.stored.position == *position => {
                text.extend(["},", &json!(kind).to_string(), ":{"]);
            }
            last => {
                text.extend(last.map(|_| "}},"));
                text.extend([&json!(event_id).to_string(), ":{", &json!(kind).to_string(), ":{"]);
            }
        }
        text.push_str(&receipt.json);
    }
    text + "}}}}"
}
