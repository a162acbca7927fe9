//! Handles the messages of other nodes, and asks them for the status of devices.

use std::{collections::HashMap, sync::Arc, time::Duration};

use alphorn_model::secret;
use tokio::sync::mpsc;

use crate::server::{
    PushServer,
    peers::{PeerMessage, Peers},
    status::Status,
};

const QUEUE_MAX: usize = 1_024;

/// How long a node waits for the statuses of the others.
const ANSWER_TIMEOUT: Duration = Duration::from_millis(400);

/// Removes a question, also if its request is cancelled.
struct OpenQuestion<'a>(&'a Peers, String);

impl Drop for OpenQuestion<'_> {
    fn drop(&mut self) {
        self.0.answers.lock().remove(&self.1);
    }
}

impl PushServer {
    /// Returns the messages that have to be sent to the other nodes. Call it once, and only in a cluster.
    #[must_use]
    pub fn connect_peers(&self) -> mpsc::Receiver<PeerMessage> {
        let (sender, receiver) = mpsc::channel(QUEUE_MAX);
        self.peers.outgoing.get_or_init(|| sender);
        receiver
    }

    /// Handles a message on all nodes.
    pub(crate) fn announce(&self, message: PeerMessage) {
        self.peers.send(|| message.clone());
        self.receive(message);
    }

    /// Handles a message of a node.
    pub fn receive(&self, message: PeerMessage) {
        match message {
            PeerMessage::Published { message, expires_ms } => {
                let message = Arc::new(message);
                self.mailboxes.put(Arc::clone(&message), expires_ms);
                self.hub.send(&message);
            }
            PeerMessage::Acknowledged { channel, id, is_delivered } => {
                let engine = self.engine();
                let Some(position) = id.position(engine) else { return self.mailboxes.remove(&channel, id) };
                self.statuses.change(&channel, |status| {
                    if status.acknowledged.and_then(|last| last.position(engine)) < Some(position) {
                        status.acknowledged = Some(id);
                    }
                    status.confirmed_ms = is_delivered.then(|| engine.now_ms()).or(status.confirmed_ms);
                });
            }
            PeerMessage::Rung(rings) => self.statuses.watch(rings),
            PeerMessage::Question(id, keys) => {
                self.peers.send(|| PeerMessage::Answer(id, self.own_statuses(&keys)));
            }
            PeerMessage::Answer(id, statuses) => {
                if let Some(known) = self.peers.answers.lock().get_mut(&id) {
                    statuses
                        .into_iter()
                        .for_each(|(key, status)| known.entry(key).or_default().merge(status));
                }
            }
        }
    }

    fn own_statuses(&self, keys: &[String]) -> HashMap<String, Status> {
        let status =
            |key: &String| Status { is_connected: self.hub.is_connected(key), ..self.statuses.get(key) };
        keys.iter().map(|key| (key.clone(), status(key))).collect()
    }

    /// Returns what all nodes know about some pushers.
    pub(crate) async fn cluster_statuses(&self, keys: Vec<String>) -> HashMap<String, Status> {
        let own = self.own_statuses(&keys);
        if keys.is_empty() || self.peers.outgoing.get().is_none() {
            return own;
        }
        let question = OpenQuestion(&self.peers, secret::alphanumeric(self.engine().entropy(), 16));
        self.peers.answers.lock().insert(question.1.clone(), own);
        self.peers.send(|| PeerMessage::Question(question.1.clone(), keys));
        tokio::time::sleep(ANSWER_TIMEOUT).await;
        self.peers.answers.lock().remove(&question.1).unwrap_or_default()
    }
}
