//! Facts about the signing keys of servers. Specification: Server-Server API, "Retrieving server keys".

use serde::{Deserialize, Serialize};

use crate::{OwnedServerName, RawJson, TimestampMs};

/// A public key of another server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServerKey {
    /// The id, such as `ed25519:a_kqzw`.
    pub id: String,
    /// The key in unpadded base64.
    pub key: String,
    /// Until when signatures with it are valid.
    pub valid_until: TimestampMs,
    /// Whether the server has stopped using it. Such a key verifies events, but no requests.
    pub is_old: bool,
}

/// A signing key of this server that replaces the earlier ones.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OwnKey {
    /// The number of rotations before this one.
    pub number: usize,
    /// The part of its id after `ed25519:`.
    pub version: String,
    /// Its seed, sealed with the server's secrets.
    pub sealed_seed: String,
    /// When it starts to sign.
    pub starts_at: TimestampMs,
    /// Whether it signs at once, whatever the clock of a node says.
    pub is_immediate: bool,
}

/// What this server learned about the keys of another one, or a change of its own.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ServerKeysFact {
    /// A server published keys that were unknown, or changed their validity.
    Seen {
        /// The server.
        server: OwnedServerName,
        /// The new and changed keys.
        keys: Vec<ServerKey>,
        /// The signed document that contains them, which this server passes on as a notary.
        document: RawJson,
        /// Whether a notary supplied the document. Such keys are kept apart from those of the server itself.
        #[serde(default)]
        is_from_notary: bool,
    },
    /// This server has a new signing key.
    Rotated(OwnKey),
}
