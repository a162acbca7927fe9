//! The log of a cluster: a replicated stream of NATS JetStream. Every node appends to it with compare-and-set, follows
//! it, and applies its records in order. The store decides whether a record is valid when it applies it, with the same
//! result on every node. See `docs/decisions/0008`. The code calls the NATS servers the broker.

mod append;
mod apply;
mod authentication;
mod barrier;
mod channel;
mod cluster;
mod connect;
mod divergence;
mod fetch;
mod health;
mod heartbeat;
mod keys;
pub mod leases;
mod peers;
mod pending_appends;
mod publish;
mod replicas;
mod retry;
mod servers;
pub mod shared_values;
mod sites;
mod standby;
mod stream;
mod subjects;
mod tail;
mod trim;

use std::{
    path::PathBuf,
    sync::{Arc, atomic::AtomicU32},
    thread::JoinHandle,
    time::Duration,
};

use alphorn_model::{Clock, Digest, Record, RecordSink, Seq};
use async_nats::Client;
use futures_util::{FutureExt as _, future::BoxFuture};
use tokio::sync::{Semaphore, mpsc, watch};

use crate::{Log, LogError, Outcome};

pub use authentication::REPLAY_WINDOW;
pub use channel::{Channel, Incoming};
pub use cluster::{Cluster, Description, Replica};
pub use health::{Standby, State};
pub use keys::Keys;
pub use peers::silence;
pub use servers::{MetaGroup, MetaPeer, Servers, peer_id};
pub use sites::{LostRecord, LostRecords, Promotion, losses::Losses, media_config};
pub use stream::DIVERGED;
pub use subjects::Names;
pub use trim::TrimOutcome;

/// Maximum number of records that this node sends at the same time.
const IN_FLIGHT_MAX: usize = 512;

/// Maximum size of a record in bytes, even if the broker accepts larger messages.
const RECORD_BYTES_MAX: usize = 8 << 20;

/// Bytes of a message that are reserved for the subject and headers.
const ENVELOPE_BYTES_MAX: usize = 4_096;

/// Maximum number of records that wait to be applied.
const UNAPPLIED_MAX: usize = 4_096;

/// Settings for the connection to the broker.
#[derive(Debug, Clone, Default)]
pub struct Connection {
    /// The addresses of its servers, as `nats://host:port` or `tls://host:port`.
    pub addresses: Vec<String>,
    /// The username, for servers that require one.
    pub user: Option<String>,
    /// The password.
    pub password: Option<String>,
    /// A credentials file (a token and a key), as an alternative to username and password.
    pub credentials: Option<PathBuf>,
    /// A file with the certificates of the trusted authority.
    pub authority: Option<PathBuf>,
    /// The certificate and key of this node, for servers that require them.
    pub certificate: Option<(PathBuf, PathBuf)>,
    /// Whether to use other servers that these announce, too.
    pub discover: bool,
}

/// Settings of a cluster node.
#[derive(Debug, Clone)]
pub struct Settings {
    /// Settings for the connection to the broker.
    pub connection: Connection,
    /// The name of the cluster, which is part of all stream names and subjects.
    pub cluster: String,
    /// The name of this site; empty for the first one.
    pub site: String,
    /// The name of the Matrix server. A cluster serves exactly one.
    pub server_name: String,
    /// The number of this node, which is unique in the cluster.
    pub node: u32,
    /// The epoch of the last record that the store has applied.
    pub epoch: u32,
    /// Whether the log requires authenticated records, according to the records that the store has applied.
    pub authenticated: bool,
    /// The keys with which nodes authenticate records and messages.
    pub keys: Keys,
}

/// Why a node cannot join the cluster, or why an administrative command failed.
#[derive(Debug, Clone, thiserror::Error)]
pub enum ClusterError {
    /// The connection settings are invalid.
    #[error("invalid settings for the connection to NATS: {0}")]
    Settings(String),
    /// The version of the broker is too old.
    #[error("the NATS server has version {found}, but {minimum} or later is required: older ones lose records", minimum = connect::SERVER_VERSION_MIN)]
    Version {
        /// The version of the broker.
        found: String,
    },
    /// The broker cannot be reached.
    #[error("no NATS server responds at {0}")]
    Unreachable(String),
    /// The log does not exist.
    #[error("the cluster {0:?} has no log yet: create it with `alphorn cluster init` on one node")]
    NoLog(String),
    /// The stream exists, but it is not the log of this cluster, or has the wrong configuration.
    #[error("invalid stream {stream}: {reason}")]
    Stream {
        /// The name of the stream.
        stream: String,
        /// The problem.
        reason: String,
    },
    /// A request to the broker failed.
    #[error("NATS request failed: {0}")]
    Refused(String),
    /// The store cannot be read.
    #[error("the store cannot be read: {0}")]
    Store(String),
    /// The thread that applies records could not be started.
    #[error("could not start the log thread: {0}")]
    Thread(String),
}

