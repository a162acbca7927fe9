//! The cross-signed device of a simulated person. It encrypts replies and signs approvals.
//!
//! Replies do not depend on what the visitor wrote, so the device decrypts nothing and stores no sessions: each message has
//! a new Megolm session, whose key travels in new Olm sessions. It trusts the keys that the demo's own server returns, and is
//! no model for a real client. Specification: Client-Server API, "End-to-End Encryption".

use alphorn_model::{Clock as _, SystemClock};
use anyhow::Result;
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use serde_json::{Value, json};
use vodozemac::{Curve25519PublicKey, Ed25519SecretKey, megolm, olm};

use crate::api::{APPROVALS, Api, MATRIX, entries, escape, string};
use crate::secrets;

pub(crate) const DEVICE_ID: &str = "SIMULATED";
pub(crate) const ENCRYPTED: &str = "m.room.encrypted";
pub(crate) const MEGOLM: &str = "m.megolm.v1.aes-sha2";
const OLM: &str = "m.olm.v1.curve25519-aes-sha2";
const KEY_ALGORITHM: &str = "signed_curve25519";

pub(crate) struct Device {
    api: Api,
    user: String,
    account: olm::Account,
    public_keys: Value,
}

/// The text that a signature covers. Specification: Appendices, "Signing JSON".
fn canonical(object: &Value) -> String {
    let mut object = object.clone();
    if let Some(fields) = object.as_object_mut() {
        fields.remove("signatures");
    }
    object.sort_all_objects();
    object.to_string()
}

impl Device {
    /// Creates an identity and a device, and publishes their keys.
    pub(crate) async fn create(api: Api, user: String) -> Result<Self> {
        let mut device = Self { api, user, account: olm::Account::new(), public_keys: Value::Null };
        let master = Ed25519SecretKey::new();
        let self_signing = Ed25519SecretKey::new();

        let describe = |usage: &str, key: &Ed25519SecretKey| {
            let public = key.public_key().to_base64();
            let object = json!({ "user_id": device.user, "usage": [usage], "keys": { format!("ed25519:{public}"): public } });
            device.cross_sign(object, &master)
        };
        let identity = json!({
            "master_key": describe("master", &master),
            "self_signing_key": describe("self_signing", &self_signing),
        });
        device.api.post(format!("{MATRIX}/keys/device_signing/upload"), &identity).await?;

        let keys = json!({
            "user_id": device.user,
            "device_id": DEVICE_ID,
            "algorithms": [OLM, MEGOLM],
            "keys": {
                format!("curve25519:{DEVICE_ID}"): device.account.curve25519_key().to_base64(),
                format!("ed25519:{DEVICE_ID}"): device.account.ed25519_key().to_base64(),
            },
        });
        device.public_keys = device.cross_sign(device.sign(keys), &self_signing);

        let mut upload = json!({ "device_keys": device.public_keys });
        device.account.generate_fallback_key();
        for (id, key) in device.account.fallback_key() {
            upload["fallback_keys"][format!("{KEY_ALGORITHM}:{}", id.to_base64())] =
                device.sign(json!({ "fallback": true, "key": key.to_base64() }));
        }
        device.api.post(format!("{MATRIX}/keys/upload"), &upload).await?;
        Ok(device)
    }

    /// Sends an encrypted message that the devices of `reader` can read.
    pub(crate) async fn say(&self, room: &str, reader: &str, text: &str) -> Result<()> {
        let mut session = megolm::GroupSession::new(megolm::SessionConfig::version_1());
        let room_key = json!({
            "algorithm": MEGOLM, "room_id": room,
            "session_id": session.session_id(), "session_key": session.session_key().to_base64(),
        });

        let query = json!({ "device_keys": { reader: [] } });
        let devices = self.api.post(format!("{MATRIX}/keys/query"), &query).await?;
        for (device, published) in entries(&devices["device_keys"][reader]) {
            self.share(&room_key, reader, device, &published["keys"]).await?;
        }

        let event = json!({ "type": "m.room.message", "room_id": room, "content": { "msgtype": "m.text", "body": text } });
        let content = json!({
            "algorithm": MEGOLM, "device_id": DEVICE_ID, "sender_key": self.account.curve25519_key().to_base64(),
            "session_id": session.session_id(), "ciphertext": session.encrypt(event.to_string()).to_base64(),
        });
        self.api.send_event(room, ENCRYPTED, &content).await.map(drop)
    }

    /// Signs a decision that approves a request.
    pub(crate) async fn approve(&self, id: &str) -> Result<()> {
        let path = format!("{APPROVALS}/requests/{}", escape(id));
        let request = self.api.get(path.clone()).await?;

        let encode = |object: Value| URL_SAFE_NO_PAD.encode(object.to_string());
        let protected = encode(json!({ "alg": "Ed25519", "typ": "alphorn-decision", "kid": self.user }));
        let payload = encode(json!({
            "request_sha256": secrets::sha256(string(&request["proof"]["request"], "payload")?),
            "after_sha256": request["after_sha256"],
            "approves": true,
            "reason": "",
            "signed_at": SystemClock.now_ms(),
        }));

        let signature =
            URL_SAFE_NO_PAD.encode(self.account.sign(format!("{protected}.{payload}")).to_bytes());
        let decision =
            json!({ "payload": payload, "signatures": [{ "protected": protected, "signature": signature }] });
        self.api.put(format!("{path}/decision"), &decision).await.map(drop)
    }

    async fn share(&self, room_key: &Value, reader: &str, device: &str, keys: &Value) -> Result<()> {
        let claim = json!({ "one_time_keys": { reader: { device: KEY_ALGORITHM } } });
        let claimed = self.api.post(format!("{MATRIX}/keys/claim"), &claim).await?;
        let Some((_, one_time_key)) = entries(&claimed["one_time_keys"][reader][device]).next() else {
            // Nobody can encrypt for this device, and its client says so.
            return Ok(());
        };

        let identity_key = string(keys, &format!("curve25519:{device}"))?;
        let mut session = self.account.create_outbound_session(
            olm::SessionConfig::version_1(),
            Curve25519PublicKey::from_base64(identity_key)?,
            Curve25519PublicKey::from_base64(string(one_time_key, "key")?)?,
        )?;

        let event = json!({
            "type": "m.room_key",
            "content": room_key,
            "sender": self.user,
            "sender_device_keys": self.public_keys,
            "keys": { "ed25519": self.account.ed25519_key().to_base64() },
            "recipient": reader,
            "recipient_keys": { "ed25519": keys[format!("ed25519:{device}")] },
        });
        let content = json!({
            "algorithm": OLM,
            "sender_key": self.account.curve25519_key().to_base64(),
            "ciphertext": { identity_key: session.encrypt(event.to_string())? },
        });

        let path = format!("{MATRIX}/sendToDevice/{ENCRYPTED}/{}", secrets::token());
        self.api.put(path, &json!({ "messages": { reader: { device: content } } })).await.map(drop)
    }

    fn sign(&self, mut object: Value) -> Value {
        let signature = self.account.sign(canonical(&object)).to_base64();
        object["signatures"][&self.user][format!("ed25519:{DEVICE_ID}")] = signature.into();
        object
    }

    fn cross_sign(&self, mut object: Value, key: &Ed25519SecretKey) -> Value {
        let signature = key.sign(canonical(&object).as_bytes()).to_base64();
        object["signatures"][&self.user][format!("ed25519:{}", key.public_key().to_base64())] =
            signature.into();
        object
    }
}
