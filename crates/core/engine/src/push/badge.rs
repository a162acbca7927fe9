//! Updates the unread count on app icons after events were read, answered or deleted, or a room was left, muted or
//! ignored. These notifications only contain counts. Specification: Push Gateway API, `POST /_matrix/push/v1/notify`
//! (`counts`).

use std::{collections::BTreeSet, num::NonZeroUsize, sync::Arc};

use alphorn_model::{
    Aggregate, Fact, Position, Record, Seq, UserId,
    fact::{AccountFact, EventFact, RoomFact},
};
use alphorn_store::{Membership, PushRoute, Reader, StoredEvent};
use lru::LruCache;
use parking_lot::Mutex;
use serde_json::{Value, json};

use super::{notification::Notification, pusher::Pusher};
use crate::{Engine, ReadError, view::EventHead};

/// Maximum number of users whose last count is remembered. For other users, the count is sent again.
const BADGES_CACHED: NonZeroUsize = NonZeroUsize::MIN.saturating_add(9_999);

/// Maximum number of events that are checked for one redaction.
const REDACTED_MAX: usize = 8;

/// The last unread count that was sent to each user on one route.
pub struct Badges {
    route: PushRoute,
    last_counts: Mutex<LruCache<String, u64>>,
    /// The record after which this follower started. It knows all notifications that were sent to gateways for pushers
    /// of later records.
    started_after: Seq,
}

impl Badges {
    /// Creates the state for a follower that starts after a record.
    #[must_use]
    pub fn new(route: PushRoute, started_after: Seq) -> Self {
        Self { route, last_counts: Mutex::new(LruCache::sparse(BADGES_CACHED)), started_after }
    }

    pub(super) const fn route(&self) -> PushRoute {
        self.route
    }

    pub(super) fn is_of_route(&self, pusher: &Pusher) -> bool {
        pusher.channel.is_some() == (self.route == PushRoute::Local)
    }

    /// Remembers the count of a notification.
    pub fn remember(&self, notification: &Notification) {
        if let Some(unread) = notification.unread {
            self.last_counts.lock().put(notification.pusher.user.clone(), unread);
        }
    }

    /// Returns notifications for users whose number of unread rooms differs from the last count after a record.
    pub(super) fn notifications(
        &self,
        engine: &Engine,
        reader: &Reader<'_>,
        is_wanted: &dyn Fn(&Pusher) -> bool,
        seq: Seq,
        record: &Record,
    ) -> Result<Vec<Notification>, ReadError> {
        let mut users = BTreeSet::new();
        for fact in &record.facts {
            match (fact, &record.aggregate) {
                (Fact::Account(fact), Aggregate::User(user)) if may_change_count(fact) => {
                    users.insert(user.clone());
                }
                (Fact::Room(RoomFact::Event(event)), _) => {
                    self.add_affected_users(engine, reader, event, &mut users)?;
                }
                (
                    Fact::Room(RoomFact::Expired { .. } | RoomFact::HistoryPurged { .. }),
                    Aggregate::Room(room),
                ) => {
                    if let Some(room) = reader.room(room)? {
                        let pushers = reader.pushers_of_room(self.route, room.nid, None)?;
                        users.extend(
                            pushers.into_iter().map(|pusher| pusher.user).filter(|user| self.has_count(user)),
                        );
                    }
                }
                _ => {}
            }
        }
        let mut notifications = Vec::new();
        for user in &users {
            let mut pushers = Pusher::of_user(reader, user)?;
            pushers.retain(|pusher| pusher.accepts_count_updates() && is_wanted(pusher));
            let Some(unread) = self.changed_count(engine, reader, user, &pushers)? else { continue };
            for pusher in pushers {
                // A count of 0 must be sent, because gateways do not change the icon without a count.
                let devices = [pusher.gateway_device(reader)?];
                notifications.push(Notification {
                    pusher: Arc::new(pusher),
                    position: Position::end_of(seq),
                    time_ms: record.time,
                    event_id: None,
                    unread: Some(unread),
                    is_priority: false,
                    fields: json!({ "counts": { "unread": unread }, "prio": "low", "devices": devices }),
                });
            }
        }
        Ok(notifications)
    }

