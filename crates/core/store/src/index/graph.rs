//! The graph of a room: all known events with their placements, and which events authorise which. Specification:
//! Server-Server API, "Checks performed on receipt of a PDU".

use alphorn_model::{
    Position, RawJson, TimestampMs,
    fact::{EventFact, Placement},
};

use super::{
    Write, holes,
    state_lines::{PENDING, StateRef},
    timeline::{Head, REDACTED, WITHDRAWN, map_row},
};
use crate::{Reader, Result, StoredEvent};

/// Values of `placement` in the table `events`.
const LISTED: i64 = 0;
const OUTLIER: i64 = 1;
const REJECTED: i64 = 2;
const SOFT_FAILED: i64 = 3;
const EXPIRED: i64 = 4;
const UNVERIFIED: i64 = 5;
const HELD: i64 = 6;

/// How long events are held. The origin of an older one has not responded for that long.
const HELD_LIFETIME_MS: TimestampMs = 90 * 24 * 3_600_000;

/// Most held events of one origin in a room. The oldest is given up, because the newer ones lead to it.
const HELD_PER_ORIGIN_MAX: usize = 1_000;

/// Most rows of `held_events` that expire when one is added.
const EXPIRED_HELD_MAX: usize = 16;

/// An event of a room's graph.
#[derive(Debug, Clone)]
pub struct GraphEvent {
    /// The event. If it has expired, it has only the fields that other events need.
    pub event: StoredEvent,
    /// Its placement. All events that are or were in the timeline have [`Placement::Timeline`], except early ones.
    pub placement: Placement,
    /// The state before it, if that is known.
    pub before: Option<StateRef>,
    /// Whether its content was deleted, and must not be passed on.
    pub is_redacted: bool,
}

