//! The event format of the deprecated endpoints, which repeats the sender as `user_id`.

use alphorn_engine::view::{View, VisibleEvent};
use alphorn_engine::{Engine, Presence, ReadError};
use alphorn_model::Seq;
use alphorn_store::{AccountDataRow, StoreError};
use serde_json::{Map, Value, json};

/// The maximum number of receipts in a room, the newest first.
const RECEIPTS_MAX: usize = 500;

pub(super) fn event(view: &View<'_>, event: &VisibleEvent) -> Result<Value, ReadError> {
    let text = view.event(event)?;
    let mut value: Value =
        serde_json::from_str(text.get()).map_err(|error| StoreError::Inconsistent(error.to_string()))?;
    if let Some(sender) = value.get("sender").cloned() {
        value["user_id"] = sender;
    }
    Ok(value)
}

pub(super) fn events<'e>(
    view: &View<'_>,
    events: impl IntoIterator<Item = &'e VisibleEvent>,
) -> Result<Vec<Value>, ReadError> {
    events.into_iter().map(|stored| event(view, stored)).collect()
}

pub(super) fn presence(engine: &Engine, user: &str, presence: &Presence) -> Value {
    let mut content = json!({ "user_id": user, "presence": presence.state.as_str() });
    content["currently_active"] = json!(presence.state.as_str() == "online");
    content["last_active_ago"] = json!(engine.now_ms().saturating_sub(presence.last_active_ms));
    if let Some(message) = &presence.status_msg {
        content["status_msg"] = json!(message);
    }
    json!({ "type": "m.presence", "sender": user, "content": content })
}

/// Returns the receipts of a room that changed in `(after, up_to]`.
pub(super) fn receipts(
    view: &View<'_>,
    room: i64,
    room_id: &str,
    after: Seq,
    up_to: Seq,
) -> Result<Option<Value>, ReadError> {
    let mut content = Map::new();
    for receipt in view.reader.receipt_changes(room, after, up_to, RECEIPTS_MAX)? {
        let private = receipt.kind == "m.read.private" && receipt.user != view.user();
        if private || view.ignored()?.contains(&receipt.user) {
            continue;
        }
        let mut data = json!({ "ts": receipt.ts });
        if !receipt.thread.is_empty() {
            data["thread_id"] = json!(receipt.thread);
        }
        content.entry(receipt.event_id).or_insert_with(|| json!({}))[receipt.kind][receipt.user] = data;
    }
    Ok((!content.is_empty()).then(|| json!({ "type": "m.receipt", "room_id": room_id, "content": content })))
}

pub(super) fn account_data(datum: &AccountDataRow) -> Value {
    json!({ "type": datum.kind, "content": datum.content })
}
