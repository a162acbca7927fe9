//! Exchanges the keys of a call with the other devices, in the format of Element Call.
//!
//! Each round reads what has changed, and then does whatever is due. So a round that fails is simply followed by the next.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use alphorn_client_calls::internal::RoomDevice;
use alphorn_engine::Engine;
use alphorn_model::Refusal;
use parking_lot::Mutex;
use serde_json::{Value, json};
use vodozemac::{base64_decode, base64_encode};
use zeroize::Zeroizing;

use crate::key_ring::{FrameKey, KeyRing};
use crate::mailbox::{KEY_REQUEST, Mailbox, Message};
use crate::olm::{ENCRYPTED, OlmDevice, PeerDevice};
use crate::own_key::{Delivery, OwnKey};
use crate::roster::{Change, Member, Roster};

/// The time for a new key to arrive, before it is used.
const USE_DELAY: Duration = Duration::from_secs(1);
/// The shortest time between two requests, and between two deliveries of a key to one device.
const REPEAT_INTERVAL: Duration = Duration::from_secs(3);
/// For how long a key is missing before it is requested, and before the telephone is told.
const REQUEST_AFTER: Duration = Duration::from_secs(2);
const REPORT_AFTER: Duration = Duration::from_secs(10);
const DEVICES_PER_RECORD: usize = 50;

/// How far the newest own key has come.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    Made,
    Sent(Instant),
    Used,
}

pub(crate) struct KeyExchange {
    pub(crate) ring: Arc<Mutex<KeyRing>>,
    mailbox: Mailbox,
    olm: OlmDevice,
    roster: Roster,
    key: OwnKey,
    stage: Stage,
    requested_at: Instant,
}

impl KeyExchange {
    pub(crate) fn new(engine: Engine, own: RoomDevice) -> Self {
        let key = OwnKey::new(0, engine.entropy(), Instant::now());
        Self {
            ring: Arc::new(Mutex::new(KeyRing::new(FrameKey::derive(key.index, &*key.bytes)))),
            olm: OlmDevice::new(own.user.to_string(), own.device.clone()),
            mailbox: Mailbox::new(engine, own),
            roster: Roster::default(),
            key,
            stage: Stage::Used,
            requested_at: Instant::now(),
        }
    }

    pub(crate) async fn publish_device(&self) -> Result<(), Refusal> {
        self.mailbox.upload(self.olm.public_keys()?).await
    }

    pub(crate) fn misses_somebody(&self) -> bool {
        self.roster.members(self.mailbox.engine.now_ms()).any(|member| !self.is_local(member))
            || !self.ring.lock().missing_for(REPORT_AFTER, Instant::now()).is_empty()
    }

    /// Members of other servers send their sound there, where a telephone does not listen.
    fn is_local(&self, member: &Member) -> bool {
        member.user.server_name() == self.mailbox.own.user.server_name()
    }

    /// Listeners need no key of their own, so `sends` is false for them.
    pub(crate) async fn run_round(&mut self, has_news: bool, sends: bool) -> Result<(), Refusal> {
        if has_news || self.mailbox.has_more() {
            self.read().await?;
        }

        let members = self.roster.members(self.mailbox.engine.now_ms());
        let others = members.filter(|member| member.user != self.mailbox.own.user && self.is_local(member));
        let others: Vec<Member> = others.collect::<HashSet<_>>().into_iter().cloned().collect();
        if sends {
            self.distribute(&others).await?;
        }
        self.request_missing(&others).await?;
        self.mailbox.delete_read().await
    }

    async fn read(&mut self) -> Result<(), Refusal> {
        let (changes, messages) = self.mailbox.read().await?;
        for change in changes {
            if let Change::LeftRoom { user, is_expelled: true } = &change {
                self.key.note_expulsion(user);
            }
            self.roster.apply(change);
        }

        for message in messages {
            match message {
                Message::KeyRequest { user } => self.key.note_request(&user),
                Message::Encrypted { sender, content } => {
                    if let Some(key) = self.decrypt_key(&sender, &content) {
                        self.ring.lock().add(format!("{}:{}", sender.user, sender.device), key);
                    }
                    tokio::task::yield_now().await;
                }
            }
        }
        Ok(())
    }

