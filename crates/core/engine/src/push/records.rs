//! Finds the notifications that follow from records of the log.

use std::sync::Arc;

use alphorn_model::{
    Aggregate, Fact, Position, Record, Seq, TimestampMs,
    fact::{AccountFact, EventFact, Placement, RoomFact},
};
use alphorn_store::{PushRoute, Reader, StoredEvent};

use super::{
    badge::Badges,
    calls,
    change::Change,
    notification::{Candidate, Notification, activation},
    pusher::Pusher,
};
use crate::{Engine, ReadError, skip_record, view::EventHead};

/// Maximum number of records that are processed at once.
const BATCH_RECORDS_MAX: usize = 200;

/// An event that was on its way from another server for longer than this rings only if it is the latest of its room.
const LATE_MS: TimestampMs = 3_600_000;

/// The next records that can concern the pushers of a route.
pub struct PushRecords {
    /// The records.
    pub records: Arc<[(Seq, Arc<Record>)]>,
    /// The last record that was examined.
    pub up_to: Seq,
    /// Whether the route had a pusher at that record, or may have had one.
    pub has_pushers: bool,
}

/// Reads the records after a position. Those older than `oldest` are left out.
///
/// # Errors
/// If the store fails.
pub fn read_records(
    reader: &Reader<'_>,
    route: PushRoute,
    position: Seq,
    oldest: TimestampMs,
) -> Result<PushRecords, ReadError> {
    if !reader.has_pushers(route)? {
        return Ok(PushRecords {
            records: Arc::default(),
            up_to: reader.applied()?.max(position),
            has_pushers: false,
        });
    }
    let followed = reader.accepted_records_after(position, BATCH_RECORDS_MAX)?;
    let mut records = Vec::new();
    for (seq, record) in followed.records {
        if record.time >= oldest && may_concern_pushers(reader, route, &record)? {
            records.push((seq, record));
        }
    }
    followed.unreadable.iter().for_each(|seq| skip_record("push", *seq));
    Ok(PushRecords { records: records.into(), up_to: followed.up_to, has_pushers: true })
}

/// Returns false if a record cannot cause a notification, or change an unread count that a pusher receives.
fn may_concern_pushers(reader: &Reader<'_>, route: PushRoute, record: &Record) -> Result<bool, ReadError> {
    // Users who are invited or have left are notified, although they are not members.
    let is_membership = |fact: &Fact| matches!(fact, Fact::Room(RoomFact::Event(event)) if event.pdu.get().contains("\"m.room.member\""));
    let is_imported =
        |fact: &Fact| matches!(fact, Fact::Room(RoomFact::Event(event)) if event.original_time.is_some());
    Ok(match &record.aggregate {
        Aggregate::Room(_) if record.facts.iter().any(is_imported) => false,
        Aggregate::Room(_) if record.facts.iter().any(is_membership) => true,
        Aggregate::Room(id) => match reader.room(id)? {
            Some(room) => reader.room_has_pushers(route, room.nid)?,
            None => false,
        },
        Aggregate::User(_) => record.facts.iter().any(|fact| matches!(fact, Fact::Account(_))),
        _ => false,
    })
}

/// Returns an event that can cause notifications, and whether it is news. If not, it can only change an earlier message.
fn new_event(reader: &Reader<'_>, fact: &EventFact) -> Result<Option<(StoredEvent, bool)>, ReadError> {
    let event = match fact.placement {
        Placement::Timeline | Placement::Early | Placement::Missed => reader.event(fact.event_id.as_str())?,
        Placement::Unverified => reader.graph_event(fact.event_id.as_str())?.map(|found| found.event),
        _ => None,
    };
    let Some(event) = event else { return Ok(None) };
    let is_superseded = match event.received_at {
        Some(arrival) if arrival.saturating_sub(EventHead::parse(&event)?.origin_server_ts) > LATE_MS => {
            reader.timeline_has(event.room, event.position, Position::END)?
        }
        _ => false,
    };
    Ok(Some((event, !is_superseded && fact.placement != Placement::Missed)))
}

/// Returns the notifications of a record for the pushers that `badges` belongs to and `is_wanted` selects.
///
/// # Errors
/// If the store fails.
pub fn record_notifications(
    engine: &Engine,
    reader: &Reader<'_>,
    badges: &Badges,
    is_wanted: &dyn Fn(&Pusher) -> bool,
    (seq, record): (Seq, &Record),
) -> Result<Vec<Notification>, ReadError> {
    let is_wanted = |pusher: &Pusher| badges.is_of_route(pusher) && is_wanted(pusher);
    let mut notifications = calls::notifications(engine, reader, &is_wanted, (seq, record))?;
    for fact in &record.facts {
        match (fact, &record.aggregate) {
            (Fact::Room(RoomFact::Event(event)), _) => {
                let Some((event, is_news)) = new_event(reader, event)? else { continue };
                let Some(room) = reader.room_by_nid(event.room)? else { continue };
                let change = Change::of(engine, reader, &room, &event, event.position)?;
                if !is_news && change.is_none() {
                    continue;
                }

                let candidate = Candidate::new(engine, reader, &room, &event)?;
                // The rows are ordered by user, so the rules of each user are evaluated once.
                let pushers = reader.pushers_of_room(badges.route(), room.nid, candidate.target())?;
                let mut last = None;
                for pusher in pushers.into_iter().filter_map(Pusher::parse).filter(is_wanted) {
                    notifications.extend(match &change {
                        Some(change) if pusher.follows_changes() => change.notification(Arc::new(pusher))?,
                        _ if is_news => candidate.notification(Arc::new(pusher), &mut last)?,
                        _ => None,
                    });
                }
            }
            (Fact::Account(AccountFact::PusherSet { .. }), Aggregate::User(user)) => {
                for pusher in Pusher::of_user(reader, user)? {
                    if pusher.position.seq() == seq && is_wanted(&pusher) {
                        notifications.extend(activation(engine, reader, Arc::new(pusher))?);
                    }
                }
            }
            _ => {}
        }
    }
    notifications.iter().for_each(|notification| badges.remember(notification));
    let count_updates = badges.notifications(engine, reader, &is_wanted, seq, record)?;
    count_updates.iter().for_each(|notification| badges.remember(notification));
    notifications.extend(count_updates);
    Ok(notifications)
}
