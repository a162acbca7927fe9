//! The public keys of a user in serialised form. After a sign-in, everybody who writes to the user asks for the same.

use std::{num::NonZeroUsize, sync::Arc};

use alphorn_engine::PublicKeys;
use alphorn_model::{RawJson, Seq};
use alphorn_store::{Reader, StoreError};
use lru::LruCache;
use parking_lot::Mutex;
use serde_json::Value;

/// Most users in the cache.
const USERS_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(4_095);

/// Larger keys, from about twenty devices on, are not cached.
const USER_BYTES_MAX: usize = 16 << 10;

/// What a query returns about one user.
#[derive(Clone)]
pub(super) struct UserKeys {
    pub(super) devices: RawJson,
    pub(super) master: Option<RawJson>,
    pub(super) self_signing: Option<RawJson>,
}

impl UserKeys {
    /// Reads the keys of some devices or, if none is named, of all.
    pub(super) fn read(keys: &PublicKeys<'_>, devices: &[String]) -> Result<Self, StoreError> {
        let by_device = keys.devices(|device| devices.is_empty() || devices.contains(device))?;
        Self::new(
            &by_device.into(),
            keys.cross_signing_key("master")?,
            keys.cross_signing_key("self_signing")?,
        )
    }

    pub(super) fn new(
        devices: &Value,
        master: Option<Value>,
        self_signing: Option<Value>,
    ) -> Result<Self, StoreError> {
        let to_raw =
            |value: &Value| RawJson::of(value).map_err(|error| StoreError::Inconsistent(error.to_string()));
        Ok(Self {
            devices: to_raw(devices)?,
            master: master.map(|key| to_raw(&key)).transpose()?,
            self_signing: self_signing.map(|key| to_raw(&key)).transpose()?,
        })
    }

    fn size_bytes(&self) -> usize {
        self.master.iter().chain(&self.self_signing).chain([&self.devices]).map(|json| json.get().len()).sum()
    }
}

/// The keys of recently queried users, with the last record of the snapshot that they come from.
#[derive(Clone)]
pub(crate) struct SharedKeys(Arc<Mutex<LruCache<String, (Seq, UserKeys)>>>);

impl Default for SharedKeys {
    fn default() -> Self {
        Self(Arc::new(Mutex::new(LruCache::new(USERS_MAX))))
    }
}

impl SharedKeys {
    /// Returns all keys of a user as everybody sees them who has signed none of them.
    pub(super) fn get(&self, reader: &Reader<'_>, user: &str) -> Result<UserKeys, StoreError> {
        let cached = self.0.lock().get(user).cloned();
        if let Some((read_at, keys)) = cached
            && reader.are_public_keys_unchanged(user, read_at)?
        {
            return Ok(keys);
        }

        let read_at = reader.applied()?;
        let keys = UserKeys::read(&PublicKeys::of(reader, user, user)?, &[])?;
        if keys.size_bytes() <= USER_BYTES_MAX {
            self.0.lock().put(user.to_owned(), (read_at, keys.clone()));
        }
        Ok(keys)
    }
}