    fn decrypt_key(&mut self, sender: &PeerDevice, encrypted: &Value) -> Option<FrameKey> {
        let content = self.olm.decrypt(sender, encrypted)?;
        if content["room_id"] != self.mailbox.own.room.as_str()
            || content["member"]["claimed_device_id"] != sender.device
        {
            return None;
        }

        let bytes = Zeroizing::new(base64_decode(content["keys"]["key"].as_str()?).ok()?);
        FrameKey::derive(content["keys"]["index"].as_u64()?.try_into().ok()?, &bytes)
    }

    async fn distribute(&mut self, others: &[Member]) -> Result<(), Refusal> {
        if matches!(self.stage, Stage::Sent(at) if at.elapsed() >= USE_DELAY) {
            self.ring.lock().own = FrameKey::derive(self.key.index, &*self.key.bytes);
            self.stage = Stage::Used;
        }

        // Each key is used before the next is made. Otherwise steady coming and going would keep an old one in use.
        if self.stage == Stage::Used && self.key.is_outdated(others, Instant::now()) {
            self.key =
                OwnKey::new(self.key.index.wrapping_add(1), self.mailbox.engine.entropy(), Instant::now());
            self.stage = Stage::Made;
        }

        // After a failed write, a new key goes out again without a pause, because it is about to be used.
        let is_due = |last: &Delivery| {
            last.is_owed && (self.stage == Stage::Made || last.at.elapsed() >= REPEAT_INTERVAL)
        };
        let lacking: Vec<_> =
            others.iter().filter(|member| self.key.holders.get(member).is_none_or(is_due)).collect();
        for members in lacking.chunks(DEVICES_PER_RECORD) {
            self.send_key(members).await?;
        }

        if self.stage == Stage::Made {
            self.stage = Stage::Sent(Instant::now());
        }
        Ok(())
    }

    async fn send_key(&mut self, members: &[&Member]) -> Result<(), Refusal> {
        let RoomDevice { user, device, room } = &self.mailbox.own;
        let content = json!({
            "keys": { "index": self.key.index, "key": base64_encode(*self.key.bytes) },
            "room_id": room,
            "member": { "claimed_device_id": device, "id": format!("{user}:{device}") },
            "session": { "call_id": "", "application": "m.call", "scope": "m.room" },
            "sent_ts": self.mailbox.engine.now_ms(),
        });

        let at = Instant::now();
        let mut messages = Vec::new();
        for &member in members {
            let is_repeated =
                self.key.holders.insert(member.clone(), Delivery { at, is_owed: true }).is_some();
            let Some(peer) = self.mailbox.device(member).await? else { continue };
            if self.olm.needs_session(&peer, is_repeated)
                && let Some(one_time_key) = self.mailbox.claim(member).await?
            {
                self.olm.open_session(&peer, one_time_key.get());
            }
            messages.extend(self.olm.encrypt(&peer, &content).map(|encrypted| (member, encrypted)));
        }

        self.mailbox.send(ENCRYPTED, &messages).await?;
        for (member, _) in messages {
            self.key.holders.insert(member.clone(), Delivery { at, is_owed: false });
        }
        Ok(())
    }

    async fn request_missing(&mut self, others: &[Member]) -> Result<(), Refusal> {
        let missing = self.ring.lock().missing_for(REQUEST_AFTER, Instant::now());
        if missing.is_empty() || self.requested_at.elapsed() < REPEAT_INTERVAL {
            return Ok(());
        }
        self.requested_at = Instant::now();

        // Messages to a device that does not exist would never be deleted.
        let mut requests = Vec::new();
        for member in others {
            if missing.contains(&member.identity()) && self.mailbox.device(member).await?.is_some() {
                requests.push((member, json!({ "room_id": self.mailbox.own.room })));
            }
        }
        self.mailbox.send(KEY_REQUEST, &requests).await
    }
}
