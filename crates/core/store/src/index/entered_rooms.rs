//! Rooms that this server joined through another one: the state that it received, and where its history ends.

use std::collections::{BTreeMap, HashSet};

use alphorn_model::{EventId, OwnedEventId, Position};

use super::{Write, holds, members, members::Membership, remote_people, room_servers, state, timeline::Head};
use crate::{Reader, Result, markers::Kind, query_cache::QueryKey};

/// From this number of changes on, a record gets a larger page cache, of this size in KiB.
const LARGE_STATE: usize = 1_000;
const LARGE_CACHE_KIB: i64 = 32 << 10;

/// How this server came into a room of others.
#[derive(Debug, Clone)]
pub struct EnteredRoom {
    /// The position of the state that it received when it first joined.
    pub position: Position,
    /// The depth of its latest join. Events before that are history.
    pub depth: u64,
    /// The events that precede the known history. Empty if that is complete.
    pub missing: Vec<OwnedEventId>,
}

/// An entry of the current state that a join sets or removes.
#[derive(Debug)]
pub struct StagedChange {
    /// The type of the entry.
    pub kind: String,
    /// Its state key.
    pub key: String,
    /// Its new event; `None` if it is removed.
    pub event: Option<Position>,
    /// The membership in that event.
    pub membership: Option<Membership>,
    name: Option<String>,
}

impl StagedChange {
    /// Returns about how many rows the change writes: state, history and member, and one for each word of a name.
    #[must_use]
    pub fn rows(&self) -> usize {
        3 + self.name.as_deref().map_or(0, |name| remote_people::words_of(&self.key, name).count())
    }
}

const STAGED: &str =
    "SELECT kind, state_key, event, membership, name FROM staged_state WHERE room = ?1 AND join_id = ?2";

fn staged_change(row: &rusqlite::Row<'_>) -> rusqlite::Result<StagedChange> {
    Ok(StagedChange {
        kind: row.get(0)?,
        key: row.get(1)?,
        event: Some(Position(row.get(2)?)),
        membership: row.get::<_, Option<String>>(3)?.as_deref().and_then(Membership::parse),
        name: row.get(4)?,
    })
}

