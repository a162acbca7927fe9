//! Compares files with the hashes in the log, and replaces a damaged copy by a good one.

use std::ops::Range;

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use sha2::{Digest as _, Sha256};

use super::{BlobRead, ObjectPath, Storage, StorageError, measure, piece_bytes};
use crate::BlobKey;

/// The most lost files that are remembered.
const LOST_MAX: usize = 100;

impl Storage {
    /// Like [`Storage::read`]. If the whole file is read and lacks this hash, its last piece is an error instead.
    pub async fn read_verified(
        &self,
        key: &BlobKey,
        range: Option<Range<u64>>,
        sha256: &str,
    ) -> Result<BlobRead, StorageError> {
        let read = self.read(key, range.clone()).await.inspect_err(|error| self.suspect(key, error))?;
        let BlobRead { size_bytes, stream } = read;
        if range.is_some_and(|range| range != (0..size_bytes)) {
            return Ok(BlobRead { size_bytes, stream });
        }

        let (storage, key, expected) = (self.clone(), key.clone(), sha256.to_owned());
        let (mut hasher, mut remaining) = (Sha256::new(), size_bytes);
        let mut verified = stream.map(move |piece| {
            let piece = piece?;
            hasher.update(&piece);
            remaining = remaining.saturating_sub(piece_bytes(&piece));

            if remaining == 0 && hex::encode(hasher.finalize_reset()) != expected {
                storage.suspect(&key, &StorageError::Damaged);
                return Err(StorageError::Damaged);
            }
            Ok(piece)
        });

        // A small file fails before its response begins.
        let first = verified.try_next().await?;
        Ok(BlobRead { size_bytes, stream: stream::iter(first.map(Ok)).chain(verified).boxed() })
    }

    /// Examines a file in the background, if reading it has shown damage.
    pub fn suspect(&self, key: &BlobKey, error: &StorageError) {
        let is_damage =
            matches!(error, StorageError::NotFound | StorageError::Damaged | StorageError::OutOfRange { .. });
        if !is_damage || self.0.lost.lock().contains(key) {
            return;
        }

        let (storage, key) = (self.clone(), key.clone());
        tokio::spawn(async move {
            if let Err(error) = storage.verify(&key, true).await {
                tracing::debug!(%error, "could not examine a damaged file");
            }
        });
    }

    /// Verifies the local copy of a file, and with `includes_home` the one in a shared store. Returns false if the file is
    /// [lost](Storage::lost).
    pub async fn verify(&self, key: &BlobKey, includes_home: bool) -> Result<bool, StorageError> {
        let path = ObjectPath::original(key);

        let verified = async {
            let home = self.home();
            if home.is_none() || self.0.files.contains(&path).await? {
                self.ensure_intact_copy(&path).await?;
            }

            match home.filter(|_| includes_home) {
                Some(home) if !self.has_intact(&*home, &path).await? => self.copy_to(&*home, &path).await,
                _ => Ok(()),
            }
        };

        match verified.await {
            Ok(()) => {
                if includes_home || self.home().is_none() {
                    self.0.lost.lock().remove(key);
                }
                Ok(true)
            }
            // It may have been deleted in the meantime.
            Err(StorageError::NotFound | StorageError::Damaged) => {
                match (self.0.hashes)(key.to_string()).await? {
                    Some(_) => {
                        self.note_lost(key.clone());
                        Ok(false)
                    }
                    None => {
                        self.0.lost.lock().remove(key);
                        Ok(true)
                    }
                }
            }
            Err(error) => Err(error),
        }
    }

    /// Ensures that the local folder has a file as it was uploaded.
    pub(super) async fn ensure_intact_copy(&self, path: &ObjectPath) -> Result<(), StorageError> {
        let expected = self.expected_hash(path).await?;

        // A sector that cannot be read is damage too.
        let found = async { measure(self.0.files.read(path, None).await?.stream).await }.await;
        if found.is_ok_and(|found| found.sha256.to_hex() == expected) {
            return Ok(());
        }

        self.fetch(path).await
    }

    /// Returns some of the files of which no good copy was found.
    #[must_use]
    pub fn lost(&self) -> Vec<BlobKey> {
        self.0.lost.lock().iter().cloned().collect()
    }

    /// Remembers that no good copy of a file was found.
    pub fn note_lost(&self, key: BlobKey) {
        let mut lost = self.0.lost.lock();
        if lost.len() < LOST_MAX && lost.insert(key.clone()) {
            tracing::error!(blob = %key, "an uploaded file is missing or damaged");
        }
    }
}
