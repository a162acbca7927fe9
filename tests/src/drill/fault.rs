//! Injects faults into a cluster and repairs them.

use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::{Duration, Instant};

use rand::RngExt as _;
use rand::rngs::StdRng;

use crate::fake_clock::FakeClock;
use crate::nodes::{Nodes, STREAM};
use crate::small_disk::SmallDisk;

/// Duration of a fault that is tested alone. It is longer than a leader election.
const FAULT_DURATION: Duration = Duration::from_secs(10);
/// Duration of faults in random rounds, in milliseconds.
const RANDOM_DURATION_MS: std::ops::Range<u64> = 200..9_000;
/// Clock error in seconds.
const CLOCK_ERROR_S: i64 = 3_600;
/// Pause between the restarts of a rolling restart.
const ROLL_PAUSE: Duration = Duration::from_secs(1);

/// The available drills.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Drill {
    /// SIGKILL of a node whose NATS server is not the leader.
    NodeKill,
    /// SIGKILL of the NATS server that leads the log's stream.
    LeaderKill,
    /// SIGKILL of a node and its NATS server, which is the leader.
    MachineKill,
    /// SIGSTOP of a node.
    FreezeNode,
    /// SIGSTOP of the leading NATS server.
    FreezeNats,
    /// A node loses the connection to all NATS servers without noticing it.
    CutNode,
    /// SIGKILL of two NATS servers, so that nothing can be written.
    QuorumLoss,
    /// SIGKILL of all nodes and NATS servers.
    PowerLoss,
    /// SIGTERM and restart of one node after the other.
    RollingRestart,
    /// SIGTERM and restart of one NATS server after the other.
    RollingNats,
    /// The disk of one node is full.
    DiskFull,
    /// The leading NATS server is separated from the other two. Nodes can reach all three.
    PartitionOne,
    /// The leading NATS server is separated from one other. The third one can reach both.
    PartitionPair,
    /// The clock of one node is set wrong by an hour, and corrected again.
    ClockJump,
    /// SIGTERM of one node after the other, and restart with another version of the program.
    RollingUpgrade,
    /// The first site is shut down under load, and the second one is promoted.
    SiteChange,
    /// The connection between the sites is interrupted, and everything at the first site is killed. The
    /// second site is promoted, and the first one returns.
    SiteLoss,
    /// A fault selected by the seed in each round.
    Random,
}

impl Drill {
    /// All drills with their names.
    pub const ALL: [(&'static str, Self); 18] = [
        ("node-kill", Self::NodeKill),
        ("leader-kill", Self::LeaderKill),
        ("machine-kill", Self::MachineKill),
        ("freeze-node", Self::FreezeNode),
        ("freeze-nats", Self::FreezeNats),
        ("cut-node", Self::CutNode),
        ("quorum-loss", Self::QuorumLoss),
        ("power-loss", Self::PowerLoss),
        ("rolling-restart", Self::RollingRestart),
        ("rolling-nats", Self::RollingNats),
        ("disk-full", Self::DiskFull),
        ("partition-one", Self::PartitionOne),
        ("partition-pair", Self::PartitionPair),
        ("clock-jump", Self::ClockJump),
        ("rolling-upgrade", Self::RollingUpgrade),
        ("site-change", Self::SiteChange),
        ("site-loss", Self::SiteLoss),
        ("random", Self::Random),
    ];

    /// The faults of random rounds. Some faults are excluded because they need special rights.
    const RANDOM_CHOICES: [Self; 10] = [
        Self::NodeKill,
        Self::LeaderKill,
        Self::MachineKill,
        Self::FreezeNode,
        Self::FreezeNats,
        Self::CutNode,
        Self::QuorumLoss,
        Self::PowerLoss,
        Self::RollingRestart,
        Self::RollingNats,
    ];
}

impl fmt::Display for Drill {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = Self::ALL.iter().find(|(_, drill)| drill == self).map_or("?", |(name, _)| name);
        formatter.pad(name)
    }
}

