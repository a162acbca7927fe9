//! Unread counts, computed when read and cached per user and room. Counting continues from the last count, so each
//! event is examined once per user. Specification: Client-Server API, "Push Rules", "Receiving notifications".

mod notifications;
mod push_preferences;
mod read_positions;

use std::{collections::BTreeMap, num::NonZeroUsize, sync::Arc, time::Duration};

use alphorn_domain::{
    Pdu, RoomState,
    read::{PushContext, PushEvent, PushOutcome},
};
use alphorn_model::{OwnedUserId, Position, Relation, RoomId};
use alphorn_store::{Membership, Reader, RoomRow, StoreError, StoredEvent, TimelineEntry, TimelinePage};
use lru::LruCache;
use parking_lot::Mutex;
use ruma_common::push::Action;
use serde::Deserialize;

use crate::{
    ReadError,
    view::{EventHead, for_push_rules},
};

use push_preferences::{PreferencesVersion, PushPreferences};
use read_positions::{ReadPositions, read_positions};

pub use notifications::NotifyingEvent;

/// The action of push rules that counts an event as unread without a notification (MSC2625).
pub const MARK_UNREAD: &str = "org.matrix.msc2625.mark_unread";

/// Most events that are examined for one count. If there are more unread events, the count is too low.
const SCANNED_MAX: usize = 3_000;

/// Most events of one redaction that are subtracted from a count. If there are more, the room is counted again.
const REDACTED_MAX: usize = 200;

/// The time that is reserved for matching a user's own patterns, so that short reads leave it to a thread that may block.
const PATTERNS_DURATION: Duration = Duration::from_millis(50);

/// Cache sizes.
const COUNTS_CACHED: NonZeroUsize = NonZeroUsize::MIN.saturating_add(49_999);
const PREFERENCES_CACHED: NonZeroUsize = NonZeroUsize::MIN.saturating_add(9_999);
const EVENTS_CACHED: NonZeroUsize = NonZeroUsize::MIN.saturating_add(8_191);
const CONTEXTS_CACHED: NonZeroUsize = NonZeroUsize::MIN.saturating_add(1_023);

/// Larger events are not cached, because a few of them would use all the memory.
const EVENT_BYTES_MAX: usize = 8_192;

/// Numbers of unread events.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Unread {
    /// Events that notify.
    pub notifications: u64,
    /// Events that highlight, such as mentions and keywords.
    pub highlights: u64,
    /// Events that a rule marks as unread, and that do not notify (MSC2625).
    pub marked: u64,
}

impl Unread {
    fn add(&mut self, other: Self) {
        self.notifications += other.notifications;
        self.highlights += other.highlights;
        self.marked += other.marked;
    }
}

/// The unread events of a room.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct RoomUnread {
    /// In the main timeline.
    pub main: Unread,
    /// In threads, by the id of the root event.
    pub threads: BTreeMap<String, Unread>,
}

impl RoomUnread {
    /// The sum of both, for clients that do not support threads.
    #[must_use]
    pub fn total(&self) -> Unread {
        let mut sum = self.main;
        self.threads.values().for_each(|unread| sum.add(*unread));
        sum
    }

    fn add(&mut self, thread: Option<&str>, unread: Unread) {
        match thread {
            _ if unread == Unread::default() => {}
            Some(root) => self.threads.entry(root.to_owned()).or_default().add(unread),
            None => self.main.add(unread),
        }
    }

    /// Subtracts a redacted event.
    fn subtract(&mut self, thread: Option<&str>, unread: Unread) {
        let subtract = |from: &mut Unread| {
            from.notifications = from.notifications.saturating_sub(unread.notifications);
            from.highlights = from.highlights.saturating_sub(unread.highlights);
            from.marked = from.marked.saturating_sub(unread.marked);
        };
        match thread {
            None => subtract(&mut self.main),
            Some(root) => {
                self.threads.entry(root.to_owned()).and_modify(subtract);
                self.threads.retain(|_, unread| *unread != Unread::default());
            }
        }
    }

