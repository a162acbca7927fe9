//! The signed document in which a server publishes its keys. Specification: Server-Server API, "Publishing Keys".

use std::collections::BTreeMap;

use alphorn_engine::SigningKeys;
use alphorn_model::{RawJson, ServerName, TimestampMs, fact::ServerKey, json};
use serde::Deserialize;

use crate::signatures::{SignedObject, normalise_key};

pub(crate) const PATH: &str = "/_matrix/key/v2/server";
pub(crate) const BYTES_MAX: usize = 8 * 1024;

/// The most keys of one server.
pub(crate) const KEYS_MAX: usize = 64;

/// The most current keys of a document whose signatures are checked.
const CURRENT_KEYS_MAX: usize = 8;

/// The limit of the specification for how long a key is trusted without asking again.
const VALIDITY_MS_MAX: u64 = 7 * 24 * 3_600_000;

/// A replaced key stays valid for events of this much later, because the clock of a node may have been ahead.
pub(super) const OVERLAP_MS: u64 = 2 * 24 * 3_600_000;

/// Most keys that were lost with a restore, and are published nevertheless.
const LOST_KEYS_MAX: usize = 8;

#[derive(Deserialize)]
struct Fields {
    server_name: String,
    valid_until_ts: TimestampMs,
    verify_keys: BTreeMap<String, Entry>,
    #[serde(default)]
    old_verify_keys: Option<BTreeMap<String, Entry>>,
}

#[derive(Deserialize)]
struct Entry {
    key: String,
    #[serde(default)]
    expired_ts: TimestampMs,
}

/// A document with a valid signature of the server that it describes.
#[derive(Clone)]
pub(crate) struct KeyDocument {
    pub(crate) text: RawJson,
    /// The current keys that signed it, and the old keys.
    pub(crate) keys: Vec<ServerKey>,
}

impl KeyDocument {
    /// Returns `None` if the document is invalid, is about another server, or is signed by none of its keys.
    pub(crate) fn verify(server: &ServerName, text: RawJson, now: TimestampMs) -> Option<Self> {
        let fields = (text.get().len() <= BYTES_MAX).then(|| json::parse::<Fields>(text.get().as_bytes()));
        let fields = fields?.ok().filter(|fields| fields.server_name == server.as_str())?;
        let signed = SignedObject::parse(text.get())?;
        let to_key = |(id, entry): (String, Entry), is_old| {
            let valid_until = if is_old { entry.expired_ts } else { fields.valid_until_ts };
            let valid_until = valid_until.min(now + VALIDITY_MS_MAX);
            Some(ServerKey { key: normalise_key(&id, &entry.key)?, id, valid_until, is_old })
        };
        let current = fields.verify_keys.into_iter().filter_map(|entry| to_key(entry, false));
        let mut keys: Vec<_> = current
            .take(CURRENT_KEYS_MAX)
            .filter(|key| signed.is_signed_by(server.as_str(), &key.id, &key.key))
            .collect();
        if keys.is_empty() {
            return None;
        }
        keys.extend(fields.old_verify_keys.into_iter().flatten().filter_map(|entry| to_key(entry, true)));
        keys.truncate(KEYS_MAX);
        Some(Self { text, keys })
    }
}

/// Returns true if a document has the signature of one of the keys that are known to be a server's, by id.
pub(crate) fn is_endorsed(text: &str, server: &ServerName, known: &BTreeMap<String, String>) -> bool {
    let signed = SignedObject::parse(text);
    signed.is_some_and(|signed| known.iter().any(|(id, key)| signed.is_signed_by(server.as_str(), id, key)))
}

/// Returns the document of this server. All its keys sign it, so that a site that knows any of them can trust the others.
/// `lost` are keys that it had before a restore.
pub(crate) fn own(keys: &SigningKeys, lost: &[ServerKey], now: TimestampMs) -> Option<RawJson> {
    let (all, mut current, mut old) = (keys.all(now), BTreeMap::new(), BTreeMap::new());
    for key in lost.iter().rev().take(LOST_KEYS_MAX) {
        old.insert(key.id.as_str(), serde_json::json!({ "key": key.key, "expired_ts": key.valid_until }));
    }
    for (signer, replaced_at) in &all {
        let (id, key) = (signer.key_id(), signer.public_key_base64());
        match replaced_at {
            Some(time) => old.insert(id, serde_json::json!({ "key": key, "expired_ts": time + OVERLAP_MS })),
            None => current.insert(id, serde_json::json!({ "key": key })),
        };
    }
    let fields = serde_json::json!({
        "server_name": all.first()?.0.server_name(),
        "valid_until_ts": now + VALIDITY_MS_MAX,
        "verify_keys": current,
        "old_verify_keys": old,
    });
    SignedObject::parse(&fields.to_string())?.sign(all.iter().map(|(signer, _)| *signer))
}
