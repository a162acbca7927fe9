//! Exchanges the entries of emergency journals between the nodes of all sites. NATS passes messages on without a majority.
//!
//! Each node reports how far it has the journals of the others, and broadcasts what they lack of its own, including entries
//! that it has received. Batches are accepted only without gaps, so no entry arrives before those on which it depends.

mod choice;

use std::{
    collections::HashMap,
    sync::Arc,
    time::{Duration, Instant},
};

use alphorn_engine::Fallback as _;
use alphorn_log::jetstream::{Channel, ClusterHandle, Incoming};
use alphorn_model::{SystemEntropy, journal::JournalEntry, secret};
use async_nats::connection::State as Connection;
use futures_util::StreamExt as _;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::{sync::mpsc, time::sleep};

use self::choice::{Choice, Rank, Situation};
use crate::{AlertSender, journal::Journal};

/// How often a node chooses the sender, and reports changes.
const TICK: Duration = Duration::from_millis(100);

/// How often it reports without a change.
const STATUS_INTERVAL: Duration = Duration::from_millis(400);

/// After this time without a message, a node counts as unreachable.
const PEER_TIMEOUT: Duration = Duration::from_secs(2);

/// After this time without a message, a node has to send its whole journal again.
const PEER_EXPIRY: Duration = Duration::from_secs(600);

/// After this time without a confirmation, a batch is sent again.
const RESEND_INTERVAL: Duration = Duration::from_secs(2);

/// For this long after a node is heard again, its batches are ignored. A line that was blocked first delivers old ones, which have
/// alerts without the results of their messages, so that this node would send those again. The next batch is up to date.
const BACKLOG_TIME: Duration = Duration::from_secs(1);

/// Batches of a node are ignored at most this often. On a slow line, each large one arrives after a silence.
const BACKLOG_INTERVAL: Duration = Duration::from_secs(30);

/// Most batches that wait to be stored. Further ones are dropped, and sent again.
const WAITING_BATCHES_MAX: usize = 16;

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Status {
    node: u32,
    /// Changes with each start, as the numbers of entries do.
    run: String,
    rank: Rank,
    is_sending: bool,
    /// The number of the node's last entry.
    last: u64,
    /// Up to which number it has the entries of each other run.
    received: HashMap<String, u64>,
}

/// The entries in a range of numbers, without those that are on the log.
#[derive(Serialize, Deserialize)]
struct Batch {
    after: u64,
    up_to: u64,
    entries: Vec<JournalEntry>,
}

#[derive(Serialize, Deserialize)]
struct Message {
    status: Status,
    batch: Option<Batch>,
}

struct Peer {
    status: Status,
    heard_at: Instant,
    /// When it was heard again after it had been unreachable.
    returned_at: Option<Instant>,
    received: u64,
}

impl Peer {
    fn is_reachable(&self) -> bool {
        self.heard_at.elapsed() < PEER_TIMEOUT
    }
}

/// Returns when a node last came back, if it is heard `now` and was last heard at `heard_at`.
fn last_return(previous: Option<Instant>, heard_at: Instant, now: Instant) -> Option<Instant> {
    let is_back = now - heard_at >= PEER_TIMEOUT && previous.is_none_or(|at| now - at >= BACKLOG_INTERVAL);
    if is_back { Some(now) } else { previous }
}

struct Exchange {
    cluster: ClusterHandle,
    channel: Channel,
    journal: Arc<Journal>,
    sender: AlertSender,
    run: String,
    peers: Mutex<HashMap<String, Peer>>,
}

/// Exchanges entries with the other nodes, and tells `sender` whether this node is chosen. Never returns.
///
/// `cluster` must not use the connection of the log, which keeps changing its server while there is no majority.
pub(crate) async fn exchange_journals(cluster: ClusterHandle, journal: Arc<Journal>, sender: AlertSender) {
    let channel = cluster.channel(cluster.names().shared_subject("journal"));
    let run = secret::alphanumeric(&SystemEntropy, 12);
    let exchange = Exchange { cluster, channel, journal, sender, run, peers: Mutex::default() };
    let (arrived, waiting) = mpsc::channel(WAITING_BATCHES_MAX);
    tokio::join!(exchange.listen(arrived), exchange.store(waiting), exchange.report());
}

