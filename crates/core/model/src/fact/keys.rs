//! Facts of end-to-end encryption: device keys, one-time keys, cross-signing, key backups, to-device messages. The
//! server stores them for clients and never sees a secret key. Specification: Client-Server API, "End-to-End
//! Encryption".

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{OwnedUserId, RawJson, Seq};

/// A to-device message for one device.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ToDeviceMessage {
    /// The receiving user.
    pub user: OwnedUserId,
    /// The receiving device.
    pub device: String,
    /// The event type.
    pub kind: String,
    /// The content.
    pub content: RawJson,
}

/// A change of keys or to-device messages. The aggregate is the owner of the keys, or the sender of the messages.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum KeysFact {
    /// A device uploaded its identity keys.
    DeviceKeysUploaded {
        /// The device.
        device: String,
        /// The signed `DeviceKeys` object.
        keys: RawJson,
    },
    /// A device uploaded one-time keys, by `algorithm:key_id`.
    OneTimeKeysUploaded {
        /// The device.
        device: String,
        /// The keys.
        keys: BTreeMap<String, RawJson>,
    },
    /// A device replaced its fallback keys, by `algorithm:key_id`.
    FallbackKeysUploaded {
        /// The device.
        device: String,
        /// The keys.
        keys: BTreeMap<String, RawJson>,
    },
    /// A one-time key was claimed and deleted.
    OneTimeKeyClaimed {
        /// The device.
        device: String,
        /// `algorithm:key_id`.
        key: String,
    },
    /// A fallback key was claimed.
    FallbackKeyUsed {
        /// The device.
        device: String,
        /// The algorithm.
        algorithm: String,
    },
    /// Cross-signing keys were uploaded; those that are `None` did not change.
    CrossSigningUploaded {
        /// The master key.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        master: Option<RawJson>,
        /// The self-signing key.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        self_signing: Option<RawJson>,
        /// The user-signing key.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        user_signing: Option<RawJson>,
    },
    /// The user signed a key.
    SignatureUploaded {
        /// The owner of the signed key.
        target_user: OwnedUserId,
        /// The device id or the public cross-signing key.
        target_key: String,
        /// The id of the signing key (`ed25519:...`).
        signing_key: String,
        /// The signature.
        signature: String,
    },
    /// A key backup was created. Specification: "Server-side key backups".
    BackupCreated {
        /// The version of the backup.
        version: u64,
        /// The algorithm.
        algorithm: String,
        /// The algorithm's public data.
        auth_data: RawJson,
    },
    /// The public data of a backup was replaced.
    BackupUpdated {
        /// The version of the backup.
        version: u64,
        /// The algorithm's public data.
        auth_data: RawJson,
    },
    /// A backup was deleted, with its keys.
    BackupDeleted {
        /// The version of the backup.
        version: u64,
    },
    /// A backup was deleted, but its keys stay for a while.
    BackupSetAside {
        /// The version of the backup.
        version: u64,
        /// The hash of the user's public master key at that time.
        identity: String,
        /// The id of the default key of secret storage at that time.
        storage_key: Option<String>,
    },
    /// A backup that was set aside is in use again.
    BackupReinstated {
        /// The version of the backup.
        version: u64,
    },
    /// Sessions were added to a backup: `(room id, session id, key data)`.
    BackupKeysStored {
        /// The version of the backup.
        version: u64,
        /// The sessions.
        sessions: Vec<(String, String, RawJson)>,
    },
    /// Sessions were deleted from a backup.
    BackupKeysDeleted {
        /// The version of the backup.
        version: u64,
        /// Only sessions of this room.
        room: Option<String>,
        /// Only this session.
        session: Option<String>,
    },
    /// The user sent to-device messages. Specification: "Send-to-Device messaging".
    ToDeviceSent {
        /// The sender's device and transaction id, so that a retry does not send the messages again.
        transaction: Option<(String, String)>,
        /// The messages.
        messages: Vec<ToDeviceMessage>,
    },
    /// A device acknowledged the messages up to a record, so they can be deleted.
    ToDeviceReceived {
        /// The device.
        device: String,
        /// The last record whose messages were acknowledged.
        // Existing logs contain this name.
        #[serde(rename = "upto")]
        up_to: Seq,
    },
    /// The user's device list changed without new keys, for example because a device was deleted.
    DeviceListChanged {},
    /// The dehydrated device was uploaded, replaced or deleted.
    DehydratedDeviceSet {
        /// The id of the dehydrated device; `None` if it was deleted.
        device: Option<String>,
        /// The data of the dehydrated device.
        data: Option<RawJson>,
    },
}
