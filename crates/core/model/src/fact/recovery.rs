//! Facts of history recovery: two recovery officers together can restore a user's access to encrypted history. The
//! server stores only data that clients encrypted, and cannot decrypt any of it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// How many recovery officers must consent to a request.
pub const CONSENTS_NEEDED: usize = 2;

/// How long officers can consent to a request, and how long the user can then use their consent, in milliseconds.
pub const REQUEST_LIFETIME_MS: u64 = 24 * 60 * 60 * 1_000;

/// A user's secret keys, encrypted with a key that is split into shares: each recovery officer has one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SealedKeys {
    /// The id of this set of shares.
    pub id: String,
    /// The user's public master key at that time. Clients compare it to find out whether the set is outdated.
    pub master_key: String,
    /// The version of the key backup that the keys decrypt.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_version: Option<String>,
    /// The secret keys, encrypted.
    pub keys: String,
    /// By officer: a share of the key, encrypted for that officer and signed by the user.
    pub shares: BTreeMap<String, String>,
}

/// A user's request to get the keys back, made on a device that does not have them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecoveryRequest {
    /// The id of the request.
    pub id: String,
    /// The device that made the request.
    pub device: String,
    /// The [`SealedKeys::id`] that it refers to.
    pub sealed_id: String,
    /// A public key that exists only for this request. Officers encrypt their shares for it.
    pub public_key: String,
    /// By officer: a proof of the public key. The officer verifies it with a code that the user tells them.
    pub proofs: BTreeMap<String, String>,
}

/// A change in history recovery. The aggregate is the user whose history it is, or the officer for an officer's key.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RecoveryFact {
    /// A recovery officer published the key for which clients encrypt shares.
    OfficerKeyPublished {
        /// The public key with the officer's signature.
        key: String,
    },
    /// The user's keys were sealed. This replaces the previous set and ends an open request.
    KeysSealed(SealedKeys),
    /// The sealed keys were deleted. This ends an open request.
    SealedKeysRemoved {},
    /// The user asked the recovery officers for the keys. This replaces an earlier request.
    RequestMade(RecoveryRequest),
    /// The user withdrew the request, possibly after officers had consented.
    RequestWithdrawn {},
    /// A recovery officer refused the request, which ends it.
    RequestRefused {
        /// The officer.
        officer: String,
    },
    /// A recovery officer consented.
    RequestConsented {
        /// The officer.
        officer: String,
        /// The officer's share, encrypted for the request's public key.
        share: String,
    },
}
