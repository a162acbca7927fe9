//! Room state, current and at any earlier position. Each change is one row, so earlier states need no copies.

use alphorn_model::{Position, fact::StateChange};

use super::{Write, members, retention, user_directory, words};
use crate::{Reader, Result, StoredEvent, markers::Kind, query_cache::QueryKey};

impl Reader<'_> {
    /// Returns the current state event with a type and key.
    pub fn state_event(&self, room: i64, kind: &str, key: &str) -> Result<Option<StoredEvent>> {
        match self.state_position(room, kind, key)? {
            Some(position) => self.event_at(position),
            None => Ok(None),
        }
    }

    /// Returns the position of the current state event with a type and key.
    pub fn state_position(&self, room: i64, kind: &str, key: &str) -> Result<Option<Position>> {
        let sql = "SELECT event FROM current_state WHERE room = ?1 AND kind = ?2 AND state_key = ?3";
        let query = || self.one(sql, (room, kind, key), |row| Ok(Position(row.get(0)?)));
        self.cached_one(QueryKey::new("state", room, kind, key), Kind::State.of_room(room), query)
    }

    /// Returns true if the state of a room has not changed after a position. It can also return false without a change.
    pub(super) fn is_state_unchanged(&self, room: i64, after: Position) -> Result<bool> {
        // Markers only know whole records.
        let last_whole = Position(after.0.saturating_add(1).max(0)).seq().saturating_sub(1);
        self.is_unchanged(Kind::State.of_room(room), last_whole)
    }

    /// Returns the current state as `(type, state key, position)`, with or without memberships.
    pub fn current_state(&self, room: i64, members: bool) -> Result<Vec<(String, String, Position)>> {
        let sql = if members {
            "SELECT kind, state_key, event FROM current_state WHERE room = ?1"
        } else {
            "SELECT kind, state_key, event FROM current_state WHERE room = ?1 AND kind < 'm.room.member' UNION ALL \
             SELECT kind, state_key, event FROM current_state WHERE room = ?1 AND kind > 'm.room.member'"
        };
        self.all(sql, [room], map_entry)
    }

    /// Returns the current state events of one type as `(state key, position)`.
    pub fn current_state_of(&self, room: i64, kind: &str) -> Result<Vec<(String, Position)>> {
        self.all(
            "SELECT state_key, event FROM current_state WHERE room = ?1 AND kind = ?2",
            (room, kind),
            |row| Ok((row.get(0)?, Position(row.get(1)?))),
        )
    }

    /// Returns the position of the state event with a type and key, as of a position, inclusive.
    pub fn state_position_at(
        &self,
        room: i64,
        kind: &str,
        key: &str,
        at: Position,
    ) -> Result<Option<Position>> {
        if self.is_state_unchanged(room, at)? {
            return self.state_position(room, kind, key);
        }
        self.one(
            "SELECT event FROM state_history WHERE room = ?1 AND kind = ?2 AND state_key = ?3 AND pos <= ?4 \
             AND (pos > 0 OR ?4 < 0) ORDER BY pos DESC LIMIT 1",
            (room, kind, key, at.0),
            |row| row.get::<_, i64>(0),
        )
        .map(|found| found.filter(|event| *event != 0).map(Position))
    }

    /// Returns the state event with a type and key, as of a position.
    pub fn state_event_at(
        &self,
        room: i64,
        kind: &str,
        key: &str,
        at: Position,
    ) -> Result<Option<StoredEvent>> {
        match self.state_position_at(room, kind, key, at)? {
            Some(position) => self.event_at(position),
            None => Ok(None),
        }
    }

    /// Returns the state at a position, with or without memberships.
    pub fn state_at(
        &self,
        room: i64,
        at: Position,
        members: bool,
    ) -> Result<Vec<(String, String, Position)>> {
        // With two ranges of the key, the members are not even read.
        let ranges: &[&str] =
            if members { &["TRUE"] } else { &["kind < 'm.room.member'", "kind > 'm.room.member'"] };
        let mut entries = Vec::new();
        for range in ranges {
            let sql = format!(
                "SELECT kind, state_key, event, max(pos) FROM state_history WHERE room = ?1 AND {range} \
                 AND +pos BETWEEN 1 AND ?2 GROUP BY kind, state_key"
            );
            entries.extend(self.all(&sql, (room, at.0), map_entry)?);
        }
        entries.retain(|(_, _, event)| event.0 != 0);
        Ok(entries)
    }

    /// Returns the state events of one type at a position as `(state key, position)`.
    pub fn state_of_at(&self, room: i64, kind: &str, at: Position) -> Result<Vec<(String, Position)>> {
        let mut entries = self.all(
            "SELECT state_key, event, max(pos) FROM state_history WHERE room = ?1 AND kind = ?2 AND pos <= ?3 \
             AND +pos > 0 GROUP BY state_key",
            (room, kind, at.0),
            |row| Ok((row.get(0)?, Position(row.get(1)?))),
        )?;
        entries.retain(|(_, event)| event.0 != 0);
        Ok(entries)
    }

    /// Returns the last change of each state entry in `(after, up_to]`. An entry that state resolution removed has
    /// position 0.
    pub fn state_changes(
        &self,
        room: i64,
        after: Position,
        up_to: Position,
    ) -> Result<Vec<(String, String, Position)>> {
        if self.is_state_unchanged(room, after)? {
            return Ok(Vec::new());
        }
        self.all(
            "SELECT kind, state_key, event, max(pos) FROM state_history INDEXED BY state_by_pos \
             WHERE room = ?1 AND pos > ?2 AND pos <= ?3 GROUP BY kind, state_key",
            (room, after.0, up_to.0),
            map_entry,
        )
    }

    /// Returns the latest 10,000 changes of a state entry, oldest first: since which position it had which event.
    /// Position 0 means that there was none.
    pub fn state_entry_history(&self, room: i64, kind: &str, key: &str) -> Result<Vec<(Position, Position)>> {
        let sql = "SELECT pos, event FROM state_history WHERE room = ?1 AND kind = ?2 AND state_key = ?3 \
                   ORDER BY pos DESC LIMIT 10000";
        let query =
            || self.all(sql, (room, kind, key), |row| Ok((Position(row.get(0)?), Position(row.get(1)?))));
        let changes =
            self.cached(QueryKey::new("history", room, kind, key), &[Kind::State.of_room(room)], query)?;
        Ok(changes.iter().rev().copied().collect())
    }

    /// Returns the state event that the event at `position` replaced.
    pub fn state_before(
        &self,
        room: i64,
        kind: &str,
        key: &str,
        position: Position,
    ) -> Result<Option<StoredEvent>> {
        let query_key = QueryKey::new("state before", position.0, kind, key);
        let query = || self.state_position_at(room, kind, key, Position(position.0 - 1));
        let before = self.cached_one(query_key, Kind::State.of_room(room), query)?;
        before.map_or(Ok(None), |before| self.event_at(before))
    }
}

