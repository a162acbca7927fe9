//! Authenticated messages between nodes that are not stored on the log. Every start of a node creates a new instance
//! id. Each message lists the instances that its sender knows: a receiver that finds its own instance there knows that
//! the message was created after it started, and a counter shows that the message is not a repetition. So captured
//! messages are useless, whatever the clocks say.
//!
//! Two nodes that have just started do not know each other, so the first message of each only introduces it.

use std::{
    collections::HashMap,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

use alphorn_model::{RawJson, SystemEntropy, secret};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::{sync::watch, time::Instant};

use super::keys::Keys;

/// Length of an instance id.
const INSTANCE_ID_LENGTH: usize = 12;

/// Maximum number of known instances.
const PEERS_MAX: usize = 64;

/// After this time without a message, an instance is forgotten.
const PEER_EXPIRY: Duration = Duration::from_secs(60);

/// After this time without a message, an instance is considered dead.
const PEER_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug, Clone, Copy)]
struct Peer {
    last_message: Instant,
    /// Whether it has listed this instance in a message, which proves that it is running now.
    verified: bool,
}

/// The instances of the other nodes. Cheap to clone.
#[derive(Debug, Clone)]
pub(super) struct Peers {
    instance: Arc<str>,
    started_at: Instant,
    known: Arc<Mutex<HashMap<String, Peer>>>,
    /// The number of instances that were verified.
    verified: Arc<watch::Sender<u64>>,
    is_silent: Arc<AtomicBool>,
}

impl Peers {
    pub(super) fn new() -> Self {
        Self {
            instance: secret::alphanumeric(&SystemEntropy, INSTANCE_ID_LENGTH).into(),
            started_at: Instant::now(),
            known: Arc::default(),
            verified: Arc::new(watch::channel(0).0),
            is_silent: Arc::default(),
        }
    }

    /// Lets this instance send no more messages. Returns false if it was silent already.
    pub(super) fn silence(&self) -> bool {
        !self.is_silent.swap(true, Relaxed)
    }

    /// The instance id of this node.
    pub(super) fn instance(&self) -> &str {
        &self.instance
    }

    /// Whether an instance is alive, as far as is known. A node that has just started has not received messages yet,
    /// and considers all instances alive.
    pub(super) fn is_alive(&self, instance: &str) -> bool {
        let is_recent = |peer: &Peer| peer.verified && peer.last_message.elapsed() < PEER_TIMEOUT;
        *instance == *self.instance
            || self.started_at.elapsed() < PEER_TIMEOUT
            || self.known.lock().get(instance).is_some_and(is_recent)
    }

    fn known_instances(&self) -> Vec<String> {
        self.known.lock().keys().cloned().collect()
    }

    /// Adds an instance that does not know this one yet. Its message may also be a captured one. Returns true if the
    /// instance is new.
    fn introduce(&self, instance: &str) -> bool {
        let mut known = self.known.lock();
        known.retain(|_, peer| peer.last_message.elapsed() < PEER_EXPIRY);
        if known.contains_key(instance) || !make_space(&mut known) {
            return false;
        }
        known.insert(instance.to_owned(), Peer { last_message: Instant::now(), verified: false });
        true
    }

    /// Notes that an instance sent a verified message.
    fn receive(&self, instance: &str) {
        let mut known = self.known.lock();
        if !known.contains_key(instance) && !make_space(&mut known) {
            return;
        }
        let previous =
            known.insert(instance.to_owned(), Peer { last_message: Instant::now(), verified: true });
        drop(known);
        if !previous.is_some_and(|peer| peer.verified) {
            self.verified.send_modify(|count| *count += 1);
        }
    }
}

/// Makes space for another instance, if an unverified one can be removed. Captured messages must not displace running
/// nodes.
fn make_space(known: &mut HashMap<String, Peer>) -> bool {
    if known.len() < PEERS_MAX {
        return true;
    }
    let oldest = known.iter().filter(|(_, peer)| !peer.verified).min_by_key(|(_, peer)| peer.last_message);
    let oldest = oldest.map(|(instance, _)| instance.clone());
    oldest.is_some_and(|oldest| known.remove(&oldest).is_some())
}

