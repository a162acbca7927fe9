//! Relations between events by `m.relates_to`, and threads by their latest reply. Specification: Client-Server API,
//! "Forming relationships between events", "Threading".

use alphorn_model::{EventId, OwnedEventId, Position, Relation as Reference};

use super::{
    Write, media, search, sticky_events,
    timeline::{Head, WITHDRAWN, mark},
};
use crate::{Reader, Result, markers::Kind, query_cache::QueryKey};

/// A relation of one event to another.
#[derive(Debug, Clone)]
pub struct Relation {
    /// The position of the event with the relation.
    pub position: Position,
    /// `m.annotation`, `m.replace`, `m.thread`, `m.reference`, ...
    pub rel_type: String,
    /// The type of that event.
    pub kind: String,
    /// The sender of that event.
    pub sender: String,
    /// The key of an annotation.
    pub key: Option<String>,
}

/// Selects relations to an event.
#[derive(Debug, Clone, Copy)]
pub struct RelationQuery<'a> {
    /// The numeric id of the room.
    pub room: i64,
    /// The id of the event to which they refer.
    pub parent: &'a str,
    /// The type of the relation.
    pub rel_type: &'a str,
    /// The first position, inclusive.
    pub from: Position,
    /// The last position, inclusive.
    pub up_to: Position,
    /// Only events of this user.
    pub sender: Option<&'a str>,
    /// Users whose events are left out, as a JSON array.
    pub ignored: &'a str,
}

/// Identifies repeated annotations.
#[derive(Debug, Clone, Copy)]
pub struct AnnotationQuery<'a> {
    /// The numeric id of the room.
    pub room: i64,
    /// The id of the annotated event.
    pub parent: &'a str,
    /// The key; `None` for any.
    pub key: Option<&'a str>,
    /// The sender.
    pub sender: &'a str,
    /// The type of the annotation.
    pub event_type: &'a str,
}

/// Most repetitions of one annotation that are returned. There is one, unless an earlier version accepted more.
const ANNOTATIONS_MAX: usize = 100;

/// A thread.
#[derive(Debug, Clone)]
pub struct ThreadSummary {
    /// The event id of the root.
    pub root: String,
    /// The position of the latest reply.
    pub latest: Position,
}

fn row(row: &rusqlite::Row<'_>) -> rusqlite::Result<Relation> {
    Ok(Relation {
        position: Position(row.get(0)?),
        rel_type: row.get(1)?,
        kind: row.get(2)?,
        sender: row.get(3)?,
        key: row.get(4)?,
    })
}

