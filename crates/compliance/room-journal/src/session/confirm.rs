//! Records in the log what the target has. The same step follows a write, a crash, a change of the lease and a restore.

use alphorn_archive_tables::{StoredSegment, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::{
    Position,
    fact::{ComplianceFact, JournalPart, JournalSegment},
};
use alphorn_room_journal_format::{Entry, HeadFile, Kind};
use alphorn_store::Reader;

use super::Session;
use crate::{
    error::{JournalError, Result},
    objects::head_name,
};

impl Session {
    /// Confirms the segment after the last one of the log. Returns false if the target has none.
    pub(super) async fn confirm_next(&self) -> Result<bool> {
        let last = self.last_segment().await?;
        Box::pin(self.confirm(last.as_ref().map_or(0, |last| last.number) + 1, last.as_ref())).await
    }

    /// Confirms the segment that follows `previous`. Returns false if the target does not have it.
    pub(super) async fn confirm(&self, number: u64, previous: Option<&StoredSegment>) -> Result<bool> {
        let (head, entries): (HeadFile, Vec<Entry>) = match self.objects.segment(number).await? {
            Some(segment) => {
                (segment.head.clone(), segment.entries().iter().map(|one| one.0.clone()).collect())
            }
            None => {
                // The log is from a backup that is older than the disposal of this segment.
                let Some(head) = self.objects.head(number).await? else { return Ok(false) };
                self.objects.check_disposal(&head).await?;
                (head, Vec::new())
            }
        };
        let (name, is_disposed) = (head_name(number), entries.is_empty());
        if head.head.previous.map(String::from) != previous.map(|previous| previous.head.clone()) {
            return Err(JournalError::invalid(
                &name,
                "it does not follow the head that the server has recorded",
            ));
        }
        let lock = self.lock(head.summary.keep_until_ms).await?;
        self.objects.target.create(&name, head.text.clone().into(), lock).await?;
        let segment = self.engine.read(move |reader| describe(reader, head, &entries)).await?;
        // The store ignores the fact if another node was faster.
        self.append(ComplianceFact::SegmentWritten { segment }).await?;
        if is_disposed {
            self.append(ComplianceFact::SegmentDisposed { number, is_deleted: true }).await?;
        }
        Ok(true)
    }
}

fn describe(
    reader: &Reader<'_>,
    head: HeadFile,
    entries: &[Entry],
) -> std::result::Result<JournalSegment, ReadError> {
    let mut parts = Vec::new();
    for part in head.summary.parts {
        parts.push(JournalPart {
            confirmed: last_known(reader, &part.chain, entries)?,
            chain: part.chain,
            first: part.first,
            last: part.last,
            last_hash: part.last_hash.to_string(),
            from_ms: part.from_ms,
            until_ms: part.until_ms,
        });
    }
    Ok(JournalSegment {
        number: head.head.number,
        head: head.signed.hash().to_string(),
        class: head.summary.class,
        written_at_ms: head.head.written_at_ms,
        keep_until_ms: head.summary.keep_until_ms,
        parts,
        files: entries
            .iter()
            .filter(|entry| entry.kind == Kind::File)
            .map(|entry| entry.id.clone())
            .collect(),
    })
}

/// Returns the position of a room's last entry that this log has, too. After a restore, the positions of lost events
/// belong to new ones, which the journal must still copy.
fn last_known(
    reader: &Reader<'_>,
    chain: &str,
    entries: &[Entry],
) -> std::result::Result<Position, ReadError> {
    for entry in entries.iter().rev().filter(|entry| entry.chain == chain && entry.kind != Kind::File) {
        if reader.has_journal_item(Position(entry.position), &entry.id)? {
            return Ok(Position(entry.position));
        }
    }
    Ok(Position::START)
}
