//! A client that encrypts with Megolm, and shares its keys only with the archive and the supervisor.

use std::{
    collections::{BTreeMap, HashMap},
    time::{Duration, Instant},
};

use alphorn_archive_keys::{
    MEGOLM,
    vodozemac::{
        Curve25519PublicKey,
        megolm::{self, GroupSession},
        olm::{self, Account, Session},
    },
};
use serde_json::{Map, Value, json};

use super::{ARCHIVE_USER, TIMEOUT, or_fail};
use crate::{User, failure::fail, user::new_transaction_id};

const CLIENT: &str = "/_matrix/client/v3";

/// An Olm session with a device of the archiver.
struct Channel {
    user: String,
    session: Session,
    identity_key: String,
    signing_key: String,
}

/// The encryption of one device.
pub struct Sender {
    /// The user and device.
    pub user: User,
    account: Account,
    channels: BTreeMap<String, Channel>,
    sessions: HashMap<String, GroupSession>,
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

impl Sender {
    /// Creates the keys of a device.
    #[must_use]
    pub fn new(user: &User) -> Self {
        Self {
            user: user.clone(),
            account: Account::new(),
            channels: BTreeMap::new(),
            sessions: HashMap::new(),
        }
    }

    /// Sends an encrypted text, and the key before it if the session is new. Returns the event id.
    pub async fn send_text(&mut self, room: &str, body: &str) -> String {
        self.send(room, "m.room.message", json!({ "msgtype": "m.text", "body": body })).await
    }

    /// Like [`Sender::send_text`], for any event.
    pub async fn send(&mut self, room: &str, event_type: &str, content: Value) -> String {
        if !self.sessions.contains_key(room) {
            self.share_key(room).await;
        }
        self.send_without_key(room, event_type, content).await
    }

    /// Sends an encrypted event, and no key.
    pub async fn send_without_key(&mut self, room: &str, event_type: &str, content: Value) -> String {
        let event = json!({ "type": event_type, "content": content, "room_id": room });
        let ciphertext = self.session(room).encrypt(event.to_string()).to_base64();
        let mut encrypted =
            json!({ "algorithm": MEGOLM, "ciphertext": ciphertext, "session_id": self.session_id(room) });
        if let Some(relation) = content.get("m.relates_to") {
            encrypted["m.relates_to"] = relation.clone();
        }
        self.user.send(room, "m.room.encrypted", encrypted).await
    }

    /// Ends the session of a room, so that the next message has a new key.
    pub fn rotate(&mut self, room: &str) {
        self.sessions.remove(room);
    }

    fn session(&mut self, room: &str) -> &mut GroupSession {
        self.sessions
            .entry(room.to_owned())
            .or_insert_with(|| GroupSession::new(megolm::SessionConfig::version_1()))
    }

    /// The id of the room's current session.
    pub fn session_id(&mut self, room: &str) -> String {
        self.session(room).session_id()
    }

    /// The content of an `m.room_key` event that opens the room's next messages.
    pub fn room_key(&mut self, room: &str) -> Value {
        let session = self.session(room);
        let (id, key) = (session.session_id(), session.session_key().to_base64());
        json!({ "algorithm": MEGOLM, "room_id": room, "session_id": id, "session_key": key })
    }

    /// Restarts the session of a room at index 0 with another ratchet. Its id and signing key stay.
    pub fn replace_ratchet(&mut self, room: &str) {
        let mut pickle = json!(self.session(room).pickle());
        self.rotate(room);
        pickle["ratchet"] = json!(self.session(room).pickle())["ratchet"].take();
        *self.session(room) = GroupSession::from_pickle(or_fail(serde_json::from_value(pickle)));
    }

    /// Sends the archive the key of the room's next messages.
    pub async fn share_key(&mut self, room: &str) {
        self.share_key_with(ARCHIVE_USER, room).await;
    }

    /// Like [`Sender::share_key`], for any user.
    pub async fn share_key_with(&mut self, user: &str, room: &str) {
        let key = self.room_key(room);
        self.send_to(user, "m.room_key", &key).await;
    }

    /// Sends an event to all devices of the archive, encrypted with Olm. Returns the contents that were sent, by device.
    pub async fn send_to_archive(&mut self, event_type: &str, content: &Value) -> Value {
        self.send_to(ARCHIVE_USER, event_type, content).await
    }

    async fn send_to(&mut self, user: &str, event_type: &str, content: &Value) -> Value {
        self.open_channels(user).await;
        let (keys, mut messages) = (self.account.identity_keys(), Map::new());
        for (device, channel) in self.channels.iter_mut().filter(|(_, channel)| channel.user == user) {
            let event = json!({
                "type": event_type, "content": content, "sender": self.user.user_id, "sender_device": self.user.device_id,
                "keys": { "ed25519": keys.ed25519.to_base64() },
                "recipient": user, "recipient_keys": { "ed25519": channel.signing_key },
            });
            let ciphertext =
                json!({ channel.identity_key.as_str(): or_fail(channel.session.encrypt(event.to_string())) });
            let algorithm = "m.olm.v1.curve25519-aes-sha2";
            let content = json!({ "algorithm": algorithm, "sender_key": keys.curve25519.to_base64(), "ciphertext": ciphertext });
            messages.insert(device.clone(), content);
        }
        let messages = Value::Object(messages);
        self.send_raw_to(user, &messages).await;
        messages
    }

    /// Sends the archive `m.room.encrypted` events with these contents, by device.
    pub async fn send_raw(&self, messages: &Value) {
        self.send_raw_to(ARCHIVE_USER, messages).await;
    }

    async fn send_raw_to(&self, user: &str, messages: &Value) {
        let path = format!("{CLIENT}/sendToDevice/m.room.encrypted/{}", new_transaction_id());
        self.user.put(&path, json!({ "messages": { user: messages } })).await.expect_ok();
    }

    async fn open_channels(&mut self, user: &str) {
        let query = json!({ "device_keys": { user: [] } });
        let found = self.user.post(&format!("{CLIENT}/keys/query"), query).await.expect_ok();
        for (device, keys) in found["device_keys"][user].as_object().into_iter().flatten() {
            if self.channels.contains_key(device) {
                continue;
            }
            let [identity_key, signing_key] =
                ["curve25519", "ed25519"].map(|kind| text(&keys["keys"][format!("{kind}:{device}")]));
            let claimed = text(&self.claim_of(user, device).await["key"]);
            let [identity, claimed] =
                [&identity_key, &claimed].map(|key| or_fail(Curve25519PublicKey::from_base64(key)));
            let session = or_fail(self.account.create_outbound_session(
                olm::SessionConfig::version_1(),
                identity,
                claimed,
            ));
            self.channels.insert(
                device.clone(),
                Channel { user: user.to_owned(), session, identity_key, signing_key },
            );
        }
    }

    /// Claims a key of a device of the archive. It waits for a new device to publish its keys.
    pub async fn claim(&self, device: &str) -> Value {
        self.claim_of(ARCHIVE_USER, device).await
    }

    async fn claim_of(&self, user: &str, device: &str) -> Value {
        let deadline = Instant::now() + TIMEOUT;
        while Instant::now() < deadline {
            let claim = json!({ "one_time_keys": { user: { device: "signed_curve25519" } } });
            let claimed = self.user.post(&format!("{CLIENT}/keys/claim"), claim).await.expect_ok();
            if let Some(key) =
                claimed["one_time_keys"][user][device].as_object().and_then(|keys| keys.values().next())
            {
                return key.clone();
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        fail(&format!("the archiver {device} has published no keys"))
    }
}
