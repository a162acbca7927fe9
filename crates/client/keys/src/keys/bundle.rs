//! The keys that a device uploads: identity keys, one-time keys, fallback keys. Specification: Client-Server API, "Key
//! algorithms", "One-time and fallback keys".

use std::collections::BTreeMap;

use alphorn_engine::ReadError;
use alphorn_model::{Fact, RawJson, Refusal, fact::KeysFact};
use alphorn_store::Reader;
use ruma_common::CanonicalJsonValue;
use serde::Deserialize;
use serde_json::value::RawValue;

use crate::signed_json;

/// The maximum size of a device's identity keys in bytes.
pub(super) const DEVICE_KEYS_BYTES_MAX: usize = 16 * 1024;
/// The maximum size of a one-time or fallback key in bytes.
const KEY_BYTES_MAX: usize = 4 * 1024;
/// The maximum length of `algorithm:key_id` in bytes.
const KEY_ID_BYTES_MAX: usize = 255;
/// The maximum number of unused one-time keys of a device, of all algorithms. Clients maintain up to 100.
const ONE_TIME_KEYS_MAX: usize = 1_000;
/// The maximum number of fallback keys in one request: one for each algorithm.
const FALLBACK_KEYS_MAX: usize = 16;

/// The part of a request that contains keys.
#[derive(Debug, Default, Deserialize)]
pub(crate) struct KeyBundleBody {
    pub(crate) device_keys: Option<RawJson>,
    pub(crate) one_time_keys: Option<BTreeMap<String, RawJson>>,
    pub(crate) fallback_keys: Option<BTreeMap<String, RawJson>>,
}

/// Validated keys.
#[derive(Debug, Clone)]
pub(crate) struct KeyBundle {
    identity_keys: Option<RawJson>,
    one_time: BTreeMap<String, RawJson>,
    fallback: BTreeMap<String, RawJson>,
}

impl KeyBundleBody {
    /// Checks the format of all keys, and that the identity keys belong to this device.
    ///
    /// # Errors
    /// `M_BAD_JSON`, `M_INVALID_PARAM`.
    pub(crate) fn check(self, user: &str, device: &str) -> Result<KeyBundle, Refusal> {
        let identity_keys =
            self.device_keys.map(|keys| check_identity_keys(&keys, user, device)).transpose()?;
        let one_time = self.one_time_keys.unwrap_or_default();
        let fallback = self.fallback_keys.unwrap_or_default();
        if one_time.len() > ONE_TIME_KEYS_MAX || fallback.len() > FALLBACK_KEYS_MAX {
            return Err(too_many_keys());
        }
        for (id, key) in one_time.iter().chain(&fallback) {
            check_key(id, key)?;
        }
        Ok(KeyBundle { identity_keys, one_time, fallback })
    }
}

impl KeyBundle {
    /// Returns the facts for a device that has no keys yet.
    pub(crate) fn all_facts(&self, device: &str) -> Vec<Fact> {
        let device = || device.to_owned();
        let identity_keys =
            self.identity_keys.clone().map(|keys| KeysFact::DeviceKeysUploaded { device: device(), keys });
        let (one_time, fallback) = (self.one_time.clone(), self.fallback.clone());
        let one_time = (!one_time.is_empty())
            .then(|| KeysFact::OneTimeKeysUploaded { device: device(), keys: one_time });
        let fallback = (!fallback.is_empty())
            .then(|| KeysFact::FallbackKeysUploaded { device: device(), keys: fallback });
        [identity_keys, one_time, fallback].into_iter().flatten().map(Fact::Keys).collect()
    }

