//! The export of a hold as JSON Lines, in bounded pages, and its files. `docs/reference/record-formats.md` defines the lines.

use alphorn_engine::ReadError;
use alphorn_model::{Aggregate, Position, RawJson, Refusal, TimestampMs, compliance::Hold};
use alphorn_store::{MediaRow, Reader};
use serde::{Deserialize, Serialize};

use crate::queries::Queries as _;
use crate::{
    holds::HoldStatus,
    principal::{Principal, audit},
};

/// Most events or files that one page examines.
const ITEMS_MAX: usize = 200;

/// A page gets no further events when it has this many bytes.
const BYTES_MAX: usize = 128 << 10;

/// Where an export continues. It is valid only on the node that returned it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ExportCursor {
    /// In a room.
    Room {
        /// The numeric id of the room.
        nid: i64,
        /// The room id.
        room_id: String,
        /// The last position that was examined.
        after: Position,
    },
    /// In the uploads of a person.
    Uploads {
        /// The index of the person in the hold.
        person: usize,
        /// The time and id of the last file that was examined.
        after: (TimestampMs, String),
    },
}

/// A part of an export.
#[derive(Debug, Serialize)]
pub struct ExportPage {
    /// Complete lines. There may be none.
    pub lines: String,
    /// Where the export continues; `None` at its end.
    pub next: Option<ExportCursor>,
}

#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Line<'a> {
    Hold {
        exported_at_ms: TimestampMs,
        #[serde(flatten)]
        hold: HoldStatus,
    },
    Event {
        room_id: &'a str,
        event_id: &'a str,
        sent_at_ms: TimestampMs,
        /// When it was fetched, if only another server states `sent_at_ms`.
        #[serde(skip_serializing_if = "Option::is_none")]
        fetched_at_ms: Option<TimestampMs>,
        expired: bool,
        event: &'a RawJson,
    },
    File {
        media_id: &'a str,
        user_id: &'a str,
        created_at_ms: TimestampMs,
        content_type: Option<&'a str>,
        file_name: Option<&'a str>,
        size_bytes: Option<u64>,
        sha256: Option<&'a str>,
        deleted: bool,
    },
    End,
}

fn push(lines: &mut String, line: &Line<'_>) -> Result<(), Refusal> {
    let text = serde_json::to_string(line).map_err(|error| Refusal::caused_by(&error))?;
    // The JSON of an event is copied as it is, and can have line breaks between its values.
    lines.push_str(&text.replace(['\n', '\r'], " "));
    lines.push('\n');
    Ok(())
}

fn push_file(lines: &mut String, file: &MediaRow) -> Result<(), Refusal> {
    let line = Line::File {
        media_id: &file.id,
        user_id: &file.user,
        created_at_ms: file.created_at,
        content_type: file.content_type.as_deref(),
        file_name: file.file_name.as_deref(),
        size_bytes: file.size_bytes,
        sha256: file.sha256.as_deref(),
        deleted: file.deleted,
    };
    if file.object.is_some() { push(lines, &line) } else { Ok(()) }
}

/// Writes one page.
struct PageWriter<'a> {
    reader: &'a Reader<'a>,
    hold_id: &'a str,
    hold: &'a Hold,
    /// The start of the names of this server's files.
    own_prefix: String,
    lines: String,
}

