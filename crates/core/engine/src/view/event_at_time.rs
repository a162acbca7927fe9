//! Finds the event that is nearest to a time. Specification: Client-Server API and Server-Server API,
//! `timestamp_to_event`.

use alphorn_model::{Position, Refusal, TimestampMs};
use alphorn_store::{Reader, StoredEvent};
use serde_json::{Value, json};

use super::EventHead;
use crate::ReadError;

/// The maximum number of events to examine around the position that was found.
const EXAMINED_MAX: usize = 500;

/// Returns the response with the first event up to `end` at or after a time, or the last one at or before it, that
/// `is_visible` accepts.
///
/// # Errors
/// `M_NOT_FOUND`, or if the store fails.
pub fn event_at_time(
    reader: &Reader<'_>,
    (room, end): (i64, Position),
    time: TimestampMs,
    is_forwards: bool,
    is_visible: impl Fn(&StoredEvent) -> Result<bool, ReadError>,
) -> Result<Value, ReadError> {
    // Events with exactly this timestamp match in both directions.
    let boundary = first_not_before(reader, room, end, time.saturating_add(u64::from(!is_forwards)))?;
    let before = Position(boundary.0 - 1);
    let page = match is_forwards {
        true => reader.timeline_forwards(room, before, end, EXAMINED_MAX)?,
        false => reader.timeline_backwards(room, Position::EARLIEST, before, EXAMINED_MAX)?,
    };
    for event in page {
        let event = event?;
        let sent = EventHead::parse(&event)?.origin_server_ts;
        if (if is_forwards { sent >= time } else { sent <= time }) && is_visible(&event)? {
            return Ok(json!({ "event_id": event.event_id, "origin_server_ts": sent }));
        }
    }
    Err(Refusal::not_found("no visible event found near this time").into())
}

/// Returns the position of the first event with this timestamp or a later one, or the position after the last event.
/// Positions are nearly ordered by time, so a binary search needs no index. If clocks jumped, it finds an event nearby.
fn first_not_before(
    reader: &Reader<'_>,
    room: i64,
    end: Position,
    time: TimestampMs,
) -> Result<Position, ReadError> {
    let next = |after: i64| reader.timeline_forwards(room, Position(after), end, 1)?.next().transpose();
    let mut high = end.0.saturating_add(1);
    let mut low = next(Position::EARLIEST.0)?.map_or(high, |first| first.position.0);
    while low < high {
        let middle = low + (high - low) / 2;
        match next(middle - 1)? {
            Some(event) if EventHead::parse(&event)?.origin_server_ts < time => low = event.position.0 + 1,
            _ => high = middle,
        }
    }
    Ok(Position(low))
}
