//! Cluster membership: nodes announce themselves every two seconds over NATS, in addition to the log, so that their status
//! is known while nothing can be written.

mod clocks;
mod promotions;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use alphorn_engine::Engine;
use alphorn_log::jetstream::{Channel, ClusterHandle, Incoming, State};
use alphorn_model::cluster_time;
use alphorn_model::{Digest, Seq, TimestampMs, feature_level, release, secret};
use futures_util::StreamExt as _;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio::time::{Instant, MissedTickBehavior};

use crate::number_claim::NumberClaim;

/// How often a node announces itself.
const ANNOUNCE_INTERVAL: Duration = Duration::from_secs(2);
/// A node without an announcement for this long is not ready.
const SILENT_AFTER: Duration = Duration::from_secs(5);
/// A node without an announcement for this long is forgotten.
const FORGET_AFTER: Duration = Duration::from_secs(24 * 3600);
/// Maximum number of nodes that are remembered.
const NODES_MAX: usize = 256;
/// Clock skew that is logged. Permissions and tokens depend on the clock.
const CLOCK_SKEW_MS_MAX: u64 = 5_000;
/// A jump of another node's clock after which its skew is logged again.
const CLOCK_JUMP_MS: u64 = 60_000;

/// How the other nodes reach the media server of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CallContact {
    /// A random value, which is new after each start of the media server.
    pub run: String,
    /// The UDP addresses.
    pub addresses: Vec<SocketAddr>,
    /// The URLs of the node's TURN server.
    #[serde(default)]
    pub turn_urls: Vec<String>,
    /// How busy the media server is.
    #[serde(default)]
    pub load: CallLoad,
}

/// The load of a media server, for administrators.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CallLoad {
    /// Calls with participants on the node.
    pub calls: usize,
    /// Participants on the node.
    pub participants: usize,
    /// The maximum number of participants in one call.
    pub participants_max: usize,
    /// Other nodes that the media server reaches.
    pub connected_nodes: usize,
}

/// Another version is installed on a node, but does not run yet.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PendingRestart {
    /// The installed version; empty if it is unknown.
    pub version: String,
    /// What the restart waits for, or why it did not happen.
    pub reason: String,
    /// Whether it needs an administrator.
    pub is_overdue: bool,
}

/// What matters about a node during an upgrade.
#[derive(Debug, Clone, Default)]
pub struct NodeRelease {
    /// The number of the node.
    pub node: u32,
    /// The node's site. The first one has no name.
    pub site: String,
    /// The version that runs, or that ran last.
    pub version: String,
    /// The highest feature level of that version.
    pub highest_level: u32,
    /// Whether the node is up and follows the log.
    pub is_current: bool,
    /// Whether it has applied the same records as this node, if that could be compared.
    pub has_same_log: Option<bool>,
    /// The restart that it waits for.
    pub restart: Option<PendingRestart>,
    /// How long it has run a new version together with all others, without a crash.
    pub quiet_ms: u64,
}

/// What a node announces about itself.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct NodeAnnouncement {
    node: u32,
    /// A new random value at each start, which reveals two nodes with the same number.
    run: String,
    url: Option<String>,
    applied: Seq,
    ready: bool,
    /// The machine's own time, and the one on which it last saw a majority agree.
    now_ms: TimestampMs,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    agreed_ms: Option<TimestampMs>,
    version: String,
    /// The node's site. The first one has no name.
    #[serde(default)]
    site: String,
    /// The epoch of the log that the node follows.
    #[serde(default = "first_epoch")]
    epoch: u32,
    /// At a standby site, the number of records that it lacks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    lag: Option<u64>,
    /// At a standby site, the seconds since it last reached the active site.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    heard_s: Option<u64>,
    /// The media server for calls, if the node has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    calls: Option<CallContact>,
    /// The highest feature level of the node's program.
    #[serde(default = "first_level")]
    highest_level: u32,
    /// The digest of the log up to `applied`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    digest: Option<Digest>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    restart: Option<PendingRestart>,
    #[serde(default)]
    quiet_ms: u64,
    /// The bytes that the log server on the node's machine may store.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    log_capacity: Option<u64>,
    /// Whether its database is known to be damaged.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_damaged: bool,
    /// Where it listens for the other sites of the organisation.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    site_addresses: Vec<String>,
    /// A fenced node has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    claim: Option<NumberClaim>,
}

