//! The server that an export reads.

use std::{io::Write, time::Duration};

use alphorn_domain::Signer;
use alphorn_media::{BlobKey, StorageError, storage::Storage};
use alphorn_model::{Position, TimestampMs, alert::is_service};
use alphorn_store::{Account, MediaRow, Purge, Reader, RoomRow, Store, StoredEvent};
use futures_util::StreamExt as _;

use crate::{Error, Result};

/// Rows in memory at once.
pub(crate) const PAGE: usize = 200;
/// Longest duration of one read.
const READ_TIMEOUT: Duration = Duration::from_secs(3_600);

/// The server that an export reads.
pub struct Source<'a> {
    /// A copy of the store that does not change during the export.
    pub store: &'a Store,
    /// The server's name and secrets.
    pub signer: &'a Signer,
    /// Where files are looked for, in this order.
    pub storages: &'a [Storage],
    /// The current time. Messages that have expired by then are left out.
    pub now: TimestampMs,
}

impl Source<'_> {
    pub(crate) fn read<T>(&self, read: impl FnOnce(&Reader<'_>) -> Result<T>) -> Result<T> {
        self.store.read_at(self.now, READ_TIMEOUT, read)
    }

    /// Visits all accounts except that of the alert service, which every server has of its own.
    pub(crate) fn each_account(
        &self,
        mut visit: impl FnMut(&Reader<'_>, Account) -> Result<()>,
    ) -> Result<()> {
        let mut after = String::new();
        loop {
            let page = self.read(|reader| Ok(reader.accounts_after(&after, PAGE)?))?;
            let Some(last) = page.last() else { return Ok(()) };
            after.clone_from(&last.user);
            for account in page.into_iter().filter(|account| !is_service(&account.user, &account.user)) {
                self.read(|reader| visit(reader, account))?;
            }
        }
    }

    /// Returns all rooms that are not purged, the most recently used one last.
    pub(crate) fn rooms(&self) -> Result<Vec<RoomRow>> {
        self.read(|reader| {
            let mut rooms = Vec::new();
            for room in reader.rooms_after(0, u32::MAX as usize)? {
                if matches!(room.purge, Purge::None) {
                    rooms.push((reader.latest_event(room.nid)?.map(|(_, time)| time), room));
                }
            }
            rooms.sort_by(|one, other| (one.0, &one.1.room_id).cmp(&(other.0, &other.1.room_id)));
            Ok(rooms.into_iter().map(|(_, room)| room).collect())
        })
    }

    /// Visits the events of a room in their order.
    pub(crate) fn each_event(
        &self,
        room: &RoomRow,
        mut visit: impl FnMut(&Reader<'_>, StoredEvent) -> Result<()>,
    ) -> Result<()> {
        let mut next = Some(Position::START);
        while let Some(after) = next {
            next = self.read(|reader| {
                reader.require_intact_messages();
                let page = reader.timeline_forwards(room.nid, after, Position::END, PAGE)?;
                let last = page.last_position();
                for event in page {
                    visit(reader, event?)?;
                }
                Ok(last)
            })?;
        }
        Ok(())
    }

    /// Copies the content of a file to the writer that `open` returns. Returns false if no storage has it.
    pub(crate) async fn copy_file<W: Write>(
        &self,
        file: &MediaRow,
        open: impl FnOnce() -> Result<W>,
    ) -> Result<bool> {
        let Some(key) = file.object.as_deref().and_then(|key| BlobKey::parse(key).ok()) else {
            return Ok(false);
        };
        let unreadable =
            |error: StorageError| Error::File(format!("cannot read the file {}: {error}", file.id));
        for storage in self.storages {
            let mut blob = match storage.read(&key, None).await {
                Err(StorageError::NotFound) => continue,
                blob => blob.map_err(unreadable)?,
            };
            let mut writer = open()?;
            while let Some(chunk) = blob.stream.next().await {
                writer.write_all(&chunk.map_err(unreadable)?).map_err(Error::writing(&file.id))?;
            }
            return Ok(true);
        }
        Ok(false)
    }
}