impl FromStr for Drill {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let found = Self::ALL.iter().find(|(name, _)| *name == text);
        found.map(|(_, drill)| *drill).ok_or_else(|| {
            let names: Vec<&str> = Self::ALL.iter().map(|(name, _)| *name).collect();
            format!("unknown drill `{text}` (available: {})", names.join(", "))
        })
    }
}

/// The fault of a round.
#[derive(Clone, Copy, Debug)]
pub struct Plan {
    /// The fault.
    pub drill: Drill,
    /// Selects a node, if the fault can affect any.
    pub pick: usize,
    /// Selects the leader, if that is optional.
    pub leader: bool,
    /// Duration of the fault.
    pub duration: Duration,
}

impl Plan {
    /// Selects the fault of a round.
    #[must_use]
    pub fn choose(drill: Drill, random: &mut StdRng) -> Self {
        let (choice, pick) = (random.random_range(0..Drill::RANDOM_CHOICES.len()), random.random_range(0..3));
        let (leader, duration_ms) = (random.random(), random.random_range(RANDOM_DURATION_MS));
        if drill == Drill::Random {
            let drill = Drill::RANDOM_CHOICES.get(choice).copied().unwrap_or(Drill::NodeKill);
            return Self { drill, pick, leader, duration: Duration::from_millis(duration_ms) };
        }
        Self { drill, pick, leader: true, duration: FAULT_DURATION }
    }
}

impl Plan {
    /// Returns true if the fault lasts for a while. Rolling restarts end by themselves.
    #[must_use]
    pub fn has_duration(self) -> bool {
        !matches!(self.drill, Drill::RollingRestart | Drill::RollingNats | Drill::RollingUpgrade)
    }
}

/// Resources for drills that are not available on every machine.
#[derive(Debug, Default)]
pub struct Resources {
    /// The disk of node 0.
    pub disk: Option<SmallDisk>,
    /// The clock of node 0.
    pub clock: Option<FakeClock>,
    /// The executable for upgraded nodes.
    pub upgrade: Option<PathBuf>,
}

/// An injected fault.
#[derive(Clone, Debug)]
pub struct InjectedFault {
    /// Description.
    pub description: String,
    /// When it was injected.
    pub at: Instant,
    /// Nodes that do not respond because of the fault.
    pub down: Vec<usize>,
}

/// Injects a fault.
pub async fn inject(nodes: &mut Nodes, plan: Plan, resources: &Resources) -> InjectedFault {
    let leader = nodes.nats.wait_stream_leader(STREAM).await;
    let size = nodes.size();
    // One of the two other servers.
    let other = (leader + 1 + plan.pick % 2) % size;
    let at = Instant::now();
    let (description, down) = match plan.drill {
        Drill::NodeKill => {
            nodes.kill(other);
            (format!("killed node {other}"), vec![other])
        }
        Drill::LeaderKill => {
            nodes.nats.kill(leader);
            (format!("killed nats-{leader}, the leader"), Vec::new())
        }
        Drill::MachineKill => {
            let machine = if plan.leader { leader } else { other };
            nodes.kill_machine(machine);
            (format!("killed node {machine} and nats-{machine} (leader: nats-{leader})"), vec![machine])
        }
        Drill::FreezeNode => {
            nodes.node(plan.pick).pause();
            (format!("paused node {} (leader: nats-{leader})", plan.pick), vec![plan.pick])
        }
        Drill::FreezeNats => {
            let paused = if plan.leader { leader } else { other };
            nodes.nats.pause(paused);
            (format!("paused nats-{paused} (leader: nats-{leader})"), Vec::new())
        }
        Drill::CutNode => {
            nodes.block(plan.pick);
            (format!("disconnected node {} (leader: nats-{leader})", plan.pick), Vec::new())
        }
        Drill::QuorumLoss => {
            let second = if plan.leader { leader } else { (other + 1) % size };
            let first = if second == other { leader } else { other };
            nodes.nats.kill(first);
            nodes.nats.kill(second);
            (format!("killed nats-{first} and nats-{second} (leader: nats-{leader})"), Vec::new())
        }
        Drill::PowerLoss => {
            nodes.nats.kill_all();
            (0..size).for_each(|index| nodes.kill(index));
            ("killed all nodes and NATS servers".to_owned(), (0..size).collect())
        }
        Drill::PartitionOne => {
            let others = [(leader + 1) % size, (leader + 2) % size];
            (separate(nodes, leader, &others), Vec::new())
        }
        Drill::PartitionPair => (separate(nodes, leader, &[other]), Vec::new()),
        Drill::ClockJump => {
            (set_clock(resources, if plan.pick == 0 { -CLOCK_ERROR_S } else { CLOCK_ERROR_S }), Vec::new())
        }
        Drill::RollingUpgrade => ("upgraded one node after the other".to_owned(), (0..size).collect()),
        Drill::RollingRestart => ("restarted one node after the other".to_owned(), (0..size).collect()),
        Drill::RollingNats => ("restarted one NATS server after the other".to_owned(), Vec::new()),
        Drill::DiskFull => match resources.disk.as_ref().map(SmallDisk::fill) {
            Some(Ok(())) => ("filled the disk of node 0".to_owned(), Vec::new()),
            _ => ("could not fill a disk".to_owned(), Vec::new()),
        },
        // Other functions run the site drills, and a random drill has already selected its fault.
        Drill::SiteChange | Drill::SiteLoss | Drill::Random => ("no fault".to_owned(), Vec::new()),
    };
    InjectedFault { description, at, down }
}

