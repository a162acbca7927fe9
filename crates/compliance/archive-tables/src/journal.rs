//! The journal of archived rooms: what it has confirmed, what it still lacks, and which segment has which entries
//! (`docs/decisions/0087`). Sending a message writes nothing here: a room's pending events are those of its timeline after
//! the confirmed position.

mod apply;
pub(crate) mod segments;

use std::collections::BTreeMap;

use alphorn_model::{
    Fact, Position, RawJson, Record, Seq, TimestampMs,
    fact::{JOURNAL_SETTING, KeysFact, RoomFact},
};

use crate::prelude::*;

pub(super) use self::apply::{add_receipt, add_upload, confirm, dispose, end_class, end_room, stamp};
pub use self::segments::{JournalChain, JournalTotals, StoredSegment};
use alphorn_store::sql::to_json;
use alphorn_store::{Reader, Result, RoomRow, StoreError, files_of};

/// Selects the positions in the log of what the journal copies from room `?1` in `(?2, ?3]`: each event of the timeline,
/// with backfilled ones in the order of their arrival, and the receipts of the archiver.
const ITEMS: &str = "SELECT pos FROM timeline t WHERE room = ?1 AND pos > ?2 AND pos <= ?3 \
     AND NOT EXISTS (SELECT 1 FROM unlisted_events u WHERE u.past = t.pos) \
     UNION ALL SELECT pos FROM unlisted_events WHERE room = ?1 AND pos > ?2 AND pos <= ?3 AND past IS NOT NULL \
     UNION ALL SELECT pos FROM journal_receipts WHERE room = ?1 AND pos > ?2 AND pos <= ?3 ORDER BY pos LIMIT ?4";

/// A fact that the journal copies.
#[derive(Debug, Clone)]
pub struct JournalItem {
    /// The position of the fact.
    pub position: Position,
    /// The event id, or an id of the receipt that no other history of the log has.
    pub id: String,
    /// Whether it is an event. Otherwise it is a receipt.
    pub is_event: bool,
    /// When this server stored it, or when an imported event was sent.
    pub time: TimestampMs,
    /// The event in the federation format, or the sealed keys with their receipts by session id, as JSON.
    pub content: String,
    /// The files to which it refers, as `server/id`.
    pub files: Vec<String>,
}

fn item(record: &Record, position: Position, room: &str) -> Result<Option<JournalItem>> {
    Ok(match record.facts.get(position.index()) {
        Some(Fact::Room(RoomFact::Event(event))) => Some(JournalItem {
            position,
            id: event.event_id.to_string(),
            is_event: true,
            time: event.original_time.unwrap_or(record.time),
            content: event.pdu.get().to_owned(),
            files: files_of(event),
        }),
        Some(Fact::Keys(KeysFact::BackupKeysStored { sessions, .. })) => {
            let own = sessions.iter().filter(|(other, _, _)| other == room);
            let keys: BTreeMap<&String, &RawJson> = own.map(|(_, session, key)| (session, key)).collect();
            Some(JournalItem {
                position,
                id: format!("{}.{}", record.id.0, position.index()),
                is_event: false,
                time: record.time,
                content: to_json(&keys)?,
                files: Vec::new(),
            })
        }
        _ => None,
    })
}

fn is_class_archived(reader: &Reader<'_>, id: Option<&str>) -> Result<bool> {
    let class = id.map_or(Ok(None), |id| reader.class(id))?;
    Ok(class.is_some_and(|stored| !stored.class.archive.is_none()))
}

/// Returns the positions between which the journal must still copy a room. `None` if it copies nothing.
fn journal_range(reader: &Reader<'_>, room: &RoomRow) -> Result<Option<(Position, Position)>> {
    let end = if is_class_archived(reader, room.class.as_deref())? {
        Some(Position::END.0)
    } else {
        reader.one("SELECT pos FROM journal_ends WHERE room = ?1", [room.nid], |row| row.get(0))?
    };
    let Some(end) = end else { return Ok(None) };
    Ok(Some((reader.journal_chain(&room.room_id)?.confirmed, Position(end))))
}

