//! Small values that all machines of the cluster share. A value is only replaced by somebody who knows the current one.

use std::time::Duration;

use async_nats::{Client, jetstream::kv::UpdateErrorKind};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};

use super::{
    Cluster, ClusterError, ClusterHandle, Names,
    keys::Keys,
    leases::{CURSORS_BUCKET, bucket},
};

fn failed(error: &(impl std::fmt::Display + ?Sized)) -> ClusterError {
    ClusterError::Refused(error.to_string())
}

/// Adds an authentication tag, which also covers the key.
fn encode(keys: &Keys, key: &str, value: &str) -> String {
    let tag = keys.values().tag(&[b"shared value", key.as_bytes(), value.as_bytes()]);
    format!("{}.{value}", URL_SAFE_NO_PAD.encode(tag))
}

/// Returns the value, or `None` if it was not written with the cluster's secret.
fn decode(keys: &Keys, key: &str, text: &[u8]) -> Option<String> {
    let (tag, value) = std::str::from_utf8(text).ok()?.split_once('.')?;
    let tag = URL_SAFE_NO_PAD.decode(tag).ok()?;
    let parts = [&b"shared value"[..], key.as_bytes(), value.as_bytes()];
    keys.values().verifies(&parts, &tag).then(|| value.to_owned())
}

/// Access to the shared values.
pub struct SharedValues<'a> {
    client: &'a Client,
    names: &'a Names,
    keys: &'a Keys,
}

impl Cluster {
    /// The values that all machines share.
    #[must_use]
    pub const fn shared_values(&self) -> SharedValues<'_> {
        SharedValues { client: self.client(), names: self.names(), keys: &self.settings().keys }
    }
}

impl ClusterHandle {
    /// The values that all machines share.
    #[must_use]
    pub const fn shared_values(&self) -> SharedValues<'_> {
        SharedValues { client: self.client(), names: self.names(), keys: &self.keys }
    }
}

impl SharedValues<'_> {
    /// Returns a value with its revision; `None` if it does not exist.
    ///
    /// # Errors
    /// When the broker does not respond, or somebody without the cluster's secret wrote the value.
    pub async fn get(&self, key: &str) -> Result<Option<(String, u64)>, ClusterError> {
        let bucket = bucket(self.client, self.names, CURSORS_BUCKET, Duration::ZERO).await;
        let entry =
            bucket.map_err(|error| failed(&*error))?.entry(key).await.map_err(|error| failed(&error))?;
        let Some(entry) = entry else { return Ok(None) };
        let value = decode(self.keys, key, &entry.value);
        let value = value.ok_or_else(|| failed(&format!("the value {key:?} is not authentic")))?;
        Ok(Some((value, entry.revision)))
    }

    /// Replaces a value of this revision; 0 if it does not exist yet. Returns the new revision, or `None` if somebody else
    /// has replaced the value.
    ///
    /// # Errors
    /// When the broker does not accept it.
    pub async fn replace(&self, key: &str, value: &str, revision: u64) -> Result<Option<u64>, ClusterError> {
        let bucket = bucket(self.client, self.names, CURSORS_BUCKET, Duration::ZERO).await;
        let text = encode(self.keys, key, value);
        let updated = bucket.map_err(|error| failed(&*error))?.update(key, text.into(), revision).await;
        match updated {
            Ok(revision) => Ok(Some(revision)),
            Err(error) if error.kind() == UpdateErrorKind::WrongLastRevision => Ok(None),
            Err(error) => Err(failed(&error)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_valid_only_for_their_key() {
        let keys = Keys::derive("a secret of some length", "bank").unwrap();
        let text = encode(&keys, "machines", "{\"a\":1.5}");
        assert_eq!(decode(&keys, "machines", text.as_bytes()).as_deref(), Some("{\"a\":1.5}"));
        assert_eq!(decode(&keys, "others", text.as_bytes()), None);
        assert_eq!(decode(&keys, "machines", text.replace('5', "6").as_bytes()), None);
    }
}
