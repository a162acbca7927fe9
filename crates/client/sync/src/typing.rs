//! Receipts and typing notifications.

use alphorn_model::Seq;
use alphorn_store::StoredReceipt;
use serde_json::{Map, Value, json};

use crate::context::{ReadResult, SyncContext};

/// The maximum number of receipts of one room in a response, the newest first.
const RECEIPTS_MAX: usize = 500;

impl SyncContext<'_> {
    /// Returns the content of `m.receipt` with the receipts of a room that changed after a record.
    pub(crate) fn receipts_after(&self, room: i64, after: Seq) -> ReadResult<Option<Value>> {
        self.receipt_content(self.reader.receipt_changes(room, after, self.applied, RECEIPTS_MAX)?)
    }

    /// Returns the content of `m.receipt` with these receipts, or `None` if none is visible to the user. Private
    /// receipts are visible only to their owner, and those of ignored users are not visible.
    pub(crate) fn receipt_content(&self, receipts: Vec<StoredReceipt>) -> ReadResult<Option<Value>> {
        let ignored = self.view.ignored()?;
        let mut content: Map<String, Value> = Map::new();
        for receipt in receipts {
            let is_hidden = receipt.kind == "m.read.private" && receipt.user != self.user.as_str();
            if is_hidden || ignored.contains(&receipt.user) {
                continue;
            }
            let mut data = json!({ "ts": receipt.ts });
            if !receipt.thread.is_empty() {
                data["thread_id"] = receipt.thread.clone().into();
            }
            // An event has one receipt of each type and user: the unthreaded one or else, as they are ordered, the newest.
            // Specification: MSC4102.
            let users = &mut content.entry(receipt.event_id).or_insert_with(|| json!({}))[receipt.kind];
            if receipt.thread.is_empty() || users.get(&receipt.user).is_none() {
                users[receipt.user] = data;
            }
        }
        Ok((!content.is_empty()).then_some(Value::Object(content)))
    }

    /// Returns the content of `m.typing` if it changed after an ephemeral position. `None`: the client has none, so it
    /// is returned if somebody is typing. Ignored users are not included.
    pub(crate) fn typing(&self, room_id: &str, since: Option<u64>) -> ReadResult<Option<Value>> {
        let Some((mut users, version)) = self.engine.ephemeral().typing(room_id) else { return Ok(None) };
        let ignored = self.view.ignored()?;
        users.retain(|user| !ignored.contains(user.as_str()));
        let changed = match since {
            Some(since) => version > since,
            None => !users.is_empty(),
        };
        Ok(changed.then(|| json!({ "user_ids": users })))
    }
}
