//! What the push servers of a cluster tell each other without the log. A lost message costs at most a message of another
//! app, a repeated notification, or an outdated status.

use std::{collections::HashMap, sync::OnceLock};

use alphorn_model::TimestampMs;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

use crate::server::{
    message::{Message, MessageId},
    status::{Ring, Status},
};

/// A message to all nodes.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PeerMessage {
    /// Another app has sent a message.
    Published {
        /// The message.
        message: Message,
        /// When it is no longer sent to a device that connects.
        expires_ms: TimestampMs,
    },
    /// A browser has confirmed a message.
    Acknowledged {
        /// The channel of the browser.
        channel: String,
        /// The message.
        id: MessageId,
        /// Whether a service worker has received it.
        is_delivered: bool,
    },
    /// Devices were notified. Their next request can arrive at any node.
    Rung(Vec<Ring>),
    /// A node asks for the statuses of some pushers.
    Question(String, Vec<String>),
    /// What a node knows about these pushers.
    Answer(String, HashMap<String, Status>),
}

/// The connection to the other nodes.
#[derive(Default)]
pub(crate) struct Peers {
    pub(crate) outgoing: OnceLock<mpsc::Sender<PeerMessage>>,
    /// The answers to each open question of this node.
    pub(crate) answers: Mutex<HashMap<String, HashMap<String, Status>>>,
}

impl Peers {
    pub(crate) fn send(&self, message: impl FnOnce() -> PeerMessage) {
        if self.outgoing.get().is_some_and(|outgoing| outgoing.try_send(message()).is_err()) {
            tracing::debug!("dropped a message to the push servers of other nodes");
        }
    }
}
