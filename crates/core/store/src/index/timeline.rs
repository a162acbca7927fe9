//! Timelines: the events of each room in the order of the log, and reading events.

mod stand_in;

use std::borrow::Cow;

use alphorn_model::{
    Fact, OwnedEventId, Position, RawJson, Seq, TimestampMs,
    fact::{EventFact, Placement, RoomFact, Transaction},
};
use serde::Deserialize;
use serde_json::value::RawValue;

use super::Write;
use crate::{Reader, Result, StoreError, markers::Kind, query_cache::QueryKey};

/// The fields of an event that derived tables need, borrowed from its JSON.
#[derive(Debug, Deserialize)]
pub(crate) struct Head<'a> {
    #[serde(rename = "type", borrow)]
    pub(crate) kind: Cow<'a, str>,
    #[serde(borrow)]
    pub(crate) sender: Cow<'a, str>,
    #[serde(default, borrow)]
    pub(crate) state_key: Option<Cow<'a, str>>,
    #[serde(default, borrow)]
    redacts: Option<Cow<'a, str>>,
    #[serde(borrow)]
    content: &'a RawValue,
    #[serde(default, borrow)]
    prev_events: Vec<&'a RawValue>,
    #[serde(default, borrow)]
    auth_events: Option<&'a RawValue>,
    #[serde(default)]
    pub(crate) depth: u64,
    #[serde(default, deserialize_with = "lenient")]
    pub(crate) origin_server_ts: Option<TimestampMs>,
    #[serde(rename = "msc4354_sticky", default, deserialize_with = "lenient")]
    pub(crate) sticky: Option<Sticky>,
}

/// The field that makes an event sticky.
#[derive(Debug, Deserialize)]
pub(crate) struct Sticky {
    pub(crate) duration_ms: TimestampMs,
}

/// The fields of an event's content that derived tables need. Fields with a wrong type are ignored.
#[derive(Debug, Default, Deserialize)]
pub(crate) struct ContentHead {
    #[serde(default, deserialize_with = "lenient")]
    pub(crate) membership: Option<String>,
    #[serde(default, deserialize_with = "lenient")]
    pub(crate) redacts: Option<String>,
}

/// Deserialises a value, or returns `None` if it has a wrong type. Clients can send any content.
fn lenient<'de, D: serde::Deserializer<'de>, T: serde::de::DeserializeOwned>(
    deserializer: D,
) -> std::result::Result<Option<T>, D::Error> {
    let value = serde_json::Value::deserialize(deserializer)?;
    Ok(serde_json::from_value(value).ok())
}

impl<'a> Head<'a> {
    pub(crate) fn parse(fact: &'a EventFact) -> std::result::Result<Self, String> {
        serde_json::from_str(fact.pdu.get()).map_err(|error| format!("event {}: {error}", fact.event_id))
    }

    pub(crate) fn content(&self) -> ContentHead {
        serde_json::from_str(self.content.get()).unwrap_or_default()
    }

    pub(crate) fn raw_content(&self) -> &'a str {
        self.content.get()
    }

    /// Returns the event that a redaction redacts. It is at the top level up to room version 10, and in the content
    /// since version 11.
    pub(crate) fn redacted_event(&self) -> Option<String> {
        if self.kind != "m.room.redaction" {
            return None;
        }
        self.redacts.as_deref().map(str::to_owned).or_else(|| self.content().redacts)
    }

    /// Returns true if a redaction names two different events. Clients might redact the one that was not checked.
    pub(crate) fn has_two_targets(&self) -> bool {
        matches!((&self.redacts, self.content().redacts), (Some(outer), Some(inner)) if *outer != inner)
    }

    /// Returns the ids of the previous events.
    pub(crate) fn previous(&self) -> Vec<String> {
        event_ids(&self.prev_events)
    }

    /// Returns the ids of the auth events.
    pub(crate) fn auth_events(&self) -> Vec<String> {
        let references = self.auth_events.and_then(|raw| serde_json::from_str::<Vec<_>>(raw.get()).ok());
        event_ids(&references.unwrap_or_default())
    }
}

/// Returns the ids of references to events. In room versions 1 and 2 these are pairs of id and hash.
fn event_ids(references: &[&RawValue]) -> Vec<String> {
    let id = |raw: &&RawValue| {
        serde_json::from_str(raw.get()).ok().or_else(|| {
            let pair: Vec<&RawValue> = serde_json::from_str(raw.get()).ok()?;
            serde_json::from_str(pair.first()?.get()).ok()
        })
    };
    references.iter().filter_map(id).collect()
}

