//! Rooms that this server joined through another one: the state that it received, and where its history ends.

use alphorn_model::{EventId, OwnedEventId, Position};

use super::{Write, members, members::Membership, state, timeline::Head};
use crate::{Reader, Result, markers::Kind, query_cache::QueryKey};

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
        let row = (nid, join.as_str(), &*head.kind, key, position.0, head.content().membership);
        write.run("INSERT OR REPLACE INTO staged_state VALUES (?1, ?2, ?3, ?4, ?5, ?6)", row)?;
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
    let changes = write.reader().all(
        "SELECT s.kind, s.state_key, s.event, s.membership FROM staged_state s LEFT JOIN current_state c \
         ON c.room = s.room AND c.kind = s.kind AND c.state_key = s.state_key \
         WHERE s.room = ?1 AND s.join_id = ?2 AND c.event IS NOT s.event UNION ALL \
         SELECT c.kind, c.state_key, NULL, NULL FROM current_state c WHERE c.room = ?1 AND NOT EXISTS (SELECT 1 \
         FROM staged_state s WHERE s.room = ?1 AND s.join_id = ?2 AND s.kind = c.kind AND s.state_key = c.state_key)",
        (nid, join.as_str()),
        |row| {
            let membership = row.get::<_, Option<String>>(3)?.as_deref().and_then(Membership::parse);
            let event = row.get::<_, Option<i64>>(2)?.map(Position);
            Ok((row.get::<_, String>(0)?, row.get::<_, String>(1)?, event, membership))
        },
    )?;
    super::remote_people::index_members(
        write,
        nid,
        changes.iter().map(|(kind, key, event, _)| (kind, key, *event)),
    )?;
    for (kind, key, event, membership) in changes {
        state::set(write, nid, &kind, &key, event)?;
        if kind == "m.room.member" {
            members::replace(write, nid, &key, membership, event)?;
        } else {
            state::refresh(write, nid, &kind)?;
        }
    }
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
