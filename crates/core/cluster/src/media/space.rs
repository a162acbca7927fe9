//! Files share the space of the log servers with the log. A server that is full refuses everything, even deletions, so files are
//! refused well before that.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use alphorn_media::StorageError;
use async_nats::jetstream;

use super::{SharedMedia, failed};

/// Returns how much of a log server's space may be in use before files are refused.
#[must_use]
pub const fn file_share_of(capacity_bytes: u64) -> u64 {
    capacity_bytes / 4 * 3
}

/// How much of the space for files is in use.
#[derive(Debug, Clone, Copy)]
pub struct FileSpace {
    /// The size of the files and the log.
    pub used_bytes: u64,
    /// The size from which files are refused.
    pub bytes_max: u64,
}

/// Counts a file that is being stored, until it is dropped.
pub(super) struct Reservation<'a>(&'a AtomicU64, u64);

impl Drop for Reservation<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(self.1, Relaxed);
    }
}

impl SharedMedia {
    /// Returns `None` for NATS servers of the operator whose account has no limit.
    ///
    /// # Errors
    /// If the log servers do not respond.
    pub async fn space(&self) -> Result<Option<FileSpace>, StorageError> {
        let context = jetstream::new(self.0.client.clone());

        let Some(capacity) = self.0.members.as_ref().and_then(crate::Members::log_capacity) else {
            let account = context.query_account().await.map_err(failed)?;
            let limit = account.limits.max_storage.and_then(|bytes| u64::try_from(bytes).ok());
            let space = |limit| FileSpace { used_bytes: account.storage, bytes_max: file_share_of(limit) };
            return Ok(limit.filter(|bytes| *bytes > 0).map(space));
        };

        self.store().await?;
        let mut used_bytes = 0;
        for stream in [self.0.names.stream(), self.0.names.media_stream()] {
            used_bytes += context.get_stream(stream).await.map_err(failed)?.cached_info().state.bytes;
        }

        Ok(Some(FileSpace { used_bytes, bytes_max: file_share_of(capacity) }))
    }

    pub(super) async fn reserve(&self, bytes: u64) -> Result<Reservation<'_>, StorageError> {
        let arriving = self.0.arriving_bytes.fetch_add(bytes, Relaxed) + bytes;
        let reservation = Reservation(&self.0.arriving_bytes, bytes);

        match self.space().await? {
            Some(space) if space.used_bytes + arriving > space.bytes_max => Err(StorageError::NoRoom),
            _ => Ok(reservation),
        }
    }
}