impl Reader<'_> {
    /// Returns an event with any placement.
    pub fn graph_event(&self, event_id: &str) -> Result<Option<GraphEvent>> {
        let found = self.one(
            "SELECT e.event_id, e.room, e.pos, e.redacted, e.placement, s.line, s.step FROM events e \
             LEFT JOIN event_states s ON s.pos = e.pos WHERE e.event_id = ?1",
            [event_id],
            |row| {
                let state = row.get::<_, Option<i64>>(5)?.zip(row.get::<_, Option<i64>>(6)?);
                Ok((map_row(row)?, row.get::<_, i64>(3)?, row.get::<_, i64>(4)?, state))
            },
        )?;
        let Some((row, mark, number, state)) = found else { return Ok(None) };
        let (event, _) = self.body(row)?;
        let before =
            StateRef::of_event(event.position, matches!(number, LISTED | SOFT_FAILED | EXPIRED), state);
        let placement = match number {
            OUTLIER => Placement::Outlier,
            REJECTED => Placement::Rejected,
            SOFT_FAILED => Placement::SoftFailed,
            UNVERIFIED => Placement::Unverified,
            HELD => Placement::Held,
            _ if state.is_some_and(|(line, _)| line == PENDING) => Placement::Early,
            _ => Placement::Timeline,
        };
        Ok(Some(GraphEvent { event, placement, before, is_redacted: matches!(mark, REDACTED | WITHDRAWN) }))
    }

    /// Returns the state before an event, without reading the event.
    pub fn state_before_event(&self, event_id: &str) -> Result<Option<StateRef>> {
        let sql = "SELECT e.pos, e.placement IN (0, 3, 4), s.line, s.step FROM events e \
                   LEFT JOIN event_states s ON s.pos = e.pos WHERE e.event_id = ?1";
        let state = self.one(sql, [event_id], |row| {
            let state = row.get::<_, Option<i64>>(2)?.zip(row.get::<_, Option<i64>>(3)?);
            Ok(StateRef::of_event(Position(row.get(0)?), row.get(1)?, state))
        })?;
        Ok(state.flatten())
    }

    /// Returns true if an event is stored, and was checked against its auth events.
    pub fn is_event_checked(&self, event_id: &str) -> Result<bool> {
        let sql = "SELECT 1 FROM events WHERE event_id = ?1 AND placement < ?2";
        Ok(self.one(sql, (event_id, UNVERIFIED), |_| Ok(()))?.is_some())
    }

    /// Returns the position in the log of an event with any placement.
    pub fn fact_position(&self, event_id: &str) -> Result<Option<Position>> {
        let sql = "SELECT coalesce((SELECT u.pos FROM unlisted_events u WHERE u.past = e.pos), e.pos) FROM events e \
                   WHERE e.event_id = ?1";
        self.one(sql, [event_id], |row| row.get(0).map(Position))
    }

    /// Returns the position in the log of the event that was backfilled at a position of a timeline.
    pub(super) fn log_position(&self, position: Position) -> Result<Option<Position>> {
        self.one("SELECT pos FROM unlisted_events WHERE past = ?1", [position.0], |row| {
            row.get(0).map(Position)
        })
    }

    /// Returns the position of the last event that was backfilled before the timeline of any room, or 0.
    fn lowest_position(&self) -> Result<Position> {
        let sql =
            "SELECT past FROM unlisted_events WHERE past IS NOT NULL AND past < 0 ORDER BY past LIMIT 1";
        Ok(Position(self.one(sql, [], |row| row.get(0))?.unwrap_or(0)))
    }

    /// Returns at most `limit` accepted state events after the id `after` that name an event as auth event.
    pub fn events_authorised_by(&self, event_id: &str, after: &str, limit: usize) -> Result<Vec<String>> {
        self.all(
            "SELECT event_id FROM auth_edges WHERE auth = ?1 AND event_id > ?2 ORDER BY event_id LIMIT ?3",
            (event_id, after, limit),
            |row| row.get(0),
        )
    }

    /// Returns the stripped state that came with an invite or knock from another server; `None` for other events.
    pub fn received_stripped_state(&self, position: Position) -> Result<Option<Vec<RawJson>>> {
        let fact = self.event_fact(position)?.filter(|(fact, _)| fact.placement == Placement::Unverified);
        Ok(fact.map(|(fact, _)| fact.graph.unwrap_or_default().stripped_state))
    }

    /// Returns the next room and origin that have held events.
    pub fn next_held(&self, (room, origin): (i64, &str)) -> Result<Option<(i64, String)>> {
        self.one(
            "SELECT room, server FROM held_events INDEXED BY held_events_by_origin WHERE (room, server) > (?1, ?2) \
             ORDER BY room, server LIMIT 1",
            (room, origin),
            |row| Ok((row.get(0)?, row.get(1)?)),
        )
    }

    /// Returns the ids of those held events of an origin that have waited since a time, and are not shown.
    pub fn hidden_held_events(&self, room: i64, origin: &str, since: TimestampMs) -> Result<Vec<String>> {
        self.all(
            "SELECT h.event_id FROM held_events h CROSS JOIN events e WHERE h.room = ?1 AND h.server = ?2 \
             AND h.time <= ?3 AND e.event_id = h.event_id AND e.placement = ?4",
            (room, origin, since, HELD),
            |row| row.get(0),
        )
    }

    /// Returns true if a redaction that applies to an event of a server has arrived before the event.
    pub fn has_pending_redaction(&self, room: i64, event_id: &str, server: &str) -> Result<bool> {
        let sql = "SELECT 1 FROM pending_redactions WHERE room = ?1 AND target = ?2 AND coalesce(server, ?3) = ?3 LIMIT 1";
        Ok(self.one(sql, (room, event_id, server), |_| Ok(()))?.is_some())
    }

    /// Returns the ids of the held events that an origin has sent in a room.
    pub fn held_events(&self, room: i64, origin: &str) -> Result<Vec<String>> {
        self.all("SELECT event_id FROM held_events WHERE room = ?1 AND server = ?2", (room, origin), |row| {
            row.get(0)
        })
    }
}