    /// Resets the counts of timelines to which the user has sent a message in the meantime.
    fn reset_answered(&mut self, before: &ReadPositions, now: &ReadPositions) {
        if now.main > before.main {
            self.main = Unread::default();
        }
        self.threads.retain(|root, _| now.threads.get(root) <= before.threads.get(root));
    }
}

#[derive(Clone)]
struct UnreadCache {
    read_to: ReadPositions,
    preferences: PreferencesVersion,
    /// The user's membership event, because push rules match the display name in it.
    member: Option<Position>,
    /// That display name, after it was needed.
    display_name: Option<Arc<str>>,
    up_to: Position,
    /// The position up to which the room's events have expired. They no longer count.
    expired: Position,
    /// The user's latest messages. Sending a message implies having read the earlier ones.
    sent: ReadPositions,
    unread: RoomUnread,
}

impl UnreadCache {
    /// Follows a receipt for the main timeline, if that needs no earlier events. Counting again would begin at the last
    /// unthreaded receipt, which clients with threads never send.
    fn follow_main(&mut self, reader: &Reader<'_>, room: i64, main: Position) -> Result<(), ReadError> {
        if main <= self.read_to.main {
            return Ok(());
        }
        if self.unread.threads.is_empty() {
            self.up_to = self.up_to.min(main.max(self.read_to.everywhere));
        } else if reader.timeline_backwards(room, main, self.up_to, 1)?.len() > 0 {
            return Ok(());
        }
        (self.read_to.main, self.unread.main) = (main, Unread::default());
        Ok(())
    }
}

/// The context of a room's push rules, with the position of the power levels and the number of members for which it is
/// valid.
type RoomContext = (Position, u64, Arc<PushContext>);

/// Caches for counting. All of them can be rebuilt from the store.
pub struct UnreadCounts {
    counts: Mutex<LruCache<(String, i64), UnreadCache>>,
    preferences: Mutex<LruCache<String, Arc<PushPreferences>>>,
    events: Mutex<LruCache<i64, Arc<PushCandidate>>>,
    contexts: Mutex<LruCache<i64, RoomContext>>,
    legacy_mentions: std::sync::atomic::AtomicBool,
}

struct PushCandidate {
    event: PushEvent,
    sender: String,
    thread: Option<String>,
    /// Whether it is a redaction, which may affect earlier counts.
    redacts: bool,
    /// Whether sending it implies having read the earlier messages.
    implies_read: bool,
}

impl Default for UnreadCounts {
    fn default() -> Self {
        Self {
            legacy_mentions: false.into(),
            counts: Mutex::new(LruCache::new(COUNTS_CACHED)),
            preferences: Mutex::new(LruCache::new(PREFERENCES_CACHED)),
            events: Mutex::new(LruCache::new(EVENTS_CACHED)),
            contexts: Mutex::new(LruCache::new(CONTEXTS_CACHED)),
        }
    }
}

impl UnreadCounts {
    /// Counts the unread events of a member in a room, up to and including the position `up_to`.
    ///
    /// # Errors
    /// If the store fails.
    pub fn count(
        &self,
        reader: &Reader<'_>,
        user: &OwnedUserId,
        room: &RoomRow,
        joined_since: Position,
        up_to: Position,
    ) -> Result<RoomUnread, ReadError> {
        self.with_count(reader, user, room, joined_since, up_to, |cache| cache.unread.clone())
    }