impl Reader<'_> {
    /// Returns how this server came into a room; `None` if it has never joined through another server.
    pub fn entered_room(&self, room: i64) -> Result<Option<EnteredRoom>> {
        self.cached_one(QueryKey::new("entered", room, "", ""), Kind::State.of_room(room), || {
            self.one("SELECT pos, depth, missing FROM entered_rooms WHERE room = ?1", [room], |row| {
                let missing = serde_json::from_str(&row.get::<_, String>(2)?).unwrap_or_default();
                Ok(EnteredRoom { position: Position(row.get(0)?), depth: row.get(1)?, missing })
            })
        })
    }

    /// Returns true if a room has history from before this server joined it, whether that is stored yet or not.
    pub fn has_earlier_history(&self, room: i64) -> Result<bool> {
        let Some(entered) = self.entered_room(room)? else { return Ok(false) };
        Ok(!entered.missing.is_empty() || self.timeline_has(room, Position::EARLIEST, Position::START)?)
    }

    /// Returns the number of state entries that are staged for a join.
    pub fn staged_count(&self, room: i64, join: &str) -> Result<usize> {
        let sql = "SELECT count(*) FROM staged_state WHERE room = ?1 AND join_id = ?2";
        Ok(self.one(sql, (room, join), |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns true if a join has begun to store its state, and no join has ended since.
    pub fn has_staged_state(&self, room: i64) -> Result<bool> {
        Ok(self.one("SELECT 1 FROM staged_state WHERE room = ?1 LIMIT 1", [room], |_| Ok(()))?.is_some())
    }

    /// Returns the entries that a join still has to set, in the order of the tables, and then those that it removes.
    pub fn staged_changes(&self, room: i64, join: &str) -> Result<Vec<StagedChange>> {
        // The tables have different orders, so joining them in SQL would read a page for each row.
        let sql = "SELECT event FROM current_state WHERE room = ?1";
        let mut outdated: HashSet<i64> =
            self.all(sql, [room], |row| row.get::<_, i64>(0))?.into_iter().collect();
        let mut changes: Vec<StagedChange> = Vec::new();
        self.all(&format!("{STAGED} ORDER BY event"), (room, join), |row| {
            if !outdated.remove(&row.get::<_, i64>(2)?) {
                changes.push(staged_change(row)?);
            }
            Ok(())
        })?;
        let order =
            |one: &StagedChange, other: &StagedChange| (&one.kind, &one.key).cmp(&(&other.kind, &other.key));
        changes.sort_by(order);
        if outdated.is_empty() {
            return Ok(changes);
        }
        let sql = "SELECT kind, state_key, event, NULL, NULL FROM current_state WHERE room = ?1 ORDER BY kind, state_key";
        let mut removed: Vec<StagedChange> = Vec::new();
        self.all(sql, [room], |row| {
            if outdated.contains(&row.get::<_, i64>(2)?) {
                removed.push(StagedChange { event: None, ..staged_change(row)? });
            }
            Ok(())
        })?;
        removed.retain(|old| changes.binary_search_by(|new| order(new, old)).is_err());
        changes.append(&mut removed);
        Ok(changes)
    }
}

/// Stores a part of the state for a join.
pub(super) fn stage(write: &Write<'_>, nid: i64, join: &EventId, events: &[OwnedEventId]) -> Result<()> {
    let reader = write.reader();
    let mut positions = Vec::new();
    for event_id in events {
        positions.extend(reader.fact_position(event_id.as_str())?);
    }
    // In this order, each record is decoded once.
    positions.sort_unstable();
    for position in positions {
        let Some((fact, _)) = reader.event_fact(position)? else { continue };
        let Ok(head) = Head::parse(&fact) else { continue };
        let Some(key) = head.state_key.as_deref() else { continue };
        // An erasure would not find the name of a local user here.
        let is_remote = head.kind == "m.room.member" && reader.account(key)?.is_none();
        let name = is_remote.then(|| remote_people::joined_name(head.raw_content())).flatten();
        let row = (nid, join.as_str(), &*head.kind, key, position.0, head.content().membership, name);
        write.run("INSERT OR REPLACE INTO staged_state VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)", row)?;
    }
    Ok(())
}

/// Makes staged entries current. If another join has ended meanwhile, they are gone, and nothing changes.
pub(super) fn apply_staged(write: &Write<'_>, nid: i64, join: &EventId, events: &[Position]) -> Result<()> {
    let (reader, sql) = (write.reader(), format!("{STAGED} AND event = ?3"));
    let mut changes: Vec<StagedChange> = Vec::new();
    for event in events {
        changes.extend(reader.one(&sql, (nid, join.as_str(), event.0), staged_change)?);
    }
    apply_with_cache(write, nid, &changes)
}

fn apply_with_cache(write: &Write<'_>, nid: i64, changes: &[StagedChange]) -> Result<()> {
    if changes.len() < LARGE_STATE {
        return apply_changes(write, nid, changes);
    }
    // Otherwise almost each row of an index would write one page and read another.
    let usual: i64 = write.connection.pragma_query_value(None, "cache_size", |row| row.get(0))?;
    write.connection.pragma_update(None, "cache_size", -LARGE_CACHE_KIB)?;
    let applied = apply_changes(write, nid, changes);
    write.connection.pragma_update(None, "cache_size", usual)?;
    applied
}

/// Changes the current state. Most entries are new members of other servers. Only the first of each server and membership has
/// effects on other tables, so the further ones are inserted and counted together.
fn apply_changes(write: &Write<'_>, nid: i64, changes: &[StagedChange]) -> Result<()> {
    let (reader, mut further) = (write.reader(), BTreeMap::<(&str, i64), i64>::new());
    for StagedChange { kind, key, event, membership, name } in changes {
        state::set(write, nid, kind, key, *event)?;
        if kind != "m.room.member" {
            state::refresh(write, nid, kind, key)?;
            continue;
        }
        let is_remote = reader.account(key)?.is_none();
        if is_remote {
            remote_people::set_words(write, nid, key, name.as_deref())?;
        }
        let group = (room_servers::server_of(key), membership.unwrap_or(Membership::Leave).number());
        if is_remote
            && let Some((event, count)) = event.zip(further.get_mut(&group))
            && write.run(
                "INSERT OR IGNORE INTO members (room, user, membership, pos, since, put_out) \
                 VALUES (?1, ?2, ?3, ?4, ?5, 0)",
                (nid, key, group.1, event.0, write.pos.0),
            )? > 0
        {
            holds::add_member(write, nid, key)?;
            *count += 1;
        } else {
            members::replace(write, nid, key, *membership, *event)?;
            further.entry(group).or_insert(0);
        }
    }
    for ((server, membership), count) in further.into_iter().filter(|(_, count)| *count > 0) {
        let of = |kind: Membership| if kind.number() == membership { count } else { 0 };
        write.run(
            "UPDATE rooms SET joined = joined + ?2, invited = invited + ?3 WHERE nid = ?1",
            (nid, of(Membership::Join), of(Membership::Invite)),
        )?;
        write.run(
            "UPDATE room_servers SET members = members + ?5 WHERE room = ?1 AND until = ?2 AND membership = ?3 \
             AND server = ?4",
            (nid, room_servers::OPEN, membership, server, count),
        )?;
    }
    Ok(())
}

/// Replaces the current state by the one that is staged for a join.
pub(super) fn enter(
    write: &Write<'_>,
    nid: i64,
    join: &EventId,
    depth: u64,
    missing: &[OwnedEventId],
) -> Result<()> {
    let changes = write.reader().staged_changes(nid, join.as_str())?;
    apply_with_cache(write, nid, &changes)?;
    // Backfilled events precede the whole timeline, so only a first join can have them.
    let is_first = write.run("DELETE FROM extremities WHERE room = ?1", [nid])? == 0;
    write.run("DELETE FROM staged_state WHERE room = ?1", [nid])?;
    write.run(
        "INSERT INTO entered_rooms VALUES (?1, ?2, ?3, ?4) ON CONFLICT DO UPDATE SET depth = excluded.depth",
        (nid, write.pos.0, depth, to_json(if is_first { missing } else { &[] })),
    )?;
    Ok(())
}

/// Records where the history ends after a backfill, and who may see the backfilled events.
pub(super) fn extend_history(
    write: &Write<'_>,
    nid: i64,
    missing: &[OwnedEventId],
    visibility: Option<&EventId>,
) -> Result<()> {
    write.run("UPDATE entered_rooms SET missing = ?2 WHERE room = ?1", (nid, to_json(missing)))?;
    let reader = write.reader();
    let event = visibility.map(|id| reader.fact_position(id.as_str())).transpose()?.flatten();
    let sql = "SELECT pos FROM timeline WHERE room = ?1 AND pos < 0 ORDER BY pos LIMIT 1";
    let Some(oldest) = reader.one(sql, [nid], |row| row.get::<_, i64>(0))? else { return Ok(()) };
    let pos = Position(oldest - 1);
    state::add_history(&Write { pos, ..*write }, nid, "m.room.history_visibility", "", event)
}

pub(super) fn to_json(events: &[OwnedEventId]) -> String {
    serde_json::to_string(events).unwrap_or_default()
}