const fn first_level() -> u32 {
    feature_level::FIRST
}

const fn first_epoch() -> u32 {
    1
}

impl NodeAnnouncement {
    fn status(&self, here: bool, age: Duration) -> NodeStatus {
        NodeStatus {
            node: self.node,
            url: self.url.clone(),
            ready: self.ready && age < SILENT_AFTER,
            here,
            applied: self.applied,
            version: self.version.clone(),
            heard_ms_ago: u64::try_from(age.as_millis()).unwrap_or(u64::MAX),
            site: self.site.clone(),
            epoch: self.epoch,
            site_addresses: self.site_addresses.clone(),
            standby: self.lag.map(|lag| StandbyStatus { lag, heard_s_ago: self.heard_s }),
        }
    }
}

/// The status of a node, as this node knows it.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct NodeStatus {
    /// The number of the node.
    pub node: u32,
    /// The URL at which clients reach the node.
    pub url: Option<String>,
    /// Whether the node serves clients and can write.
    pub ready: bool,
    /// Whether this is the node that responds.
    pub here: bool,
    /// The last record that the node has applied.
    pub applied: Seq,
    /// The version of Alphorn on the node.
    pub version: String,
    /// Milliseconds since the last announcement.
    pub heard_ms_ago: u64,
    /// The node's site. The first one has no name.
    pub site: String,
    /// The epoch of the log that the node follows.
    pub epoch: u32,
    /// The status of the node's site, if it is a standby.
    pub standby: Option<StandbyStatus>,
    /// Where it listens for the other sites of the organisation. Lists of nodes leave it out.
    #[serde(skip)]
    pub site_addresses: Vec<String>,
}

/// The status of a standby site.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct StandbyStatus {
    /// The number of records that the site lacks.
    pub lag: u64,
    /// Seconds since the site last reached the active one.
    pub heard_s_ago: Option<u64>,
}

struct PeerState {
    announcement: NodeAnnouncement,
    received_at: Instant,
}

impl PeerState {
    fn is_awake(&self) -> bool {
        self.received_at.elapsed() < SILENT_AFTER
    }
}

/// The nodes of the cluster, as this node knows them. Cheap to clone.
#[derive(Clone)]
pub struct Members {
    cluster: ClusterHandle,
    engine: Engine,
    run: Arc<str>,
    started_at: Instant,
    has_address: bool,
    url: Option<Arc<str>>,
    peers: Arc<Mutex<BTreeMap<u32, PeerState>>>,
    ready_urls: Arc<watch::Sender<Vec<String>>>,
    all_urls: Arc<watch::Sender<Vec<String>>>,
    own_calls: Arc<watch::Sender<Option<CallContact>>>,
    other_calls: Arc<watch::Sender<Vec<(u32, CallContact)>>>,
    /// The restart that this node waits for, and its quiet time.
    upgrade: Arc<Mutex<(Option<PendingRestart>, u64)>>,
    log_capacity: Arc<Mutex<Option<u64>>>,
    site_addresses: Arc<Mutex<Vec<String>>>,
    leaving: watch::Receiver<bool>,
}

impl Members {
    /// Starts with this node only. `url` is its public URL, and `leaving` becomes true when the node is about to stop.
    /// `has_address` says that this machine has the address that the cluster knows for this node.
    pub fn new(
        cluster: ClusterHandle,
        engine: Engine,
        url: Option<&str>,
        has_address: bool,
        leaving: watch::Receiver<bool>,
    ) -> Self {
        let run = secret::alphanumeric(engine.entropy(), 12).into();
        Self {
            cluster,
            engine,
            run,
            started_at: Instant::now(),
            has_address,
            url: url.map(|url| url.trim_end_matches('/').into()),
            peers: Arc::default(),
            ready_urls: Arc::new(watch::channel(Vec::new()).0),
            all_urls: Arc::new(watch::channel(Vec::new()).0),
            own_calls: Arc::new(watch::channel(None).0),
            other_calls: Arc::new(watch::channel(Vec::new()).0),
            upgrade: Arc::default(),
            log_capacity: Arc::default(),
            site_addresses: Arc::default(),
            leaving,
        }
    }

    /// The URLs of all nodes that are ready, this one first.
    pub fn ready_urls(&self) -> watch::Receiver<Vec<String>> {
        self.ready_urls.subscribe()
    }

