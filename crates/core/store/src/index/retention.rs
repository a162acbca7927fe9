//! Message retention (MSC1763, `m.room.retention`): the lifetime of messages in each room, and removing the contents of
//! expired events. The fields that determine an event's id and its place in the room's history remain.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_model::{Position, Seq, TimestampMs, json};
use rusqlite::Connection;
use serde::Deserialize;
use serde_json::{Map, Value};
use sha2::{Digest as _, Sha256};

mod lifetimes;

pub use self::lifetimes::Lifetimes;
use super::{
    Write, announcements, classes, holds, media, relations, search, sticky_events,
    timeline::{WITHDRAWN, mark},
};
use crate::{Reader, Result, StoreError, body::BodyFormat, markers::Kind, query_cache::QueryKey};

/// The types of the state event with a room's retention. The stable name has priority.
const EVENT_TYPES: [&str; 2] = ["m.room.retention", "org.matrix.msc1763.retention"];

/// The deepest nesting of a record: that of an event, plus the fields around it.
const RECORD_DEPTH_MAX: usize = json::RAW_DEPTH_MAX + 10;

/// The field of an event's fact with the original that a hold keeps.
const KEPT_FIELD: &str = "kept_pdu";

/// A time before all events.
const NEVER: i64 = -1;

/// The names of the server's settings.
const DEFAULT: &str = "message_lifetime_default_ms";
const MIN: &str = "message_lifetime_min_ms";
const MAX: &str = "message_lifetime_max_ms";

/// A room that may have expired messages.
#[derive(Debug, Clone)]
pub struct RoomLifetime {
    /// The numeric id.
    pub nid: i64,
    /// The room id.
    pub room_id: String,
    /// The room's own setting, in milliseconds.
    pub lifetime: Option<TimestampMs>,
    /// A time before which the room has no messages; `None` if it has no messages at all.
    pub oldest: Option<TimestampMs>,
}

fn aging(row: &rusqlite::Row<'_>) -> rusqlite::Result<RoomLifetime> {
    Ok(RoomLifetime { nid: row.get(0)?, room_id: row.get(1)?, lifetime: row.get(2)?, oldest: row.get(3)? })
}

