//! Finds the event that is nearest to a time. Specification: Client-Server API and Server-Server API,
//! `timestamp_to_event`.

use alphorn_model::{Position, Refusal, TimestampMs};
use alphorn_store::{Reader, StoredEvent};
use serde_json::{Value, json};

use super::EventHead;
use crate::ReadError;

/// The maximum number of events to examine before a visible one.
const EXAMINED_MAX: usize = 500;

/// Returns the response with the first event up to a position at or after a time, or the last one at or before it, that
/// `is_visible` accepts.
///
/// # Errors
/// `M_NOT_FOUND`, or if the store fails.
pub fn event_at_time(
    reader: &Reader<'_>,
    room_and_end: (i64, Position),
    time: TimestampMs,
    is_forwards: bool,
    is_visible: impl Fn(&StoredEvent) -> Result<bool, ReadError>,
) -> Result<Value, ReadError> {
    for event in reader.timeline_from_time(room_and_end, time, is_forwards, EXAMINED_MAX)? {
        let event = event?;
        if is_visible(&event)? {
            let sent = EventHead::parse(&event)?.origin_server_ts;
            return Ok(json!({ "event_id": event.event_id, "origin_server_ts": sent }));
        }
    }
    Err(Refusal::not_found("no visible event found near this time").into())
}
