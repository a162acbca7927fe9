//! What the archiver and the server exchange. The archive's account has no access token: the archiver signs each request.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{
    ArchiverKey, Manifest, SealedKey, is_signed,
    review::{Batch, ReviewRequest},
};

/// The path of the only endpoint that the archiver uses, with `POST`.
pub const PATH: &str = "/_alphorn/v1/archive/exchange";

/// The header `Authorization` has this value, followed by the signature of the body.
pub const SCHEME: &str = "Archiver ";

/// The algorithm of one-time keys and fallback keys.
pub const KEY_ALGORITHM: &str = "signed_curve25519";

/// Most sealed keys, and most one-time keys, in one request.
pub const KEYS_MAX: usize = 200;

/// The longest time for which the server waits for messages.
pub const WAIT_MS_MAX: u64 = 20_000;

/// The largest key bundle that the server gives to the archiver. That is enough for about 20,000 sessions.
pub const BUNDLE_BYTES_MAX: u64 = 8 << 20;

/// Most sessions in one request for samples.
pub const SAMPLES_MAX: usize = 100;

const PURPOSE: &str = "alphorn archiver request";

/// A request of the archiver.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Request {
    /// When it was made, in milliseconds since the Unix epoch.
    pub time_ms: u64,
    /// The archiver's device.
    pub device_id: String,
    /// Whether that is a device of the supervisor, and not of the archive's account.
    pub is_supervisor: bool,
    /// The fingerprint of the archiver's manifest. The server stores no key that was sealed with another one than its own.
    pub fingerprint: String,
    /// The archiver's manifest, if it has replaced another one. The server takes it over if that one is its own.
    pub manifest: Option<Manifest>,
    /// Creates the device, unless it exists.
    pub identity: Option<Identity>,
    /// Publishes keys for new Olm sessions.
    pub upload: Option<KeyUpload>,
    /// Room keys for the archive.
    pub keys: Vec<SealedKey>,
    /// Asks for to-device messages.
    pub fetch: Option<Fetch>,
    /// A request about supervised rooms.
    pub review: Option<ReviewRequest>,
    /// A request about the keys of earlier messages.
    pub earlier: Option<EarlierRequest>,
}

/// What the archiver needs when a member passes on the keys of messages from before a room was archived.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EarlierRequest {
    /// Asks for an encrypted key bundle. The server sends it only if the room lacks keys.
    Bundle {
        /// The room.
        room_id: String,
        /// The member who has uploaded it.
        sender: String,
        /// Its `mxc://` URI.
        url: String,
    },
    /// Asks for the first message without a key that each of some keys would open.
    Samples {
        /// The room.
        room_id: String,
        /// The id and the first index of each key.
        sessions: Vec<(String, u32)>,
    },
}

/// An encrypted message with which the archiver checks a key.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Sample {
    /// Its session.
    pub session_id: String,
    /// The user who sent it.
    pub sender: String,
    /// The field `ciphertext` of its content.
    pub ciphertext: String,
}

/// The signed public keys of the archive's account and of one device, in the formats of the Client-Server API.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Identity {
    /// The keys of the device.
    pub device_keys: Value,
    /// The master key.
    pub master: Value,
    /// The self-signing key.
    pub self_signing: Value,
    /// The user-signing key.
    pub user_signing: Value,
}

/// New keys of a device, by `algorithm:key_id`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct KeyUpload {
    /// Higher than that of every earlier upload, so that a repeated request cannot publish a claimed key again.
    pub number: u64,
    /// One-time keys.
    pub one_time_keys: BTreeMap<String, Value>,
    /// A new fallback key, if there is one.
    pub fallback_keys: BTreeMap<String, Value>,
}

/// A request for to-device messages.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Fetch {
    /// The server deletes the messages up to this `up_to` of an earlier response. 0 deletes none.
    pub processed_up_to: u64,
    /// How long the server waits if it has no messages.
    pub wait_ms: u64,
}

/// The response of the server.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Response {
    /// The account of the device.
    pub user_id: String,
    /// Whether the device exists. If not, the server has ignored the rest of the request.
    pub has_device: bool,
    /// The number of the device's one-time keys that nobody has claimed.
    pub one_time_keys: u32,
    /// The encrypted to-device messages, oldest first.
    pub messages: Vec<Message>,
    /// The last record whose messages were examined.
    pub up_to: u64,
    /// Whether later messages are waiting.
    pub has_more: bool,
    /// The response to [`ReviewRequest::Fetch`].
    pub batch: Option<Batch>,
    /// The response to [`EarlierRequest::Bundle`], in base64.
    pub bundle: Option<String>,
    /// The response to [`EarlierRequest::Samples`].
    #[serde(default)]
    pub samples: Vec<Sample>,
}

/// A to-device message of the type `m.room.encrypted`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Message {
    /// The user who sent it.
    pub sender: String,
    /// The content as JSON. It is a string, so that no content can make the response unreadable.
    pub content: String,
}

/// Returns the value of the header `Authorization` for a body.
#[must_use]
pub fn authorization(key: &ArchiverKey, body: &[u8]) -> String {
    format!("{SCHEME}{}", key.sign(PURPOSE, body))
}

/// Returns true if the archiver has signed a body.
#[must_use]
pub fn is_authorised(manifest: &Manifest, authorization: &str, body: &[u8]) -> bool {
    let signature = authorization.strip_prefix(SCHEME);
    signature.is_some_and(|signature| is_signed(&manifest.archiver_key, PURPOSE, body, signature))
}
