//! Copies the files of a segment, before the segment itself.

use alphorn_archive_tables::prelude::*;
use alphorn_media::{BlobKey, StorageError};
use alphorn_model::TimestampMs;
use alphorn_room_journal_format::{FILE_PART_BYTES, FileContent, Hash, Hasher};
use alphorn_store::MediaRow;
use futures_util::StreamExt as _;

use super::Session;
use crate::{
    DAY_MS,
    error::{JournalError, Result},
    objects::file_name,
};

impl Session {
    /// Returns the media ids and descriptions for the entries. A missing or damaged file delays nothing else, and is
    /// recorded as lost. A new upload first stays pending for a day, in which an operator can put it back.
    pub(super) async fn copy_files(
        &self,
        number: u64,
        files: Vec<MediaRow>,
        keep_until: TimestampMs,
    ) -> Result<Vec<(String, FileContent)>> {
        let mut copied = Vec::new();
        for file in files {
            let is_lost = !self.copy_file(number, &file, keep_until).await?;
            if is_lost {
                tracing::warn!(media_id = file.id, "could not read a file for the journal");
                let id = file.id.clone();
                let is_pending =
                    self.engine.read(move |reader| Ok(reader.is_journal_upload_pending(&id)?)).await?;
                if is_pending && self.engine.now_ms() < file.created_at.saturating_add(DAY_MS) {
                    continue;
                }
            }
            let content = FileContent {
                user_id: file.user,
                created_at_ms: file.created_at,
                content_type: file.content_type,
                file_name: file.file_name,
                size_bytes: file.size_bytes.unwrap_or(0),
                sha256: file.sha256.unwrap_or_default(),
                is_lost,
            };
            copied.push((file.id, content));
        }
        Ok(copied)
    }

    /// Returns false if the media storage does not have the bytes that were uploaded. If it fails, so does the round.
    async fn copy_file(&self, number: u64, file: &MediaRow, keep_until: TimestampMs) -> Result<bool> {
        let key = file.object.as_deref().and_then(|object| BlobKey::parse(object).ok());
        let sha256 = file.sha256.as_deref().and_then(|hash| hash.parse::<Hash>().ok());
        let Some((key, sha256)) = key.zip(sha256) else { return Ok(false) };
        let unreadable =
            |why: String| JournalError::Impossible(format!("cannot read the file {}: {why}", file.id));
        let blob = match self.storage.read(&key, None).await {
            Err(StorageError::NotFound) => return Ok(false),
            read => read.map_err(|error| unreadable(error.to_string()))?,
        };
        let (mut stream, mut buffer, mut hasher) = (blob.stream, Vec::new(), Hasher::default());
        for part in 0..file.size_bytes.unwrap_or(0).div_ceil(FILE_PART_BYTES as u64) {
            while buffer.len() < FILE_PART_BYTES
                && let Some(piece) = stream.next().await
            {
                let piece = piece.map_err(|error| unreadable(error.to_string()))?;
                hasher.update(&piece);
                buffer.extend_from_slice(&piece);
            }
            let rest = buffer.split_off(buffer.len().min(FILE_PART_BYTES));
            let content = std::mem::replace(&mut buffer, rest);
            let is_last = (part + 1) * FILE_PART_BYTES as u64 >= file.size_bytes.unwrap_or(0);
            // A damaged file must not be locked again in every round.
            if is_last && std::mem::take(&mut hasher).finish() != sha256 {
                return Ok(false);
            }
            let lock = self.lock(keep_until).await?;
            self.objects.target.put(&file_name(number, &sha256, part), content.into(), lock).await?;
        }
        Ok(true)
    }
}
