//! Stripped state events, for users who are not in the room. Specification: Client-Server API, "Stripped state".

use alphorn_model::RawJson;

use super::{EventHead, View, VisibleEvent};
use crate::ReadError;

impl View<'_> {
    /// Returns a state event with only its type, state key, sender and content.
    pub(super) fn stripped(&self, event: &VisibleEvent) -> Result<RawJson, ReadError> {
        let head = EventHead::parse(event)?;
        let mut stripped = serde_json::json!({
            "type": head.event_type,
            "state_key": head.state_key.as_deref().unwrap_or_default(),
            "sender": head.sender,
            "content": self.content(event)?,
        });
        // Specification: MSC4311.
        if head.event_type == "m.room.create" {
            stripped["origin_server_ts"] = head.origin_server_ts.into();
        }
        RawJson::of(&stripped).map_err(|error| super::invalid_event(event, &error))
    }
}