/// Blocks the connections between one NATS server and others.
fn separate(nodes: &Nodes, one: usize, others: &[usize]) -> String {
    let Some(network) = nodes.nats.network() else { return "could not separate NATS servers".to_owned() };
    others.iter().for_each(|other| network.block(one, *other));
    format!("separated nats-{one}, the leader, from {others:?}")
}

fn set_clock(resources: &Resources, seconds: i64) -> String {
    match resources.clock.as_ref().map(|clock| clock.set(seconds)) {
        Some(Ok(())) => format!("set the clock of node 0 wrong by {seconds:+} s"),
        _ => "could not set a clock".to_owned(),
    }
}

/// Repairs a fault, and waits until all nodes are ready.
pub async fn repair(nodes: &mut Nodes, plan: Plan, injected: &InjectedFault, resources: &Resources) {
    let size = nodes.size();
    if let Some(Err(error)) = resources.disk.as_ref().map(SmallDisk::free) {
        eprintln!("could not free the disk: {error}");
    }
    match plan.drill {
        Drill::RollingRestart => {
            for index in 0..size {
                nodes.stop(index).await;
                nodes.restart(index).await;
                tokio::time::sleep(ROLL_PAUSE).await;
            }
        }
        Drill::RollingUpgrade => {
            for index in 0..size {
                nodes.stop(index).await;
                if let Some(binary) = &resources.upgrade {
                    nodes.node_mut(index).set_binary(binary);
                }
                nodes.restart(index).await;
                tokio::time::sleep(ROLL_PAUSE).await;
            }
        }
        Drill::PartitionOne | Drill::PartitionPair => {
            if let Some(network) = nodes.nats.network() {
                network.unblock();
            }
        }
        Drill::ClockJump => drop(set_clock(resources, 0)),
        Drill::RollingNats => {
            for index in 0..size {
                nodes.nats.terminate(index).await;
                nodes.nats.restart(index).await;
                tokio::time::sleep(ROLL_PAUSE).await;
            }
        }
        Drill::FreezeNode => injected.down.iter().for_each(|index| nodes.node(*index).resume()),
        Drill::CutNode => nodes.unblock(plan.pick),
        Drill::FreezeNats => {
            for index in 0..size {
                nodes.nats.resume(index);
            }
        }
        _ => {
            for index in 0..size {
                if nodes.nats.pid(index).is_none() {
                    nodes.nats.spawn(index);
                }
                if nodes.node(index).pid().is_none() {
                    nodes.spawn(index);
                }
            }
        }
    }
    nodes.wait_all_ready().await;
}