/// A stored event.
#[derive(Debug, Clone)]
pub struct StoredEvent {
    /// The position.
    pub position: Position,
    /// The numeric id of the room.
    pub room: i64,
    /// The event id.
    pub event_id: OwnedEventId,
    /// The event in the federation format as it was signed, even if it was redacted later.
    pub pdu: RawJson,
    /// The transaction of the local client that sent it.
    pub transaction: Option<Transaction>,
    /// The position of the redaction, if it was redacted.
    pub redacted_by: Option<Position>,
    /// When it arrived from another server as a new event.
    pub received_at: Option<TimestampMs>,
    /// Whether the state before it can differ from the current state at its position.
    pub is_on_fork: bool,
}

/// Value of `redacted` in the tables `events` and `timeline`: the event was redacted.
pub(super) const REDACTED: i64 = 1;
/// Value of `redacted`: the event edits a redacted message, and is no longer sent to clients.
pub(super) const WITHDRAWN: i64 = 2;
/// Value of `redacted`: the event is a redaction without effect, which clients must not receive.
pub(super) const WITHHELD: i64 = 3;
/// Value of `redacted`: a purge of history has removed the content, which can be fetched again. Any other value replaces it.
pub(super) const PURGED: i64 = 4;

/// The number of a room's latest events that are read at once for all clients that follow the room.
const TAIL_ROWS: usize = 16;

#[derive(Clone)]
pub(super) struct Row {
    event_id: String,
    room: i64,
    pos: Position,
    redacted: bool,
}

/// One of the latest rows of a timeline.
struct TailRow {
    row: Row,
    is_state: bool,
    time: i64,
}

/// A part of a timeline. Each event is read when the iterator reaches it, because events can be large.
pub struct TimelinePage<'a> {
    reader: &'a Reader<'a>,
    rows: std::vec::IntoIter<Row>,
}

/// An event of a timeline that has not been read yet.
pub struct TimelineEntry(Row);

impl TimelineEntry {
    /// The position.
    #[must_use]
    pub const fn position(&self) -> Position {
        self.0.pos
    }

    /// Returns true if the event was redacted.
    #[must_use]
    pub const fn is_redacted(&self) -> bool {
        self.0.redacted
    }

    /// Reads the event.
    pub fn read(self, reader: &Reader<'_>) -> Result<StoredEvent> {
        Ok(reader.body(self.0)?.0)
    }
}

impl TimelinePage<'_> {
    /// Returns the entries, for a caller that knows most of the events.
    pub fn entries(self) -> impl Iterator<Item = TimelineEntry> + use<> {
        self.rows.map(TimelineEntry)
    }

    /// Returns the position of the last event.
    #[must_use]
    pub fn last_position(&self) -> Option<Position> {
        self.rows.as_slice().last().map(|row| row.pos)
    }
}

impl Iterator for TimelinePage<'_> {
    type Item = Result<StoredEvent>;

    fn next(&mut self) -> Option<Self::Item> {
        let row = self.rows.next()?;
        Some(self.reader.body(row).map(|(event, _)| event))
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        self.rows.size_hint()
    }
}

impl ExactSizeIterator for TimelinePage<'_> {}