    /// The URLs of all known nodes, including those that are down: an open page may need one that was down when the page
    /// was loaded.
    pub fn all_urls(&self) -> watch::Receiver<Vec<String>> {
        self.all_urls.subscribe()
    }

    /// Announces how the other nodes reach the media server of this one.
    pub fn announce_calls(&self, contact: Option<CallContact>) {
        send_if_changed(&self.own_calls, contact);
    }

    /// Announces the restart that this node waits for, and how long it has run a new version without a crash.
    pub fn announce_upgrade(&self, restart: Option<PendingRestart>, quiet_ms: u64) {
        *self.upgrade.lock() = (restart, quiet_ms);
    }

    /// Announces how many bytes the log server on this machine may store.
    pub fn announce_log_capacity(&self, bytes: u64) {
        *self.log_capacity.lock() = Some(bytes);
    }

    /// The bytes that the smallest log server of any site may store, as far as that is known.
    pub fn log_capacity(&self) -> Option<u64> {
        let own = *self.log_capacity.lock();

        self.peers.lock().values().filter_map(|peer| peer.announcement.log_capacity).chain(own).min()
    }

    /// Announces where this node listens for the other sites of the organisation.
    pub fn announce_site_addresses(&self, addresses: Vec<String>) {
        *self.site_addresses.lock() = addresses;
    }

    /// Returns how many nodes of this site with a lower number are up.
    pub fn rank_at_site(&self) -> u32 {
        let is_before = |other: &NodeRelease| {
            other.is_current && other.site == self.cluster.site() && other.node < self.cluster.node()
        };

        self.releases().iter().map(|other| u32::from(is_before(other))).sum()
    }

    /// Returns true if no node of this site with a lower number is up. It does the chores for which a standby site has no lease.
    pub fn is_first_at_site(&self) -> bool {
        self.rank_at_site() == 0
    }

    /// Returns true if a node is up that could give this one a snapshot.
    pub(crate) fn has_healthy_peer(&self) -> bool {
        let can_serve = |node: &NodeAnnouncement| {
            !node.is_damaged && (node.ready || (node.lag.is_some() && node.site == self.cluster.site()))
        };

        self.peers.lock().values().any(|peer| peer.is_awake() && can_serve(&peer.announcement))
    }

    /// The releases of this node and of those that are up.
    pub fn releases(&self) -> Vec<NodeRelease> {
        let own = self.announcement();
        let peers = self.peers.lock();
        let awake = peers.values().filter(|peer| peer.is_awake()).map(|peer| &peer.announcement);
        let release = |node: &NodeAnnouncement| NodeRelease {
            node: node.node,
            site: node.site.clone(),
            version: node.version.clone(),
            highest_level: node.highest_level,
            // The nodes of a standby site are never ready for writes.
            is_current: node.ready || node.lag.is_some(),
            has_same_log: node.digest.zip(self.cluster.digest_at(node.applied)).map(|(one, own)| one == own),
            restart: node.restart.clone(),
            quiet_ms: node.quiet_ms,
        };
        std::iter::once(&own).chain(awake).map(release).collect()
    }

    /// How the media servers of the other nodes that are up are reached.
    pub fn other_calls(&self) -> watch::Receiver<Vec<(u32, CallContact)>> {
        self.other_calls.subscribe()
    }

    /// This node's connection to the cluster.
    pub fn cluster(&self) -> ClusterHandle {
        self.cluster.clone()
    }

    /// This node's view of the cluster's log.
    pub fn state(&self) -> watch::Receiver<State> {
        self.cluster.state()
    }

    /// Announces this node and receives the announcements of the others, until the server stops.
    pub async fn run(self) {
        let channel = self.cluster.channel(self.cluster.names().shared_subject("nodes"));
        let Ok(mut messages) = self.cluster.client().subscribe(channel.subject()).await else { return };
        let mut tick = tokio::time::interval(ANNOUNCE_INTERVAL);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut state = self.cluster.state();
        let mut leaving = self.leaving.clone();
        let mut own_calls = self.own_calls.subscribe();
        loop {
            tokio::select! {
                _ = tick.tick() => {}
                // The other nodes direct clients according to this node's status, so they learn of a change immediately.
                Ok(()) = state.changed() => self.check_promotions(),
                Ok(()) = leaving.changed() => {}
                Ok(()) = own_calls.changed() => {}
                message = messages.next() => {
                    let Some(message) = message else { return };
                    let is_new_peer = match channel.decode(&message.payload) {
                        Incoming::Message(body) => self.receive(body.get()),
                        Incoming::NewPeer => true,
                        Incoming::Ignored => false,
                    };
                    self.compare_clocks();
                    self.publish_addresses();
                    if !is_new_peer {
                        continue;
                    }
                }
            }
            self.announce(&channel).await;
            self.publish_addresses();
        }
    }

