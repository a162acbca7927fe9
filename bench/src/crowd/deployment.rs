//! The server or cluster of a crowd, and what it uses across restarts.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use alphorn_tests::Server;
use alphorn_tests::fake_clock::FakeClock;
use alphorn_tests::nodes::{Nodes, STREAM};
use alphorn_tests::sms::SmsGateway;
use anyhow::{Context as _, Result, ensure};

use crate::{TargetArgs, process};

/// The defaults that servers under test replace: the first from the start, and the others once the organisation exists.
/// Loopback must not count as a proxy, which has no limit of connections.
const DEFAULT_HASHES: &str = "passwords = { memory_kib = 19456, iterations = 2 }";
const DEFAULT_LIMITS: &str = "limits.rate_limits = true\nregistration.mode = 'token'\ntrusted_proxies = []";

/// A newcomer's number must be older than a week.
const NUMBER_AGE_S: i64 = 8 * 86_400;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Layout {
    Single,
    /// A single server with an SMS gateway, whose clock is behind until [`Deployment::return_to_the_present`].
    SingleWithNewcomers,
    Cluster,
}

enum Machines {
    One(Box<Server>),
    Cluster(Box<Nodes>),
}

pub(super) struct Deployment {
    machines: Machines,
    /// Present if some people are newcomers.
    pub(super) gateway: Option<Rc<SmsGateway>>,
    past: Option<FakeClock>,
    /// The processor time of each process when it was last sampled, log servers included.
    cpu_times: HashMap<u32, Duration>,
    /// The most resident memory that one node has had.
    pub(super) peak_memory_mb: f64,
}

impl Deployment {
    pub(super) async fn start(target: &TargetArgs, layout: Layout) -> Result<Self> {
        ensure!(
            target.attach.is_none() && target.store.is_none(),
            "this measurement starts an empty server of its own: leave out --attach and --store"
        );
        let binary =
            target.bin.clone().map_or_else(alphorn_tests::binary::alphorn, Ok).map_err(anyhow::Error::msg)?;
        let config = target.config.as_deref().unwrap_or_default();

        let mut gateway = None;
        let mut past = None;
        let machines = if layout == Layout::Cluster {
            let builder = Nodes::builder().binary(&binary).config(DEFAULT_HASHES).config(config);
            Machines::Cluster(Box::new(builder.try_start().await?))
        } else {
            let mut builder = Server::builder().binary(&binary).config(DEFAULT_HASHES).config(config);
            if layout == Layout::SingleWithNewcomers {
                let clock = past.insert(FakeClock::find().context("newcomers need libfaketime")?);
                clock.set(-NUMBER_AGE_S)?;
                for (name, value) in clock.environment() {
                    builder = builder.env(name, &value);
                }
                gateway = Some(Rc::new(SmsGateway::start().await?));
            }
            Machines::One(Box::new(builder.try_start().await?))
        };
        Ok(Self { machines, gateway, past, cpu_times: HashMap::new(), peak_memory_mb: 0.0 })
    }

    /// Starts again with the right time and with the gateway, if there are newcomers.
    pub(super) async fn return_to_the_present(&mut self) -> Result<()> {
        let (Machines::One(server), Some(gateway)) = (&mut self.machines, &self.gateway) else {
            return Ok(());
        };
        server.try_stop().await?;
        server.clear_environment();
        self.past = None;

        let settings = format!(
            "public_base_url = 'http://{}'\n[alerts]\nsms_prefixes = ['+4179']\n{}",
            server.address(),
            gateway.config("phones")
        );
        server.configure(settings.parse()?);
        server.start_again().await;
        Ok(())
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