impl Reader<'_> {
    /// Returns the room and position of an event in a timeline.
    pub fn event_position(&self, event_id: &str) -> Result<Option<(i64, Position)>> {
        self.one("SELECT room, pos FROM events WHERE event_id = ?1 AND placement = 0", [event_id], |row| {
            Ok((row.get(0)?, Position(row.get(1)?)))
        })
    }

    /// Returns an event of a timeline by its id. Edits of redacted messages are not returned.
    pub fn event(&self, event_id: &str) -> Result<Option<StoredEvent>> {
        self.event_of_timeline(
            "SELECT event_id, room, pos, redacted FROM events WHERE event_id = ?1 AND placement = 0 AND redacted < 2",
            event_id,
        )
    }

    /// Returns an event that can be redacted. This includes edits of redacted messages, because clients may still have
    /// them, and state that is not in the timeline.
    pub fn redactable_event(&self, event_id: &str) -> Result<Option<StoredEvent>> {
        self.event_of_timeline(
            "SELECT event_id, room, pos, redacted FROM events WHERE event_id = ?1 AND placement IN (0, 1, 3)",
            event_id,
        )
    }

    fn event_of_timeline(&self, sql: &str, event_id: &str) -> Result<Option<StoredEvent>> {
        let Some(row) = self.one(sql, [event_id], map_row)? else { return Ok(None) };
        let (room, pos) = (row.room, row.pos);
        let (event, time) = self.body(row)?;
        Ok((!self.is_expired(room, pos, time)?).then_some(event))
    }

    /// Returns an event by its id, even if it has expired, because others refer to it. An expired event has only the
    /// fields that they need.
    pub fn event_of_graph(&self, event_id: &str) -> Result<Option<StoredEvent>> {
        let row = self.one(
            "SELECT event_id, room, pos, redacted FROM events WHERE event_id = ?1 AND placement IN (0, 1, 3, 4)",
            [event_id],
            map_row,
        )?;
        row.map(|row| Ok(self.body(row)?.0)).transpose()
    }

    /// Like [`Reader::event_of_graph`], by position.
    pub fn event_of_graph_at(&self, position: Position) -> Result<Option<StoredEvent>> {
        let Some((fact, _)) = self.event_fact(position)? else { return Ok(None) };
        self.event_of_graph(fact.event_id.as_str())
    }

    /// Returns true if an event has expired, even if its content has not been removed yet.
    pub fn has_expired(&self, event: &StoredEvent) -> Result<bool> {
        let Some((_, time)) = self.event_fact(event.position)? else { return Ok(true) };
        self.is_expired(event.room, event.position, time)
    }

    /// Returns true if a message has expired. State events do not expire.
    fn is_expired(&self, room: i64, pos: Position, time: TimestampMs) -> Result<bool> {
        if i64::try_from(time).unwrap_or(i64::MAX) > self.cutoff(room)? {
            return Ok(false);
        }
        let sql = "SELECT state FROM timeline WHERE room = ?1 AND pos = ?2";
        let unlisted = "SELECT state FROM unlisted_events WHERE room = ?1 AND pos = ?2";
        let is_state = |sql| self.one(sql, (room, pos.0), |row| row.get::<_, bool>(0));
        Ok(!(is_state(sql)? == Some(true) || is_state(unlisted)? == Some(true)))
    }

    /// Returns the event at a position of a timeline or a state. The state can contain events that are not in the
    /// timeline.
    pub fn event_at(&self, position: Position) -> Result<Option<StoredEvent>> {
        let Some((fact, time)) = self.event_fact(position)? else { return Ok(None) };
        let sql = "SELECT event_id, room, ?2, redacted FROM events WHERE event_id = ?1 AND placement IN (0, 1, 3, 5) \
                   AND redacted < 2";
        let id = fact.event_id.as_str();
        let key = QueryKey::new("event", position.0, "", "");
        let query = || self.one(sql, (id, position.0), map_row);
        let Some(row) = self.cached_one(key, Kind::Event.of_event(id), query)? else { return Ok(None) };

        if self.is_expired(row.room, position, time)? {
            return Ok(None);
        }
        self.stored_event(&row, fact, time).map(Some)
    }

    /// Returns at most `limit` events of a room in `(after, up_to]`, oldest first.
    pub fn timeline_forwards(
        &self,
        room: i64,
        after: Position,
        up_to: Position,
        limit: usize,
    ) -> Result<TimelinePage<'_>> {
        let rows = self.all(
            "SELECT event_id, room, pos, redacted FROM timeline WHERE room = ?1 AND pos > ?2 AND pos <= ?3 \
             AND redacted < 2 AND (state = 1 OR time > ?5) ORDER BY pos LIMIT ?4",
            (room, after.0, up_to.0, limit, self.cutoff(room)?),
            map_row,
        )?;
        Ok(TimelinePage { reader: self, rows: rows.into_iter() })
    }

    /// Returns at most `limit` events of a room up to a position, in the order of their timestamps from `time` on.
    pub fn timeline_from_time(
        &self,
        (room, up_to): (i64, Position),
        time: TimestampMs,
        is_forwards: bool,
        limit: usize,
    ) -> Result<TimelinePage<'_>> {
        let (comparison, order) = if is_forwards { (">=", "ASC") } else { ("<=", "DESC") };
        let sql = format!(
            "SELECT event_id, room, pos, redacted FROM timeline INDEXED BY timeline_by_timestamp WHERE room = ?1 \
             AND origin_server_ts {comparison} ?2 AND pos <= ?3 AND redacted < 2 AND (state = 1 OR time > ?5) \
             ORDER BY origin_server_ts {order}, pos {order} LIMIT ?4"
        );
        let time = i64::try_from(time).unwrap_or(i64::MAX);
        let rows = self.all(&sql, (room, time, up_to.0, limit, self.cutoff(room)?), map_row)?;
        Ok(TimelinePage { reader: self, rows: rows.into_iter() })
    }

    /// Returns at most `limit` events of a room in `(after, up_to]`, newest first.
    pub fn timeline_backwards(
        &self,
        room: i64,
        after: Position,
        up_to: Position,
        limit: usize,
    ) -> Result<TimelinePage<'_>> {
        if let Some(rows) = self.rows_from_tail(room, after, up_to, limit)? {
            return Ok(TimelinePage { reader: self, rows: rows.into_iter() });
        }
        let rows = self.all(
            "SELECT event_id, room, pos, redacted FROM timeline WHERE room = ?1 AND pos > ?2 AND pos <= ?3 \
             AND redacted < 2 AND (state = 1 OR time > ?5) ORDER BY pos DESC LIMIT ?4",
            (room, after.0, up_to.0, limit, self.cutoff(room)?),
            map_row,
        )?;
        Ok(TimelinePage { reader: self, rows: rows.into_iter() })
    }

    /// Like [`Reader::timeline_backwards`], without redacted events and the redactions that have removed them.
    pub fn timeline_without_redactions(
        &self,
        room: i64,
        after: Position,
        up_to: Position,
        limit: usize,
    ) -> Result<TimelinePage<'_>> {
        let rows = self.all(
            "SELECT event_id, room, pos, redacted FROM timeline t WHERE room = ?1 AND pos > ?2 AND pos <= ?3 \
             AND redacted = 0 AND (state = 1 OR time > ?5) \
             AND NOT EXISTS (SELECT 1 FROM redactions r WHERE r.pos = t.pos) \
             ORDER BY pos DESC LIMIT ?4",
            (room, after.0, up_to.0, limit, self.cutoff(room)?),
            map_row,
        )?;
        Ok(TimelinePage { reader: self, rows: rows.into_iter() })
    }

    /// Like [`Reader::timeline_backwards`], from the cached end of the timeline. `None` if that may not contain all rows.
    fn rows_from_tail(
        &self,
        room: i64,
        after: Position,
        up_to: Position,
        limit: usize,
    ) -> Result<Option<Vec<Row>>> {
        // Only a client that has a position and asks for the latest events follows the room.
        if after == Position::START || up_to < Position::end_of(self.applied()?) {
            return Ok(None);
        }
        let tail = self.cached(QueryKey::new("tail", room, "", ""), &[Kind::Room.of_room(room)], || {
            self.all(
                "SELECT event_id, room, pos, redacted, state, time FROM timeline WHERE room = ?1 AND redacted < 2 \
                 ORDER BY pos DESC LIMIT ?2",
                (room, TAIL_ROWS),
                |row| Ok(TailRow { row: map_row(row)?, is_state: row.get(4)?, time: row.get(5)? }),
            )
        })?;
        if tail.len() == TAIL_ROWS && tail.last().is_some_and(|oldest| oldest.row.pos > after) {
            return Ok(None);
        }
        let cutoff = self.cutoff(room)?;
        let rows =
            tail.iter().filter(|entry| entry.row.pos > after && (entry.is_state || entry.time > cutoff));
        Ok(Some(rows.take(limit).map(|entry| entry.row.clone()).collect()))
    }

    /// Returns true if a room has events in `(after, up_to]`.
    pub fn timeline_has(&self, room: i64, after: Position, up_to: Position) -> Result<bool> {
        self.one(
            "SELECT 1 FROM timeline WHERE room = ?1 AND pos > ?2 AND pos <= ?3 AND redacted < 2 \
             AND (state = 1 OR time > ?4) LIMIT 1",
            (room, after.0, up_to.0, self.cutoff(room)?),
            |_| Ok(()),
        )
        .map(|found| found.is_some())
    }

    /// Returns at most `limit` events that the redaction at a position removed: its target and the edits of that.
    pub fn redacted_at(&self, redaction: Position, limit: usize) -> Result<Vec<String>> {
        self.all("SELECT target FROM redactions WHERE pos = ?1 LIMIT ?2", (redaction.0, limit), |row| {
            row.get(0)
        })
    }

    /// Returns the position of the redaction of an event.
    pub fn redaction_of(&self, event_id: &str) -> Result<Option<Position>> {
        self.one("SELECT pos FROM redactions WHERE target = ?1", [event_id], |row| Ok(Position(row.get(0)?)))
    }

    /// Returns the id of the event at a position, even if it is not in the timeline.
    pub fn event_id_at(&self, position: Position) -> Result<Option<String>> {
        Ok(self.event_fact(position)?.map(|(fact, _)| fact.event_id.to_string()))
    }

    pub(super) fn event_fact(&self, position: Position) -> Result<Option<(EventFact, TimestampMs)>> {
        if let Some(event) = self.cached_outlier(position) {
            return Ok(Some(event));
        }
        let record = if position < Position::START { None } else { self.record(position.seq())? };
        let is_hole = |fact: &Fact| matches!(fact, Fact::Room(RoomFact::HoleOpened { .. }));
        if position < Position::START
            || record.as_ref().and_then(|record| record.facts.first()).is_some_and(is_hole)
        {
            return self.log_position(position)?.map_or(Ok(None), |position| self.event_fact(position));
        }
        let Some(record) = record else { return Ok(None) };
        let Some(Fact::Room(RoomFact::Event(fact))) = record.facts.get(position.index()) else {
            return Ok(None);
        };
        let copy = if fact.is_purged { self.with_restored_content(fact, position)? } else { fact.clone() };
        let event = (copy, fact.original_time.unwrap_or(record.time));
        if fact.placement == Placement::Outlier {
            self.cache_outlier(position, &record, &event);
        }
        Ok(Some(event))
    }

    /// Returns the event of a row, and when this server received it.
    pub(super) fn body(&self, row: Row) -> Result<(StoredEvent, TimestampMs)> {
        let found = match self.event_fact(row.pos) {
            Err(error @ StoreError::Record { .. }) => {
                return self.stand_in(row.room, row.pos, &row.event_id)?.ok_or(error);
            }
            found => found?.filter(|(fact, _)| fact.event_id == row.event_id),
        };
        let (fact, time) = found.ok_or_else(|| {
            StoreError::Inconsistent(format!("event {} is not at {:?}", row.event_id, row.pos))
        })?;
        Ok((self.stored_event(&row, fact, time)?, time))
    }

    fn stored_event(&self, row: &Row, fact: EventFact, time: TimestampMs) -> Result<StoredEvent> {
        let is_early = fact.placement == Placement::Early;
        Ok(StoredEvent {
            position: row.pos,
            room: row.room,
            redacted_by: if row.redacted { self.redaction_of(&row.event_id)? } else { None },
            received_at: (is_early || (fact.graph.is_some() && fact.placement == Placement::Timeline))
                .then_some(time),
            is_on_fork: is_early || fact.graph.as_ref().is_some_and(|graph| graph.before.is_some()),
            event_id: fact.event_id,
            pdu: fact.pdu,
            transaction: fact.transaction,
        })
    }

    /// Returns the last position of a room at or before the end of record `seq`.
    pub fn room_head_at(&self, room: i64, seq: Seq) -> Result<Option<Position>> {
        self.one(
            "SELECT pos FROM timeline WHERE room = ?1 AND pos <= ?2 ORDER BY pos DESC LIMIT 1",
            (room, Position::end_of(seq).0),
            |row| Ok(Position(row.get(0)?)),
        )
    }
}

