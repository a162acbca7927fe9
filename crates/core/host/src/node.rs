//! What a feature gets when it starts.

use std::sync::Arc;

use alphorn_cluster::Members;
use alphorn_config::Config;
use alphorn_engine::{Engine, OtherClocks};
use alphorn_log::jetstream::leases::Leases;
use alphorn_log::jetstream::{ClusterHandle, Incoming};
use alphorn_media::MediaRepository;
use alphorn_worker::{Cursors, supervise};
use futures_util::future::BoxFuture;
use futures_util::{FutureExt as _, StreamExt as _};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::sync::mpsc;

use crate::checks::Checks;
use crate::cursors;
use crate::metrics::Metrics;

/// The running server, alone or as a node of a cluster.
pub struct Node {
    /// The settings.
    pub config: Config,
    /// The engine.
    pub engine: Engine,
    /// Uploaded files.
    pub media: Arc<MediaRepository>,
    /// The metrics, to which features add theirs.
    pub metrics: Arc<Metrics>,
    /// The checks, to which features add theirs.
    pub checks: Arc<Checks>,
    /// The connection to the cluster.
    pub cluster: Option<ClusterHandle>,
    /// The nodes of the cluster.
    pub members: Option<Members>,
    /// Certificate authorities that requests to other servers trust additionally, in PEM format.
    pub trusted_authorities: Option<Vec<u8>>,
    /// The TLS settings of the listeners, which always present the current certificate.
    pub tls: rustls::ServerConfig,
}

impl Node {
    /// Starts workers when the server is not mute. In a cluster, they run on the node that has the lease of this name.
    pub fn start_on_one_node<F: Future<Output = ()> + Send + 'static>(
        &self,
        name: &'static str,
        task: impl Fn(Engine) -> F + Send + Sync + 'static,
    ) {
        self.start_boxed(name, Arc::new(move |engine| task(engine).boxed()));
    }

    fn start_boxed(
        &self,
        name: &'static str,
        task: Arc<dyn Fn(Engine) -> BoxFuture<'static, ()> + Send + Sync>,
    ) {
        let engine = self.engine.clone();
        let run = move || {
            let (engine, task) = (engine.clone(), Arc::clone(&task));
            after_unmute(supervise(name, move || task(engine.clone()))).boxed()
        };
        match self.leases() {
            Some(leases) => tokio::spawn(leases.hold(name, run)),
            None => tokio::spawn(run()),
        };
    }

    /// Returns a function that says whether this node does the chores of its site.
    pub fn is_first_at_site(&self) -> impl Fn() -> bool + Send + Sync + use<> {
        let members = self.members.clone();
        move || members.as_ref().is_none_or(Members::is_first_at_site)
    }

    /// Returns the leases of a cluster.
    #[must_use]
    pub fn leases(&self) -> Option<Leases> {
        self.cluster.clone().map(Leases::new)
    }

    /// Returns the cursors of a cluster, or those in a folder of the data directory.
    #[must_use]
    pub fn cursors(&self, folder: &str) -> Arc<dyn Cursors> {
        cursors::open(&self.config, self.cluster.as_ref(), folder)
    }

    /// Like [`Node::cursors`], for a follower whose released format is a bare position: the file `NAME.cursor` in the data
    /// directory, or the cursor of the lease `NAME`. The key is `NAME.cursor`.
    #[must_use]
    pub fn position_cursors(&self) -> Arc<dyn Cursors> {
        cursors::open_positions(&self.config, self.leases())
    }

    /// Returns a function that reads the slowest clock of the other nodes.
    #[must_use]
    pub fn other_clocks(&self) -> OtherClocks {
        let members = self.members.clone();
        Arc::new(move || members.as_ref().and_then(Members::slowest_clock))
    }
}

/// Runs a task when the server is not mute. After a restore, followers would record failures, or delete what has expired.
pub async fn after_unmute(task: impl Future<Output = ()>) {
    alphorn_egress::wait_until_unmuted().await;
    task.await;
}

/// Sends short-lived messages to the other nodes, and receives theirs. Messages can be lost.
pub async fn exchange<Own, Sent: Serialize, Received: DeserializeOwned>(
    cluster: &ClusterHandle,
    subject: &'static str,
    connect: impl FnOnce() -> mpsc::Receiver<Own>,
    wrap: impl Fn(Own) -> Sent,
    receive: impl Fn(Received),
) {
    let channel = cluster.channel(cluster.names().subject(subject));
    let Ok(mut messages) = cluster.client().subscribe(channel.subject()).await else { return };
    let mut own_messages = connect();
    loop {
        tokio::select! {
            Some(message) = own_messages.recv() => {
                let bytes = channel.encode(&wrap(message));
                if let Some(bytes) = bytes
                    && let Err(error) = cluster.client().publish(channel.subject(), bytes.into()).await
                {
                    tracing::debug!(%error, subject, "could not send to the other nodes");
                }
            }
            message = messages.next() => {
                let Some(message) = message else { return };
                if let Incoming::Message(body) = channel.decode(&message.payload)
                    && let Ok(message) = serde_json::from_str(body.get())
                {
                    receive(message);
                }
            }
        }
    }
}
