//! What a client would ask of its homeserver: public keys, and messages between devices.

use alphorn_client_calls::internal::RoomDevice;
use alphorn_engine::{Engine, PublicKeys, ReadError};
use alphorn_model::fact::{KeysFact, ToDeviceMessage};
use alphorn_model::{Aggregate, Fact, Position, RawJson, Refusal, Seq, json};
use alphorn_store::Reader;
use serde_json::Value;

use crate::olm::{ENCRYPTED, KEY_ALGORITHM, PeerDevice};
use crate::roster::{self, Change, Member};

/// Asks a participant to send their key again. The key goes only to devices in the call, so this needs no encryption.
pub(crate) const KEY_REQUEST: &str = "io.alphorn.call.key_request";
const MESSAGES_PER_READ: usize = 100;
/// Messages are deleted in batches of this size. The rest goes with the device.
const UNDELETED_MAX: usize = 20;

pub(crate) fn raw(content: &Value) -> Result<RawJson, Refusal> {
    RawJson::of(content).map_err(|error| Refusal::caused_by(&error))
}

/// A message from a member of the room.
pub(crate) enum Message {
    Encrypted { sender: Box<PeerDevice>, content: Value },
    KeyRequest { user: String },
}

pub(crate) struct Mailbox {
    pub(crate) engine: Engine,
    pub(crate) own: RoomDevice,
    /// How far the room's state and the messages have been read.
    state_up_to: Option<Seq>,
    messages_up_to: Seq,
    undeleted: usize,
}

impl Mailbox {
    pub(crate) const fn new(engine: Engine, own: RoomDevice) -> Self {
        Self { engine, own, state_up_to: None, messages_up_to: 0, undeleted: 0 }
    }

    /// Uploads the keys of the device, unless an earlier attempt has done so.
    pub(crate) async fn upload(&self, facts: Vec<Fact>) -> Result<(), Refusal> {
        let RoomDevice { user, device, .. } = self.own.clone();
        let decision = self.engine.decide(Aggregate::User(user.to_string()), move |reader| {
            if reader.device(user.as_str(), &device)?.is_none() {
                return Err(Refusal::forbidden("the device of the telephone was deleted").into());
            }
            let is_new = reader.device_keys(user.as_str(), &device)?.is_none();
            Ok((if is_new { facts.clone() } else { Vec::new() }, ()))
        });
        decision.await
    }

    /// Returns whether the last read has left messages behind.
    pub(crate) fn has_more(&self) -> bool {
        Some(self.messages_up_to) < self.state_up_to
    }

    /// Returns what has happened since the last call.
    pub(crate) async fn read(&mut self) -> Result<(Vec<Change>, Vec<Message>), Refusal> {
        let own = self.own.clone();
        let state_after = self.state_up_to.map(Position::end_of);
        let after = self.messages_up_to;
        let read = self.engine.read(move |reader| {
            let applied = reader.applied()?;
            let room =
                reader.room(own.room.as_str())?.ok_or_else(|| Refusal::not_found("the room is gone"))?.nid;
            let batch =
                reader.to_device(own.user.as_str(), &own.device, after, applied, MESSAGES_PER_READ)?;

            let mut messages = Vec::new();
            for message in &batch.messages {
                if !roster::is_joined(reader, room, &message.sender)? {
                    continue;
                }

                let content: Value = json::parse(message.content.get().as_bytes()).unwrap_or_default();
                if message.kind == KEY_REQUEST && content["room_id"] == own.room.as_str() {
                    messages.push(Message::KeyRequest { user: message.sender.clone() });
                } else if message.kind == ENCRYPTED {
                    let sender = find_sender(reader, &message.sender, &content["sender_key"])?;
                    messages.extend(
                        sender.map(|sender| Message::Encrypted { sender: Box::new(sender), content }),
                    );
                }
            }
            Ok((applied, batch, roster::read_changes(reader, room, state_after)?, messages))
        });

        let (applied, batch, changes, messages) = read.await?;
        self.state_up_to = Some(applied);
        self.messages_up_to = batch.up_to;
        self.undeleted += batch.messages.len();
        Ok((changes, messages))
    }

    pub(crate) async fn delete_read(&mut self) -> Result<(), Refusal> {
        if self.undeleted >= UNDELETED_MAX {
            self.append(KeysFact::ToDeviceReceived {
                device: self.own.device.clone(),
                up_to: self.messages_up_to,
            })
            .await?;
            self.undeleted = 0;
        }
        Ok(())
    }

    /// Returns the keys of a member, unless they are invalid or hidden from clients.
    pub(crate) async fn device(&self, member: &Member) -> Result<Option<PeerDevice>, Refusal> {
        let Member { user, device, .. } = member.clone();
        let read = self.engine.read(move |reader| {
            let keys = PublicKeys::of(reader, user.as_str(), user.as_str())?.device(&device)?;
            Ok(keys.and_then(|keys| PeerDevice::verify(user.as_str(), &device, &keys.into())))
        });
        read.await
    }

    /// Claims a one-time key, or else the fallback key.
    pub(crate) async fn claim(&self, member: &Member) -> Result<Option<RawJson>, Refusal> {
        let Member { user, device, .. } = member.clone();
        let decision = self.engine.decide(Aggregate::User(user.to_string()), move |reader| {
            let Some(claimed) = reader.claimable_key(user.as_str(), &device, KEY_ALGORITHM)? else {
                return Ok((Vec::new(), None));
            };

            let device = device.clone();
            let fact = match (claimed.fallback, claimed.used) {
                (false, _) => Some(KeysFact::OneTimeKeyClaimed { device, key: claimed.id }),
                (true, false) => {
                    Some(KeysFact::FallbackKeyUsed { device, algorithm: KEY_ALGORITHM.to_owned() })
                }
                (true, true) => None,
            };
            Ok((Vec::from_iter(fact.map(Fact::Keys)), Some(claimed.key)))
        });
        decision.await
    }

    pub(crate) async fn send(&self, kind: &str, contents: &[(&Member, Value)]) -> Result<(), Refusal> {
        let mut messages = Vec::new();
        for (Member { user, device, .. }, content) in contents {
            let content = raw(content)?;
            messages.push(ToDeviceMessage {
                user: user.clone(),
                device: device.clone(),
                kind: kind.to_owned(),
                content,
            });
        }
        if messages.is_empty() {
            return Ok(());
        }
        self.append(KeysFact::ToDeviceSent { transaction: None, messages }).await
    }

    async fn append(&self, fact: KeysFact) -> Result<(), Refusal> {
        self.engine
            .append_facts(Aggregate::User(self.own.user.to_string()), vec![Fact::Keys(fact)])
            .await
            .map(drop)
    }
}

/// Returns the device of a user that has this identity key.
fn find_sender(
    reader: &Reader<'_>,
    user: &str,
    identity_key: &Value,
) -> Result<Option<PeerDevice>, ReadError> {
    let Some(identity_key) = identity_key.as_str() else { return Ok(None) };
    let devices = reader.all_device_keys(user)?;
    Ok(devices.iter().find_map(|(device, keys)| {
        let keys: Value = serde_json::from_str(keys.get()).ok()?;
        (keys["keys"][format!("curve25519:{device}")] == identity_key)
            .then(|| PeerDevice::verify(user, device, &keys))?
    }))
}
