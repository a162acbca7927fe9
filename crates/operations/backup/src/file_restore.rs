//! Fetches uploaded files from a backup while the server runs: those that somebody asks for at once, and the others in the
//! background. The order is a file in the data directory, so the work continues after a restart. It has the key, and is deleted
//! at the end.

use std::{fmt, io, path::PathBuf, sync::Arc, time::Duration};

use alphorn_engine::Engine;
use alphorn_host::checks::Check;
use alphorn_host::data_dir::{FETCHING_FILES, read_text};
use alphorn_host::doctor::Finding;
use alphorn_host::node::Node;
use alphorn_maintenance::files::FileStore;
use alphorn_media::storage::{SharedStore, SharedStoreReader};
use alphorn_media::{BlobKey, StorageError};
use alphorn_store::MediaRow;
use alphorn_worker::{NextRound, Worker};
use bytes::Bytes;
use futures_util::future::{BoxFuture, try_join_all};
use futures_util::{FutureExt as _, StreamExt as _, stream};
use tokio_util::io::StreamReader;

use crate::{
    Archive, Backups, KeyFile, Target,
    error::{BackupError, Result, blocking},
    file_order::{FileOrder, FileProgress},
    names::file_part,
    snapshot::PART_BYTES,
};

const CHECK: &str = "restore";
const FILES_PER_STEP: usize = 64;
/// Few enough to leave the processor and the disk to the people who have just come back.
const FILES_AT_ONCE: usize = 4;
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

impl FileOrder {
    fn open(&self, engine: &Engine) -> Result<Archive> {
        let mut target = Target::new(&self.target, self.access.as_ref())?;
        target.ignore_mute();

        let mut archive = Archive::new(target, KeyFile::parse(&self.key)?, engine.now_ms());
        archive.is_patient = false;
        Ok(archive)
    }
}

impl Backups {
    /// Continues the order in the data directory, and waits for further ones.
    pub(crate) fn start_file_restore(&self, node: &Node) {
        // The first request for a file must already find the backup.
        let first = self.saved_order();
        if let Ok(Some(order)) = &first {
            drop(self.use_backup(order));
        }
        if !matches!(first, Ok(None)) {
            *self.file_restore.progress.lock() = Some(FileProgress::default());
        }

        tokio::spawn(self.clone().follow_orders());

        let check = Check::often(CHECK, "operate/restore.md#files-come-back-later").local();
        node.checks.add(check, &self.file_restore, |restore| async move {
            Ok(Vec::from_iter(restore.progress().map(finding)))
        });
    }

    /// Begins to fetch files, after checking that the key opens the target.
    pub(crate) async fn order_files(&self, order: FileOrder) -> Result<()> {
        order.open(&self.engine)?.snapshots().await?;

        *self.file_restore.next.lock() = Some(order);
        *self.file_restore.progress.lock() = Some(FileProgress::default());
        self.file_restore.ordered.notify_one();
        Ok(())
    }

    fn order_path(&self) -> PathBuf {
        self.host.data_dir().join(FETCHING_FILES)
    }

    fn saved_order(&self) -> Result<Option<FileOrder>> {
        let text = read_text(&self.order_path()).map_err(BackupError::impossible)?;

        // The parser's message could quote the key.
        let damaged = |_| BackupError::impossible(format!("{FETCHING_FILES} is damaged"));
        text.map(|text| serde_json::from_str(&text).map_err(damaged)).transpose()
    }

    fn use_backup(&self, order: &FileOrder) -> Result<()> {
        let files = BackupFiles { archive: Arc::new(order.open(&self.engine)?), engine: self.engine.clone() };
        self.storage.set_backup(Some(Arc::new(files)));

        Ok(())
    }

    async fn follow_orders(self) {
        let round = || async {
            let Err(error) = self.fetch_files().await else { return Ok(NextRound::OnTrigger) };

            tracing::debug!(%error, "could not fetch files from the backup, retrying");
            self.file_restore.progress.lock().get_or_insert_default().error = Some(error.to_string());
            Ok(NextRound::Within(RETRY_INTERVAL))
        };
        Worker::new("restore of files").on_notify(&self.file_restore.ordered).run(round).await;
    }

    async fn fetch_files(&self) -> Result<()> {
        let next = self.file_restore.next.lock().clone();
        let Some(mut order) = next.map_or_else(|| self.saved_order(), |next| Ok(Some(next)))? else {
            return Ok(());
        };
        self.save_order(&order).await?;
        self.file_restore.next.lock().take();
        self.use_backup(&order)?;

        while self.file_restore.next.lock().is_none() {
            let after = order.after.clone();
            let read = self.engine.read(move |reader| {
                Ok((
                    reader.media_after(&after, FILES_PER_STEP)?,
                    reader.media_total("")?,
                    FileStore::read(reader)?,
                ))
            });
            let (rows, total, store) = read.await?;
            let all = total.map_or(0, |total| total.files);
            let mut progress = self.file_restore.progress().unwrap_or_default();
            (progress.done, progress.all) = (order.done, all);
            *self.file_restore.progress.lock() = Some(progress.clone());

            // A mute server only reads from its bucket, and cannot add the files that it lacks.
            if store.location().is_some()
                && (alphorn_egress::check_unmuted().is_err() || !self.storage.has_bucket())
            {
                return Err(BackupError::impossible(
                    "the server writes to its bucket only after `alphorn backup resume`",
                ));
            }

            let Some(last) = rows.last() else { return self.finish_order().await };
            for some in rows.chunks(FILES_AT_ONCE) {
                try_join_all(some.iter().map(|row| self.fetch_file(row, order.verifies)).collect::<Vec<_>>())
                    .await?;
            }

            order.after.clone_from(&last.id);
            order.done += rows.len() as u64;
            self.save_order(&order).await?;
            *self.file_restore.progress.lock() = Some(FileProgress { done: order.done, all, error: None });
        }

        Ok(())
    }