/// The wire format of a message.
#[derive(Serialize, Deserialize)]
struct Envelope {
    /// The instance id of the sender.
    from: String,
    /// The number of the message on this channel.
    count: u64,
    /// The instances that the sender knows.
    knows: Vec<String>,
    /// The authentication tag over all other fields and the name of the channel.
    tag: String,
    body: RawJson,
}

/// The result of decoding a message.
#[derive(Debug)]
pub enum Incoming {
    /// A message of another node.
    Message(RawJson),
    /// Another node has started and does not know this one yet. Send it a message.
    NewPeer,
    /// The message is from this node, not authentic, or a repetition.
    Ignored,
}

/// Messages on one subject. They must be sent in order by one task.
pub struct Channel {
    subject: String,
    keys: Keys,
    peers: Peers,
    sent_count: AtomicU64,
    received: Mutex<MessageCounters>,
}

/// The number of the last message from each instance, and when it was received.
#[derive(Default)]
struct MessageCounters(HashMap<String, (u64, Instant)>);

/// Maximum number of instances whose counters are remembered.
const COUNTERS_MAX: usize = 1_024;

impl MessageCounters {
    /// Returns true if neither this message nor a later one was received before.
    fn is_new(&mut self, instance: &str, count: u64) -> bool {
        if let Some((last, at)) = self.0.get_mut(instance) {
            let next = count > *last;
            if next {
                (*last, *at) = (count, Instant::now());
            }
            return next;
        }
        if self.0.len() >= COUNTERS_MAX {
            let oldest = self.0.iter().min_by_key(|(_, (_, at))| *at).map(|(instance, _)| instance.clone());
            oldest.map(|oldest| self.0.remove(&oldest));
        }
        self.0.insert(instance.to_owned(), (count, Instant::now()));
        true
    }
}

impl Channel {
    pub(super) fn new(subject: String, keys: Keys, peers: Peers) -> Self {
        Self { subject, keys, peers, sent_count: AtomicU64::new(0), received: Mutex::default() }
    }

    /// The subject of the messages.
    #[must_use]
    pub fn subject(&self) -> String {
        self.subject.clone()
    }

    /// Changes when another node is verified for the first time.
    #[must_use]
    pub fn new_peers(&self) -> watch::Receiver<u64> {
        self.peers.verified.subscribe()
    }

    /// Encodes a message for the other nodes; `None` if the body cannot be serialised, or this node must be silent.
    pub fn encode(&self, body: &impl Serialize) -> Option<Vec<u8>> {
        if self.peers.is_silent.load(Relaxed) {
            return None;
        }
        let body = RawJson::of(body).ok()?;
        let (from, knows) = (self.peers.instance().to_owned(), self.peers.known_instances());
        let count = self.sent_count.fetch_add(1, Relaxed) + 1;
        let tag = self.keys.messages().tag(&self.parts(&from, count, &knows, &body).as_slices());
        serde_json::to_vec(&Envelope { from, count, knows, tag: URL_SAFE_NO_PAD.encode(tag), body }).ok()
    }

    /// Decodes a received message.
    pub fn decode(&self, message: &[u8]) -> Incoming {
        let Ok(envelope) = serde_json::from_slice::<Envelope>(message) else { return Incoming::Ignored };
        let Envelope { from, count, knows, tag, body } = envelope;
        let tag = URL_SAFE_NO_PAD.decode(tag).unwrap_or_default();
        let parts = self.parts(&from, count, &knows, &body);
        if from == self.peers.instance() || !self.keys.messages().verifies(&parts.as_slices(), &tag) {
            return Incoming::Ignored;
        }
        if !knows.iter().any(|instance| instance == self.peers.instance()) {
            return if self.peers.introduce(&from) { Incoming::NewPeer } else { Incoming::Ignored };
        }
        if !self.received.lock().is_new(&from, count) {
            return Incoming::Ignored;
        }
        self.peers.receive(&from);
        Incoming::Message(body)
    }