impl Reader<'_> {
    /// Returns at most `limit` relations to `parent` in `(after, up_to]`, oldest first.
    pub fn relations_forwards(
        &self,
        room: i64,
        parent: &str,
        after: Position,
        up_to: Position,
        limit: usize,
    ) -> Result<Vec<Relation>> {
        self.all(
            "SELECT pos, rel_type, kind, sender, key FROM relations WHERE parent = ?1 AND pos > ?2 AND pos <= ?3 \
             AND room = ?5 ORDER BY pos LIMIT ?4",
            (parent, after.0, up_to.0, limit, room),
            row,
        )
    }

    /// Returns at most `limit` relations to `parent` in `(after, up_to]`, newest first.
    pub fn relations_backwards(
        &self,
        room: i64,
        parent: &str,
        after: Position,
        up_to: Position,
        limit: usize,
    ) -> Result<Vec<Relation>> {
        self.all(
            "SELECT pos, rel_type, kind, sender, key FROM relations WHERE parent = ?1 AND pos > ?2 AND pos <= ?3 \
             AND room = ?5 ORDER BY pos DESC LIMIT ?4",
            (parent, after.0, up_to.0, limit, room),
            row,
        )
    }

    /// Returns at most `limit` relations that match the query, newest first.
    pub fn relations_of_type(&self, query: &RelationQuery<'_>, limit: usize) -> Result<Vec<Relation>> {
        let RelationQuery { room, parent, rel_type, from, up_to, sender, ignored } = *query;
        self.all(
            "SELECT pos, rel_type, kind, sender, key FROM relations WHERE parent = ?1 AND rel_type = ?2 \
             AND pos >= ?3 AND pos <= ?4 AND room = ?5 AND (?6 IS NULL OR sender = ?6) \
             AND (?7 = '[]' OR sender NOT IN (SELECT value FROM json_each(?7))) ORDER BY pos DESC LIMIT ?8",
            (parent, rel_type, from.0, up_to.0, room, sender, ignored, limit),
            row,
        )
    }

    /// Returns the number of relations that match the query, counted up to `limit`.
    pub fn relations_count(&self, query: &RelationQuery<'_>, limit: usize) -> Result<u64> {
        let RelationQuery { room, parent, rel_type, from, up_to, sender, ignored } = *query;
        let sql = "SELECT count(*) FROM (SELECT 1 FROM relations WHERE parent = ?1 AND rel_type = ?2 \
             AND pos >= ?3 AND pos <= ?4 AND room = ?5 AND (?6 IS NULL OR sender = ?6) \
             AND (?7 = '[]' OR sender NOT IN (SELECT value FROM json_each(?7))) LIMIT ?8)";
        let params = (parent, rel_type, from.0, up_to.0, room, sender, ignored, limit);
        Ok(self.one(sql, params, |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns true if any event refers to `parent`. This is quick, and false for most events.
    pub fn has_relations(&self, room: i64, parent: &str) -> Result<bool> {
        let sql = "SELECT 1 FROM relations WHERE parent = ?1 AND room = ?2 LIMIT 1";
        let key = QueryKey::new("has relations", room, parent, "");
        let found = self.cached_one(key, Kind::Relations.of_event(parent), || {
            self.one(sql, (parent, room), |_| Ok(()))
        })?;
        Ok(found.is_some())
    }

    /// Returns the ids of a user's annotations that have the same key and type.
    pub fn annotations(&self, query: &AnnotationQuery<'_>) -> Result<Vec<OwnedEventId>> {
        let AnnotationQuery { room, parent, key, sender, event_type } = *query;
        let ids = self.all(
            "SELECT t.event_id FROM relations r JOIN timeline t ON t.room = r.room AND t.pos = r.pos \
             WHERE r.parent = ?1 AND r.rel_type = 'm.annotation' AND r.room = ?2 AND r.sender = ?3 AND r.kind = ?4 \
             AND (?5 IS NULL OR r.key = ?5) LIMIT ?6",
            (parent, room, sender, event_type, key, ANNOTATIONS_MAX),
            |row| row.get::<_, String>(0),
        )?;
        Ok(ids.into_iter().filter_map(|id| EventId::parse(id).ok()).collect())
    }

    /// Returns at most `limit` replies in threads of a room up to and including a position, latest first.
    pub fn thread_replies(&self, room: i64, up_to: Position, limit: usize) -> Result<Vec<ThreadSummary>> {
        self.all(
            "SELECT parent, pos FROM relations INDEXED BY relations_in_threads \
             WHERE rel_type = 'm.thread' AND room = ?1 AND pos <= ?2 ORDER BY pos DESC LIMIT ?3",
            (room, up_to.0, limit),
            |row| Ok(ThreadSummary { root: row.get(0)?, latest: Position(row.get(1)?) }),
        )
    }

    /// Returns at most `limit` threads of a room whose latest reply is before `before`, latest first.
    pub fn threads(&self, room: i64, before: Position, limit: usize) -> Result<Vec<ThreadSummary>> {
        self.all(
            "SELECT root, latest FROM threads WHERE room = ?1 AND latest < ?2 ORDER BY latest DESC LIMIT ?3",
            (room, before.0, limit),
            |row| Ok(ThreadSummary { root: row.get(0)?, latest: Position(row.get(1)?) }),
        )
    }
}

/// Stores the relation of an event. Returns true if the event edits a deleted message, and is therefore deleted, too.
/// State events have no relations, and an event can refer only to events of its own room.
pub(super) fn apply(write: &Write<'_>, nid: i64, event_id: &str, head: &Head<'_>) -> Result<bool> {
    if head.state_key.is_some() {
        return Ok(false);
    }
    let Some(relation) = Reference::parse(head.raw_content()) else { return Ok(false) };
    let Reference { rel_type, parent, key } = relation;
    let found =
        write.reader().one("SELECT room, redacted FROM events WHERE event_id = ?1", [&parent], |row| {
            Ok((row.get::<_, i64>(0)?, row.get::<_, i64>(1)? > 0))
        })?;
    if found.is_some_and(|(room, _)| room != nid) {
        return Ok(false);
    }
    if rel_type == "m.replace"
        && found.is_some_and(|(_, redacted)| redacted)
        && sender_of(write, &parent)?.as_deref() == Some(&*head.sender)
        && let Some(redaction) = write.reader().redaction_of(&parent)?
    {
        withdraw(write, nid, event_id, write.pos, redaction)?;
        return Ok(true);
    }
    write.run(
        "INSERT OR REPLACE INTO relations VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)",
        (&parent, &rel_type, write.pos.0, nid, &*head.kind, &*head.sender, key),
    )?;
    if rel_type == "m.thread" {
        let sql = "INSERT INTO threads VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET latest = max(latest, excluded.latest)";
        write.run(sql, (nid, &parent, write.pos.0))?;
    }
    Ok(false)
}

/// Returns the sender of an event.
pub(super) fn sender_of(write: &Write<'_>, event_id: &str) -> Result<Option<String>> {
    #[derive(serde::Deserialize)]
    struct Event {
        sender: String,
    }
    let event = write.reader().event_of_graph(event_id)?;
    Ok(event.and_then(|event| serde_json::from_str::<Event>(event.pdu.get()).ok()).map(|event| event.sender))
}

/// Deletes the edits of a redacted message: `m.replace` events by the sender of the message, and edits of these. Each
/// event is deleted once, so the work does not exceed what was sent.
pub(super) fn remove_edits(write: &Write<'_>, nid: i64, event_id: &str) -> Result<()> {
    let Some(sender) = sender_of(write, event_id)? else { return Ok(()) };
    let mut parents = vec![event_id.to_owned()];
    while let Some(parent) = parents.pop() {
        let edits = write.reader().all(
            "SELECT r.pos, t.event_id FROM relations r JOIN timeline t ON t.room = r.room AND t.pos = r.pos \
             WHERE r.parent = ?1 AND r.rel_type = 'm.replace' AND r.room = ?2 AND r.sender = ?3 ORDER BY r.pos",
            (&parent, nid, &sender),
            |row| Ok((Position(row.get(0)?), row.get::<_, String>(1)?)),
        )?;
        for (pos, edit) in edits {
            write.run(
                "DELETE FROM relations WHERE parent = ?1 AND rel_type = 'm.replace' AND pos = ?2",
                (&parent, pos.0),
            )?;
            withdraw(write, nid, &edit, pos, write.pos)?;
            parents.push(edit);
        }
    }
    Ok(())
}

/// Deletes an edit of a redacted message. Its row remains in the timeline, where retention finds it.
fn withdraw(write: &Write<'_>, nid: i64, event_id: &str, pos: Position, redaction: Position) -> Result<()> {
    let sql = "INSERT INTO redactions VALUES (?1, ?2, ?3) ON CONFLICT DO NOTHING";
    write.run(sql, (event_id, redaction.0, nid))?;
    mark(write, nid, event_id, pos, WITHDRAWN)?;
    media::delete_uses(write, event_id, pos)?;
    sticky_events::forget(write, nid, pos)?;
    super::self_destructs::forget(write, pos)?;
    search::forget(write, pos)
}

/// Removes the relation of a redacted event.
pub(super) fn forget(write: &Write<'_>, nid: i64, event_id: &str, pos: Position) -> Result<()> {
    #[derive(serde::Deserialize)]
    struct Event<'a> {
        #[serde(borrow)]
        content: &'a serde_json::value::RawValue,
    }
    let Some(event) = write.reader().event_of_graph(event_id)? else { return Ok(()) };
    let Ok(event) = serde_json::from_str::<Event<'_>>(event.pdu.get()) else { return Ok(()) };
    let Some(relation) = Reference::parse(event.content.get()) else { return Ok(()) };
    let Reference { rel_type, parent, .. } = relation;
    let known = write.run(
        "DELETE FROM relations WHERE parent = ?1 AND rel_type = ?2 AND pos = ?3",
        (&parent, &rel_type, pos.0),
    )?;
    if known > 0 && rel_type == "m.thread" {
        let replies = RelationQuery {
            room: nid,
            parent: &parent,
            rel_type: "m.thread",
            from: Position::START,
            up_to: Position::END,
            sender: None,
            ignored: "[]",
        };
        match write.reader().relations_of_type(&replies, 1)?.first() {
            Some(reply) => write.run(
                "UPDATE threads SET latest = ?3 WHERE room = ?1 AND root = ?2",
                (nid, &parent, reply.position.0),
            )?,
            None => write.run("DELETE FROM threads WHERE room = ?1 AND root = ?2", (nid, &parent))?,
        };
    }
    Ok(())
}
