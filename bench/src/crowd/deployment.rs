//! The server or cluster of a crowd, and what it uses across restarts.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::time::Duration;

use alphorn_tests::Server;
use alphorn_tests::nodes::{Nodes, STREAM};
use anyhow::{Result, ensure};

use crate::{TargetArgs, process};

/// The defaults that servers under test replace: the first from the start, and the others once the organisation exists.
/// Loopback must not count as a proxy, which has no limit of connections.
const DEFAULT_HASHES: &str = "passwords = { memory_kib = 19456, iterations = 2 }";
const DEFAULT_LIMITS: &str = "limits.rate_limits = true\nregistration.mode = 'token'\ntrusted_proxies = []";

enum Machines {
    One(Box<Server>),
    Cluster(Box<Nodes>),
}

pub(super) struct Deployment {
    machines: Machines,
    /// The processor time of each process when it was last sampled, log servers included.
    cpu_times: HashMap<u32, Duration>,
    /// The most resident memory that one node has had.
    pub(super) peak_memory_mb: f64,
}

impl Deployment {
    pub(super) async fn start(target: &TargetArgs, is_cluster: bool) -> Result<Self> {
        ensure!(
            target.attach.is_none() && target.store.is_none(),
            "this measurement starts an empty server of its own: leave out --attach and --store"
        );
        let binary =
            target.bin.clone().map_or_else(alphorn_tests::binary::alphorn, Ok).map_err(anyhow::Error::msg)?;
        let config = target.config.as_deref().unwrap_or_default();

        let machines = if is_cluster {
            let builder = Nodes::builder().binary(&binary).config(DEFAULT_HASHES).config(config);
            Machines::Cluster(Box::new(builder.try_start().await?))
        } else {
            let builder = Server::builder().binary(&binary).config(DEFAULT_HASHES).config(config);
            Machines::One(Box::new(builder.try_start().await?))
        };
        Ok(Self { machines, cpu_times: HashMap::new(), peak_memory_mb: 0.0 })
    }

    pub(super) fn servers(&self) -> Vec<&Server> {
        match &self.machines {
            Machines::One(server) => vec![server],
            Machines::Cluster(nodes) => (0..nodes.size()).map(|index| nodes.node(index)).collect(),
        }
    }

    pub(super) fn addresses(&self) -> Vec<SocketAddr> {
        self.servers().into_iter().map(Server::address).collect()
    }

    /// Starts again with the default settings, and with empty caches.
    pub(super) async fn use_defaults(&mut self) -> Result<()> {
        for index in 0..self.servers().len() {
            let server = match &mut self.machines {
                Machines::One(server) => server,
                Machines::Cluster(nodes) => nodes.node_mut(index),
            };
            server.configure(DEFAULT_LIMITS.parse()?);
            server.try_stop().await?;
            server.start_again().await;
        }
        if let Machines::Cluster(nodes) = &mut self.machines {
            nodes.wait_all_ready().await;
        }
        Ok(())
    }

    /// Kills the server and starts it again. A cluster loses the machine that leads its log for good.
    pub(super) async fn fail(&mut self) {
        self.sample();
        match &mut self.machines {
            Machines::One(server) => {
                server.kill();
                server.start_again().await;
            }
            Machines::Cluster(nodes) => {
                let leader = nodes.nats.wait_stream_leader(STREAM).await;
                nodes.kill_machine(leader);
            }
        }
    }

    /// Notes the memory, and returns the processor time so far.
    pub(super) fn sample(&mut self) -> Duration {
        let mut pids: Vec<u32> = self.servers().into_iter().filter_map(Server::pid).collect();
        let memory = pids.iter().filter_map(|pid| Some(process::memory(*pid).ok()?.resident_mb));
        self.peak_memory_mb = memory.fold(self.peak_memory_mb, f64::max);

        if let Machines::Cluster(nodes) = &self.machines {
            pids.extend((0..nodes.nats.size()).filter_map(|index| nodes.nats.pid(index)));
        }
        self.cpu_times.extend(pids.into_iter().filter_map(|pid| Some((pid, process::cpu_time(pid).ok()?))));
        self.cpu_times.values().sum()
    }
}
