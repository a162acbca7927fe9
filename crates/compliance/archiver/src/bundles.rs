//! The keys of earlier messages, which members pass on in a key bundle.
//! Specification: Client-Server API, "Sharing keys between users".
//!
//! Nobody has signed these keys, so the archiver does not take the member's word for them. It checks each against a message
//! of its session, and seals only those that the archive lacks.

use std::collections::{BTreeMap, HashMap};

use aes::{
    Aes256,
    cipher::{KeyIvInit as _, StreamCipher as _},
};
use alphorn_archive_keys::{
    KeyOrigin, MEGOLM, RoomKey, SealedKey,
    protocol::{BUNDLE_BYTES_MAX, EarlierRequest, Request, Response, SAMPLES_MAX},
    vodozemac::{Curve25519PublicKey, base64_decode},
};
use alphorn_model::{TimestampMs, json};
use serde::Deserialize;
use serde_json::Value;
use sha2::{Digest as _, Sha256};
use zeroize::Zeroizing;

use crate::{
    ArchiverError, Recipient, Settings,
    device::Device,
    exchange,
    room_key::{identifier, is_addressed, origin_of},
    store_keys,
};

/// The type of the event in the specification, and the one that clients used before.
const EVENT_TYPES: [&str; 2] = ["m.room_key_bundle", "io.element.msc4268.room_key_bundle"];

const HOUR_MS: TimestampMs = 3_600_000;

/// The bytes of bundles after which a member's further ones are ignored for the rest of the hour.
const BYTES_PER_HOUR_MAX: u64 = 2 * BUNDLE_BYTES_MAX;

/// What a smaller bundle counts as.
const BUNDLE_BYTES_MIN: u64 = 128 << 10;

/// The location of a bundle, and what decrypts it.
pub(crate) struct Offer {
    origin: KeyOrigin,
    url: String,
    key: Zeroizing<[u8; 32]>,
    iv: [u8; 16],
    sha256: [u8; 32],
}

#[derive(Deserialize)]
struct Bundle {
    #[serde(default)]
    room_keys: Vec<HistoricKey>,
}

#[derive(Deserialize)]
struct HistoricKey {
    algorithm: String,
    room_id: String,
    session_key: String,
}

/// Decodes base64 of either alphabet.
fn decode<const N: usize>(value: &Value) -> Option<[u8; N]> {
    let text = value.as_str()?.trim_end_matches('=').replace('-', "+").replace('_', "/");
    base64_decode(text).ok()?.try_into().ok()
}

impl Offer {
    /// Reads a decrypted `m.room_key_bundle` event.
    pub(crate) fn parse(
        plaintext: &[u8],
        sender: &str,
        sender_key: Curve25519PublicKey,
        recipient: &Recipient,
        received_ms: TimestampMs,
    ) -> Option<Self> {
        let event: Value = json::parse(plaintext).ok()?;
        if !EVENT_TYPES.contains(&event["type"].as_str()?) || !is_addressed(&event, sender, recipient) {
            return None;
        }
        let file = &event["content"]["file"];
        Some(Self {
            origin: origin_of(&event, sender_key, received_ms)?,
            url: identifier(&file["url"])?,
            key: Zeroizing::new(decode(&file["key"]["k"])?),
            iv: decode(&file["iv"])?,
            sha256: decode(&file["hashes"]["sha256"])?,
        })
    }

    /// Returns the keys for this room in an upload, by session id. `None` if it is not the bundle that was offered.
    fn open(&self, upload: &str) -> Option<BTreeMap<String, RoomKey>> {
        let mut bytes = Zeroizing::new(base64_decode(upload).ok()?);
        if <[u8; 32]>::from(Sha256::digest(bytes.as_slice())) != self.sha256 {
            return None;
        }
        let mut cipher = ctr::Ctr128BE::<Aes256>::new(&(*self.key).into(), &self.iv.into());
        cipher.apply_keystream(bytes.as_mut_slice());
        let mut keys = BTreeMap::new();
        for HistoricKey { algorithm, room_id, session_key } in
            serde_json::from_slice::<Bundle>(&bytes).ok()?.room_keys
        {
            let session_key = Zeroizing::new(session_key);
            if algorithm == MEGOLM
                && room_id == self.origin.room_id
                && let Ok(key) = RoomKey::import(&session_key)
            {
                keys.insert(key.session_id(), key);
            }
        }
        Some(keys)
    }
}