/// State that all tasks of the log share.
struct SharedState {
    client: Client,
    names: Names,
    settings: Settings,
    clock: Arc<dyn Clock>,
    pending_appends: pending_appends::PendingAppends,
    health: health::Health,
    in_flight: Semaphore,
    bursts: crate::linger::Bursts,
    barriers: barrier::Barriers,
    /// Tasks for the thread that owns the store's writer.
    tasks: mpsc::Sender<apply::Task>,
    /// The sequence number of the last record that was applied.
    applied: watch::Receiver<Seq>,
    /// The epoch of that record.
    epoch: AtomicU32,
    peers: channel::Peers,
}

/// The log of a cluster. Dropping it stops its tasks, after the writer has written all records that it received.
pub struct JetStreamLog {
    shared: Arc<SharedState>,
    tasks: Vec<tokio::task::JoinHandle<()>>,
}

impl JetStreamLog {
    /// Connects to the broker, checks that the log belongs to this cluster, and starts to apply its records to `sink`.
    /// If the broker is unreachable, the node serves reads and keeps trying.
    ///
    /// # Errors
    /// When the node must not join the cluster.
    pub async fn start(
        settings: Settings,
        clock: Arc<dyn Clock>,
        sink: impl RecordSink,
    ) -> Result<(Self, JoinHandle<()>), ClusterError> {
        let names = Names::new(&settings.cluster, &settings.site);
        let health = health::Health::new();
        let client = connect::connect(&settings, &health).await?;
        let (tasks, task_queue) = mpsc::channel(UNAPPLIED_MAX);
        let recent =
            sink.recent_ids(REPLAY_WINDOW).map_err(|error| ClusterError::Store(error.to_string()))?;
        let filter = authentication::RecordFilter::new(settings.authenticated, recent);
        let (applied_at, applied) = watch::channel(sink.applied());
        let shared = Arc::new(SharedState {
            client,
            names,
            epoch: AtomicU32::new(settings.epoch),
            settings,
            clock,
            pending_appends: pending_appends::PendingAppends::default(),
            health,
            in_flight: Semaphore::new(IN_FLIGHT_MAX),
            bursts: crate::linger::Bursts::default(),
            barriers: barrier::Barriers::default(),
            tasks,
            applied,
            peers: channel::Peers::new(),
        });
        // This comes before anything is applied: a store of another cluster must not be changed.
        match tokio::time::timeout(STARTUP_TIMEOUT, stream::prepare(&shared)).await {
            // The task that follows the log marks a store that has diverged, and applies nothing to it.
            Ok(Ok(()) | Err(stream::StreamError::Diverged)) | Err(_) => {}
            Ok(Err(stream::StreamError::Invalid(error))) => return Err(error),
            Ok(Err(stream::StreamError::Unreachable(reason))) => {
                tracing::warn!(reason, "NATS unreachable: starting read-only");
            }
        }
        let thread = apply::start(sink, Arc::downgrade(&shared), task_queue, applied_at)
            .map_err(|error| ClusterError::Thread(error.to_string()))?;
        let tasks = vec![
            tokio::spawn(tail::run(Arc::clone(&shared), filter)),
            tokio::spawn(heartbeat::run(Arc::clone(&shared))),
            tokio::spawn(divergence::run(Arc::clone(&shared))),
            tokio::spawn(standby::run(Arc::clone(&shared))),
        ];
        Ok((Self { shared, tasks }, thread))
    }

    /// Returns a handle for the parts of the node that use the cluster without the log.
    #[must_use]
    pub fn cluster_handle(&self) -> ClusterHandle {
        ClusterHandle {
            client: self.shared.client.clone(),
            names: self.shared.names.clone(),
            node: self.shared.settings.node,
            site: self.shared.settings.site.as_str().into(),
            health: self.shared.health.clone(),
            applied: self.shared.applied.clone(),
            keys: self.shared.settings.keys.clone(),
            peers: self.shared.peers.clone(),
        }
    }
}

