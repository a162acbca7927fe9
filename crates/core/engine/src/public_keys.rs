//! The stored keys of a user as clients and other servers receive them, with the signatures that were uploaded later.
//! Specification: Client-Server API, "Cross-signing".

use alphorn_model::{Aggregate, Fact, RawJson, Refusal, fact::KeysFact};
use alphorn_store::{KeySignature, Reader, StoreError};
use serde_json::{Map, Value, json};

use crate::{Engine, signed_json};

/// The setting with which others learn only of the devices that their owner has signed.
pub const SIGNED_DEVICES_ONLY: &str = "signed_devices_only";

/// The number of users who are examined in one read.
const USERS_PER_READ: usize = 100;

/// The type of the EDU, and the field of a device, in which sites copy fallback keys to each other.
pub const FALLBACK_KEYS: &str = "io.alphorn.fallback_keys";

/// The algorithm of the fallback keys that sites copy.
const FALLBACK_ALGORITHM: &str = "signed_curve25519";

type Object = Map<String, Value>;

/// The keys of one user.
pub struct PublicKeys<'a> {
    reader: &'a Reader<'a>,
    user: &'a str,
    signatures: Vec<KeySignature>,
    /// Whether unsigned devices are listed whatever the setting says. Their owner has to see them to verify them.
    is_for_owner: bool,
}

impl<'a> PublicKeys<'a> {
    /// Returns the keys of `user` with their own signatures and those of `viewer`.
    ///
    /// # Errors
    /// If the store fails.
    pub fn of(reader: &'a Reader<'a>, user: &'a str, viewer: &str) -> Result<Self, StoreError> {
        Ok(Self { reader, user, signatures: reader.key_signatures(user, viewer)?, is_for_owner: false })
    }

    /// Returns the keys of `user` as their own devices receive them.
    ///
    /// # Errors
    /// If the store fails.
    pub fn for_owner(reader: &'a Reader<'a>, user: &'a str) -> Result<Self, StoreError> {
        Ok(Self { is_for_owner: true, ..Self::of(reader, user, user)? })
    }

    /// Returns the identity keys of a device, with its display name in `unsigned`.
    ///
    /// # Errors
    /// If the store fails.
    pub fn device(&self, device: &str) -> Result<Option<Object>, StoreError> {
        let keys = self.reader.device_keys(self.user, device)?;
        keys.map_or(Ok(None), |keys| self.complete(device, &keys))
    }

    /// Returns the identity keys of the devices that `is_wanted` selects, by device id.
    ///
    /// # Errors
    /// If the store fails.
    pub fn devices(&self, is_wanted: impl Fn(&String) -> bool) -> Result<Object, StoreError> {
        let mut devices = Map::new();
        for (device, keys) in self.reader.all_device_keys(self.user)? {
            if is_wanted(&device)
                && let Some(keys) = self.complete(&device, &keys)?
            {
                devices.insert(device, keys.into());
            }
        }
        Ok(devices)
    }

    fn complete(&self, device: &str, keys: &RawJson) -> Result<Option<Object>, StoreError> {
        let Ok(mut keys) = serde_json::from_str::<Object>(keys.get()) else { return Ok(None) };
        self.add_signatures(&mut keys, device);
        if self.is_hidden(&keys)? {
            return Ok(None);
        }
        // The names of remote devices are stored with their keys.
        if let Some(name) = self.reader.device(self.user, device)?.and_then(|device| device.display_name) {
            keys.insert("unsigned".to_owned(), json!({ "device_display_name": name }));
        }
        keys.entry("unsigned").or_insert_with(|| json!({}));
        Ok(Some(keys))
    }

    /// Returns true if nobody should encrypt for a device.
    fn is_hidden(&self, keys: &Object) -> Result<bool, StoreError> {
        if !self.is_for_owner && self.reader.is_switched_on(SIGNED_DEVICES_ONLY)? {
            return self.is_unsigned(keys);
        }
        if keys.get("dehydrated") != Some(&Value::Bool(true)) {
            return Ok(false);
        }

        // That of an earlier identity keeps its messages. Nobody can sign it, and apps refuse to send while they see it.
        let signatures = keys.get("signatures").and_then(|all| all.get(self.user));
        Ok(self.self_signing_key()?.is_some_and(|(id, _)| signatures.and_then(|own| own.get(id)).is_none()))
    }

    /// Returns true if the user has an identity that has not signed these keys. Guests and many bots have none.
    fn is_unsigned(&self, keys: &Object) -> Result<bool, StoreError> {
        let Some((id, public_key)) = self.self_signing_key()? else { return Ok(false) };
        let object = serde_json::from_value(keys.clone().into());
        Ok(!object.is_ok_and(|object| signed_json::is_signed(&object, self.user, &id, &public_key)))
    }

