//! The case file: an SQLite database with the proofs, the decrypted events, and their files.

mod writer;

use std::path::Path;

use alphorn_archive_keys::terms::Term;
use alphorn_domain::jws::ensure;
use alphorn_model::TimestampMs;
use rusqlite::{Connection, OpenFlags};
use serde::{Deserialize, Serialize};

pub(crate) use writer::{CaseWriter, PART_BYTES};

use crate::{checker::Coverage, error::Result, message::Message, text::utc_time};

/// Identifies the layout of the tables.
const APPLICATION_ID: i32 = 0x416c_4331;

/// `uploads` and `parts` contain files as they were uploaded, so encrypted ones are still encrypted.
const SCHEMA: &str = "
CREATE TABLE summary (json TEXT NOT NULL);
CREATE TABLE proofs (id INTEGER PRIMARY KEY, line TEXT NOT NULL);
CREATE TABLE events (
  id INTEGER PRIMARY KEY, room INTEGER NOT NULL, number INTEGER NOT NULL, event_id TEXT NOT NULL,
  time_ms INTEGER NOT NULL, sender TEXT NOT NULL, pdu TEXT NOT NULL, plaintext TEXT, problem TEXT,
  edits TEXT, deletes TEXT, media_id TEXT
);
CREATE INDEX events_by_id ON events (room, event_id);
CREATE INDEX edits ON events (room, edits, sender) WHERE edits IS NOT NULL;
CREATE INDEX deletions ON events (room, deletes) WHERE deletes IS NOT NULL;
CREATE INDEX attachments ON events (media_id) WHERE media_id IS NOT NULL;
CREATE TABLE uploads (media_id TEXT PRIMARY KEY, sha256 TEXT NOT NULL, size_bytes INTEGER NOT NULL, line TEXT NOT NULL);
CREATE TABLE parts (id INTEGER PRIMARY KEY, media_id TEXT NOT NULL, data BLOB NOT NULL);
CREATE INDEX parts_by_upload ON parts (media_id);
";

/// What a case could and could not decrypt.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Contents {
    /// The number of events that were decrypted.
    pub decrypted: u64,
    /// The number of encrypted events that were not.
    pub undecrypted: u64,
    /// The number of events whose file is readable.
    pub files: u64,
    /// The number of events whose file is missing or damaged.
    pub unreadable_files: u64,
    /// The SHA-256 hash of the proofs, which determine the whole export.
    pub digest: String,
}

/// Describes a case that was opened.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Summary {
    /// What is proven.
    pub coverage: Coverage,
    /// What is readable.
    pub contents: Contents,
}

/// An event that a search has found.
#[derive(Debug, Serialize)]
pub struct Match {
    /// Its room.
    pub room_id: String,
    /// The name of its room in the request.
    pub room_name: String,
    /// Its number in the room.
    pub number: u64,
    /// Its id.
    pub event_id: String,
    /// When the server received it.
    pub time_ms: TimestampMs,
    /// Its sender.
    pub sender: String,
    /// Whether it is the edit of another event.
    pub is_edit: bool,
    /// Whether its sender edited it in the period.
    pub was_edited: bool,
    /// Whether it was deleted in the period.
    pub was_deleted: bool,
    /// Its text.
    pub text: String,
}

/// An opened case. It contains plain text, and no key that opens anything else.
pub struct CaseFile {
    pub(crate) connection: Connection,
    pub(crate) summary: Summary,
}

impl CaseFile {
    /// Reads a case file.
    ///
    /// # Errors
    /// If the file is not a complete case file.
    pub fn read(path: &Path) -> Result<Self> {
        let connection = Connection::open_with_flags(path, OpenFlags::SQLITE_OPEN_READ_ONLY)?;
        connection.execute_batch("PRAGMA trusted_schema = OFF; PRAGMA temp_store = MEMORY;")?;
        let id: i32 = connection.query_row("PRAGMA application_id", [], |row| row.get(0))?;
        ensure(id == APPLICATION_ID, "expected a file that `alphorn case open` has written")?;
        let summary: String = connection.query_row("SELECT json FROM summary", [], |row| row.get(0))?;
        Ok(Self { connection, summary: serde_json::from_str(&summary)? })
    }

