//! Writes each uploaded file once.

use alphorn_media::{BlobKey, StorageError};
use alphorn_model::{Fact, fact::MediaFact};
use flate2::Compression;
use futures_util::{StreamExt as _, future::try_join_all};

use super::{Follower, Next};
use crate::{
    error::{BackupError, Result},
    names::{file_gone, file_part},
    snapshot::{PART_BYTES, parts_of},
};

const RECORDS_AT_ONCE: usize = 500;
const ROWS_AT_ONCE: usize = 200;
const UPLOADS_AT_ONCE: usize = 4;
const LOST_FILES_MAX: usize = 100;

/// The key in the media storage, and the size in bytes.
type File = (String, u64);

fn file_of(fact: &Fact) -> Option<File> {
    match fact {
        Fact::Media(
            MediaFact::Uploaded { object, size_bytes, .. } | MediaFact::Cached { object, size_bytes, .. },
        ) => Some((object.clone(), *size_bytes)),
        _ => None,
    }
}

impl Follower {
    /// Follows the log from the first snapshot on.
    pub(super) async fn write_new_files(&self) -> Result<Next> {
        let state = self.state();
        if state.log.is_none() || self.engine().notifier().applied() <= state.files {
            return Ok(Next::Later);
        }
        let after = state.files;
        let read = self.engine().read(move |reader| {
            let batch = reader.accepted_records_after(after, RECORDS_AT_ONCE)?;
            let files: Vec<_> =
                batch.records.iter().flat_map(|(_, record)| &record.facts).filter_map(file_of).collect();
            Ok((files, batch.up_to, batch.up_to < reader.applied()?))
        });
        let (files, up_to, has_more) = read.await?;
        self.write_files(&files).await?;
        self.state.lock().files = up_to;
        Ok(Next::now_if(has_more))
    }

    /// After each snapshot, writes the files that the target lacks, and extends the locks of the others.
    pub(super) async fn sweep_files(&self) -> Result<Next> {
        let Some(after) = self.state().sweep else { return Ok(Next::Later) };
        let start = after.clone();
        let rows = self.engine().read(move |reader| Ok(reader.media_after(&start, ROWS_AT_ONCE)?)).await?;
        let next = rows.last().map(|last| last.id.clone());
        let files: Vec<_> = rows.into_iter().filter_map(|row| row.object.zip(row.size_bytes)).collect();
        self.write_files(&files).await?;
        let mut state = self.state.lock();
        state.has_all_files |= next.is_none();
        // Another snapshot may have restarted the sweep.
        if state.sweep == Some(after) {
            state.sweep = next;
        }
        Ok(Next::Now)
    }

    /// Fails until the files that the server has lost are back, or deleted.
    pub(super) async fn write_lost_files(&self) -> Result<Next> {
        let lost = self.state().lost_files;
        for file in &lost {
            if self.write_file(&file.0, file.1).await? {
                let mut state = self.state.lock();
                state.lost_files.remove(file);
                if lost.len() >= LOST_FILES_MAX {
                    // There may be more than were remembered.
                    state.sweep = Some(String::new());
                }
            }
        }
        let why = "the server has lost uploaded files: `alphorn store check` lists them; put them back, or delete them";
        if self.state.lock().lost_files.is_empty() {
            Ok(Next::Later)
        } else {
            Err(BackupError::impossible(why))
        }
    }

    async fn write_files(&self, files: &[File]) -> Result<()> {
        for some in files.chunks(UPLOADS_AT_ONCE) {
            let mut uploads = Vec::new();
            for (object, size_bytes) in some {
                uploads.push(self.write_file(object, *size_bytes));
            }
            let outcomes = try_join_all(uploads).await?;
            let lost_files = &mut self.state.lock().lost_files;
            let lost =
                some.iter().zip(outcomes).filter(|(_, is_done)| !is_done).map(|(file, _)| file.clone());
            let room = LOST_FILES_MAX.saturating_sub(lost_files.len());
            lost_files.extend(lost.take(room));
        }
        Ok(())
    }

    /// Returns false if the server should have the file, and has lost or damaged it.
    async fn write_file(&self, object: &str, size_bytes: u64) -> Result<bool> {
        let Ok(key) = BlobKey::parse(object) else { return Ok(true) };
        let (lock, parts) = (self.lock().await?, parts_of(size_bytes));
        let mut stored = 0;
        while stored < parts && self.target.retain(&file_part(object, &self.key_id, stored), lock).await? {
            stored += 1;
        }
        if stored == parts {
            return Ok(true);
        }
        let unreadable = |error| BackupError::impossible(format!("cannot read the file {object}: {error}"));
        let name = object.to_owned();
        let Some(sha256) = self.engine().read(move |reader| Ok(reader.hash_of_object(&name)?)).await? else {
            return self.note_if_deleted(object).await;
        };
        let mut stream = match self.backups.storage.read_verified(&key, None, &sha256).await {
            Err(StorageError::NotFound | StorageError::Damaged) => return self.note_if_deleted(object).await,
            Ok(read) if read.size_bytes != size_bytes => return Ok(false),
            read => read.map_err(unreadable)?.stream,
        };
        let mut buffer = Vec::new();
        for number in 0..parts {
            while buffer.len() < PART_BYTES
                && let Some(piece) = stream.next().await
            {
                // The parts so far may have the damage, and must not be continued later.
                if matches!(piece, Err(StorageError::Damaged)) {
                    for written in stored..number {
                        self.target.delete(&file_part(object, &self.key_id, written)).await?;
                    }
                    return Ok(false);
                }
                buffer.extend_from_slice(&piece.map_err(unreadable)?);
            }
            let rest = buffer.split_off(buffer.len().min(PART_BYTES));
            let is_short = buffer.len() < PART_BYTES;
            let part = std::mem::replace(&mut buffer, rest);
            if number >= stored {
                self.write_part(&file_part(object, &self.key_id, number), part).await?;
            }
            if is_short {
                break;
            }
        }
        Ok(true)
    }

    /// Notes that a file was deleted before its turn came. Returns false if it was not.
    async fn note_if_deleted(&self, object: &str) -> Result<bool> {
        let (name, object) = (file_gone(object, &self.key_id), object.to_owned());
        if self.engine().read(move |reader| Ok(reader.object_is_used(&object)?)).await? {
            return Ok(false);
        }
        if !self.target.retain(&name, self.lock().await?).await? {
            self.write_part(&name, Vec::new()).await?;
        }
        Ok(true)
    }

    async fn write_part(&self, name: &str, content: Vec<u8>) -> Result<()> {
        // Most files are compressed or encrypted already.
        let object = self.seal(name, content, Compression::none()).await?;
        Ok(self.target.put(name, object, self.lock().await?).await?)
    }
}