    async fn fetch_file(&self, row: &MediaRow, verifies: bool) -> Result<()> {
        let Some(key) = row.object.as_deref().and_then(|key| BlobKey::parse(key).ok()) else { return Ok(()) };

        let fetched = match verifies {
            true => self.storage.verify(&key, true).await,
            false => match self.storage.bring_home(&key).await {
                // This remembers the file as lost, unless it was deleted in the meantime.
                Err(StorageError::NotFound | StorageError::Damaged) => self.storage.verify(&key, true).await,
                fetched => fetched,
            },
        };

        fetched.map(drop).map_err(BackupError::impossible)
    }

    async fn save_order(&self, order: &FileOrder) -> Result<()> {
        let (order, path) = (order.clone(), self.order_path());

        blocking(move || order.save(&path)).await
    }

    async fn finish_order(&self) -> Result<()> {
        tokio::fs::remove_file(self.order_path()).await?;
        self.storage.set_backup(None);
        tracing::info!(lost = self.storage.lost().len(), "uploaded files were fetched from the backup");

        let next = self.file_restore.next.lock();
        *self.file_restore.progress.lock() = next.as_ref().map(|_| FileProgress::default());
        Ok(())
    }
}

fn finding(progress: FileProgress) -> Finding {
    let finding = match progress.error {
        Some(_) => Finding::fault(
            CHECK,
            progress.to_string(),
            "make room, or mount the backups; if they have moved, run `alphorn backup fetch --key FILE --from TARGET`",
        ),
        None => Finding::note(
            CHECK,
            progress.to_string(),
            "keep the backups mounted: people can open all files meanwhile",
        ),
    };

    finding.about("files")
}

/// The files of a backup. The storage verifies them with their hashes.
struct BackupFiles {
    archive: Arc<Archive>,
    engine: Engine,
}

impl fmt::Debug for BackupFiles {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("BackupFiles")
    }
}

/// Returns `None` if the backup has no such part.
async fn read_part(
    archive: &Archive,
    key: &BlobKey,
    number: u64,
) -> std::result::Result<Option<Bytes>, StorageError> {
    let unavailable = |error: BackupError| StorageError::Unavailable(error.into());

    match archive.read(file_part(key.as_str(), &archive.key.signer.short(), number)).await {
        Ok(part) => Ok(Some(part.into())),
        // A share that is not mounted lacks everything.
        Err(BackupError::Missing(_)) => {
            archive.target.check_presence().await.map(|()| None).map_err(unavailable)
        }
        Err(BackupError::Invalid { .. }) => Err(StorageError::Damaged),
        Err(error) => Err(unavailable(error)),
    }
}

impl SharedStore for BackupFiles {
    fn get(&self, name: String) -> BoxFuture<'static, std::result::Result<SharedStoreReader, StorageError>> {
        let (archive, engine) = (Arc::clone(&self.archive), self.engine.clone());
        // Files must not take the disk's reserve for messages.
        let check_room = move || {
            let bytes = (FILES_AT_ONCE * PART_BYTES) as u64;
            engine.write_budget().check_disk_space_for(bytes).map_err(|_| StorageError::NoRoom)
        };

        async move {
            let key = BlobKey::of_name(&name).ok_or(StorageError::NotFound)?;
            check_room()?;
            let first = read_part(&archive, &key, 0).await?.ok_or(StorageError::NotFound)?;

            let numbers = (1..).take(if first.len() < PART_BYTES { 0 } else { usize::MAX });
            let rest = stream::iter(numbers).then(move |number| {
                let (archive, key, room) = (Arc::clone(&archive), key.clone(), check_room());
                async move {
                    room?;
                    read_part(&archive, &key, number).await
                }
            });
            let rest =
                rest.take_while(|part| std::future::ready(!matches!(part, Ok(None)))).map(
                    |part| match part {
                        Ok(part) => Ok(part.unwrap_or_default()),
                        Err(error @ StorageError::Damaged) => {
                            Err(io::Error::new(io::ErrorKind::InvalidData, error))
                        }
                        Err(error) => Err(io::Error::other(error)),
                    },
                );

            Ok(Box::new(StreamReader::new(stream::iter([Ok(first)]).chain(rest).boxed()))
                as SharedStoreReader)
        }
        .boxed()
    }

    fn put(
        &self,
        _: String,
        _: tokio::fs::File,
    ) -> BoxFuture<'static, std::result::Result<(), StorageError>> {
        Box::pin(async { Err(StorageError::Unavailable("the backup is only read".into())) })
    }

    fn delete(&self, _: String) -> BoxFuture<'static, std::result::Result<(), StorageError>> {
        Box::pin(async { Err(StorageError::Unavailable("the backup is only read".into())) })
    }
}