    /// Describes the case.
    #[must_use]
    pub const fn summary(&self) -> &Summary {
        &self.summary
    }

    /// Returns the id of a room by its place in the request, from 1 on.
    pub(crate) fn room_id(&self, room: usize) -> &str {
        let rooms = &self.summary.coverage.approval.request.rooms;
        rooms.get(room.wrapping_sub(1)).map_or("", |room| room.room_id.as_str())
    }

    /// Returns the first `limit` events that contain all terms, by room and time.
    ///
    /// # Errors
    /// If the case file cannot be read.
    pub fn search(&self, terms: &[Term], limit: u32) -> Result<Vec<Match>> {
        let mut statement = self.connection.prepare(
            "SELECT room, event_id, time_ms, pdu, plaintext, number, edits IS NOT NULL, \
             EXISTS (SELECT 1 FROM events WHERE room = e.room AND edits = e.event_id AND sender = e.sender), \
             EXISTS (SELECT 1 FROM events WHERE room = e.room AND deletes = e.event_id) FROM events e ORDER BY id",
        )?;
        let matches = statement.query_map([], |row| {
            let message =
                Message::new(&row.get::<_, String>(3)?, row.get::<_, Option<String>>(4)?.as_deref());
            let haystack = message.haystack();
            if !terms.iter().all(|term| haystack.contains(term)) {
                return Ok(None);
            }
            let body = message.visible_content()["body"].as_str().or(message.reaction.as_deref());
            let place: usize = row.get(0)?;
            let room = self.summary.coverage.approval.request.rooms.get(place.wrapping_sub(1));
            Ok(Some(Match {
                room_id: self.room_id(place).to_owned(),
                room_name: room.map(|room| room.name.clone()).unwrap_or_default(),
                number: row.get(5)?,
                is_edit: row.get(6)?,
                was_edited: row.get(7)?,
                was_deleted: row.get(8)?,
                event_id: row.get(1)?,
                time_ms: row.get(2)?,
                text: body.map_or_else(|| message.searchable_text(), str::to_owned),
                sender: message.sender,
            }))
        })?;
        Ok(matches.filter_map(Result::transpose).take(limit as usize).collect::<Result<_, _>>()?)
    }

    /// Says in sentences what a search cannot find.
    #[must_use]
    pub fn search_limits(&self) -> Vec<String> {
        let Summary { coverage, contents } = &self.summary;
        let request = &coverage.approval.request;
        let (from, until) = (utc_time(request.from_ms), utc_time(request.until_ms));
        let mut limits = vec![format!(
            "Other rooms, what was said in calls, and anything before {from} or after {until}."
        )];
        let counts = [
            ("Messages that could not be decrypted", contents.undecrypted),
            ("The content of files, pictures and recordings", contents.files + contents.unreadable_files),
        ];
        limits.extend(
            counts.iter().filter(|(_, count)| *count > 0).map(|(what, count)| format!("{what}: {count}.")),
        );
        for (room, covered) in request.rooms.iter().zip(&coverage.rooms) {
            let name = if room.name.is_empty() { &room.room_id } else { &room.name };
            limits.extend(covered.limits(request.until_ms).iter().map(|limit| format!("{name}: {limit}")));
        }
        limits
    }
}

/// Passes the content of `proofs.jsonl` to `write`, in parts.
pub(crate) fn write_proofs(
    connection: &Connection,
    mut write: impl FnMut(&[u8]) -> Result<()>,
) -> Result<()> {
    for sql in ["SELECT line FROM proofs ORDER BY id", "SELECT line FROM uploads ORDER BY media_id"] {
        let mut statement = connection.prepare(sql)?;
        let mut rows = statement.query([])?;
        while let Some(row) = rows.next()? {
            write((row.get::<_, String>(0)? + "\n").as_bytes())?;
        }
    }
    write(b"{\"end\":{}}\n")
}