    fn announcement(&self) -> NodeAnnouncement {
        let (standby, applied) = (self.cluster.standby(), self.cluster.applied());
        let (restart, quiet_ms) = self.upgrade.lock().clone();
        let claim = self.claim();
        NodeAnnouncement {
            site: self.cluster.site().to_owned(),
            epoch: self.engine.epochs().current(),
            lag: standby.as_ref().map(|standby| standby.lag),
            heard_s: standby.and_then(|standby| standby.last_contact).map(|heard| heard.as_secs()),
            node: self.cluster.node(),
            run: self.run.to_string(),
            url: self.url.as_deref().map(str::to_owned),
            applied,
            digest: self.cluster.digest_at(applied),
            highest_level: release::highest_level(),
            restart,
            quiet_ms,
            log_capacity: *self.log_capacity.lock(),
            site_addresses: self.site_addresses.lock().clone(),
            is_damaged: self.engine.store().damage().is_some(),
            ready: *self.cluster.state().borrow() == State::Live && !*self.leaving.borrow(),
            now_ms: cluster_time::machine_ms(),
            agreed_ms: cluster_time::agreed_ms(),
            version: release::version().to_owned(),
            calls: self.own_calls.borrow().clone(),
            claim,
        }
    }

    fn claim(&self) -> Option<NumberClaim> {
        let uptime_ms = u64::try_from(self.started_at.elapsed().as_millis()).unwrap_or(u64::MAX);
        (!self.cluster.is_fenced()).then_some(NumberClaim { has_address: self.has_address, uptime_ms })
    }

    async fn announce(&self, channel: &Channel) {
        if let Some(message) = channel.encode(&self.announcement())
            && let Err(error) = self.cluster.client().publish(channel.subject(), message.into()).await
        {
            tracing::debug!(%error, "could not announce this node");
        }
    }

    /// Stores an announcement. Returns true if that node has just started: it does not know the others yet, and until it
    /// does, clients that load the web client from it cannot fail over.
    fn receive(&self, announcement: &str) -> bool {
        let Ok(announcement) = serde_json::from_str::<NodeAnnouncement>(announcement) else { return false };
        if announcement.node == self.cluster.node() {
            if *announcement.run != *self.run {
                self.handle_duplicate(&announcement);
            }
            return false;
        }
        self.check_promotion(&announcement);
        let mut peers = self.peers.lock();
        let known = peers.get(&announcement.node).map(|peer| &peer.announcement);
        if known.is_none() && peers.len() >= NODES_MAX {
            return false;
        }
        self.check_clock(known, &announcement);
        let is_new_peer = known.is_none_or(|known| known.run != announcement.run);
        peers.insert(announcement.node, PeerState { announcement, received_at: Instant::now() });
        is_new_peer
    }

    fn handle_duplicate(&self, other: &NodeAnnouncement) {
        let Some(claim) = other.claim else { return };
        let url = other.url.as_deref().unwrap_or("unknown address");
        if self.claim().is_some_and(|own| own.outranks(claim)) {
            tracing::warn!(url, "another process has the number of this node, and must stop");
        } else {
            self.cluster.fence_as_duplicate(&format!(
                "another node ({url}) has the same number: give each node its own `cluster.node`"
            ));
        }
    }

    fn check_clock(&self, known: Option<&NodeAnnouncement>, announcement: &NodeAnnouncement) {
        let skew_ms = self.engine.now_ms().abs_diff(announcement.now_ms);
        let is_new = known.is_none_or(|known| known.now_ms.abs_diff(announcement.now_ms) > CLOCK_JUMP_MS);
        if skew_ms > CLOCK_SKEW_MS_MAX && is_new {
            tracing::warn!(node = announcement.node, skew_ms, "clock skew between nodes");
        }
    }

