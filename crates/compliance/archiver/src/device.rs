//! The archiver's Olm account and sessions, and their files: `device.json`, and one file for each sender.

use std::{
    collections::{BTreeMap, btree_map::Entry},
    io,
    path::{Path, PathBuf},
};

use alphorn_archive_keys::{
    ArchiverKey, MEGOLM,
    protocol::{Identity, KEY_ALGORITHM, KeyUpload},
    vodozemac::{
        Curve25519PublicKey, Ed25519SecretKey,
        olm::{Account, AccountPickle, OlmMessage, Session, SessionConfig, SessionPickle},
    },
};
use alphorn_model::TimestampMs;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use zeroize::Zeroizing;

use crate::{
    Role,
    files::{self, load, store},
    room_key::{OLM, Recipient},
};

const DEVICE_FILE: &str = "device.json";

/// Most sessions with the devices of one user. The one that was unused for longest goes first.
const SESSIONS_PER_USER_MAX: usize = 100;

/// One-time keys that are published at once, when the server has fewer than this.
const ONE_TIME_KEYS: u32 = 100;

/// The shortest time between uploads. An account keeps only its latest 5,000 one-time keys, so somebody who claims all of
/// them must not displace those that others are about to use.
const UPLOAD_INTERVAL_MS: TimestampMs = 10_000;

/// After this time the fallback key is replaced.
const FALLBACK_LIFETIME_MS: TimestampMs = 24 * 3_600_000;

/// How long the previous fallback key is kept for clients that have claimed it.
const FALLBACK_OVERLAP_MS: TimestampMs = 3_600_000;

/// What the archiver knows about the keys that it has published.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Published {
    /// The number of the latest upload.
    upload: u64,
    /// The id and public part of the current fallback key.
    fallback_key: Option<(String, String)>,
    /// When the server first confirmed that key.
    fallback_since_ms: Option<TimestampMs>,
}

/// The content of `device.json`.
#[derive(Serialize, Deserialize)]
struct Saved {
    account: AccountPickle,
    published: Published,
    /// The sessions that changed last, by the name of their file. They are saved here together with the account, which
    /// has lost the one-time keys that they began with, and are then copied to their files.
    sessions: BTreeMap<String, Vec<SessionPickle>>,
}

/// The Olm state of the archiver.
pub(crate) struct Device {
    folder: PathBuf,
    role: Role,
    id: String,
    account: Account,
    published: Published,
    /// The sessions that were loaded in this round, by the name of their file, and whether they have changed.
    sessions: BTreeMap<String, (Vec<Session>, bool)>,
}

/// Adds a signature to an object without one. Specification: Appendices, "Signing JSON".
fn signed(mut object: Value, user: &str, key_id: &str, signature: impl FnOnce(&[u8]) -> String) -> Value {
    let signature = signature(canonical(&object).as_bytes());
    object["signatures"] = json!({ user: { format!("ed25519:{key_id}"): signature } });
    object
}

fn canonical(object: &Value) -> String {
    let mut object = object.clone();
    object.sort_all_objects();
    object.to_string()
}

fn cross_signing_key(user: &str, usage: &str, key: &Ed25519SecretKey, master: &Ed25519SecretKey) -> Value {
    let public = key.public_key().to_base64();
    let object =
        json!({ "keys": { format!("ed25519:{public}"): public }, "usage": [usage], "user_id": user });
    signed(object, user, &master.public_key().to_base64(), |text| master.sign(text).to_base64())
}

impl Device {
    /// Loads the state from a folder, or creates it there.
    pub(crate) fn open(folder: &Path, role: Role) -> io::Result<Self> {
        files::clean(folder)?;
        let saved: Option<Saved> = load(folder, DEVICE_FILE)?;
        let (account, published) = match saved {
            Some(Saved { account, published, sessions }) => {
                sessions.iter().try_for_each(|(name, sessions)| store(folder, name, sessions))?;
                (Account::from_pickle(account), published)
            }
            None => (Account::new(), Published::default()),
        };
        let hash = hex::encode_upper(Sha256::digest(account.curve25519_key().as_bytes()));
        let id = format!("ARCHIVER{}", hash.get(..8).unwrap_or_default());
        let mut device =
            Self { folder: folder.to_owned(), role, id, account, published, sessions: BTreeMap::new() };
        device.save()?;
        Ok(device)
    }

    pub(crate) fn id(&self) -> &str {
        &self.id
    }

    pub(crate) const fn role(&self) -> Role {
        self.role
    }

    pub(crate) fn recipient(&self, user_id: String) -> Recipient {
        let keys = self.account.identity_keys();
        Recipient {
            user_id,
            identity_key: keys.curve25519.to_base64(),
            signing_key: keys.ed25519.to_base64(),
        }
    }

    fn sign(&self, user: &str, object: Value) -> Value {
        signed(object, user, &self.id, |text| self.account.sign(text).to_base64())
    }

    /// The keys of this device, cross-signed so that clients which ignore other devices send it their keys.
    pub(crate) fn identity(&self, key: &ArchiverKey, user: &str) -> Identity {
        let [master, self_signing, user_signing] =
            ["master", "self_signing", "user_signing"].map(|usage| key.cross_signing_key(usage));
        let (id, keys) = (&self.id, self.account.identity_keys());
        let unsigned = json!({
            "algorithms": [OLM, MEGOLM],
            "device_id": id,
            "keys": {
                format!("curve25519:{id}"): keys.curve25519.to_base64(),
                format!("ed25519:{id}"): keys.ed25519.to_base64(),
            },
            "user_id": user,
        });
        let cross_signature = self_signing.sign(canonical(&unsigned).as_bytes()).to_base64();
        let mut device_keys = self.sign(user, unsigned);
        let key_id = format!("ed25519:{}", self_signing.public_key().to_base64());
        device_keys["signatures"][user][key_id] = cross_signature.into();
        Identity {
            device_keys,
            master: cross_signing_key(user, "master", &master, &master),
            self_signing: cross_signing_key(user, "self_signing", &self_signing, &master),
            user_signing: cross_signing_key(user, "user_signing", &user_signing, &master),
        }
    }

