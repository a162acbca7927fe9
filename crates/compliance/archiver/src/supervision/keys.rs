//! The room keys that were sent to the supervisor, in one file for each sender.

use std::{
    collections::{BTreeMap, btree_map::Entry},
    io,
    path::PathBuf,
};

use alphorn_archive_keys::{KeyOrigin, RoomKey};
use alphorn_model::TimestampMs;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use zeroize::Zeroize as _;

use crate::files;

/// Most keys of one sender. The oldest one goes first.
const KEYS_PER_SENDER_MAX: usize = 2_000;

/// How long a key is kept. Clients use one for a week at most, unless the room says otherwise.
const LIFETIME_MS: TimestampMs = 14 * 24 * 3_600_000;

/// How often old keys are removed.
const SWEEP_INTERVAL_MS: TimestampMs = 6 * 3_600_000;

#[derive(Serialize, Deserialize)]
struct StoredKey {
    room_id: String,
    session_id: String,
    first_index: u32,
    /// In the session export format of Matrix.
    key: String,
    received_ms: TimestampMs,
}

impl Drop for StoredKey {
    fn drop(&mut self) {
        self.key.zeroize();
    }
}

/// The keys that open the recent messages of supervised rooms.
pub(super) struct KeyStore {
    folder: PathBuf,
    /// The files that were loaded in this round by their name, and whether they have changed.
    loaded: BTreeMap<String, (Vec<StoredKey>, bool)>,
    swept_at: TimestampMs,
}

impl KeyStore {
    pub(super) fn open(folder: PathBuf) -> io::Result<Self> {
        files::clean(&folder)?;
        Ok(Self { folder, loaded: BTreeMap::new(), swept_at: 0 })
    }

    fn of_sender(&mut self, sender: &str) -> io::Result<&mut (Vec<StoredKey>, bool)> {
        Ok(match self.loaded.entry(format!("{}.json", hex::encode(Sha256::digest(sender)))) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                let keys = files::load(&self.folder, entry.key())?.unwrap_or_default();
                entry.insert((keys, false))
            }
        })
    }

    /// Adds a key in memory, unless one is known that opens as much.
    pub(super) fn add(&mut self, key: &RoomKey, origin: KeyOrigin) -> io::Result<()> {
        let (keys, has_changed) = self.of_sender(&origin.sender)?;
        let new = StoredKey {
            room_id: origin.room_id,
            session_id: key.session_id(),
            first_index: key.first_index(),
            key: key.export().as_str().to_owned(),
            received_ms: origin.received_ms,
        };
        let is_same = |old: &StoredKey| old.room_id == new.room_id && old.session_id == new.session_id;
        if keys.iter().any(|old| is_same(old) && old.first_index <= new.first_index) {
            return Ok(());
        }
        keys.retain(|old| !is_same(old));
        keys.insert(0, new);
        keys.truncate(KEYS_PER_SENDER_MAX);
        *has_changed = true;
        Ok(())
    }

    /// Returns the key of a session. It must have come from the sender of the message, so that nobody can have the message of a
    /// colleague read under another name.
    pub(super) fn find(
        &mut self,
        sender: &str,
        room_id: &str,
        session_id: &str,
    ) -> io::Result<Option<RoomKey>> {
        let (keys, _) = self.of_sender(sender)?;
        let found = keys.iter().find(|key| key.room_id == room_id && key.session_id == session_id);
        Ok(found.and_then(|stored| RoomKey::import(&stored.key).ok()))
    }

    /// Saves what [`KeyStore::add`] has changed, and frees the memory.
    pub(super) fn save(&mut self) -> io::Result<()> {
        for (name, (keys, has_changed)) in std::mem::take(&mut self.loaded) {
            if has_changed {
                files::store(&self.folder, &name, &keys)?;
            }
        }
        Ok(())
    }

    /// Removes old keys, if that is due. No message may wait that needs them.
    pub(super) fn forget_old(&mut self, now: TimestampMs) -> io::Result<()> {
        if now.abs_diff(self.swept_at) < SWEEP_INTERVAL_MS {
            return Ok(());
        }
        self.save()?;
        let entries = std::fs::read_dir(&self.folder)?.collect::<io::Result<Vec<_>>>()?;
        for name in entries.iter().filter_map(|entry| entry.file_name().into_string().ok()) {
            let mut keys: Vec<StoredKey> = files::load(&self.folder, &name)?.unwrap_or_default();
            let before = keys.len();
            keys.retain(|key| now.saturating_sub(key.received_ms) < LIFETIME_MS);
            if keys.is_empty() {
                files::erase(&self.folder.join(&name))?;
            } else if keys.len() < before {
                files::store(&self.folder, &name, &keys)?;
            }
        }
        self.swept_at = now;
        Ok(())
    }
}
