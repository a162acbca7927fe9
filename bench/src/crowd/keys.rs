//! Keys and ciphertexts in their real form and size. Only the signatures that the server checks are valid.

use anyhow::{Result, anyhow};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use ring::signature::{Ed25519KeyPair, KeyPair as _};
use serde_json::{Map, Value, json};

pub(crate) const MEGOLM: &str = "m.megolm.v1.aes-sha2";
const OLM: &str = "m.olm.v1.curve25519-aes-sha2";

/// The one-time keys that a device keeps on the server.
pub(super) const ONE_TIME_KEYS: usize = 50;

const KEY_BYTES: usize = 32;
const SIGNATURE_BYTES: usize = 64;
const KEY_ID_BYTES: usize = 8;
const MAC_BYTES: usize = 8;
const MESSAGE_BYTES: usize = 225;
const ROOM_KEY_BYTES: usize = 950;
const BACKED_UP_KEY_BYTES: usize = 480;
const PICKLE_BYTES: usize = 1_725;

/// Returns random bytes in Base64.
pub(super) fn noise(size_bytes: usize) -> String {
    let mut bytes = vec![0_u8; size_bytes];
    rand::fill(bytes.as_mut_slice());
    STANDARD_NO_PAD.encode(bytes)
}

pub(super) fn random_key() -> String {
    noise(KEY_BYTES)
}

/// A cross-signing key.
pub(super) struct SigningKey(Ed25519KeyPair);

impl SigningKey {
    pub(super) fn new() -> Result<Self> {
        let pair = Ed25519KeyPair::from_seed_unchecked(&rand::random::<[u8; KEY_BYTES]>());
        pair.map(Self).map_err(|error| anyhow!("cannot create a key: {error}"))
    }

    fn public(&self) -> String {
        STANDARD_NO_PAD.encode(self.0.public_key())
    }

    pub(super) fn describe(&self, user: &str, usage: &str) -> Value {
        let public = self.public();
        json!({ "user_id": user, "usage": [usage], "keys": { format!("ed25519:{public}"): public } })
    }

    /// Replaces the signatures of an object with that of this key.
    pub(super) fn sign(&self, user: &str, mut object: Value) -> Value {
        object.as_object_mut().and_then(|fields| fields.remove("signatures"));
        object.sort_all_objects();
        let signature = STANDARD_NO_PAD.encode(self.0.sign(object.to_string().as_bytes()));
        object["signatures"] = json!({ user: { format!("ed25519:{}", self.public()): signature } });
        object
    }
}

fn signatures(user: &str, device: &str) -> Value {
    json!({ user: { format!("ed25519:{device}"): noise(SIGNATURE_BYTES) } })
}

pub(super) fn one_time_keys(user: &str, device: &str, count: usize) -> Map<String, Value> {
    let key = || json!({ "key": random_key(), "signatures": signatures(user, device) });
    (0..count).map(|_| (format!("signed_curve25519:{}", noise(KEY_ID_BYTES)), key())).collect()
}

/// Returns the first upload of a device.
pub(super) fn device(user: &str, device: &str) -> Value {
    let keys =
        json!({ format!("curve25519:{device}"): random_key(), format!("ed25519:{device}"): random_key() });
    json!({
        "device_keys": {
            "user_id": user, "device_id": device, "algorithms": [OLM, MEGOLM], "keys": keys,
            "signatures": signatures(user, device),
        },
        "one_time_keys": one_time_keys(user, device, ONE_TIME_KEYS),
        "fallback_keys": one_time_keys(user, device, 1),
    })
}

pub(super) fn dehydrated_device(user: &str) -> Value {
    let id = random_key();
    let mut upload = device(user, &id);
    upload["device_id"] = id.into();
    upload["device_data"] =
        json!({ "algorithm": "org.matrix.msc3814.v2", "device_pickle": noise(PICKLE_BYTES) });
    upload
}

/// Returns the content of a message. Its receivers recognise it by the session.
pub(crate) fn message(device: &str, session: &str) -> Value {
    json!({
        "algorithm": MEGOLM, "ciphertext": noise(MESSAGE_BYTES), "device_id": device, "sender_key": random_key(),
        "session_id": session,
    })
}

pub(super) fn room_key() -> Value {
    let ciphertext = json!({ random_key(): { "type": 0, "body": noise(ROOM_KEY_BYTES) } });
    json!({ "algorithm": OLM, "sender_key": random_key(), "ciphertext": ciphertext })
}

pub(super) fn backed_up_key() -> Value {
    let data = json!({ "ephemeral": random_key(), "ciphertext": noise(BACKED_UP_KEY_BYTES), "mac": noise(MAC_BYTES) });
    json!({ "first_message_index": 0, "forwarded_count": 0, "is_verified": false, "session_data": data })
}