    /// Updates the count of a member in a room, and passes it to `read`.
    fn with_count<T>(
        &self,
        reader: &Reader<'_>,
        user: &OwnedUserId,
        room: &RoomRow,
        joined_since: Position,
        up_to: Position,
        read: impl FnOnce(&UnreadCache) -> T,
    ) -> Result<T, ReadError> {
        // Purged history counts as read.
        let joined_since = joined_since.max(room.purged.unwrap_or_default());
        let read_to = read_positions(reader, user, room.nid, joined_since)?;
        let preferences = self.preferences(reader, user)?;
        let member = reader.state_position(room.nid, "m.room.member", user.as_str())?;
        let key = (user.to_string(), room.nid);
        // The entry stays in the cache, because this read can be interrupted.
        let mut known = self.counts.lock().get(&key).cloned().filter(|known| known.up_to <= up_to);
        if let Some(known) = &mut known {
            known.follow_main(reader, room.nid, read_to.main)?;
        }
        let known = known.filter(|known| {
            known.read_to == read_to
                && known.preferences == preferences.version
                && known.member == member
                && known.expired == room.expired
        });
        let empty = || UnreadCache {
            up_to: read_to.lowest(),
            expired: room.expired,
            read_to: read_to.clone(),
            preferences: preferences.version,
            member,
            display_name: None,
            sent: ReadPositions::default(),
            unread: RoomUnread::default(),
        };
        let mut cache = known.unwrap_or_else(empty);
        if cache.up_to < up_to {
            if !self.continue_count(reader, user, room, &preferences, &mut cache, up_to)? {
                cache = empty();
                self.continue_count(reader, user, room, &preferences, &mut cache, up_to)?;
            }
            cache.up_to = up_to;
        }
        let result = read(&cache);
        self.counts.lock().put(key, cache);
        Ok(result)
    }

    /// Evaluates a user's push rules for one event.
    ///
    /// # Errors
    /// If the store fails.
    pub fn outcome(
        &self,
        reader: &Reader<'_>,
        user: &OwnedUserId,
        room: &RoomRow,
        event: &StoredEvent,
    ) -> Result<PushOutcome, ReadError> {
        let preferences = self.preferences(reader, user)?;
        let prepared = self.prepare(reader, event)?;
        if event.redacted_by.is_some() || preferences.never_notifies(&prepared) {
            return Ok(PushOutcome::default());
        }
        let mut context = PushContext::clone(&*self.context(reader, user, room)?);
        context.for_user(user, &display_name(reader, room.nid, user)?);
        Ok(preferences.outcome(&prepared, &context))
    }

    /// Returns the number of rooms with unread notifications, which apps show on their icon.
    ///
    /// # Errors
    /// If the store fails.
    pub fn rooms_with_unread(&self, reader: &Reader<'_>, user: &OwnedUserId) -> Result<u64, ReadError> {
        let end = Position::end_of(reader.applied()?);
        let mut rooms = 0;
        for member in reader.rooms_with_membership(user.as_str(), Membership::Join)? {
            if let Some(room) = reader.room_by_nid(member.room)? {
                let unread = self.count(reader, user, &room, member.since, end)?;
                rooms += u64::from(unread.total().notifications > 0);
            }
        }
        Ok(rooms)
    }

    /// Returns true if a redacted event had notified a member who has not read it.
    ///
    /// # Errors
    /// If the store fails.
    pub fn was_unread(
        &self,
        reader: &Reader<'_>,
        user: &OwnedUserId,
        room: &RoomRow,
        joined_since: Position,
        event: &StoredEvent,
    ) -> Result<bool, ReadError> {
        let (preferences, prepared) = (self.preferences(reader, user)?, self.prepare(reader, event)?);
        let read = read_positions(reader, user, room.nid, joined_since)?;
        if preferences.never_notifies(&prepared) || read.has_read(event.position, prepared.thread.as_deref())
        {
            return Ok(false);
        }
        let mut context = PushContext::clone(&*self.context(reader, user, room)?);
        context.for_user(user, &display_name(reader, room.nid, user)?);
        Ok(preferences.outcome(&prepared, &context).notify)
    }