impl Exchange {
    async fn listen(&self, arrived: mpsc::Sender<(String, Batch)>) {
        let Ok(mut messages) = self.cluster.client().subscribe(self.channel.subject()).await else { return };
        while let Some(message) = messages.next().await {
            let Incoming::Message(body) = self.channel.decode(&message.payload) else { continue };
            let Ok(Message { status, batch }) = serde_json::from_str(body.get()) else { continue };
            let run = status.run.clone();
            let mut peers = self.peers.lock();
            peers.retain(|_, peer| peer.heard_at.elapsed() < PEER_EXPIRY);
            let received = peers.get(&run).map_or(0, |peer| peer.received);
            let heard_at = Instant::now();
            let returned_at =
                peers.get(&run).and_then(|peer| last_return(peer.returned_at, peer.heard_at, heard_at));
            peers.insert(run.clone(), Peer { status, heard_at, returned_at, received });
            if let Some(batch) = batch.filter(|_| returned_at.is_none_or(|at| at.elapsed() >= BACKLOG_TIME)) {
                drop(arrived.try_send((run, batch)));
            }
        }
    }

    async fn store(&self, mut waiting: mpsc::Receiver<(String, Batch)>) {
        while let Some((run, Batch { after, up_to, entries })) = waiting.recv().await {
            if !self.peers.lock().get(&run).is_some_and(|peer| (after..up_to).contains(&peer.received)) {
                continue;
            }
            if let Err(error) = self.journal.receive(entries).await {
                tracing::warn!(%error, "could not store the alert journal of another node");
            } else if let Some(peer) = self.peers.lock().get_mut(&run) {
                peer.received = up_to;
            }
        }
    }

    async fn report(&self) {
        let mut choice = Choice::new(self.cluster.node(), Instant::now());
        let mut reported: Option<(Status, Instant)> = None;
        // When batches were sent, by the number after which they begin.
        let mut sent: HashMap<u64, Instant> = HashMap::new();
        loop {
            sleep(TICK).await;
            choice.update(&self.situation(), Instant::now());
            if self.sender.set_chosen(choice.is_chosen) {
                tracing::info!(this_node = choice.is_chosen, rank = ?choice.rank, "the sender of alerts changed");
            }
            let status = self.status(choice.rank);
            sent.retain(|_, at| at.elapsed() < RESEND_INTERVAL);
            let wanted = self
                .positions()
                .into_iter()
                .filter(|after| *after < status.last && !sent.contains_key(after));
            let batch = wanted.min().map(|after| {
                sent.insert(after, Instant::now());
                let (entries, up_to) = self.journal.batch_after(after);
                Batch { after, up_to, entries: entries.into_iter().map(Arc::unwrap_or_clone).collect() }
            });
            let is_known =
                reported.as_ref().is_some_and(|(last, at)| *last == status && at.elapsed() < STATUS_INTERVAL);
            if batch.is_some() || !is_known {
                reported = Some((status.clone(), Instant::now()));
                self.publish(&Message { status, batch }).await;
            }
        }
    }

    /// Never waits long, because a node without a connection has to choose, too.
    async fn publish(&self, message: &Message) {
        if self.cluster.client().connection_state() == Connection::Connected
            && let Some(bytes) = self.channel.encode(message)
            && let Ok(Err(error)) = tokio::time::timeout(
                TICK,
                self.cluster.client().publish(self.channel.subject(), bytes.into()),
            )
            .await
        {
            tracing::warn!(%error, "could not send the alert journal to other nodes");
        }
    }

    /// How far each reachable node has the journal of this one.
    fn positions(&self) -> Vec<u64> {
        let peers = self.peers.lock();
        let reachable = peers.values().filter(|peer| peer.is_reachable());
        reachable.filter_map(|peer| peer.status.received.get(&self.run).copied()).collect()
    }

    fn status(&self, rank: Rank) -> Status {
        Status {
            node: self.cluster.node(),
            run: self.run.clone(),
            rank,
            is_sending: self.sender.is_sending(),
            last: self.journal.last_number(),
            received: self.peers.lock().iter().map(|(run, peer)| (run.clone(), peer.received)).collect(),
        }
    }

    fn situation(&self) -> Situation {
        let peers = self.peers.lock();
        let reachable = || peers.values().filter(|peer| peer.is_reachable());
        Situation {
            log: self.cluster.state().borrow().clone(),
            has_lease: self.sender.has_lease(),
            has_entries: !self.journal.is_empty(),
            rival: reachable().map(|peer| (peer.status.rank, peer.status.node)).min(),
            awaits_others: reachable().any(|peer| peer.status.is_sending || peer.received < peer.status.last),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_line_does_not_count_as_cut_after_each_batch() {
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        assert_eq!(last_return(None, at(0), at(1)), None);
        assert_eq!(last_return(None, at(1), at(5)), Some(at(5)));
        assert_eq!(last_return(Some(at(5)), at(5), at(9)), Some(at(5)));
        assert_eq!(last_return(Some(at(5)), at(9), at(60)), Some(at(60)));
    }
}