    fn parts<'a>(
        &'a self,
        from: &'a str,
        count: u64,
        knows: &[String],
        body: &'a RawJson,
    ) -> SignedParts<'a> {
        SignedParts { subject: &self.subject, from, count: count.to_be_bytes(), knows: knows.join(" "), body }
    }
}

/// The fields that the authentication tag covers.
struct SignedParts<'a> {
    subject: &'a str,
    from: &'a str,
    count: [u8; 8],
    knows: String,
    body: &'a RawJson,
}

impl SignedParts<'_> {
    fn as_slices(&self) -> [&[u8]; 5] {
        let Self { subject, from, count, knows, body } = self;
        [subject.as_bytes(), from.as_bytes(), count, knows.as_bytes(), body.get().as_bytes()]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn channel(subject: &str) -> Channel {
        let keys = Keys::derive("a secret of some length", "bank").unwrap();
        Channel::new(subject.to_owned(), keys, Peers::new())
    }

    fn receive(to: &Channel, message: &[u8]) -> Option<String> {
        match to.decode(message) {
            Incoming::Message(body) => Some(body.get().to_owned()),
            Incoming::NewPeer | Incoming::Ignored => None,
        }
    }

    #[test]
    fn nodes_accept_only_new_messages_of_known_nodes() {
        let (anna, ben) = (channel("nodes"), channel("nodes"));
        let captured = anna.encode(&"begins").unwrap();
        assert!(matches!(ben.decode(&captured), Incoming::NewPeer));
        assert!(matches!(ben.decode(&captured), Incoming::Ignored), "a replayed introduction is ignored");
        assert_eq!(receive(&anna, &ben.encode(&"welcome").unwrap()).as_deref(), Some("\"welcome\""));
        let message = anna.encode(&1).unwrap();
        assert_eq!(receive(&ben, &message).as_deref(), Some("1"));
        assert_eq!(receive(&ben, &message), None, "sent again");
        assert_eq!(receive(&ben, &captured), None, "sent before they met");
        assert_eq!(receive(&anna, &message), None, "its own message");
        // Messages that were captured before a node started are useless.
        let next = Channel::new("nodes".to_owned(), ben.keys.clone(), Peers::new());
        assert!(matches!(next.decode(&anna.encode(&2).unwrap()), Incoming::NewPeer));
        assert_eq!(receive(&next, &message), None);
        // A different channel, body or secret makes a message invalid.
        let other_channel = Channel::new("typing".to_owned(), ben.keys.clone(), ben.peers.clone());
        assert_eq!(receive(&other_channel, &anna.encode(&3).unwrap()), None);
        let text = String::from_utf8(anna.encode(&4).unwrap()).unwrap();
        assert_eq!(receive(&ben, text.replace("\"body\":4", "\"body\":5").as_bytes()), None);
        let keys = Keys::derive("another secret of some", "bank").unwrap();
        let other_cluster = Channel::new("nodes".to_owned(), keys, Peers::new());
        assert!(matches!(ben.decode(&other_cluster.encode(&0).unwrap()), Incoming::Ignored));
        assert!(matches!(ben.decode(b"{}"), Incoming::Ignored));
    }

    #[test]
    fn captured_introductions_do_not_displace_running_nodes() {
        let (anna, ben) = (channel("nodes"), channel("nodes"));
        anna.decode(&ben.encode(&0).unwrap());
        ben.decode(&anna.encode(&0).unwrap());
        assert!(receive(&anna, &ben.encode(&0).unwrap()).is_some());
        for _ in 0..PEERS_MAX * 2 {
            anna.decode(&channel("nodes").encode(&0).unwrap());
        }
        assert_eq!(anna.peers.known_instances().len(), PEERS_MAX);
        assert!(anna.peers.known_instances().iter().any(|instance| instance == ben.peers.instance()));
    }
}