fn map_entry(row: &rusqlite::Row<'_>) -> rusqlite::Result<(String, String, Position)> {
    Ok((row.get(0)?, row.get(1)?, Position(row.get(2)?)))
}

/// Sets or removes an entry of the current state.
pub(super) fn set(
    write: &Write<'_>,
    room: i64,
    kind: &str,
    key: &str,
    event: Option<Position>,
) -> Result<()> {
    add_history(write, room, kind, key, event)?;
    let number = event.map_or(0, |position| position.0);
    if event.is_some() {
        write
            .run("INSERT OR REPLACE INTO current_state VALUES (?1, ?2, ?3, ?4)", (room, kind, key, number))?;
    } else {
        write.run(
            "DELETE FROM current_state WHERE room = ?1 AND kind = ?2 AND state_key = ?3",
            (room, kind, key),
        )?;
    }
    Ok(())
}

/// Records which event an entry has from this position on.
pub(super) fn add_history(
    write: &Write<'_>,
    room: i64,
    kind: &str,
    key: &str,
    event: Option<Position>,
) -> Result<()> {
    let row = (room, kind, key, write.pos.0, event.map_or(0, |position| position.0));
    write.run("INSERT OR REPLACE INTO state_history VALUES (?1, ?2, ?3, ?4, ?5)", row)?;
    Ok(())
}

/// Sets entries to the events that state resolution selected.
pub(super) fn resolve(write: &Write<'_>, room: i64, changes: &[StateChange]) -> Result<()> {
    let reader = write.reader();
    let mut entries = Vec::new();
    for (kind, key, event) in changes {
        entries.push((
            event.as_ref().map(|id| reader.fact_position(id.as_str())).transpose()?.flatten(),
            kind,
            key,
        ));
    }
    // In this order, each record is decoded once.
    entries.sort_unstable();
    super::remote_people::index_members(
        write,
        room,
        entries.iter().map(|(event, kind, key)| (*kind, *key, *event)),
    )?;
    for (event, kind, key) in entries {
        if event == reader.state_position(room, kind, key)? {
            continue;
        }
        set(write, room, kind, key, event)?;
        if kind == "m.room.member" {
            let membership = reader.membership_at(room, key, write.pos)?;
            members::replace(write, room, key, membership, event)?;
        } else {
            refresh(write, room, kind, key)?;
        }
    }
    Ok(())
}

/// Updates what is derived from an entry of the current state, except for memberships.
pub(super) fn refresh(write: &Write<'_>, room: i64, kind: &str, key: &str) -> Result<()> {
    if key.is_empty() {
        write.follow_leaders_after_state(room, kind)?;
    }

    match kind {
        // Otherwise many small events could each cause the work for a large one.
        _ if !key.is_empty() => Ok(()),
        "m.room.join_rules" | "m.room.history_visibility" => user_directory::refresh_open(write, room),
        "m.room.name" | "m.room.canonical_alias" => refresh_words(write, room),
        _ if retention::is_retention_event(kind) => retention::refresh(write, room),
        _ => Ok(()),
    }
}

/// Updates the words by which a room can be found, after its name or main alias changed.
fn refresh_words(write: &Write<'_>, nid: i64) -> Result<()> {
    write.run("DELETE FROM room_words WHERE room = ?1", [nid])?;
    for (kind, field) in [("m.room.name", "name"), ("m.room.canonical_alias", "alias")] {
        let Some(event) = write.reader().state_event(nid, kind, "")? else { continue };
        let event: serde_json::Value = serde_json::from_str(event.pdu.get()).unwrap_or_default();
        let text = event.pointer(&format!("/content/{field}")).and_then(|value| value.as_str());
        let text = text.unwrap_or_default();
        // Only the local part of an alias is used.
        let text = if field == "alias" { text.split(':').next().unwrap_or_default() } else { text };
        for word in words::name_words(text) {
            write.run("INSERT OR IGNORE INTO room_words VALUES (?1, ?2)", (word, nid))?;
        }
    }
    Ok(())
}
