//! Collects the entries of the next segment, and writes it.

use std::collections::{BTreeMap, HashSet};

use alphorn_archive_tables::{JournalItem, StoredSegment, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::TimestampMs;
use alphorn_room_journal_format::{ChainEnd, FileContent, Head, Kind, SegmentBuilder};
use alphorn_store::{MediaRow, Reader, StoredClass};

use super::{Session, YEAR_MS};
use crate::{
    error::{JournalError, Result, blocking},
    objects::segment_name,
};

/// An export reads whole segments, and the log records their chains and files. So segments are small.
const BYTES_MAX: usize = 8 << 20;
const ROOMS_MAX: usize = 200;
const FILES_MAX: usize = 200;
const FILE_BYTES_MAX: u64 = 256 << 20;

/// About the size of an entry without its content.
const ENTRY_BYTES: usize = 400;

/// The entries of the next segment.
pub(super) struct Draft {
    pub(super) class: StoredClass,
    /// The last segment before anything was read for this one. If another one follows it, the draft is void.
    base: Option<StoredSegment>,
    content: Content,
    /// The ids of the files in this draft, and in its predecessors of this round.
    file_ids: HashSet<String>,
}

#[derive(Default)]
struct Content {
    rooms: BTreeMap<String, Vec<JournalItem>>,
    files: Vec<MediaRow>,
    bytes: usize,
    file_bytes: u64,
    latest: TimestampMs,
}

impl Draft {
    pub(super) fn new(class: StoredClass, base: Option<StoredSegment>) -> Self {
        Self { class, base, content: Content::default(), file_ids: HashSet::new() }
    }

    /// The number of the segment.
    pub(super) fn number(&self) -> u64 {
        self.base.as_ref().map_or(0, |base| base.number) + 1
    }

    pub(super) fn add_item(&mut self, room: &str, item: JournalItem) {
        self.content.bytes += item.content.len() + ENTRY_BYTES;
        self.content.latest = self.content.latest.max(item.time);
        self.content.rooms.entry(room.to_owned()).or_default().push(item);
    }

    pub(super) fn add_file(&mut self, file: MediaRow) {
        if self.file_ids.insert(file.id.clone()) {
            self.content.file_bytes += file.size_bytes.unwrap_or(0);
            self.content.latest = self.content.latest.max(file.created_at);
            self.content.files.push(file);
        }
    }

    pub(super) fn is_full(&self) -> bool {
        let Content { rooms, files, bytes, file_bytes, .. } = &self.content;
        *bytes >= BYTES_MAX
            || rooms.len() >= ROOMS_MAX
            || files.len() >= FILES_MAX
            || *file_bytes >= FILE_BYTES_MAX
    }
}

/// What a segment continues.
struct Ends {
    last_number: u64,
    chains: BTreeMap<String, ChainEnd>,
    audit: (u64, String),
}

impl Ends {
    fn read(reader: &Reader<'_>, names: Vec<String>) -> std::result::Result<Self, ReadError> {
        let mut chains = BTreeMap::new();
        for name in names {
            let chain = reader.journal_chain(&name)?;
            let hash = chain.last_hash.and_then(|hash| hash.parse().ok());
            chains.insert(name, ChainEnd { number: chain.entries, hash, time_ms: chain.time });
        }
        let last_number = reader.last_journal_segment()?.map_or(0, |last| last.number);
        Ok(Self { last_number, chains, audit: reader.audit_head()? })
    }

    /// Numbers the entries. A time in the future would become that of all later entries of its chain.
    fn build(
        &self,
        rooms: &BTreeMap<String, Vec<JournalItem>>,
        files: &[(String, FileContent)],
        now: TimestampMs,
    ) -> Result<SegmentBuilder> {
        let mut builder = SegmentBuilder::default();
        for (chain, end) in &self.chains {
            builder.continue_chain(chain, *end);
            for item in rooms.get(chain).into_iter().flatten() {
                let kind = if item.is_event { Kind::Event } else { Kind::Receipt };
                builder.push(kind, &item.id, item.position.0, item.time.min(now), &item.content)?;
            }
            for (id, file) in files.iter().filter(|(_, file)| file.user_id == *chain) {
                builder.push(
                    Kind::File,
                    id,
                    0,
                    file.created_at_ms.min(now),
                    &serde_json::to_string(file)?,
                )?;
            }
        }
        Ok(builder)
    }
}

impl Session {
    /// Writes and confirms the segment of a draft, unless that is empty. The draft then is that of the next segment.
    pub(super) async fn write_segment(&self, draft: &mut Draft) -> Result<()> {
        let Content { rooms, files, latest, .. } = std::mem::take(&mut draft.content);
        if rooms.is_empty() && files.is_empty() {
            return Ok(());
        }
        let names = rooms.keys().chain(files.iter().map(|file| &file.user)).cloned().collect();
        let ends = self.engine.read(move |reader| Ends::read(reader, names)).await?;
        let (number, now) = (draft.number(), self.engine.now_ms());
        if ends.last_number + 1 != number {
            return Err(JournalError::Overtaken);
        }
        self.check_continues(draft.base.as_ref()).await?;
        let latest = ends.chains.values().map(|end| end.time_ms).fold(latest.min(now), TimestampMs::max);
        let keep_until =
            draft.class.class.lifetime_ms.map_or(now + YEAR_MS, |time| latest.saturating_add(time));
        let files = Box::pin(self.copy_files(number, files, keep_until)).await?;
        if rooms.is_empty() && files.is_empty() {
            return Ok(());
        }
        let previous = draft.base.as_ref().map(|base| base.head.parse()).transpose()?;
        let (server, class, key) =
            (self.engine.server_name().to_string(), draft.class.id.clone(), self.key.clone());
        let file = blocking(move || {
            let builder = ends.build(&rooms, &files, now)?;
            let (audit_entry, audit_hash) = ends.audit;
            Ok(builder.finish(&class, keep_until, &key, |entries, root, summary| Head {
                server,
                number,
                previous,
                written_at_ms: now,
                entries,
                root,
                summary,
                audit_entry,
                audit_hash,
            })?)
        });
        let (file, name) = (file.await?, segment_name(number));
        if !self.objects.target.create(&name, file.into(), self.lock(keep_until).await?).await? {
            return Err(JournalError::Overtaken);
        }
        // The log records only what was read back from the target.
        if !self.confirm(number, draft.base.as_ref()).await? {
            return Err(JournalError::Missing(name));
        }
        let written = self.engine.read(move |reader| Ok(reader.journal_segment(number)?)).await?;
        draft.base = Some(written.ok_or(JournalError::Overtaken)?);
        Ok(())
    }
}
