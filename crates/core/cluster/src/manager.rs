//! Changes the machines of a cluster step by step. Every machine runs a manager, and the one whose log server leads the
//! metadata group acts. All changes can be interrupted and continue afterwards.

use std::time::Duration;

use alphorn_log::jetstream::{Cluster, ClusterError, Connection, Description, Servers, Settings};

use crate::machines::{MACHINES, Machine, Machines, Stage, Step};

/// The name of the shared value with the machines.
const KEY: &str = "machines";

/// How long reads wait for the elections after the loss of a machine. Each stream has its own, of up to 9 seconds, which
/// is repeated after a tie.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(20);
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// Access to the machines of a cluster.
pub struct Manager {
    cluster: Cluster,
    servers: Servers,
}

impl Manager {
    /// Connects to the log servers, as a node and as their operator.
    ///
    /// # Errors
    /// When no log server responds.
    pub async fn connect(settings: Settings, operator: &Connection) -> Result<Self, ClusterError> {
        let servers = Servers::connect(operator).await?;
        Ok(Self { cluster: Cluster::connect(settings).await?, servers })
    }

    /// The connection to the log.
    #[must_use]
    pub const fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    /// Returns the state of the log. A replica is current only if its server also has all other data, such as files.
    ///
    /// # Errors
    /// When the log servers do not respond.
    pub async fn describe(&self, machines: &Machines) -> Result<Option<Description>, ClusterError> {
        let Some(mut log) = self.cluster.describe().await? else { return Ok(None) };
        let servers = machines.log_servers_except(None);
        let behind = self.cluster.servers_behind(&servers).await.unwrap_or_else(|_| servers.clone());
        for replica in &mut log.replicas {
            replica.is_current &= !behind.contains(&replica.name);
        }
        for machine in machines.list.iter().filter(|_| log.first > 1) {
            if self.cluster.position_of(machine.node).await.is_none_or(|last| last + 1 < log.first) {
                log.incomplete_nodes.push(machine.node);
            }
        }
        Ok(Some(log))
    }

    /// Returns true if the log servers have elected a leader.
    pub async fn has_leader(&self) -> bool {
        self.servers.meta_group().await.is_ok()
    }

    /// Returns the machines with their revision; `None` if the cluster has no log yet.
    ///
    /// # Errors
    /// When the log servers do not respond.
    pub async fn machines(&self) -> Result<Option<(Machines, u64)>, ClusterError> {
        let Some((text, revision)) = self.cluster.shared_values().get(KEY).await? else { return Ok(None) };
        let machines = serde_json::from_str(&text);
        let machines =
            machines.map_err(|error| ClusterError::Refused(format!("list of machines: {error}")))?;
        Ok(Some((machines, revision)))
    }

    /// Replaces the machines of this revision. Returns false if somebody else has changed them.
    ///
    /// # Errors
    /// When the log servers do not respond.
    pub async fn replace(&self, machines: &Machines, revision: u64) -> Result<bool, ClusterError> {
        let text =
            serde_json::to_string(machines).map_err(|error| ClusterError::Refused(error.to_string()))?;
        Ok(self.cluster.shared_values().replace(KEY, &text, revision).await?.is_some())
    }

    /// Returns the log servers that lack data. `except` is a machine that is being replaced.
    ///
    /// # Errors
    /// When the log servers do not respond.
    pub async fn servers_behind(
        &self,
        machines: &Machines,
        except: Option<u32>,
    ) -> Result<Vec<String>, ClusterError> {
        // A new server receives its replicas when the old one is removed.
        let is_changing = |machine: &&Machine| {
            machine.replaces.is_some() || machines.list.iter().any(|one| one.replaces == Some(machine.node))
        };
        let changing = machines.list.iter().filter(is_changing);
        let changing: Vec<_> = changing.map(|machine| machine.log_server.as_str()).collect();
        let mut servers = machines.log_servers_except(except);
        servers.retain(|server| !changing.contains(&server.as_str()));
        self.cluster.servers_behind(&servers).await
    }

    /// Waits for a limited time until all streams have a leader, and all log servers have all data. `except` is a machine
    /// that is being replaced. The caller has to check the result, with [`Self::servers_behind`].
    pub async fn wait_for_replicas(&self, except: Option<u32>) {
        let wait = async {
            loop {
                if let Ok(Some((machines, _))) = self.machines().await
                    && self.servers_behind(&machines, except).await.is_ok_and(|behind| behind.is_empty())
                {
                    return;
                }
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
        };
        let _elapsed = tokio::time::timeout(ELECTION_TIMEOUT, wait).await;
    }

    /// Does the next step, if there is one and the log server `own` leads the others. Returns true if it changed
    /// something.
    ///
    /// # Errors
    /// When the log servers do not respond or refuse. The step is repeated later.
    pub async fn advance(&self, own: &str) -> Result<bool, ClusterError> {
        let group = self.servers.meta_group().await?;
        if group.leader != own {
            return Ok(false);
        }
        let Some((mut machines, revision)) = self.machines().await? else { return Ok(false) };
        let Some(step) = machines.next_step(&group) else { return Ok(false) };
        match step {
            Step::Start(node) => {
                let replaced = machines.get(node).and_then(|machine| machine.replaces);
                if self.is_behind(&machines, replaced).await? {
                    return Ok(false);
                }
                tracing::info!(node, "the log server of another machine can start");
                machines.set_stage(node, Stage::Joining);
            }
            Step::Admit(node) => {
                tracing::info!(node, "the log server of another machine has joined");
                machines.set_stage(node, Stage::Member);
            }
            Step::Remove(old) => {
                if self.is_behind(&machines, Some(old.node)).await? {
                    return Ok(false);
                }
                self.servers.remove(&old.log_server).await?;
                tracing::info!(
                    node = old.node,
                    log_server = old.log_server,
                    "removed a machine that was replaced"
                );
                machines.remove(old.node);
            }
            Step::Replicate => {
                let streams = self.cluster.replicate(MACHINES).await?;
                for stream in &streams {
                    tracing::info!(stream, "the stream is being copied to all machines");
                }
                if streams.is_empty() {
                    for stream in self.cluster.restart_stalled_mirrors().await? {
                        tracing::warn!(
                            stream,
                            "restarted a mirror that received nothing from the active site"
                        );
                    }
                }
                return Ok(!streams.is_empty());
            }
        }
        self.replace(&machines, revision).await
    }

    async fn is_behind(&self, machines: &Machines, except: Option<u32>) -> Result<bool, ClusterError> {
        let behind = self.servers_behind(machines, except).await?;
        if !behind.is_empty() {
            tracing::info!(?behind, "waiting until all replicas of the log are complete");
        }
        Ok(!behind.is_empty())
    }
}
