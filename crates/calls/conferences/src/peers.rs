//! What the nodes exchange without the log: signs of life, reserved lines, and commands for calls. Keys can be a PIN of another
//! system, so they must not be stored.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::{mpsc, oneshot};

/// After this many missed heartbeats, a process counts as dead, and later it is forgotten.
const MISSED_MAX: u32 = 8;
const REMEMBERED_MAX: u32 = 600;

const QUEUE_MAX: usize = 256;

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Message {
    Heartbeat {
        process: String,
        reserved: usize,
    },
    /// An alert needs the phone.
    Release {
        telephone: String,
    },
    Keys {
        request: String,
        telephone: String,
        keys: Vec<u8>,
    },
    KeysSent {
        request: String,
    },
}

#[derive(Default)]
struct Peer {
    missed: u32,
    reserved: usize,
}

/// A line for a call that the log does not list, such as that of a caller who enters a PIN.
pub(crate) struct Reservation {
    _counted: Arc<()>,
}

pub(crate) struct Peers {
    /// The id of this process, which differs after each start.
    pub(crate) process: String,
    is_cluster: bool,
    reservations: Arc<()>,
    others: Mutex<HashMap<String, Peer>>,
    outbox: Mutex<Option<mpsc::Sender<Message>>>,
    pub(crate) requests: Mutex<HashMap<String, oneshot::Sender<()>>>,
}

impl Peers {
    pub(crate) fn new(process: String, is_cluster: bool) -> Self {
        Self {
            process,
            is_cluster,
            reservations: Arc::default(),
            others: Mutex::default(),
            outbox: Mutex::default(),
            requests: Mutex::default(),
        }
    }

    pub(crate) fn connect(&self) -> mpsc::Receiver<Message> {
        let (sender, receiver) = mpsc::channel(QUEUE_MAX);
        *self.outbox.lock() = Some(sender);
        receiver
    }

    pub(crate) fn publish(&self, message: Message) {
        if let Some(outbox) = &*self.outbox.lock() {
            let _can_be_lost = outbox.try_send(message);
        }
    }

    /// Returns whether another process may still be running. An unknown one gets time to show itself.
    pub(crate) fn is_alive(&self, process: &str) -> bool {
        self.is_cluster && self.others.lock().entry(process.to_owned()).or_default().missed < MISSED_MAX
    }

    pub(crate) fn note_heartbeat(&self, process: String, reserved: usize) {
        self.others.lock().insert(process, Peer { missed: 0, reserved });
    }

    pub(crate) fn is_anybody_late(&self) -> bool {
        self.others.lock().values().any(|peer| (1..MISSED_MAX).contains(&peer.missed))
    }

    pub(crate) fn note_interval(&self) {
        let mut others = self.others.lock();
        others.values_mut().for_each(|peer| peer.missed += 1);
        others.retain(|_, peer| peer.missed < REMEMBERED_MAX);
    }

    pub(crate) fn reserved_here(&self) -> usize {
        Arc::strong_count(&self.reservations) - 1
    }

    /// The reserved lines of all nodes.
    pub(crate) fn reserved(&self) -> usize {
        self.reserved_here() + reserved_by(&self.others.lock())
    }

    pub(crate) fn reserve(&self) -> Reservation {
        Reservation { _counted: Arc::clone(&self.reservations) }
    }

    pub(crate) fn reserve_within(&self, limit: usize) -> Option<Reservation> {
        let others = self.others.lock();
        (self.reserved_here() + reserved_by(&others) < limit).then(|| self.reserve())
    }
}

fn reserved_by(peers: &HashMap<String, Peer>) -> usize {
    peers.values().filter(|peer| peer.missed < MISSED_MAX).map(|peer| peer.reserved).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reservations_of_another_node_count_until_it_is_dead() {
        let peers = Peers::new("own".to_owned(), true);
        peers.note_heartbeat("other".to_owned(), 2);
        let own = peers.reserve_within(3);
        assert!(own.is_some() && peers.reserve_within(3).is_none());

        for _ in 0..MISSED_MAX {
            assert!(peers.is_alive("other") && peers.is_alive("never heard"));
            peers.note_interval();
        }
        assert!(!peers.is_alive("other") && !peers.is_alive("never heard"));
        assert_eq!(peers.reserved(), 1);
    }
}