    /// Updates the addresses of the nodes for everybody who watches them.
    fn publish_addresses(&self) {
        let own = self.announcement();
        let mut peers = self.peers.lock();
        peers.retain(|_, peer| peer.received_at.elapsed() < FORGET_AFTER);
        let awake = peers.values().filter(|peer| peer.is_awake()).map(|peer| &peer.announcement);
        let ready = std::iter::once(&own).chain(awake).filter(|node| node.ready);
        let all = std::iter::once(&own).chain(peers.values().map(|peer| &peer.announcement));
        let calls = peers
            .iter()
            .filter(|(_, peer)| peer.is_awake())
            .filter_map(|(node, peer)| Some((*node, peer.announcement.calls.clone()?)));
        send_if_changed(&self.other_calls, calls.collect());
        send_if_changed(&self.ready_urls, ready.filter_map(|node| node.url.clone()).collect());
        send_if_changed(&self.all_urls, all.filter_map(|node| node.url.clone()).collect());
    }

    /// The earliest time on the clocks of the other nodes that are up.
    pub fn slowest_clock(&self) -> Option<TimestampMs> {
        let peers = self.peers.lock();
        let awake = peers.values().filter(|peer| peer.is_awake());
        // If the others have outvoted this machine, its own clock may still be the right one.
        let own = Some(cluster_time::machine_ms())
            .filter(|own| own + cluster_time::TOLERANCE_MS <= self.engine.now_ms());
        earliest(
            awake
                .map(|peer| (peer.announcement.now_ms, peer.received_at.elapsed()))
                .chain(own.map(|own| (own, Duration::ZERO))),
        )
    }

    /// The last record that each node has applied, for this node and those that are up.
    pub(crate) fn positions(&self) -> Vec<(u32, Seq)> {
        let peers = self.peers.lock();
        let awake = peers.values().filter(|peer| peer.is_awake()).map(|peer| &peer.announcement);
        let others = awake.map(|node| (node.node, node.applied));
        std::iter::once((self.cluster.node(), self.cluster.applied())).chain(others).collect()
    }

    /// Returns true if another node of the active site is up, and can provide a snapshot.
    pub(crate) fn has_active_peer(&self) -> bool {
        let peers = self.peers.lock();
        let mut awake = peers.values().filter(|peer| peer.is_awake()).map(|peer| &peer.announcement);
        awake.any(|node| node.claim.is_some() && node.lag.is_none())
    }

    /// Flushes the records that this node has applied to its disk.
    pub(crate) async fn flush_store(&self) -> std::io::Result<()> {
        let store = self.engine.store().clone();
        tokio::task::spawn_blocking(move || store.flush()).await?
    }

    /// The status of all known nodes, ordered by number.
    pub fn nodes(&self) -> Vec<NodeStatus> {
        let mut nodes = vec![self.announcement().status(true, Duration::ZERO)];
        let peers = self.peers.lock();
        nodes.extend(peers.values().map(|peer| peer.announcement.status(false, peer.received_at.elapsed())));
        nodes.sort_by_key(|node| node.node);
        nodes
    }
}

/// The earliest of several clocks that were read some time ago.
fn earliest(clocks: impl Iterator<Item = (TimestampMs, Duration)>) -> Option<TimestampMs> {
    clocks.map(|(time, age)| time.saturating_add(u64::try_from(age.as_millis()).unwrap_or(0))).min()
}

fn send_if_changed<T: PartialEq>(sender: &watch::Sender<T>, value: T) {
    sender.send_if_modified(|current| {
        let changed = *current != value;
        if changed {
            *current = value;
        }
        changed
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn announcements_of_older_versions_are_read() {
        let text = r#"{"node":2,"run":"a","url":null,"applied":7,"ready":true,"now_ms":1,"version":"0.0.0"}"#;
        let announcement: NodeAnnouncement = serde_json::from_str(text).unwrap();
        assert_eq!((announcement.epoch, announcement.site.as_str()), (1, ""));
        assert!(announcement.status(false, Duration::ZERO).ready);
        assert!(!announcement.status(false, SILENT_AFTER).ready);
    }

    #[test]
    fn clocks_advance_with_the_age_of_their_announcement() {
        let clocks = [(1_000, Duration::from_millis(500)), (1_400, Duration::ZERO)];
        assert_eq!(earliest(clocks.into_iter()), Some(1_400));
        assert_eq!(earliest(std::iter::empty()), None);
    }
}
