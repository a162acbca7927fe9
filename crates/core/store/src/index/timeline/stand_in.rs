//! A notice in the place of a message whose record is damaged. Otherwise one wrong bit would fail every sync of its room's members.

use alphorn_model::{OwnedEventId, Position, TimestampMs};
use serde_json::json;
use serde_json::value::to_raw_value;

use super::StoredEvent;
use crate::{Reader, Result};

/// The real sender is in the damaged record.
const SENDER: &str = "@damaged:invalid";
const TEXT: &str = "A message is damaged on the server, and cannot be shown.";

impl Reader<'_> {
    /// Lets the rest of this read fail at a damaged message. Code that deletes, counts or exports messages must call this.
    pub fn require_intact_messages(&self) {
        self.accepts_stand_ins.set(false);
    }

    /// Returns `None` for state events, on which permissions depend, and for readers that derive tables.
    pub(super) fn stand_in(
        &self,
        room: i64,
        position: Position,
        event_id: &str,
    ) -> Result<Option<(StoredEvent, TimestampMs)>> {
        let sql = "SELECT t.time, t.origin_server_ts, r.room_id FROM timeline t JOIN rooms r ON r.nid = t.room \
                   WHERE t.room = ?1 AND t.pos = ?2 AND t.state = 0";
        let found: Option<(TimestampMs, TimestampMs, String)> =
            self.one(sql, (room, position.0), |row| row.try_into())?;
        let Some((time, sent_at, room_id)) = found.filter(|_| self.accepts_stand_ins.get()) else {
            return Ok(None);
        };

        let pdu = json!({
            "type": "m.room.message", "sender": SENDER, "room_id": room_id, "origin_server_ts": sent_at,
            "content": { "msgtype": "m.notice", "body": TEXT }, "depth": 0, "prev_events": [], "auth_events": [],
        });
        let event =
            to_raw_value(&pdu).ok().zip(OwnedEventId::try_from(event_id).ok()).map(|(pdu, event_id)| {
                StoredEvent {
                    position,
                    room,
                    event_id,
                    pdu: pdu.into(),
                    transaction: None,
                    redacted_by: None,
                    received_at: None,
                    is_on_fork: false,
                }
            });

        Ok(event.map(|event| (event, time)))
    }
}
