//! Finds the notifications that a pusher has missed, because it was away or its gateway has failed.

use std::{cmp::Reverse, sync::Arc};

use alphorn_model::{Position, TimestampMs, UserId};
use alphorn_store::{Membership, Reader, RoomRow, StoredEvent};

use super::{
    change::{Change, is_update},
    notification::{Candidate, Notification, activation},
    pusher::{Pusher, PusherKind},
};
use crate::{Engine, ReadError};

/// After a gap, this many recently active rooms are examined, and this many events in each.
const MISSED_ROOMS_MAX: usize = 100;
const MISSED_EVENTS_MAX: usize = 50;

/// Older events do not notify after a gap.
const MISSED_AGE_MS_MAX: TimestampMs = 48 * 3_600_000;

/// Returns the notification for an event that a pusher has missed. It has received nothing after `after`.
fn event_notification(
    engine: &Engine,
    reader: &Reader<'_>,
    pusher: &Arc<Pusher>,
    room: &RoomRow,
    event: &StoredEvent,
    after: Position,
) -> Result<Option<Notification>, ReadError> {
    if pusher.follows_changes()
        && let Some(change) = Change::of(engine, reader, room, event, Position(after.0.saturating_add(1)))?
    {
        return change.notification(Arc::clone(pusher));
    }
    Candidate::new(engine, reader, room, event)?.notification(Arc::clone(pusher), &mut None)
}

/// Returns what a pusher has missed after a position, in the order of the log: the newest unread event of each room
/// that notifies, or all messages for an alert topic. Priority messages are the last to be left out for `limit`.
/// `service_room` is the room in which the alert service writes to the user. It is examined first.
///
/// # Errors
/// If the store fails.
pub fn missed_notifications(
    engine: &Engine,
    reader: &Reader<'_>,
    pusher: &Arc<Pusher>,
    service_room: Option<i64>,
    after: Position,
    limit: usize,
) -> Result<Vec<Notification>, ReadError> {
    unread_notifications(engine, reader, pusher, service_room, (after, Position::END), (1, limit))
}

/// Like [`missed_notifications`], for the positions in `(after, up_to]`, and with several events of each room.
///
/// # Errors
/// If the store fails.
pub fn unread_notifications(
    engine: &Engine,
    reader: &Reader<'_>,
    pusher: &Arc<Pusher>,
    service_room: Option<i64>,
    (after, up_to): (Position, Position),
    (per_room_max, limit): (usize, usize),
) -> Result<Vec<Notification>, ReadError> {
    if pusher.needs_activation() {
        let found = activation(engine, reader, Arc::clone(pusher))?;
        return Ok(found.into_iter().filter(|found| found.position > after).collect());
    }
    let Ok(user) = UserId::parse(&pusher.user) else { return Ok(Vec::new()) };
    let (after, end) = (after.max(pusher.position), up_to.min(Position::end_of(reader.applied()?)));
    let is_alert_topic = pusher.kind == PusherKind::AlertTopic;
    let mut rooms = reader.room_list(&pusher.user)?;
    rooms
        .retain(|room| room.head > after && matches!(room.membership, Membership::Join | Membership::Invite));
    rooms.retain(|room| !is_alert_topic || Some(room.nid) == service_room);
    rooms.sort_by_key(|room| Reverse((Some(room.nid) == service_room, room.head)));
    let (oldest, mut missed) = (engine.now_ms().saturating_sub(MISSED_AGE_MS_MAX), Vec::new());
    for listed in rooms.iter().take(MISSED_ROOMS_MAX) {
        let Some(room) = reader.room_by_nid(listed.nid)? else { continue };
        let is_joined = listed.membership == Membership::Join;
        // Invited users see only their invite, which is in no timeline if it is from another server.
        let count = if is_joined { MISSED_EVENTS_MAX } else { 0 };
        let is_invited = !is_joined && listed.position > after && listed.position <= end;
        let invite = is_invited.then(|| reader.event_at(listed.position).transpose());
        let (start, mut update) = (missed.len(), None);
        for event in reader.timeline_backwards(room.nid, after, end, count)?.chain(invite.flatten()) {
            let event = event?;
            reader.check_time()?;
            let Some(found) = event_notification(engine, reader, pusher, &room, &event, after)? else {
                continue;
            };
            if is_alert_topic {
                missed.push(found);
                continue;
            }
            let has_read =
                is_joined && engine.unread().has_read(reader, &user, &room, listed.since, &event)?;
            if has_read {
                break;
            }

            // A message and its edits result in one notification.
            if is_update(&found) {
                update.get_or_insert(found);
            } else if missed.iter().skip(start).all(|other: &Notification| other.event_id != found.event_id) {
                missed.push(found);
            }
            if missed.len() - start >= per_room_max {
                break;
            }
        }
        // Any other notification replaces the one that the device shows.
        if missed.len() == start {
            missed.extend(update);
        }
    }
    missed.retain(|found| found.time_ms >= oldest);
    missed.sort_by_key(|found| Reverse((found.is_priority, found.position)));
    missed.truncate(limit);
    missed.sort_by_key(|found| found.position);
    Ok(missed)
}
