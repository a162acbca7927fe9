//! The Olm account of a telephone and its sessions, in memory. Specification: Client-Server API, "m.olm.v1.curve25519-aes-sha2".

use std::collections::HashMap;

use alphorn_engine::signed_json;
use alphorn_model::{Fact, RawJson, Refusal, fact::KeysFact};
use lru::LruCache;
use serde_json::{Value, json};
use vodozemac::olm::{Account, OlmMessage, Session, SessionConfig};
use vodozemac::{Curve25519PublicKey, KeyId};
use zeroize::Zeroizing;

use crate::roster::DEVICES_MAX;

#[cfg(test)]
mod tests;

pub(crate) const ENCRYPTED: &str = "m.room.encrypted";
pub(crate) const KEY_ALGORITHM: &str = "signed_curve25519";
const OLM: &str = "m.olm.v1.curve25519-aes-sha2";
/// The only type of message that is sent or read. So room keys are dropped.
const CALL_KEYS: &str = "io.element.call.encryption_keys";
/// Further devices use the fallback key, which also ends with the call.
const ONE_TIME_KEYS: usize = 30;
const SESSIONS_PER_DEVICE_MAX: usize = 4;

/// Another device, which has signed these keys.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct PeerDevice {
    pub(crate) user: String,
    pub(crate) device: String,
    identity_key: Curve25519PublicKey,
    signing_key: String,
}

impl PeerDevice {
    pub(crate) fn verify(user: &str, device: &str, keys: &Value) -> Option<Self> {
        let key = |algorithm: &str| keys["keys"][format!("{algorithm}:{device}")].as_str();
        let peer = Self {
            user: user.to_owned(),
            device: device.to_owned(),
            identity_key: Curve25519PublicKey::from_base64(key("curve25519")?).ok()?,
            signing_key: key("ed25519")?.to_owned(),
        };
        (keys["user_id"] == user && keys["device_id"] == device && peer.has_signed(keys)).then_some(peer)
    }

    fn has_signed(&self, object: &Value) -> bool {
        let key_id = format!("ed25519:{}", self.device);
        let object = serde_json::from_value(object.clone());
        object.is_ok_and(|object| signed_json::is_signed(&object, &self.user, &key_id, &self.signing_key))
    }
}

pub(crate) struct OlmDevice {
    user: String,
    device: String,
    account: Account,
    device_keys: Value,
    /// The session that was opened or heard from last comes first.
    sessions: LruCache<PeerDevice, Vec<Session>>,
}

impl OlmDevice {
    pub(crate) fn new(user: String, device: String) -> Self {
        let mut account = Account::new();
        account.generate_one_time_keys(ONE_TIME_KEYS);
        account.generate_fallback_key();

        let keys = json!({
            "algorithms": [OLM],
            "device_id": device,
            "keys": {
                format!("curve25519:{device}"): account.curve25519_key().to_base64(),
                format!("ed25519:{device}"): account.ed25519_key().to_base64(),
            },
            "user_id": user,
        });
        let unsigned =
            Self { user, device, account, device_keys: Value::Null, sessions: LruCache::unbounded() };
        Self { device_keys: unsigned.sign(keys), ..unsigned }
    }

    fn sign(&self, mut object: Value) -> Value {
        object.sort_all_objects();
        let signature = self.account.sign(object.to_string()).to_base64();
        object["signatures"] = json!({ &self.user: { format!("ed25519:{}", self.device): signature } });
        object
    }

    /// Returns the facts that publish the keys.
    pub(crate) fn public_keys(&self) -> Result<Vec<Fact>, Refusal> {
        let raw = |object: &Value| RawJson::of(object).map_err(|error| Refusal::caused_by(&error));
        let sign_all = |keys: HashMap<KeyId, Curve25519PublicKey>, mut object: Value| {
            let signed = keys.into_iter().map(|(id, key)| {
                object["key"] = key.to_base64().into();
                Ok((format!("{KEY_ALGORITHM}:{}", id.to_base64()), raw(&self.sign(object.clone()))?))
            });
            signed.collect::<Result<_, Refusal>>()
        };

        let one_time = sign_all(self.account.one_time_keys(), json!({}))?;
        let fallback = sign_all(self.account.fallback_key(), json!({ "fallback": true }))?;
        let facts = [
            KeysFact::DeviceKeysUploaded { device: self.device.clone(), keys: raw(&self.device_keys)? },
            KeysFact::OneTimeKeysUploaded { device: self.device.clone(), keys: one_time },
            KeysFact::FallbackKeysUploaded { device: self.device.clone(), keys: fallback },
        ];
        Ok(facts.map(Fact::Keys).into())
    }