fn items_between(
    reader: &Reader<'_>,
    nid: i64,
    after: Position,
    end: Position,
    limit: usize,
) -> Result<Vec<Position>> {
    reader.all(ITEMS, (nid, after.0, end.0, limit), |row| row.get(0).map(Position))
}

fn uncached_record(reader: &Reader<'_>, seq: Seq) -> Result<Option<Record>> {
    let found = reader.records_after(seq.saturating_sub(1), 1)?.pop();
    Ok(found.filter(|(number, _)| *number == seq).map(|(_, record)| record))
}

/// Queries about what the journal must copy.
#[easy_ext::ext(JournalQueries)]
pub impl Reader<'_> {
    /// Returns true if an operator has set up the journal of archived rooms.
    fn has_room_journal(&self) -> Result<bool> {
        Ok(self.one("SELECT 1 FROM settings WHERE name = ?1", [JOURNAL_SETTING], |_| Ok(()))?.is_some())
    }

    /// Returns at most `limit` positions of a room after `after` that the journal must copy and has not confirmed.
    fn journal_pending(&self, nid: i64, after: Position, limit: usize) -> Result<Vec<Position>> {
        let Some(room) = self.room_by_nid(nid)? else { return Ok(Vec::new()) };
        let Some((confirmed, end)) = journal_range(self, &room)? else { return Ok(Vec::new()) };
        items_between(self, nid, confirmed.max(after), end, limit)
    }

    /// Returns true if a room is archived, or the journal still lacks events from the time when it was.
    fn is_room_journalled(&self, room: &RoomRow) -> Result<bool> {
        Ok(journal_range(self, room)?.is_some())
    }

    /// Returns what a room has at these positions, until the contents exceed `bytes_max`. They are never read from the cache,
    /// which can have erased content.
    fn journal_items(
        &self,
        room: &str,
        positions: &[Position],
        bytes_max: usize,
    ) -> Result<Vec<JournalItem>> {
        let (mut items, mut bytes) = (Vec::new(), 0);
        for group in positions.chunk_by(|a, b| a.seq() == b.seq()) {
            let record = uncached_record(self, group.first().map_or(0, |first| first.seq()))?;
            for position in group {
                let found = record.as_ref().map_or(Ok(None), |record| item(record, *position, room))?;
                let missing = || StoreError::Inconsistent(format!("the log lacks {position:?}"));
                let found = found.ok_or_else(missing)?;
                bytes += found.content.len();
                items.push(found);
                if bytes > bytes_max {
                    return Ok(items);
                }
            }
        }
        Ok(items)
    }

    /// Returns true if this history of the log has the event or receipt with an id at a position.
    fn has_journal_item(&self, position: Position, id: &str) -> Result<bool> {
        let Some(record) = uncached_record(self, position.seq())? else { return Ok(false) };
        Ok(item(&record, position, "")?.is_some_and(|found| found.id == id))
    }

    /// Returns the numeric ids of at most `limit` rooms after `nid` that the journal copies for a class: its rooms if it is
    /// archived, and rooms that were archived in it and have pending events.
    fn journal_rooms(&self, class: &str, nid: i64, limit: usize) -> Result<Vec<i64>> {
        let archived = is_class_archived(self, Some(class))?.then_some(class);
        self.all(
            "SELECT nid FROM rooms INDEXED BY rooms_by_class_and_nid WHERE class = ?1 AND nid > ?3 \
             UNION SELECT room FROM journal_ends WHERE class = ?2 AND room > ?3 ORDER BY 1 LIMIT ?4",
            (archived, class, nid, limit),
            |row| row.get(0),
        )
    }

    /// Returns true if a file is an upload that the journal must still copy.
    fn is_journal_upload_pending(&self, id: &str) -> Result<bool> {
        Ok(self.one("SELECT 1 FROM journal_uploads WHERE id = ?1", [id], |_| Ok(()))?.is_some())
    }

    /// Returns when the oldest pending upload of a user was stored.
    fn journal_upload_pending_since(&self, user: &str) -> Result<Option<TimestampMs>> {
        let sql = "SELECT min(time) FROM journal_uploads INDEXED BY journal_uploads_by_user WHERE user = ?1";
        Ok(self.one(sql, [user], |row| row.get::<_, Option<TimestampMs>>(0))?.flatten())
    }
}