impl PageWriter<'_> {
    /// Returns the start of the next room. After the last one, the uploads follow.
    fn after_room(&self, nid: i64) -> Result<ExportCursor, ReadError> {
        Ok(match self.reader.next_held_room(self.hold_id, nid)? {
            Some((nid, room_id)) => ExportCursor::Room { nid, room_id, after: Position::EARLIEST },
            None => ExportCursor::Uploads { person: 0, after: (0, String::new()) },
        })
    }

    fn events(&mut self, nid: i64, room_id: String, after: Position) -> Result<ExportCursor, ReadError> {
        let positions = self.reader.listed_and_kept_events(nid, after, ITEMS_MAX)?;
        for (index, position) in positions.iter().enumerate() {
            self.event(&room_id, *position)?;
            if index + 1 == ITEMS_MAX || self.lines.len() > BYTES_MAX {
                return Ok(ExportCursor::Room { nid, room_id, after: *position });
            }
        }
        self.after_room(nid)
    }

    fn event(&mut self, room_id: &str, position: Position) -> Result<(), ReadError> {
        let event = self.reader.original_event(position)?;
        let Some(event) = event.filter(|event| self.hold.overlaps(event.possible_times)) else {
            return Ok(());
        };
        let (earliest, latest) = event.possible_times;
        let line = Line::Event {
            room_id,
            event_id: &event.event_id,
            sent_at_ms: event.sent_at,
            fetched_at_ms: (earliest < latest).then_some(latest),
            expired: event.is_expired,
            event: &event.pdu,
        };
        push(&mut self.lines, &line)?;
        for name in &event.files {
            let id = name.strip_prefix(&self.own_prefix).unwrap_or(name);
            if let Some(file) = self.reader.media_row_even_if_hidden(id)? {
                push_file(&mut self.lines, &file)?;
            }
        }
        Ok(())
    }

    fn uploads(
        &mut self,
        person: usize,
        after: &(TimestampMs, String),
    ) -> Result<Option<ExportCursor>, ReadError> {
        let Some(user) = self.hold.people.get(person) else {
            push(&mut self.lines, &Line::End)?;
            return Ok(None);
        };
        let files = self.reader.media_uploaded_by(user, (after.0, &after.1), ITEMS_MAX)?;
        for file in files.iter().filter(|file| self.hold.includes(file.created_at)) {
            push_file(&mut self.lines, file)?;
        }
        Ok(Some(match files.last().filter(|_| files.len() == ITEMS_MAX) {
            Some(last) => ExportCursor::Uploads { person, after: (last.created_at, last.id.clone()) },
            None => ExportCursor::Uploads { person: person + 1, after: (0, String::new()) },
        }))
    }
}

impl Principal {
    /// Returns a page of the export of a hold. The first one, without a cursor, is recorded in the audit log.
    ///
    /// # Errors
    /// `M_FORBIDDEN` unless the caller is a records manager, `M_NOT_FOUND`, or `M_INVALID_PARAM` if the hold was released.
    pub async fn export(&self, hold_id: String, cursor: Option<ExportCursor>) -> Result<ExportPage, Refusal> {
        if cursor.is_none() {
            let id = hold_id.clone();
            self.decide(Aggregate::Server, move |this, reader| {
                this.hold_in_force(reader, &id)?;
                Ok((vec![audit(this.action("holds.export").on_target(&id))], ()))
            })
            .await?;
        }
        self.read(move |this, reader| {
            let stored = this.hold_in_force(reader, &hold_id)?;
            let own_prefix = format!("{}/", this.engine.server_name());
            let mut page = PageWriter {
                reader,
                hold_id: &hold_id,
                hold: &stored.hold,
                own_prefix,
                lines: String::new(),
            };
            let next = match cursor {
                None => {
                    let first =
                        Line::Hold { exported_at_ms: this.engine.now_ms(), hold: stored.clone().into() };
                    push(&mut page.lines, &first)?;
                    Some(page.after_room(0)?)
                }
                Some(ExportCursor::Room { nid, room_id, after }) => Some(page.events(nid, room_id, after)?),
                Some(ExportCursor::Uploads { person, after }) => page.uploads(person, &after)?,
            };
            Ok(ExportPage { lines: page.lines, next })
        })
        .await
    }

    /// Returns the key in the media storage of a file that a hold covers, and records that in the audit log.
    pub(crate) async fn export_file(&self, hold_id: String, media_id: String) -> Result<String, Refusal> {
        self.decide(Aggregate::Server, move |this, reader| {
            this.hold_in_force(reader, &hold_id)?;
            let unknown = || Refusal::not_found("the hold covers no file with this id");
            let file = reader.media_row_even_if_hidden(&media_id)?.ok_or_else(unknown)?;
            if !reader.is_file_held_by(&file, &hold_id)? {
                return Err(unknown().into());
            }
            let action = this.action("holds.export_file").on_target(&hold_id);
            Ok((vec![audit(action)], file.object.ok_or_else(unknown)?))
        })
        .await
    }
}