/// Access to the cluster for the parts of a node other than the log. Cheap to clone.
#[derive(Clone)]
pub struct ClusterHandle {
    client: Client,
    names: Names,
    node: u32,
    site: Arc<str>,
    health: health::Health,
    applied: watch::Receiver<Seq>,
    keys: Keys,
    peers: channel::Peers,
}

impl ClusterHandle {
    /// Returns a handle with a connection of its own, whose channels get to know the other nodes separately. It connects in
    /// the background.
    ///
    /// # Errors
    /// If the settings are invalid.
    pub async fn with_new_connection(&self, settings: &Settings) -> Result<Self, ClusterError> {
        let client = connect::connect(settings, &health::Health::new()).await?;
        Ok(Self { client, peers: channel::Peers::new(), ..self.clone() })
    }

    /// Creates a channel for messages between nodes that are not stored on the log.
    #[must_use]
    pub fn channel(&self, subject: String) -> Channel {
        Channel::new(subject, self.keys.clone(), self.peers.clone())
    }

    /// The connection to the broker.
    #[must_use]
    pub const fn client(&self) -> &Client {
        &self.client
    }

    /// The names of the cluster's streams and subjects.
    #[must_use]
    pub const fn names(&self) -> &Names {
        &self.names
    }

    /// This node's number.
    #[must_use]
    pub const fn node(&self) -> u32 {
        self.node
    }

    /// The name of this node's site; empty for the first one.
    #[must_use]
    pub fn site(&self) -> &str {
        &self.site
    }

    /// The state of this standby site; `None` if the site is active.
    #[must_use]
    pub fn standby(&self) -> Option<Standby> {
        self.health.standby()
    }

    /// The state of this node, for observing its changes.
    #[must_use]
    pub fn state(&self) -> watch::Receiver<State> {
        self.health.state()
    }

    /// The sequence number of the last record that was applied.
    #[must_use]
    pub fn applied(&self) -> Seq {
        *self.applied.borrow()
    }

    /// The digest of the log up to a record, if the record was applied recently.
    #[must_use]
    pub fn digest_at(&self, seq: Seq) -> Option<Digest> {
        self.health.digest_at(seq)
    }

    /// A record that one of the replicas has left out since this node started.
    #[must_use]
    pub fn damaged_record(&self) -> Option<Seq> {
        self.health.damaged_record()
    }

    /// Whether this node is fenced.
    #[must_use]
    pub fn is_fenced(&self) -> bool {
        self.health.is_fenced()
    }

    /// Whether this node is fenced because its store is damaged or differs from those of other nodes.
    #[must_use]
    pub fn is_store_quarantined(&self) -> bool {
        self.health.is_store_quarantined()
    }

    /// Fences this node, so that it restarts and replaces its store.
    pub fn quarantine_store(&self, reason: &str) {
        self.health.quarantine_store(reason);
    }

    /// Fences this node: it must not write until an administrator has solved the problem.
    pub fn fence(&self, reason: &str) {
        self.health.fence(reason);
    }

    /// Fences this node because another one has its number. Its channels send nothing more, because their messages would
    /// count as those of the other one.
    pub fn fence_as_duplicate(&self, reason: &str) {
        if self.peers.silence() {
            self.health.fence(reason);
        }
    }
}

impl SharedState {
    /// The part of the log that this node has applied, as a claim for the next record.
    fn claim(&self) -> authentication::Claim {
        match self.health.newest_digest() {
            Some((seq, digest)) => authentication::Claim::new(seq, Some(&digest)),
            None => authentication::Claim::new(*self.applied.borrow(), None),
        }
    }

    /// The maximum size of a record with the broker's configuration.
    fn record_bytes_max(&self) -> usize {
        self.client.max_payload().saturating_sub(ENVELOPE_BYTES_MAX).min(RECORD_BYTES_MAX)
    }
}

/// How long the start waits for the broker. Then the node serves reads without it.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(2);

impl Drop for JetStreamLog {
    fn drop(&mut self) {
        self.tasks.iter().for_each(tokio::task::JoinHandle::abort);
    }
}

impl Log for JetStreamLog {
    fn append(&self, record: Arc<Record>) -> BoxFuture<'static, Outcome> {
        append::append(Arc::clone(&self.shared), record).boxed()
    }

    fn barrier(&self) -> BoxFuture<'static, Result<(), LogError>> {
        barrier::barrier(Arc::clone(&self.shared)).boxed()
    }

    fn is_behind(&self) -> bool {
        *self.shared.health.state().borrow() != State::Live
    }
}