    /// Returns the facts for new keys. One-time keys that are stored already are ignored, because clients repeat an
    /// upload if the response was lost.
    ///
    /// # Errors
    /// `M_INVALID_PARAM` if a stored one-time key would change.
    pub(crate) fn facts(
        &self,
        reader: &Reader<'_>,
        user: &str,
        device: &str,
    ) -> Result<(Vec<Fact>, BTreeMap<String, u64>), ReadError> {
        let mut facts = Vec::new();
        if let Some(keys) = &self.identity_keys
            && reader.device_keys(user, device)?.is_none_or(|stored| stored.get() != keys.get())
        {
            facts.push(KeysFact::DeviceKeysUploaded { device: device.to_owned(), keys: keys.clone() });
        }
        let mut counts: BTreeMap<_, _> = reader.one_time_key_counts(user, device)?.into_iter().collect();
        // Clients rely on this count. Without keys it must be 0, not missing.
        counts.entry("signed_curve25519".to_owned()).or_insert(0);
        let mut keys = BTreeMap::new();
        for (id, key) in &self.one_time {
            match reader.one_time_key(user, device, id)? {
                None => {
                    *counts.entry(algorithm(id).to_owned()).or_insert(0) += 1;
                    keys.insert(id.clone(), key.clone());
                }
                Some(stored) if signed_json::same_key(&stored, key) => {}
                Some(_) => return Err(already_exists(id).into()),
            }
        }
        if counts.values().sum::<u64>() > ONE_TIME_KEYS_MAX as u64 {
            return Err(too_many_keys().into());
        }
        if !keys.is_empty() {
            facts.push(KeysFact::OneTimeKeysUploaded { device: device.to_owned(), keys });
        }
        let mut keys = BTreeMap::new();
        for (id, key) in &self.fallback {
            let stored = reader.fallback_key(user, device, algorithm(id))?;
            if stored.is_none_or(|stored| stored.id != *id || !signed_json::same_key(&stored.key, key)) {
                keys.insert(id.clone(), key.clone());
            }
        }
        if !keys.is_empty() {
            facts.push(KeysFact::FallbackKeysUploaded { device: device.to_owned(), keys });
        }
        Ok((facts.into_iter().map(Fact::Keys).collect(), counts))
    }
}

fn too_many_keys() -> Refusal {
    Refusal::invalid_param(format!(
        "a device can have at most {ONE_TIME_KEYS_MAX} one-time keys and {FALLBACK_KEYS_MAX} fallback keys"
    ))
}

/// Third-party clients match on this text, which Synapse introduced.
fn already_exists(id: &str) -> Refusal {
    Refusal::invalid_param(format!("One time key {id} already exists with other content"))
}

fn algorithm(id: &str) -> &str {
    id.split_once(':').map_or(id, |(algorithm, _)| algorithm)
}

/// Checks identity keys, and returns them as they are stored: in canonical form and without `unsigned`.
fn check_identity_keys(raw: &RawValue, user: &str, device: &str) -> Result<RawJson, Refusal> {
    if raw.get().len() > DEVICE_KEYS_BYTES_MAX {
        return Err(Refusal::invalid_param(format!("`device_keys` exceeds {DEVICE_KEYS_BYTES_MAX} bytes")));
    }
    let mut keys = signed_json::parse(raw, "device_keys")?;
    if signed_json::text(&keys, "user_id") != Some(user)
        || signed_json::text(&keys, "device_id") != Some(device)
    {
        return Err(Refusal::bad_json("`device_keys` must contain the ids of this user and device"));
    }
    let algorithms = keys.get("algorithms").and_then(CanonicalJsonValue::as_array);
    if !algorithms.is_some_and(|list| list.iter().all(CanonicalJsonValue::is_string)) {
        return Err(Refusal::bad_json("`device_keys.algorithms` must be a list of strings"));
    }
    if !signed_json::child(&keys, "keys").is_some_and(|keys| keys.values().all(CanonicalJsonValue::is_string))
    {
        return Err(Refusal::bad_json("`device_keys.keys` must be an object of strings"));
    }
    let by_signer = signed_json::child(&keys, "signatures");
    if !by_signer.is_some_and(|signers| signers.values().all(is_string_map)) {
        return Err(Refusal::bad_json("`device_keys.signatures` must be an object of signatures by user"));
    }
    keys.remove("unsigned");
    signed_json::to_raw(&keys)
}

fn is_string_map(value: &CanonicalJsonValue) -> bool {
    value.as_object().is_some_and(|map| map.values().all(CanonicalJsonValue::is_string))
}

pub(super) fn check_key(id: &str, key: &RawValue) -> Result<(), Refusal> {
    let is_valid_id =
        id.split_once(':').is_some_and(|(algorithm, name)| !algorithm.is_empty() && !name.is_empty());
    if !is_valid_id || id.len() > KEY_ID_BYTES_MAX {
        return Err(Refusal::invalid_param("key ids must have the form `algorithm:id`"));
    }
    if key.get().len() > KEY_BYTES_MAX {
        return Err(Refusal::invalid_param(format!("the key {id} exceeds {KEY_BYTES_MAX} bytes")));
    }
    match key.get().as_bytes().first() {
        Some(b'"') => Ok(()),
        Some(b'{') => {
            let object = signed_json::parse(key, id)?;
            if signed_json::text(&object, "key").is_none() {
                return Err(Refusal::bad_json(format!("missing field `key` of the key {id}")));
            }
            Ok(())
        }
        _ => Err(Refusal::bad_json(format!("the key {id} must be a string or an object"))),
    }
}

#[cfg(test)]
mod tests;