    /// Continues a count with newer events. Returns false if too many events were redacted; the count must then start
    /// again.
    fn continue_count(
        &self,
        reader: &Reader<'_>,
        user: &OwnedUserId,
        room: &RoomRow,
        preferences: &PushPreferences,
        cache: &mut UnreadCache,
        up_to: Position,
    ) -> Result<bool, ReadError> {
        let events = reader.timeline_backwards(room.nid, cache.up_to, up_to, SCANNED_MAX)?;
        if events.len() == 0 {
            return Ok(true);
        }
        if preferences.has_patterns {
            reader.require_time(PATTERNS_DURATION)?;
        }
        let name = match &cache.display_name {
            Some(name) => name,
            None => cache.display_name.insert(display_name(reader, room.nid, user)?.into()),
        };
        let mut context = PushContext::clone(&*self.context(reader, user, room)?);
        context.for_user(user, name);
        let mut fresh = RoomUnread::default();
        let sent_before = cache.sent.clone();
        // The newest events come first, because the user has read everything before their own messages.
        for entry in entries_to_count(reader, room.nid, cache.up_to, events)? {
            reader.check_time()?;
            let position = entry.position();
            let is_redacted = entry.is_redacted();
            let prepared = match self.prepared(position) {
                Some(prepared) => prepared,
                None => self.prepare(reader, &entry.read(reader)?)?,
            };

            let thread = prepared.thread.as_deref();
            if preferences.is_own(&prepared) && prepared.implies_read {
                cache.sent.raise(thread, position);
            }
            if prepared.redacts
                && !self.subtract_redacted(reader, preferences, &context, cache, &sent_before, position)?
            {
                return Ok(false);
            }

            let read = [&cache.read_to, &cache.sent].iter().any(|to| to.has_read(position, thread));
            if read || is_redacted || preferences.never_notifies(&prepared) {
                continue;
            }
            fresh.add(thread, unread_by(&preferences.outcome(&prepared, &context)));
        }
        cache.unread.reset_answered(&sent_before, &cache.sent);
        fresh.threads.into_iter().for_each(|(root, unread)| cache.unread.add(Some(&root), unread));
        cache.unread.add(None, fresh.main);
        Ok(true)
    }

    /// Subtracts the events of a redaction that were counted before. Returns false if the room must be counted again.
    fn subtract_redacted(
        &self,
        reader: &Reader<'_>,
        preferences: &PushPreferences,
        context: &PushContext,
        cache: &mut UnreadCache,
        sent: &ReadPositions,
        redaction: Position,
    ) -> Result<bool, ReadError> {
        let redacted = reader.redacted_at(redaction, REDACTED_MAX)?;
        for id in &redacted {
            let Some(event) = reader.event_of_graph(id)?.filter(|event| event.position <= cache.up_to) else {
                continue;
            };
            let prepared = self.prepare(reader, &event)?;
            // An erasure precedes its redaction, so it is unknown whether the event was counted.
            if event.position > cache.read_to.lowest() && reader.erasure(&prepared.sender)?.is_some() {
                return Ok(false);
            }
            let thread = prepared.thread.as_deref();
            let read = [&cache.read_to, sent].iter().any(|to| to.has_read(event.position, thread));
            if !read && !preferences.never_notifies(&prepared) {
                cache.unread.subtract(thread, unread_by(&preferences.outcome(&prepared, context)));
            }
        }
        Ok(redacted.len() < REDACTED_MAX)
    }

    fn prepared(&self, position: Position) -> Option<Arc<PushCandidate>> {
        self.events.lock().get(&position.0).cloned()
    }