/// Imports bundles, and limits how long one member can keep the archiver from other keys.
#[derive(Default)]
pub(crate) struct Importer {
    hour: TimestampMs,
    /// The bytes that each member has passed on in that hour.
    bytes: HashMap<String, u64>,
}

async fn ask(
    settings: &Settings,
    device: &Device,
    request: EarlierRequest,
) -> Result<Response, ArchiverError> {
    exchange(settings, device, Request { earlier: Some(request), ..Request::default() }).await
}

/// Returns an upload in base64, or `None` if the server does not need it or cannot deliver it.
async fn download(
    settings: &Settings,
    device: &Device,
    offer: &Offer,
) -> Result<Option<String>, ArchiverError> {
    let KeyOrigin { room_id, sender, .. } = offer.origin.clone();
    let request = EarlierRequest::Bundle { room_id, sender, url: offer.url.clone() };
    // If only this file fails, it must not keep the archiver from all later messages. If the server fails, the round is repeated.
    for _ in 0..2 {
        match ask(settings, device, request.clone()).await {
            Ok(response) => return Ok(response.bundle),
            Err(error) => {
                tracing::warn!(sender = offer.origin.sender, %error, "could not download a key bundle");
            }
        }
        exchange(settings, device, Request::default()).await?;
    }
    Ok(None)
}

impl Importer {
    /// Lets the server store the keys of a bundle that it lacks. Anybody can offer one, so an invalid one is no error.
    pub(crate) async fn import(
        &mut self,
        settings: &Settings,
        device: &Device,
        offer: &Offer,
    ) -> Result<(), ArchiverError> {
        let (sender, room, hour) =
            (&offer.origin.sender, &offer.origin.room_id, offer.origin.received_ms / HOUR_MS);
        if std::mem::replace(&mut self.hour, hour) != hour {
            self.bytes.clear();
        }
        if self.bytes.get(sender).is_some_and(|bytes| *bytes >= BYTES_PER_HOUR_MAX) {
            tracing::info!(
                sender,
                room,
                "ignored a key bundle, because its sender has passed on too many in this hour"
            );
            return Ok(());
        }
        let Some(upload) = download(settings, device, offer).await? else { return Ok(()) };
        *self.bytes.entry(sender.clone()).or_default() += BUNDLE_BYTES_MIN.max(upload.len() as u64 / 4 * 3);
        let Some(mut keys) = offer.open(&upload) else {
            tracing::info!(sender, room, "ignored a key bundle that is damaged");
            return Ok(());
        };
        let sessions: Vec<(String, u32)> =
            keys.iter().map(|(id, key)| (id.clone(), key.first_index())).collect();
        let (mut sealed_count, mut false_count) = (0_usize, 0_usize);
        for sessions in sessions.chunks(SAMPLES_MAX) {
            let request = EarlierRequest::Samples { room_id: room.clone(), sessions: sessions.to_vec() };
            let mut sealed = Vec::new();
            for sample in ask(settings, device, request).await?.samples {
                let Some(key) =
                    keys.remove(&sample.session_id).and_then(|key| key.proved_by(&sample.ciphertext))
                else {
                    false_count += 1;
                    continue;
                };
                let origin = KeyOrigin {
                    sender: sample.sender,
                    passed_on_by: Some(sender.clone()),
                    ..offer.origin.clone()
                };
                sealed.push(SealedKey::seal(&settings.manifest, &settings.key, &key, origin)?);
            }
            store_keys(settings, device, &sealed).await?;
            sealed_count += sealed.len();
        }
        tracing::info!(
            sender,
            room,
            sealed = sealed_count,
            false_keys = false_count,
            "imported a key bundle"
        );
        Ok(())
    }
}