pub(super) fn map_row(row: &rusqlite::Row<'_>) -> rusqlite::Result<Row> {
    Ok(Row { event_id: row.get(0)?, room: row.get(1)?, pos: Position(row.get(2)?), redacted: row.get(3)? })
}

/// Appends an event to the timeline of its room.
pub(super) fn append(write: &Write<'_>, nid: i64, fact: &EventFact, head: &Head<'_>) -> Result<()> {
    let timestamp = i64::try_from(head.origin_server_ts.unwrap_or(0)).unwrap_or(i64::MAX);
    write.run(
        "INSERT INTO timeline (room, pos, event_id, state, time, origin_server_ts) VALUES (?1, ?2, ?3, ?4, ?5, ?6)",
        (nid, write.pos.0, fact.event_id.as_str(), head.state_key.is_some(), write.time, timestamp),
    )?;
    // It may have been redacted while it was an outlier.
    if fact.graph.is_some() && write.reader().redaction_of(fact.event_id.as_str())?.is_some() {
        mark(write, nid, fact.event_id.as_str(), write.pos, REDACTED)?;
    }
    Ok(())
}

/// Marks an event as redacted ([`REDACTED`]) or deleted ([`WITHDRAWN`]).
pub(super) fn mark(write: &Write<'_>, nid: i64, event_id: &str, pos: Position, mark: i64) -> Result<()> {
    write.run(
        "UPDATE events SET redacted = max(iif(redacted = 4, 0, redacted), ?2) WHERE event_id = ?1",
        (event_id, mark),
    )?;
    write.run(
        "UPDATE timeline SET redacted = max(iif(redacted = 4, 0, redacted), ?3) WHERE room = ?1 AND pos = ?2",
        (nid, pos.0, mark),
    )?;
    Ok(())
}
