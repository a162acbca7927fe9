//! The cross-signing keys with which a verifier connects a device's signature to the identity of its owner.

use alphorn_domain::jws::KeyObject;
use alphorn_model::{
    RawJson,
    approval::{KeyChain, SignedKey},
};
use alphorn_store::{KeySignature, Reader};
use ruma_common::CanonicalJsonObject;

use crate::ReadError;

/// Limits each key object, and with it the size of a proof.
const OBJECT_BYTES_MAX: usize = 4 << 10;

fn public_key(object: &RawJson, usage: &str) -> Option<String> {
    serde_json::from_str::<KeyObject>(object.get()).ok()?.cross_signing_key(usage)
}

/// Returns the current public master key of a user.
pub fn master_key(reader: &Reader<'_>, user: &str) -> Result<Option<String>, ReadError> {
    Ok(reader.cross_signing_key(user, "master")?.and_then(|object| public_key(&object, "master")))
}

/// Returns the signatures from a user's master key to one of their devices, or `None` if the device is not verified.
pub fn key_chain(reader: &Reader<'_>, user: &str, device_id: &str) -> Result<Option<KeyChain>, ReadError> {
    let (identity, uploaded) = (master_key(reader, user)?, reader.key_signatures(user, user)?);
    let objects = reader.cross_signing_key(user, "self_signing")?.zip(reader.device_keys(user, device_id)?);
    Ok(objects.and_then(|(self_signing, device)| {
        let key = public_key(&self_signing, "self_signing")?;
        Some(KeyChain {
            self_signing: signed_key(&self_signing, &key, (user, &identity?), &uploaded)?,
            device: signed_key(&device, device_id, (user, &key), &uploaded)?,
        })
    }))
}

/// The signature is part of the object, or was uploaded later (Appendices, "Signing JSON").
fn signed_key(
    object: &RawJson,
    id: &str,
    (user, key): (&str, &str),
    uploaded: &[KeySignature],
) -> Option<SignedKey> {
    let key_id = format!("ed25519:{key}");
    let mut object: CanonicalJsonObject = serde_json::from_str(object.get()).ok()?;
    let included = serde_json::to_value(object.remove("signatures")).ok()?;
    object.remove("unsigned");
    let later = uploaded.iter().find(|one| one.target_key == id && one.signing_key == key_id);
    let signature = later.map(|one| one.signature.as_str()).or_else(|| included[user][&key_id].as_str())?;
    let json = serde_json::to_string(&object).ok().filter(|json| json.len() <= OBJECT_BYTES_MAX)?;
    Some(SignedKey { json, signature: signature.to_owned() })
}
