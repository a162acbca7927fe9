//! The number and state of the replicas of all streams: the log, uploaded files, and values that the nodes share.

use std::time::Duration;

use async_nats::Client;
use async_nats::jetstream::{self, stream::Config, stream::Info};
use futures_util::TryStreamExt as _;
use serde_json::{Value, json};

use super::{Cluster, ClusterError, ClusterHandle, sites::RemoteStream};

/// The leader hears from a running replica every second, but reports a silent one as current for much longer.
const SILENT_AFTER: Duration = Duration::from_secs(3);

/// The source of a mirror sends a heartbeat every second. NATS itself takes this silence for a stall.
const STALLED_AFTER: Duration = Duration::from_secs(10);

async fn streams(client: &Client) -> Result<Vec<Info>, ClusterError> {
    let context = jetstream::new(client.clone());
    let names: Result<Vec<String>, _> = context.stream_names().try_collect().await;
    let names = names.map_err(|error| ClusterError::Refused(error.to_string()))?;
    let streams: Result<Vec<Info>, _> = context.streams().try_collect().await;
    let streams = streams.map_err(|error| ClusterError::Refused(error.to_string()))?;
    // The broker leaves out streams that do not respond.
    match names.iter().find(|name| streams.iter().all(|info| info.config.name != **name)) {
        Some(silent) => Err(ClusterError::Refused(format!("the stream {silent} does not respond"))),
        None => Ok(streams),
    }
}

impl ClusterHandle {
    /// Returns the servers with a replica of any stream that is incomplete or does not respond.
    ///
    /// # Errors
    /// When the broker does not respond, or a stream has no leader or too few replicas.
    pub async fn replicas_behind(&self) -> Result<Vec<String>, ClusterError> {
        let mut behind = Vec::new();
        for info in streams(self.client()).await? {
            let Some(cluster) = info.cluster else { continue };
            if cluster.leader.is_none_or(|leader| leader.is_empty()) {
                return Err(ClusterError::Refused(format!("the stream {} has no leader", info.config.name)));
            }
            // A replica that was removed, and has no successor yet, is not listed.
            if cluster.replicas.len() + 1 < info.config.num_replicas {
                return Err(ClusterError::Refused(format!(
                    "the stream {} lacks a replica",
                    info.config.name
                )));
            }
            let peers = cluster.replicas.into_iter();
            let peers = peers.filter(|peer| !peer.current || peer.offline || peer.active > SILENT_AFTER);
            behind.extend(peers.map(|peer| peer.name));
        }
        Ok(behind)
    }
}

impl Cluster {
    /// Returns those of the named servers that lack data. Up to two servers may have streams without replicas.
    ///
    /// # Errors
    /// When the broker does not respond.
    pub async fn servers_behind(&self, servers: &[String]) -> Result<Vec<String>, ClusterError> {
        let streams = streams(self.client()).await?;
        let replicated = |info: &&Info| info.config.num_replicas > 1 || servers.len() > 2;
        let has_all =
            |server: &String| streams.iter().filter(replicated).all(|info| is_current(info, server));
        Ok(servers.iter().filter(|server| !has_all(server)).cloned().collect())
    }

    /// Changes the number of replicas of all streams. Returns the names of those that changed.
    ///
    /// # Errors
    /// When the broker refuses, for example because it has fewer servers. The other streams are changed nevertheless.
    pub async fn replicate(&self, replicas: usize) -> Result<Vec<String>, ClusterError> {
        let context = jetstream::new(self.client().clone());
        let (mut changed, mut refused) = (Vec::new(), None);
        for info in streams(self.client()).await? {
            if info.config.num_replicas == replicas {
                continue;
            }
            let config = Config { num_replicas: replicas, ..info.config };
            match context.update_stream(&config).await {
                Ok(_) => changed.push(config.name),
                Err(error) => refused = Some(ClusterError::Refused(format!("{}: {error}", config.name))),
            }
        }
        refused.map_or(Ok(changed), Err)
    }

    /// Restarts the replicated mirrors that receive nothing although their source responds, and returns their names. NATS
    /// 2.15 stops a mirror for good if a message arrives while it gets more replicas. Only a new leader starts it again.
    ///
    /// # Errors
    /// When the broker does not respond.
    pub async fn restart_stalled_mirrors(&self) -> Result<Vec<String>, ClusterError> {
        let context = jetstream::new(self.client().clone());
        let mut restarted = Vec::new();
        for Info { config, mirror, .. } in streams(self.client()).await? {
            let Some(source) = config.mirror.as_ref().and_then(RemoteStream::from_mirror) else { continue };
            let is_silent = mirror.and_then(|mirror| mirror.active).is_none_or(|since| since > STALLED_AFTER);
            if is_silent && config.num_replicas > 1 && source.info(self.client()).await.is_ok() {
                let request =
                    context.request(format!("STREAM.LEADER.STEPDOWN.{}", config.name), &json!({})).await;
                let response: Value = request.map_err(|error| ClusterError::Refused(error.to_string()))?;
                restarted
                    .extend((response.get("success") == Some(&Value::Bool(true))).then_some(config.name));
            }
        }
        Ok(restarted)
    }
}

/// Returns true if a server has all data of a stream.
fn is_current(info: &Info, server: &str) -> bool {
    info.cluster.as_ref().is_some_and(|cluster| {
        let is_leader = cluster.leader.as_deref() == Some(server);
        is_leader || cluster.replicas.iter().any(|peer| peer.name == server && peer.current)
    })
}