impl Reader<'_> {
    /// Returns the server's settings.
    pub fn lifetimes(&self) -> Result<Lifetimes> {
        let query = || self.read_lifetimes().map(Some);
        Ok(self
            .cached_one(QueryKey::new("lifetimes", 0, "", ""), Kind::Settings.of_server(), query)?
            .unwrap_or_default())
    }

    fn read_lifetimes(&self) -> Result<Lifetimes> {
        let rows = self.all(
            "SELECT name, value FROM settings WHERE name IN (?1, ?2, ?3)",
            (DEFAULT, MIN, MAX),
            |row| Ok((row.get::<_, String>(0)?, row.get::<_, String>(1)?)),
        )?;
        let mut lifetimes = Lifetimes::default();
        for (name, value) in rows {
            let value = value.parse().ok();
            match name.as_str() {
                DEFAULT => lifetimes.default = value,
                MIN => lifetimes.min = value,
                _ => lifetimes.max = value,
            }
        }
        Ok(lifetimes)
    }

    /// Returns the time up to which the messages of a room are hidden. If the reader has no time, none are.
    pub(crate) fn cutoff(&self, room: i64) -> Result<i64> {
        let Some(now) = self.now else { return Ok(NEVER) };
        if let Some(known) = self.cutoffs.borrow().get(&room) {
            return Ok(*known);
        }
        let lifetime = self.room_by_nid(room)?.map_or(Ok(None), |row| self.message_lifetime(&row))?;
        let cutoff = lifetime.map_or(NEVER, |lifetime| before(now, lifetime));
        self.cutoffs.borrow_mut().insert(room, cutoff);
        Ok(cutoff)
    }

    /// Returns at most `limit` rooms after `nid` that have a setting of their own.
    pub fn rooms_with_lifetime(&self, nid: i64, limit: usize) -> Result<Vec<RoomLifetime>> {
        self.all(
            "SELECT nid, room_id, lifetime, oldest FROM rooms INDEXED BY rooms_aging \
             WHERE lifetime IS NOT NULL AND nid > ?1 ORDER BY nid LIMIT ?2",
            (nid, limit),
            aging,
        )
    }

    /// Returns at most `limit` rooms after `(oldest, nid)` without a setting of their own, whose oldest message is from
    /// `time` or earlier.
    pub fn rooms_with_old_messages(
        &self,
        time: TimestampMs,
        after: (TimestampMs, i64),
        limit: usize,
    ) -> Result<Vec<RoomLifetime>> {
        self.all(
            "SELECT nid, room_id, lifetime, oldest FROM rooms INDEXED BY rooms_by_oldest \
             WHERE oldest IS NOT NULL AND lifetime IS NULL AND oldest <= ?1 AND (oldest, nid) > (?2, ?3) \
             ORDER BY oldest, nid LIMIT ?4",
            (time, after.0, after.1, limit),
            aging,
        )
    }

    /// Returns at most `limit` rooms of a class after `(oldest, nid)` whose oldest message is from `time` or earlier.
    pub fn rooms_of_class(
        &self,
        class: &str,
        time: TimestampMs,
        after: (TimestampMs, i64),
        limit: usize,
    ) -> Result<Vec<RoomLifetime>> {
        self.all(
            "SELECT nid, room_id, lifetime, oldest FROM rooms INDEXED BY rooms_by_class \
             WHERE class = ?1 AND oldest <= ?2 AND (oldest, nid) > (?3, ?4) ORDER BY oldest, nid LIMIT ?5",
            (class, time, after.0, after.1, limit),
            aging,
        )
    }

    /// Returns at most `limit` rooms that are being purged.
    pub fn rooms_to_purge(&self, limit: usize) -> Result<Vec<RoomLifetime>> {
        self.all(
            "SELECT nid, room_id, lifetime, oldest FROM rooms INDEXED BY rooms_to_purge WHERE purge = 1 \
             ORDER BY nid LIMIT ?1",
            [limit],
            aging,
        )
    }

    /// Returns the last position of the next events that have expired at `time`. At most `limit` events are examined,
    /// up to the first that is more recent, or that the journal still lacks.
    pub fn expired_until(&self, room: i64, time: TimestampMs, limit: usize) -> Result<Option<Position>> {
        let rows = self.all(
            "SELECT pos, time FROM timeline WHERE room = ?1 AND pos > (SELECT expired FROM rooms WHERE nid = ?1) \
             AND pos <= ?3 ORDER BY pos LIMIT ?2",
            (room, limit, self.expiry_limit(room)?.0),
            |row| Ok((row.get::<_, i64>(0)?, row.get::<_, TimestampMs>(1)?)),
        )?;
        Ok(rows.into_iter().take_while(|(_, at)| *at <= time).last().map(|(pos, _)| Position(pos)))
    }

    /// Returns the number of events of a room that are still to be purged, counted up to `limit`.
    pub fn purge_left(&self, room: i64, limit: usize) -> Result<u64> {
        let sql = "SELECT count(*) FROM (SELECT 1 FROM timeline WHERE room = ?1 \
             AND pos > (SELECT expired FROM rooms WHERE nid = ?1) LIMIT ?2)";
        Ok(self.one(sql, (room, limit), |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns the files that expire with the next events of a room up to a position, as `server/id` and the position
    /// of the event.
    pub fn media_expiring(&self, room: i64, up_to: Position, state: bool) -> Result<Vec<(String, Position)>> {
        self.all(
            "SELECT u.media, u.pos FROM timeline t CROSS JOIN media_uses u ON u.pos = t.pos WHERE t.room = ?1 \
             AND t.pos > (SELECT expired FROM rooms WHERE nid = ?1) AND t.pos <= ?2 AND (t.state = 0 OR ?3)",
            (room, up_to.0, state),
            |row| Ok((row.get(0)?, Position(row.get(1)?))),
        )
    }

    /// Returns true if a file (`server/id`) is used by an event that does not expire with those of a room up to a
    /// position.
    pub fn is_media_used_elsewhere(
        &self,
        media: &str,
        room: i64,
        up_to: Position,
        state: bool,
    ) -> Result<bool> {
        self.one(
            "SELECT 1 FROM media_uses u WHERE u.media = ?1 AND NOT (u.pos <= ?3 AND EXISTS (SELECT 1 FROM timeline t \
             WHERE t.room = ?2 AND t.pos = u.pos AND (t.state = 0 OR ?4))) LIMIT 1",
            (media, room, up_to.0, state),
            |_| Ok(()),
        )
        .map(|found| found.is_some())
    }
}

fn before(now: TimestampMs, lifetime: TimestampMs) -> i64 {
    now.checked_sub(lifetime).and_then(|time| i64::try_from(time).ok()).unwrap_or(NEVER)
}

/// Returns true if a state event of this type can change the lifetime of messages.
pub(super) fn is_retention_event(kind: &str) -> bool {
    EVENT_TYPES.contains(&kind)
}

/// Updates the lifetime of messages from the state of a room.
pub(super) fn refresh(write: &Write<'_>, nid: i64) -> Result<()> {
    #[derive(Deserialize)]
    struct Event {
        content: Map<String, Value>,
    }
    let mut lifetime = None;
    for kind in EVENT_TYPES {
        let Some(event) = write.reader().state_event(nid, kind, "")? else { continue };
        if event.redacted_by.is_none()
            && let Ok(event) = serde_json::from_str::<Event>(event.pdu.get())
        {
            // With a lifetime of zero, messages would never be visible.
            lifetime = event.content.get("max_lifetime").and_then(Value::as_u64).filter(|ms| *ms > 0);
            break;
        }
    }
    let lifetime = lifetime.map(|ms| i64::try_from(ms).unwrap_or(i64::MAX));
    write.run("UPDATE rooms SET lifetime = ?2 WHERE nid = ?1 AND lifetime IS NOT ?2", (nid, lifetime))?;
    Ok(())
}

/// Records that the room has a message that can expire.
pub(super) fn message_added(write: &Write<'_>, nid: i64) -> Result<()> {
    write.run("UPDATE rooms SET oldest = ?2 WHERE nid = ?1 AND oldest IS NULL", (nid, write.time))?;
    Ok(())
}

/// Removes the contents of expired messages, and with `state` those of state events.
pub(super) fn expire(write: &Write<'_>, nid: i64, up_to: Position, state: bool) -> Result<()> {
    let up_to = classes::limit_expiry(write, nid, up_to.min(write.reader().expiry_limit(nid)?))?;
    let rows = write.reader().all(
        "SELECT pos, event_id, state, redacted > 0 FROM timeline WHERE room = ?1 AND pos > (SELECT expired FROM rooms WHERE nid = ?1) \
         AND pos <= ?2 AND (state = 0 OR ?3) ORDER BY pos",
        (nid, up_to.0, state),
        |row| Ok((Position(row.get(0)?), row.get::<_, String>(1)?, row.get::<_, bool>(2)?, row.get::<_, bool>(3)?)),
    )?;
    let positions: Vec<Position> = rows.iter().map(|row| row.0).collect();
    for (pos, event_id, is_state, redacted) in rows {
        search::forget(write, pos)?;
        sticky_events::forget(write, nid, pos)?;
        super::self_destructs::forget(write, pos)?;
        media::remove_uses(write, pos)?;
        if redacted {
            media::expire_deleted(write, &event_id)?;
            announcements::forget(write, nid, pos)?;
        }
        if is_state {
            write.run(
                "INSERT OR REPLACE INTO redactions VALUES (?1, ?2, ?3)",
                (&event_id, write.pos.0, nid),
            )?;
            write.run("UPDATE events SET redacted = 1 WHERE event_id = ?1", [&event_id])?;
            write.run("UPDATE timeline SET redacted = 1 WHERE room = ?1 AND pos = ?2", (nid, pos.0))?;
        } else {
            relations::forget(write, nid, &event_id, pos)?;
            write.run("DELETE FROM redactions WHERE target = ?1", [&event_id])?;
            // The event remains known, so that it cannot be sent again, but is no longer in the timeline.
            write.run("UPDATE events SET placement = 4, redacted = 0 WHERE event_id = ?1", [&event_id])?;
            write.run("DELETE FROM timeline WHERE room = ?1 AND pos = ?2", (nid, pos.0))?;
        }
    }
    remove_contents(write, nid, &positions)?;
    classes::count_disposal(write, nid, positions.len() as u64)?;
    expire_unlisted(write, nid, up_to, state)?;
    if state {
        write.run("DELETE FROM room_words WHERE room = ?1", [nid])?;
        write.run("UPDATE rooms SET lifetime = NULL WHERE nid = ?1", [nid])?;
    }
    write.run(
        "UPDATE rooms SET expired = max(expired, ?2), \
         oldest = (SELECT time FROM timeline WHERE room = ?1 AND pos > ?2 ORDER BY pos LIMIT 1) WHERE nid = ?1",
        (nid, up_to.0),
    )?;
    Ok(())
}

/// Removes the contents of events that arrived with the expired ones, but are backfilled or not in the timeline.
fn expire_unlisted(write: &Write<'_>, nid: i64, up_to: Position, state: bool) -> Result<()> {
    let reader = write.reader();
    let rows = reader.all(
        "SELECT pos, past, state FROM unlisted_events WHERE room = ?1 AND pos <= ?2 AND (state = 0 OR ?3) \
         AND pos > (SELECT expired FROM rooms WHERE nid = ?1) ORDER BY pos",
        (nid, up_to.0, state),
        |row| {
            Ok((Position(row.get(0)?), row.get::<_, Option<i64>>(1)?.map(Position), row.get::<_, bool>(2)?))
        },
    )?;
    let positions: Vec<Position> = rows.iter().map(|(pos, past, _)| past.unwrap_or(*pos)).collect();
    for (pos, past, is_state) in rows {
        let (Some(past), Some(event_id)) = (past, reader.event_id_at(pos)?) else { continue };
        search::forget(write, past)?;
        media::remove_uses(write, past)?;
        if !is_state {
            relations::forget(write, nid, &event_id, past)?;
            mark(write, nid, &event_id, past, WITHDRAWN)?;
            announcements::forget(write, nid, past)?;
        }
    }
    remove_contents(write, nid, &positions)
}

/// Starts purging a room, from its first event.
pub(super) fn begin_purge(write: &Write<'_>, nid: i64) -> Result<()> {
    write.run(
        "UPDATE rooms SET purge = 1, expired = 0, class = NULL, destroy_from = 0 WHERE nid = ?1",
        [nid],
    )?;
    write.run("DELETE FROM staged_state WHERE room = ?1", [nid])?;
    write.run("DELETE FROM unannounced_erasures WHERE room = ?1", [nid])?;
    Ok(())
}

/// Ends purging a room, and removes its receipts.
pub(super) fn end_purge(write: &Write<'_>, nid: i64) -> Result<()> {
    expire_unlisted(write, nid, write.pos, true)?;
    write.run("UPDATE rooms SET purge = 2, lifetime = NULL, oldest = NULL WHERE nid = ?1", [nid])?;
    write.run("DELETE FROM receipts WHERE room = ?1", [nid])?;
    Ok(())
}

/// Removes the contents of events of a room from the log. A record keeps the original of an event that a hold covers.
pub(super) fn remove_contents(write: &Write<'_>, nid: i64, positions: &[Position]) -> Result<()> {
    let reader = write.reader();
    let is_held = reader.is_room_held(nid)?;
    let mut kept = BTreeSet::new();
    for position in positions {
        write.run(
            "DELETE FROM former_media_uses WHERE pos = ?2 \
             AND NOT EXISTS (SELECT 1 FROM kept_events WHERE room = ?1 AND pos = ?2)",
            (nid, position.0),
        )?;
        if is_held && holds::keep(write, &reader, nid, *position)? {
            kept.insert(*position);
        }
    }
    rewrite_events(write, positions, |position, fact| strip_fact(fact, kept.contains(&position)))
}

/// Removes the originals of events from the log, after their holds were released.
pub(super) fn remove_originals(write: &Write<'_>, positions: &[Position]) -> Result<()> {
    rewrite_events(write, positions, |_, fact| fact.remove(KEPT_FIELD).is_some())
}

/// Changes the facts of events, and writes each record once. `change` returns false if it has changed nothing.
pub(super) fn rewrite_events(
    write: &Write<'_>,
    positions: &[Position],
    change: impl Fn(Position, &mut Map<String, Value>) -> bool,
) -> Result<()> {
    let mut records: BTreeMap<Seq, Vec<(usize, Position)>> = BTreeMap::new();
    for position in positions {
        let fact = write.reader().log_position(*position)?.unwrap_or(*position);
        records.entry(fact.seq()).or_default().push((fact.index(), *position));
    }
    for (seq, facts) in records {
        rewrite_record(write.connection, seq, |record| {
            let mut changed = false;
            for (index, position) in facts {
                let fact = record.pointer_mut(&format!("/facts/{index}/room/event"));
                changed |= fact.and_then(Value::as_object_mut).is_some_and(|fact| change(position, fact));
            }
            changed
        })?;
    }
    Ok(())
}

/// Strips the event of a fact. Returns true if that changed it.
fn strip_fact(fact: &mut Map<String, Value>, keeps_original: bool) -> bool {
    let original = fact.get("pdu").filter(|_| keeps_original).cloned();
    let changed = fact.get_mut("pdu").and_then(Value::as_object_mut).is_some_and(strip);
    if let Some(original) = original.filter(|_| changed) {
        fact.insert(KEPT_FIELD.to_owned(), original);
    }
    changed
}

/// Changes a record of the log, and stores its original hash. `change` returns false if it has changed nothing.
pub(crate) fn rewrite_record(
    connection: &Connection,
    seq: Seq,
    change: impl FnOnce(&mut Value) -> bool,
) -> Result<()> {
    let Some(stored) = Reader::new(connection, None).stored_body(seq)? else { return Ok(()) };
    let body = stored.json(seq)?;
    let broken = |error: serde_json::Error| StoreError::Record { seq, why: error.to_string() };
    let mut record = parse_record(seq, &body)?;
    // If the log is applied again, the contents are already removed.
    if !change(&mut record) {
        return Ok(());
    }
    let hash: [u8; 32] = Sha256::digest(&body).into();
    connection.prepare_cached("INSERT OR IGNORE INTO spent VALUES (?1, ?2)")?.execute((seq, hash))?;
    // During a rebuild, the level can still be that of an earlier time.
    let mut format = BodyFormat::of_log(connection)?;
    format.has_checksum |= stored.has_checksum();
    let body = format.body(seq, &serde_json::to_vec(&record).map_err(broken)?);
    connection.prepare_cached("UPDATE log SET body = ?2 WHERE seq = ?1")?.execute((seq, body))?;
    Ok(())
}

/// Parses a record. Contents that were stored before there was a limit may be nested deeper than a `Value` can be.
pub(super) fn parse_record(seq: Seq, body: &[u8]) -> Result<Value> {
    serde_json::from_str(&json::repair(&String::from_utf8_lossy(body), RECORD_DEPTH_MAX))
        .map_err(|error| StoreError::Record { seq, why: error.to_string() })
}

/// The fields that determine an event's id and its place in the room's history. They include all fields that redactions
/// preserve in any room version.
const PRESERVED_FIELDS: [&str; 17] = [
    "auth_events",
    "content",
    "depth",
    "event_id",
    "hashes",
    "membership",
    // Without it, a rebuild would derive other tables.
    alphorn_model::sticky::FIELD,
    "origin",
    "origin_server_ts",
    "prev_events",
    "prev_state",
    "redacts",
    "room_id",
    "sender",
    "signatures",
    "state_key",
    "type",
];

/// Removes all other fields of an event. Returns true if there were any.
pub(super) fn strip(pdu: &mut Map<String, Value>) -> bool {
    let fields = pdu.len();
    pdu.retain(|key, _| PRESERVED_FIELDS.contains(&key.as_str()));
    let preserved: Option<&[&str]> = match pdu.get("type").and_then(Value::as_str).unwrap_or_default() {
        "m.room.create" | "m.room.power_levels" | "m.room.join_rules" | "m.room.history_visibility" => None,
        "m.room.member" => Some(&["membership", "join_authorised_via_users_server", "third_party_invite"]),
        "m.room.redaction" => Some(&["redacts"]),
        _ => Some(&[]),
    };
    let mut changed = pdu.len() != fields;
    if let (Some(preserved), Some(Value::Object(content))) = (preserved, pdu.get_mut("content")) {
        let fields = content.len();
        content.retain(|key, _| preserved.contains(&key.as_str()));
        changed |= content.len() != fields;
    }
    changed
}

#[cfg(test)]
mod tests;