    /// Whether the last count of a user was greater than 0, as far as is known.
    fn has_count(&self, user: &str) -> bool {
        self.last_counts.lock().get(user).is_some_and(|count| *count > 0)
    }

    /// Adds the users whose unread count an event may reduce.
    fn add_affected_users(
        &self,
        engine: &Engine,
        reader: &Reader<'_>,
        event: &EventFact,
        users: &mut BTreeSet<String>,
    ) -> Result<(), ReadError> {
        // Sending an event marks the room as read. Most senders have no unread count and are skipped.
        let sender = event.transaction.as_ref().map(|sent| sent.user.to_string());
        users.extend(sender.filter(|user| self.has_count(user)));
        let Some(stored) = reader.event(event.event_id.as_str())? else { return Ok(()) };
        let head = EventHead::parse(&stored)?;
        match (&*head.event_type, head.state_key) {
            ("m.room.member", Some(user)) => {
                // An invite reduces no count.
                let content: Value = serde_json::from_str(head.content.get()).unwrap_or_default();
                let member = reader.member(stored.room, &user)?.filter(|_| content["membership"] != "invite");
                if member.is_some_and(|member| member.membership != Membership::Join) {
                    users.insert(user.into_owned());
                }
            }
            ("m.room.redaction", None) => add_notified_users(engine, reader, self.route, &stored, users)?,
            _ => {}
        }
        Ok(())
    }

    /// Returns the number of unread rooms of a user, if these pushers have not received it.
    fn changed_count(
        &self,
        engine: &Engine,
        reader: &Reader<'_>,
        user: &str,
        pushers: &[Pusher],
    ) -> Result<Option<u64>, ReadError> {
        let Some(id) = UserId::parse(user).ok().filter(|_| !pushers.is_empty()) else { return Ok(None) };
        if reader.account(user)?.is_some_and(|account| account.locked || account.deactivated) {
            return Ok(None);
        }
        let unread = engine.unread().rooms_with_unread(reader, &id)?;
        let last_count = self.last_counts.lock().get(user).copied();
        // Users whose pushers are all new, and who have not received a notification yet, have no count on their icon.
        // That is only known for gateways: connected devices also read notifications from the store.
        let is_blank = self.route != PushRoute::Local
            && pushers.iter().all(|pusher| pusher.position.seq() > self.started_after);
        let last_count = last_count.or_else(|| is_blank.then_some(0));
        Ok((last_count != Some(unread)).then_some(unread))
    }
}

/// Whether a fact can change the unread count of the user.
fn may_change_count(fact: &AccountFact) -> bool {
    match fact {
        AccountFact::ReceiptMoved { .. } => true,
        AccountFact::AccountDataSet { room: None, kind, .. } => {
            matches!(kind.as_str(), "m.push_rules" | "m.ignored_user_list")
        }
        _ => false,
    }
}

/// Adds the members of a room who were notified of a redacted event and have not read it.
fn add_notified_users(
    engine: &Engine,
    reader: &Reader<'_>,
    route: PushRoute,
    redaction: &StoredEvent,
    users: &mut BTreeSet<String>,
) -> Result<(), ReadError> {
    let Some(room) = reader.room_by_nid(redaction.room)? else { return Ok(()) };
    let mut redacted = Vec::new();
    for id in reader.redacted_at(redaction.position, REDACTED_MAX)? {
        redacted.extend(reader.event_of_graph(&id)?);
    }
    let members: BTreeSet<_> =
        reader.pushers_of_room(route, room.nid, None)?.into_iter().map(|pusher| pusher.user).collect();
    for user in members {
        let (Ok(id), Some(member)) = (UserId::parse(&user), reader.member(room.nid, &user)?) else {
            continue;
        };
        for event in &redacted {
            if engine.unread().was_unread(reader, &id, &room, member.since, event)? {
                users.insert(user);
                break;
            }
        }
    }
    Ok(())
}