    /// A device that asks again and has never answered may have lost the one-time key of its session.
    pub(crate) fn needs_session(&self, peer: &PeerDevice, has_asked: bool) -> bool {
        self.sessions.peek(peer).is_none_or(|sessions| {
            has_asked
                && sessions.len() < SESSIONS_PER_DEVICE_MAX
                && !sessions.iter().any(Session::has_received_message)
        })
    }

    /// Opens a session, if the device has signed the one-time key.
    pub(crate) fn open_session(&mut self, peer: &PeerDevice, one_time_key: &str) {
        let signed: Value = serde_json::from_str(one_time_key).unwrap_or_default();
        if peer.has_signed(&signed)
            && let Some(Ok(key)) = signed["key"].as_str().map(Curve25519PublicKey::from_base64)
            && let Ok(session) =
                self.account.create_outbound_session(SessionConfig::version_1(), peer.identity_key, key)
        {
            self.add_session(peer, session);
        }
    }

    fn add_session(&mut self, peer: &PeerDevice, session: Session) {
        let sessions = self.sessions.get_or_insert_mut(peer.clone(), Vec::new);
        sessions.truncate(SESSIONS_PER_DEVICE_MAX - 1);
        sessions.insert(0, session);
        if self.sessions.len() > DEVICES_MAX {
            self.sessions.pop_lru();
        }
    }

    /// Encrypts the content of a message with a call key. `None` without a session.
    pub(crate) fn encrypt(&mut self, peer: &PeerDevice, content: &Value) -> Option<Value> {
        self.seal(peer, &self.event(peer, content))
    }

    fn event(&self, peer: &PeerDevice, content: &Value) -> Value {
        json!({
            "type": CALL_KEYS,
            "content": content,
            "sender": self.user,
            "sender_device_keys": self.device_keys,
            "keys": { "ed25519": self.account.ed25519_key().to_base64() },
            "recipient": peer.user,
            "recipient_keys": { "ed25519": peer.signing_key },
        })
    }

    fn seal(&mut self, peer: &PeerDevice, event: &Value) -> Option<Value> {
        let message = self.sessions.get_mut(peer)?.first_mut()?.encrypt(event.to_string()).ok()?;
        Some(json!({
            "algorithm": OLM,
            "sender_key": self.account.curve25519_key().to_base64(),
            "ciphertext": { peer.identity_key.to_base64(): message },
        }))
    }

    /// Returns the content of a message with a call key, if `peer` has written it for this device.
    pub(crate) fn decrypt(&mut self, peer: &PeerDevice, encrypted: &Value) -> Option<Value> {
        let own = encrypted["ciphertext"][self.account.curve25519_key().to_base64()].clone();
        let message = serde_json::from_value(own).ok().filter(|_| encrypted["algorithm"] == OLM)?;
        let plaintext = Zeroizing::new(self.open(peer, &message)?);

        let mut event: Value = alphorn_model::json::parse(&plaintext).ok()?;
        let is_valid = event["type"] == CALL_KEYS
            && event["sender"] == peer.user
            && event["keys"]["ed25519"] == peer.signing_key
            && event["recipient"] == self.user
            && event["recipient_keys"]["ed25519"] == self.account.ed25519_key().to_base64();
        is_valid.then(|| event["content"].take())
    }

    fn open(&mut self, peer: &PeerDevice, message: &OlmMessage) -> Option<Vec<u8>> {
        let sessions = self.sessions.get_mut(peer).map(Vec::as_mut_slice).unwrap_or_default();
        for index in 0..sessions.len() {
            if let Ok(plaintext) = sessions[index].decrypt(message) {
                sessions[..=index].rotate_right(1);
                return Some(plaintext);
            }
        }

        // With the fallback key, a replayed message would open its session again.
        let OlmMessage::PreKey(first) = message else { return None };
        if sessions.iter().any(|session| session.session_keys() == first.session_keys()) {
            return None;
        }

        let new =
            self.account.create_inbound_session(SessionConfig::version_1(), peer.identity_key, first).ok()?;
        self.add_session(peer, new.session);
        Some(new.plaintext)
    }
}
