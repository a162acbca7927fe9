//! A round copies what is pending, class by class, because the entries of a segment are disposed of together.

use alphorn_archive_tables::{JournalItem, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::Position;
use alphorn_store::{MediaRow, Reader};

use super::{Session, draft::Draft};
use crate::error::{JournalError, Result};
use crate::queries::Queries as _;

const ROOMS_PER_READ_MAX: usize = 200;
const ITEMS_PER_READ_MAX: usize = 100;
const BYTES_PER_READ_MAX: usize = 1 << 20;

/// Reads of one room, or of the uploads, before the others have their turn.
const READS_PER_TURN_MAX: usize = 50;

/// The most files of one event that are copied because it refers to them.
const FILES_PER_EVENT_MAX: usize = 50;

/// The next pending events and receipts of a room, each with the files that the journal still needs for it.
struct Batch {
    room_id: String,
    items: Vec<(JournalItem, Vec<MediaRow>)>,
    has_more: bool,
}

impl Batch {
    fn read(
        reader: &Reader<'_>,
        server: &str,
        nid: i64,
        after: Position,
    ) -> std::result::Result<Self, ReadError> {
        let room_id = reader.room_by_nid(nid)?.map(|room| room.room_id).unwrap_or_default();
        let positions = reader.journal_pending(nid, after, ITEMS_PER_READ_MAX)?;
        let found = reader.journal_items(&room_id, &positions, BYTES_PER_READ_MAX)?;
        let has_more = found.len() < positions.len() || positions.len() == ITEMS_PER_READ_MAX;
        let mut items = Vec::new();
        for item in found {
            let mut files = Vec::new();
            for name in item.files.iter().take(FILES_PER_EVENT_MAX) {
                let id = name.strip_prefix(server).and_then(|rest| rest.strip_prefix('/')).unwrap_or(name);
                // A pending upload can belong to a class with a longer lifetime.
                if reader.journal_segment_of_file(id)?.is_none() && !reader.is_journal_upload_pending(id)? {
                    files.extend(reader.media_row_even_if_hidden(id)?.filter(|file| file.object.is_some()));
                }
            }
            items.push((item, files));
        }
        Ok(Self { room_id, items, has_more })
    }
}

impl Session {
    /// Copies what is pending. Returns true if another round must follow at once.
    pub(crate) async fn write_round(&self) -> Result<bool> {
        let _writing = self.writing.lock().await;
        self.engine.read_barrier().await?;
        self.check_marker().await?;
        // After a crash, a restore or the work of another node, the target has segments that the log lacks.
        while self.confirm_next().await? {}
        let mut has_more = false;
        for stored in self.engine.read(|reader| Ok(reader.classes()?)).await? {
            let mut draft = Draft::new(stored, self.last_segment().await?);
            match Box::pin(self.copy_class(&mut draft)).await {
                Err(JournalError::Overtaken) => return Ok(true),
                copied => has_more |= copied?,
            }
        }
        Ok(has_more)
    }

    async fn copy_class(&self, draft: &mut Draft) -> Result<bool> {
        let (mut has_more, mut after) = (false, Some(0));
        while let Some(start) = after {
            let class = draft.class.id.clone();
            let read = self.engine.read(move |reader| {
                let (rooms, mut pending) =
                    (reader.journal_rooms(&class, start, ROOMS_PER_READ_MAX)?, Vec::new());
                for nid in &rooms {
                    if !reader.journal_pending(*nid, Position::START, 1)?.is_empty() {
                        pending.push(*nid);
                    }
                }
                Ok((pending, rooms.last().copied().filter(|_| rooms.len() == ROOMS_PER_READ_MAX)))
            });
            let (pending, next) = read.await?;
            for nid in pending {
                has_more |= self.copy_room(draft, nid).await?;
            }
            after = next;
        }
        has_more |= self.copy_uploads(draft).await?;
        self.write_segment(draft).await?;
        Ok(has_more)
    }

    /// Returns true if the room has more than one turn copies.
    async fn copy_room(&self, draft: &mut Draft, nid: i64) -> Result<bool> {
        let mut after = Position::START;
        for _ in 0..READS_PER_TURN_MAX {
            let server = self.engine.server_name().to_string();
            let batch = self.engine.read(move |reader| Batch::read(reader, &server, nid, after)).await?;
            for (item, files) in batch.items {
                after = item.position;
                draft.add_item(&batch.room_id, item);
                files.into_iter().for_each(|file| draft.add_file(file));
                self.write_if_full(draft).await?;
            }
            if !batch.has_more {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Returns true if there are more uploads than one turn copies.
    async fn copy_uploads(&self, draft: &mut Draft) -> Result<bool> {
        let (mut after, first_number) = (Position::START, draft.number());
        for _ in 0..READS_PER_TURN_MAX {
            let class = draft.class.id.clone();
            let read = self.engine.read(move |reader| {
                let (pending, mut files) =
                    (reader.journal_pending_files(&class, after, ITEMS_PER_READ_MAX)?, Vec::new());
                for (_, id) in &pending {
                    files.extend(reader.media_row_even_if_hidden(id)?);
                }
                Ok((files, pending.last().map(|last| last.0).filter(|_| pending.len() == ITEMS_PER_READ_MAX)))
            });
            let (files, next) = read.await?;
            for file in files {
                draft.add_file(file);
                self.write_if_full(draft).await?;
            }
            let Some(next) = next else { return Ok(false) };
            after = next;
        }
        // Files that cannot be read stay pending, and must not cause one round after another.
        Ok(draft.number() > first_number)
    }

    async fn write_if_full(&self, draft: &mut Draft) -> Result<()> {
        if draft.is_full() { self.write_segment(draft).await } else { Ok(()) }
    }
}