    /// Returns its id and its public key.
    fn self_signing_key(&self) -> Result<Option<(String, String)>, StoreError> {
        let key = self.cross_signing_key("self_signing")?.unwrap_or_default();
        let first = key["keys"].as_object().and_then(|keys| keys.iter().next());
        Ok(first.and_then(|(id, public_key)| Some((id.clone(), public_key.as_str()?.to_owned()))))
    }

    fn has_unsigned_device(&self) -> Result<bool, StoreError> {
        for keys in self.devices(|_| true)?.values().filter_map(Value::as_object) {
            if self.is_unsigned(keys)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns a device in the format for other servers, without `keys` if it has none. `None` if it does not exist.
    /// Specification: Server-Server API, "Device Management".
    ///
    /// # Errors
    /// If the store fails.
    pub fn device_for_servers(&self, device: &str) -> Result<Option<Object>, StoreError> {
        let (stored, keys) = (self.reader.device(self.user, device)?, self.device(device)?);
        if stored.is_none() && keys.is_none() {
            return Ok(None);
        }
        let mut entry = Map::from_iter([("device_id".to_owned(), device.into())]);
        if let Some(name) = stored.and_then(|stored| stored.display_name) {
            entry.insert("device_display_name".to_owned(), name.into());
        }
        if let Some(mut keys) = keys {
            keys.remove("unsigned");
            entry.insert("keys".to_owned(), keys.into());
        }
        Ok(Some(entry))
    }

    /// Returns the fallback key of a device that sites copy, as an object with its id.
    ///
    /// # Errors
    /// If the store fails.
    pub fn fallback_keys(&self, device: &str) -> Result<Option<Value>, StoreError> {
        let key = self.reader.fallback_key(self.user, device, FALLBACK_ALGORITHM)?;
        Ok(key.map(|key| json!({ key.id: key.key })))
    }

    /// Returns a cross-signing key. `usage` is `master`, `self_signing` or `user_signing`.
    ///
    /// # Errors
    /// If the store fails.
    pub fn cross_signing_key(&self, usage: &str) -> Result<Option<Value>, StoreError> {
        let key = self.reader.cross_signing_key(self.user, usage)?;
        Ok(key.and_then(|key| serde_json::from_str(key.get()).ok()).map(|key| self.signed(key)))
    }

    /// Returns the fields `master_key` and `self_signing_key` for other servers, as far as the user has these keys.
    ///
    /// # Errors
    /// If the store fails.
    pub fn cross_signing_fields(&self) -> Result<Object, StoreError> {
        let mut fields = Map::new();
        for usage in ["master", "self_signing"] {
            fields.extend(self.cross_signing_key(usage)?.map(|key| (format!("{usage}_key"), key)));
        }
        Ok(fields)
    }

    /// Adds the stored signatures to a cross-signing key of the user.
    #[must_use]
    pub fn signed(&self, mut key: Object) -> Value {
        let public = key.get("keys").and_then(Value::as_object).and_then(|keys| keys.values().next());
        if let Some(public) = public.and_then(Value::as_str).map(str::to_owned) {
            self.add_signatures(&mut key, &public);
        }
        key.into()
    }

    fn add_signatures(&self, object: &mut Object, target: &str) {
        for stored in self.signatures.iter().filter(|stored| stored.target_key == target) {
            if let Value::Object(all) = object.entry("signatures").or_insert_with(|| json!({}))
                && let Value::Object(by_signer) =
                    all.entry(stored.signer.clone()).or_insert_with(|| json!({}))
            {
                by_signer.insert(stored.signing_key.clone(), stored.signature.clone().into());
            }
        }
    }
}

impl Engine {
    /// Makes senders ask again for the devices of those local users whom [`SIGNED_DEVICES_ONLY`] affects.
    ///
    /// # Errors
    /// If nothing can be written now.
    pub async fn announce_unsigned_devices(&self) -> Result<(), Refusal> {
        let mut next = Some(String::new());
        while let Some(after) = next {
            let page = self.read(move |reader| {
                let sql = "SELECT user FROM accounts WHERE user > ?1 ORDER BY user LIMIT ?2";
                let users: Vec<String> = reader.all(sql, (after, USERS_PER_READ), |row| row.get(0))?;
                let mut affected = Vec::new();
                for user in &users {
                    affected.extend(
                        PublicKeys::for_owner(reader, user)?.has_unsigned_device()?.then(|| user.clone()),
                    );
                }
                Ok((affected, users.last().cloned()))
            });

            let (affected, last) = page.await?;
            for user in affected {
                self.append_facts(Aggregate::User(user), vec![Fact::Keys(KeysFact::DeviceListChanged {})])
                    .await?;
            }
            next = last;
        }
        Ok(())
    }
}