    /// Decrypts a message in memory. Returns `None` if it is invalid, or was decrypted before.
    pub(crate) fn decrypt(
        &mut self,
        sender: &str,
        sender_key: Curve25519PublicKey,
        message: &OlmMessage,
    ) -> io::Result<Option<Zeroizing<Vec<u8>>>> {
        // The archiver never answers, so every real message still names its session.
        let OlmMessage::PreKey(first) = message else { return Ok(None) };
        if first.identity_key() != sender_key {
            return Ok(None);
        }
        let (sessions, has_changed) =
            match self.sessions.entry(format!("{}.json", hex::encode(Sha256::digest(sender)))) {
                Entry::Occupied(entry) => entry.into_mut(),
                Entry::Vacant(entry) => {
                    let pickles: Vec<SessionPickle> = load(&self.folder, entry.key())?.unwrap_or_default();
                    entry.insert((pickles.into_iter().map(Session::from_pickle).collect(), false))
                }
            };
        let plaintext =
            match sessions.iter().position(|session| session.session_keys() == first.session_keys()) {
                Some(index) => {
                    let mut session = sessions.remove(index);
                    let plaintext = session.decrypt(message).ok();
                    sessions.insert(if plaintext.is_some() { 0 } else { index }, session);
                    plaintext
                }
                None => self
                    .account
                    .create_inbound_session(SessionConfig::version_1(), sender_key, first)
                    .ok()
                    .map(|new| {
                        sessions.insert(0, new.session);
                        sessions.truncate(SESSIONS_PER_USER_MAX);
                        new.plaintext
                    }),
            };
        *has_changed |= plaintext.is_some();
        Ok(plaintext.map(Zeroizing::new))
    }

    /// Saves what [`Device::decrypt`] has changed.
    pub(crate) fn save_sessions(&mut self) -> io::Result<()> {
        self.sessions.retain(|_, (_, has_changed)| *has_changed);
        if self.sessions.is_empty() { Ok(()) } else { self.save() }
    }

    fn save(&mut self) -> io::Result<()> {
        let sessions = std::mem::take(&mut self.sessions).into_iter();
        let sessions =
            sessions.map(|(name, (sessions, _))| (name, sessions.iter().map(Session::pickle).collect()));
        let saved = Saved {
            account: self.account.pickle(),
            published: self.published.clone(),
            sessions: sessions.collect(),
        };
        store(&self.folder, DEVICE_FILE, &saved)?;
        saved.sessions.iter().try_for_each(|(name, sessions)| store(&self.folder, name, sessions))
    }

    fn fallback_age_ms(&self, now: TimestampMs) -> TimestampMs {
        self.published.fallback_since_ms.map_or(0, |since| now.saturating_sub(since))
    }

    /// Forgets the previous fallback key, which opens every session that began with it.
    pub(crate) fn forget_old_fallback_key(&mut self, now: TimestampMs) -> io::Result<()> {
        if self.fallback_age_ms(now) >= FALLBACK_OVERLAP_MS && self.account.forget_fallback_key() {
            return self.save();
        }
        Ok(())
    }

    /// Creates and saves the keys that are due. One-time keys are offered only once: if the upload fails, it is unknown
    /// whether somebody has claimed them.
    pub(crate) fn prepare_upload(
        &mut self,
        user: &str,
        keys_left: u32,
        last_upload: Option<TimestampMs>,
        now: TimestampMs,
    ) -> io::Result<Option<KeyUpload>> {
        let needs_fallback =
            self.published.fallback_key.is_none() || self.fallback_age_ms(now) >= FALLBACK_LIFETIME_MS;
        let needs_keys = keys_left < ONE_TIME_KEYS;
        if last_upload
            .is_some_and(|last| now.abs_diff(last) < UPLOAD_INTERVAL_MS || !(needs_fallback || needs_keys))
        {
            return Ok(None);
        }
        if needs_fallback {
            self.account.generate_fallback_key();
            let key = self.account.fallback_key().into_iter().next();
            self.published.fallback_key = key.map(|(id, key)| (id.to_base64(), key.to_base64()));
            self.published.fallback_since_ms = None;
        }
        if needs_keys {
            self.account.generate_one_time_keys(ONE_TIME_KEYS as usize);
        }
        let one_time_keys = self.account.one_time_keys().into_iter().map(|(id, key)| {
            (
                format!("{KEY_ALGORITHM}:{}", id.to_base64()),
                self.sign(user, json!({ "key": key.to_base64() })),
            )
        });
        let fallback_keys = self.published.fallback_key.iter().map(|(id, key)| {
            (format!("{KEY_ALGORITHM}:{id}"), self.sign(user, json!({ "fallback": true, "key": key })))
        });
        let number = self.published.upload + 1;
        let upload = KeyUpload {
            number,
            one_time_keys: one_time_keys.collect(),
            fallback_keys: fallback_keys.collect(),
        };
        self.account.mark_keys_as_published();
        self.published.upload = number;
        self.save().map(|()| Some(upload))
    }

    /// Notes that the server has the current fallback key.
    pub(crate) fn confirm_upload(&mut self, now: TimestampMs) -> io::Result<()> {
        if self.published.fallback_since_ms.is_some() {
            return Ok(());
        }
        self.published.fallback_since_ms = Some(now);
        self.save()
    }
}