/// Adds an event to the graph, or gives a known one its final placement. Returns its position, or `None` if it has a
/// final placement already.
pub(super) fn insert(
    write: &Write<'_>,
    nid: i64,
    fact: &EventFact,
    head: &Head<'_>,
) -> Result<Option<Position>> {
    let event_id = fact.event_id.as_str();
    let past = match fact.placement {
        Placement::Backfilled => Some(past_position(write, nid, fact)?),
        _ => None,
    };
    let position = past.unwrap_or(write.pos.0);
    let number = match fact.placement {
        Placement::Timeline | Placement::Backfilled | Placement::Missed | Placement::Early => LISTED,
        Placement::Connected => return Ok(None),
        Placement::Outlier => OUTLIER,
        Placement::Rejected => REJECTED,
        Placement::SoftFailed => SOFT_FAILED,
        Placement::Unverified => UNVERIFIED,
        Placement::Held => HELD,
    };
    let changed = write.run(
        "INSERT INTO events (event_id, room, pos, placement) VALUES (?1, ?2, ?3, ?4) ON CONFLICT DO UPDATE \
         SET room = excluded.room, pos = excluded.pos, placement = excluded.placement \
         WHERE placement IN (5, 6) OR (placement IN (1, 2) AND room = excluded.room)",
        (event_id, nid, position, number),
    )?;
    if changed == 0 {
        return Ok(None);
    }
    if head.state_key.is_some() && matches!(number, LISTED | OUTLIER | SOFT_FAILED) {
        for auth in head.auth_events() {
            write.run("INSERT OR IGNORE INTO auth_edges VALUES (?1, ?2)", (auth, event_id))?;
        }
    }
    if number != LISTED || past.is_some() {
        let row = (nid, write.pos.0, head.state_key.is_some(), past);
        write.run("INSERT INTO unlisted_events VALUES (?1, ?2, ?3, ?4)", row)?;
    }
    if number == HELD {
        let origin = fact.graph.as_ref().and_then(|graph| graph.origin.as_ref());
        hold(write, nid, event_id, origin.map_or("", |origin| origin.as_str()))?;
    } else if fact.graph.is_some() && number != OUTLIER && fact.placement != Placement::Early {
        write.run("DELETE FROM held_events WHERE room = ?1 AND event_id = ?2", (nid, event_id))?;
    }
    Ok(Some(Position(position)))
}

/// Returns the position of a backfilled event: in its hole, or before all others.
fn past_position(write: &Write<'_>, nid: i64, fact: &EventFact) -> Result<i64> {
    let hole = fact.graph.as_ref().and_then(|graph| graph.hole);
    match hole.map(|hole| holes::take_position(write, nid, hole)).transpose()?.flatten() {
        Some(position) => Ok(position),
        // The position in between is for the state before the event.
        None => Ok(write.reader().lowest_position()?.0 - 2),
    }
}

/// Ends the holding of an early message. Returns its position, or `None` for any other event.
pub(super) fn release_early(write: &Write<'_>, nid: i64, event_id: &str) -> Result<Option<Position>> {
    let position = write.reader().one(
        "SELECT e.pos FROM events e CROSS JOIN event_states s WHERE e.event_id = ?1 AND e.room = ?2 \
         AND s.pos = e.pos AND s.line = ?3",
        (event_id, nid, PENDING),
        |row| row.get(0).map(Position),
    )?;
    if position.is_some() {
        // The copy in this fact expires like the others.
        write.run("INSERT INTO unlisted_events VALUES (?1, ?2, 0, NULL)", (nid, write.pos.0))?;
        write.run("DELETE FROM held_events WHERE room = ?1 AND event_id = ?2", (nid, event_id))?;
    }
    Ok(position)
}

fn hold(write: &Write<'_>, nid: i64, event_id: &str, server: &str) -> Result<()> {
    write.run(
        "DELETE FROM held_events WHERE (room, event_id) IN (SELECT room, event_id FROM held_events WHERE time < ?1 \
         ORDER BY time, event_id LIMIT ?2)",
        (write.time.saturating_sub(HELD_LIFETIME_MS), EXPIRED_HELD_MAX),
    )?;
    write.run(
        "INSERT OR IGNORE INTO held_events VALUES (?1, ?2, ?3, ?4)",
        (nid, event_id, server, write.time),
    )?;
    write.run(
        "DELETE FROM held_events WHERE room = ?1 AND event_id IN (SELECT event_id FROM held_events WHERE room = ?1 \
         AND server = ?2 ORDER BY time DESC, event_id DESC LIMIT 1 OFFSET ?3)",
        (nid, server, HELD_PER_ORIGIN_MAX),
    )?;
    Ok(())
}