    /// Parses an event for push rules. The result is cached and shared by all users.
    fn prepare(&self, reader: &Reader<'_>, event: &StoredEvent) -> Result<Arc<PushCandidate>, ReadError> {
        if let Some(prepared) = self.prepared(event.position) {
            return Ok(prepared);
        }
        let head = EventHead::parse(event)?;
        let prepared = Arc::new(PushCandidate {
            event: PushEvent::new(&for_push_rules(reader, event)?),
            sender: head.sender.to_string(),
            thread: Relation::thread_root(head.content.get()),
            redacts: head.event_type == "m.room.redaction",
            implies_read: head.state_key.is_none()
                && !matches!(&*head.event_type, "m.reaction" | "m.room.redaction"),
        });
        if event.pdu.get().len() <= EVENT_BYTES_MAX {
            self.events.lock().put(event.position.0, Arc::clone(&prepared));
        }
        Ok(prepared)
    }

    fn context(
        &self,
        reader: &Reader<'_>,
        user: &OwnedUserId,
        room: &RoomRow,
    ) -> Result<Arc<PushContext>, ReadError> {
        let levels = reader.state_position(room.nid, "m.room.power_levels", "")?.unwrap_or_default();
        if let Some((at, joined, context)) = self.contexts.lock().get(&room.nid)
            && *at == levels
            && *joined == room.joined
        {
            return Ok(Arc::clone(context));
        }
        let broken = |error: String| StoreError::Inconsistent(format!("room {}: {error}", room.room_id));
        let id = RoomId::parse(&room.room_id).map_err(|error| broken(error.to_string()))?;
        let mut state = Vec::new();
        for kind in ["m.room.create", "m.room.power_levels"] {
            if let Some(event) = reader.state_event(room.nid, kind, "")? {
                let pdu = Pdu::parse(event.event_id, id.clone(), &event.pdu, false);
                state.push(Arc::new(pdu.map_err(|error| broken(error.to_string()))?));
            }
        }
        if state.is_empty() {
            return Ok(Arc::new(PushContext::without_state(id, user)));
        }
        let tip = state.first().map(|create| (create.event_id.clone(), 0));
        let state = RoomState::load(id, &room.version, state, tip.into_iter().collect())
            .map_err(|error| broken(error.to_string()))?;
        let context = Arc::new(PushContext::new(&state, room.joined, user));
        self.contexts.lock().put(room.nid, (levels, room.joined, Arc::clone(&context)));
        Ok(context)
    }
}

fn display_name(reader: &Reader<'_>, room: i64, user: &OwnedUserId) -> Result<String, ReadError> {
    #[derive(Deserialize)]
    struct Content {
        displayname: Option<String>,
    }
    let Some(event) = reader.state_event(room, "m.room.member", user.as_str())? else {
        return Ok(String::new());
    };
    let head = EventHead::parse(&event)?;
    let content: Option<Content> = serde_json::from_str(head.content.get()).ok();
    Ok(content.and_then(|content| content.displayname).unwrap_or_else(|| user.localpart().to_owned()))
}

fn unread_by(outcome: &PushOutcome) -> Unread {
    Unread {
        notifications: u64::from(outcome.notify),
        highlights: u64::from(outcome.notify && outcome.highlight),
        marked: u64::from(!outcome.notify && outcome.actions.iter().any(marks_unread)),
    }
}

fn marks_unread(action: &Action) -> bool {
    !matches!(action, Action::SetTweak(_))
        && serde_json::to_value(action).is_ok_and(|name| name == MARK_UNREAD)
}

/// Returns the latest events, and older ones if redactions have filled that page. An erasure can append very many of them.
fn entries_to_count(
    reader: &Reader<'_>,
    room: i64,
    after: Position,
    latest: TimelinePage<'_>,
) -> Result<impl Iterator<Item = TimelineEntry> + use<>, ReadError> {
    let mut older = Vec::new();
    if let Some(oldest) = latest.last_position().filter(|_| latest.len() == SCANNED_MAX) {
        let page = reader.timeline_without_redactions(room, after, Position::END, SCANNED_MAX)?;
        older.extend(page.entries().filter(|entry| entry.position() < oldest));
    }
    Ok(latest.entries().chain(older))
}
