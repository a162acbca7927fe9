//! Starts a cluster with its clients, and runs the rounds: load, a fault, its repair, and the history check.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use http::Method;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::json;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::fault::{self, Drill, InjectedFault, Plan, Resources};
use super::history_check::{self, Findings};
use super::measurements::{Measurements, longest_delay};
use super::observer::Observer;
use super::probe;
use super::report::{Round, Summary};
use super::request_log::{ClientId, RequestLog};
use super::settings::Settings;
use super::sites;
use super::task::finish;
use super::writer::Writer;
use crate::binary;
use crate::fake_clock::FakeClock;
use crate::http::segment;
use crate::kill::history::Ack;
use crate::kill::reader::{Reader, SyncMode, SyncPosition};
use crate::nats::Cluster;
use crate::network::Network;
use crate::nodes::{NodeSelector, Nodes, NodesBuilder, Readiness};
use crate::small_disk::SmallDisk;
use crate::user::{User, new_transaction_id, room_path};

const ROOMS: usize = 4;
const WRITERS: usize = 6;
const OBSERVERS: usize = 4;
/// Timeline limit of the observers.
const TIMELINE_LIMIT: u32 = 50;
/// Size of the small disk in megabytes.
const DISK_MB: u32 = 96;
/// Number of machines in the simulated network, one for each NATS server.
const MACHINES: u8 = 3;
/// Duration of load before the fault and after its repair.
const STEADY_DURATION: Duration = Duration::from_millis(1_000);
/// Time after which a cluster without a quorum must refuse writes.
const REFUSED_AFTER: Duration = Duration::from_secs(4);
/// Response timeout for a refused write.
const REFUSAL_TIMEOUT: Duration = Duration::from_secs(20);
/// Number of reported log lines for each node.
const REPORTED_MAX: usize = 5;
/// The run stops after this number of failed rounds.
const FAILED_MAX: u32 = 5;

/// Runs all rounds.
pub async fn run(settings: &Settings) -> Summary {
    if matches!(settings.drill, Drill::SiteChange | Drill::SiteLoss) {
        return sites::run(settings).await;
    }
    let mut summary = Summary { seed: settings.seed, ..Summary::default() };
    let mut random = StdRng::seed_from_u64(settings.seed);
    let started = Instant::now();
    let mut cluster: Option<LoadedCluster> = None;
    for number in 1..=settings.rounds {
        if started.elapsed() > settings.time_max || summary.failed >= FAILED_MAX {
            summary.failed += settings.rounds - number + 1;
            summary.faults.push(format!("rounds {number} to {} were not run", settings.rounds));
            break;
        }
        let plan = Plan::choose(settings.drill, &mut random);
        let mut current = match cluster.take() {
            Some(cluster) => cluster,
            None => match LoadedCluster::start(settings, &mut random).await {
                Ok(cluster) => {
                    summary.clusters += 1;
                    cluster
                }
                Err(fault) => {
                    summary.failed += 1;
                    summary.faults.push(format!("round {number}: {fault}"));
                    continue;
                }
            },
        };
        let mut round = current.round(plan).await;
        let last = number.is_multiple_of(settings.rounds_per_cluster) || number == settings.rounds;
        if last && round.findings.faults.is_empty() {
            round.findings.faults.extend(current.finish(&mut summary).await);
        }
        let failed = !round.findings.faults.is_empty();
        if failed {
            let folders = current.nodes.keep();
            round.findings.faults.push(format!("all data is kept in {folders:?}"));
        }
        eprintln!("seed {} round {number}: {}: {round}", settings.seed, plan.drill);
        let faults = round.findings.faults.iter().map(|fault| format!("round {number}: {fault}"));
        summary.faults.extend(faults);
        if failed {
            summary.failed += 1;
        } else {
            summary.passed += 1;
        }
        summary.rounds.entry(plan.drill).or_default().push(round);
        cluster = (!last && !failed).then_some(current);
    }
    summary
}

/// Provides resources that a drill needs and that are not available on every machine.
fn add_resources(
    settings: &Settings,
    mut builder: NodesBuilder,
) -> Result<(NodesBuilder, Resources), String> {
    let mut resources = Resources::default();
    match settings.drill {
        Drill::DiskFull => {
            let disk = SmallDisk::mount(DISK_MB);
            let disk = disk.ok_or("a small disk needs the right to mount a file system (root)")?;
            builder = builder.home(0, &disk.path().join("home"));
            resources.disk = Some(disk);
        }
        Drill::PartitionOne | Drill::PartitionPair => {
            let network =
                Network::create(MACHINES).ok_or("network namespaces need root, and the program `ip`")?;
            builder = builder.nats(Cluster::builder().network(network));
        }
        Drill::ClockJump => {
            let clock =
                FakeClock::find().ok_or("a wrong clock needs libfaketime (`apt install libfaketime`)")?;
            builder = builder.env(0, &clock.environment());
            resources.clock = Some(clock);
        }
        Drill::RollingUpgrade => {
            settings
                .upgrade_from
                .as_ref()
                .ok_or("an upgrade needs the executable of the earlier version (--from)")?;
            let binary = settings.binary.clone().map_or_else(binary::alphorn, Ok)?;
            resources.upgrade = Some(binary);
        }
        _ => {}
    }
    Ok((builder, resources))
}

/// A cluster with its clients.
#[derive(Debug)]
struct LoadedCluster {
    nodes: Nodes,
    resources: Resources,
    rooms: Arc<Vec<String>>,
    /// A room for test writes that are not part of the checked history.
    side_room: String,
    owner: User,
    writers: Vec<Writer>,
    observers: Vec<Observer>,
    request_log: RequestLog,
    epoch: Instant,
    readiness: Option<Readiness>,
}

/// The first observer uses sliding sync, all others use `/sync`.
const fn start_position(observer: usize) -> SyncPosition {
    match observer {
        0 => SyncPosition::Sliding { pos: None, device_messages: None },
        _ => SyncPosition::Classic { since: None },
    }
}

/// The running clients.
struct Load {
    stop: watch::Sender<bool>,
    writers: Vec<JoinHandle<Writer>>,
    observers: Vec<JoinHandle<Observer>>,
    probes: Vec<JoinHandle<()>>,
}

impl LoadedCluster {
    async fn start(settings: &Settings, random: &mut StdRng) -> Result<Self, String> {
        let mut builder = Nodes::builder();
        let upgrades = settings.drill == Drill::RollingUpgrade;
        if let Some(binary) = if upgrades { &settings.upgrade_from } else { &settings.binary } {
            builder = builder.binary(binary);
        }
        if matches!(settings.drill, Drill::CutNode | Drill::Random) {
            builder = builder.proxies();
        }
        let (builder, resources) = add_resources(settings, builder)?;
        let nodes = builder.try_start().await.map_err(|error| error.to_string())?;
        let owner = nodes.register("owner").await;
        let mut users = Vec::new();
        for index in 0..WRITERS + OBSERVERS {
            users.push(nodes.register(&format!("user{index}")).await);
        }
        let mut rooms = Vec::new();
        for _ in 0..=ROOMS {
            let room = owner.create_room(json!({ "preset": "public_chat" })).await;
            for user in &users {
                user.join(&room).await;
            }
            nodes
                .wait_for_all_nodes(&owner, &event_path(&room, &owner.send_text(&room, "ready").await))
                .await;
            rooms.push(room);
        }
        let side_room = rooms.pop().unwrap_or_default();
        let (rooms, request_log, epoch) = (Arc::new(rooms), RequestLog::default(), Instant::now());
        let readiness = settings.load_balancer.then(|| Readiness::new(nodes.size()));
        let followers = users.split_off(WRITERS);
        let writers = users.into_iter().enumerate().map(|(index, user)| {
            let (mut failover_client, seed) = (nodes.failover_client(index), random.random());
            if let Some(readiness) = &readiness {
                failover_client = failover_client.with_load_balancer(readiness.clone());
            }
            Writer::new(user, index, Arc::clone(&rooms), failover_client, request_log.clone(), epoch, seed)
        });
        let writers = writers.collect();
        let mut observers = Vec::new();
        for (index, user) in followers.into_iter().enumerate() {
            let reader = Reader::new(user, SyncMode::Always, start_position(index), &rooms, TIMELINE_LIMIT);
            let mut node_selector = NodeSelector::new(nodes.size(), index);
            if let Some(readiness) = &readiness {
                node_selector = node_selector.with_load_balancer(readiness.clone());
            }
            observers.push(Observer::new(
                reader,
                index,
                nodes.clients(),
                node_selector,
                request_log.clone(),
                random.random(),
            ));
        }
        Ok(Self {
            nodes,
            resources,
            rooms,
            side_room,
            owner,
            writers,
            observers,
            request_log,
            epoch,
            readiness,
        })
    }

    async fn round(&mut self, plan: Plan) -> Round {
        let load = self.start_load();
        tokio::time::sleep(STEADY_DURATION).await;
        let mut findings = Findings::default();
        let injected = fault::inject(&mut self.nodes, plan, &self.resources).await;
        self.wait_during_fault(plan, &injected, &mut findings).await;
        fault::repair(&mut self.nodes, plan, &injected, &self.resources).await;
        let recovered_after = injected.at.elapsed();
        tokio::time::sleep(STEADY_DURATION).await;
        if let Err(fault) = self.stop_load(load).await {
            findings.faults.push(fault);
        }
        let mut measurements = Measurements::new(&self.request_log.take(), injected.at, &injected.down);
        self.check_histories(&mut findings).await;
        let received: Vec<_> = self.observers.iter().map(|observer| &observer.received_at).collect();
        measurements.longest_delay = longest_delay(&self.acknowledgement_times(), &received, injected.at);
        let duration = if plan.has_duration() {
            format!(" for {:.1} s", plan.duration.as_secs_f64())
        } else {
            String::new()
        };
        Round {
            fault: format!("{}{duration}", injected.description),
            recovered_after,
            measurements,
            findings,
        }
    }

    fn start_load(&mut self) -> Load {
        let (stop, stopped) = watch::channel(false);
        let writers =
            self.writers.drain(..).map(|writer| tokio::spawn(writer.work(stopped.clone()))).collect();
        let observers =
            self.observers.drain(..).map(|observer| tokio::spawn(observer.follow(stopped.clone()))).collect();
        let mut probes = Vec::new();
        let history = self.rooms.first().map(|room| room_path(room, "messages?dir=b&limit=5"));
        for node in 0..self.nodes.size() {
            let token = Some(self.owner.access_token.clone());
            let requests = [
                (ClientId::Reader(node), token, history.clone().unwrap_or_default(), None),
                (ClientId::Balancer(node), None, "/ready".to_owned(), self.readiness.clone()),
            ];
            for (client_id, token, path, readiness) in requests {
                let client = self.nodes.client(node);
                probes.push(tokio::spawn(probe::run(
                    client_id,
                    node,
                    client,
                    token,
                    path,
                    readiness,
                    self.request_log.clone(),
                    stopped.clone(),
                )));
            }
        }
        Load { stop, writers, observers, probes }
    }

    /// Waits until the fault has lasted long enough. Without a quorum, all nodes must refuse writes.
    async fn wait_during_fault(&mut self, plan: Plan, injected: &InjectedFault, findings: &mut Findings) {
        if !plan.has_duration() {
            return;
        }
        if plan.drill == Drill::QuorumLoss && plan.duration > REFUSED_AFTER {
            tokio::time::sleep(REFUSED_AFTER).await;
            for node in 0..self.nodes.size() {
                findings.faults.extend(self.check_write_refused(node).await.err());
            }
        }
        tokio::time::sleep(plan.duration.saturating_sub(injected.at.elapsed())).await;
    }

    /// Checks that a node refuses a write with status 503 and a `retry-after` header.
    async fn check_write_refused(&self, node: usize) -> Result<(), String> {
        let path = room_path(&self.side_room, &format!("send/m.room.message/{}", new_transaction_id()));
        let body = json!({ "msgtype": "m.text", "body": "without a quorum" });
        let client = self.nodes.client(node).with_response_timeout(REFUSAL_TIMEOUT);
        let answer = client.json(Method::PUT, Some(&self.owner.access_token), &path, &body).await;
        let answer = answer.map_err(|error| format!("a write on node {node} without a quorum: {error}"))?;
        let code = answer.json()["errcode"] == "IO.ALPHORN.WRITES_UNAVAILABLE";
        if answer.status == 503 && code && answer.header("retry-after").is_some() {
            return Ok(());
        }
        Err(format!("a write on node {node} without a quorum: {}", answer.summary()))
    }

    async fn stop_load(&mut self, load: Load) -> Result<(), String> {
        load.stop.send_replace(true);
        for task in load.writers {
            self.writers.push(finish(task).await?);
        }
        for task in load.observers {
            self.observers.push(finish(task).await?);
        }
        for task in load.probes {
            finish(task).await?;
        }
        if let Some(readiness) = &self.readiness {
            (0..self.nodes.size()).for_each(|node| readiness.set(node, true));
        }
        let writers = self.writers.iter_mut().flat_map(|writer| writer.faults.drain(..));
        let observers = self.observers.iter_mut().flat_map(|observer| observer.reader.faults.drain(..));
        let faults: Vec<String> = writers.chain(observers).collect();
        if faults.is_empty() { Ok(()) } else { Err(faults.join("\n  ")) }
    }

    /// Waits until all nodes and observers have all events, and compares the histories.
    async fn check_histories(&mut self, findings: &mut Findings) {
        let rooms = Arc::clone(&self.rooms);
        let Some(last) = self.writers.first_mut() else { return };
        for room in rooms.iter() {
            match last.message(room).await {
                Ok(event) => {
                    self.nodes.wait_for_all_nodes(&self.owner, &event_path(room, &event)).await;
                }
                Err(fault) => findings.faults.push(fault),
            }
        }
        for observer in &mut self.observers {
            observer.catch_up().await;
            findings.faults.append(&mut observer.reader.faults);
        }
        // Discard the requests of this check, which are not part of the round.
        drop(self.request_log.take());
        let users: Vec<User> =
            self.nodes.clients().into_iter().map(|client| self.owner.with_client(client)).collect();
        for room in rooms.iter() {
            let acks = self.writers.iter().filter_map(|writer| writer.acks.get(room)).flatten();
            let acks: Vec<Ack> = acks.cloned().collect();
            history_check::check_room(room, &acks, &users, &self.observers, findings).await;
        }
    }

    fn acknowledgement_times(&self) -> BTreeMap<String, Instant> {
        let acks = self.writers.iter().flat_map(|writer| writer.acks.values().flatten());
        acks.map(|ack| (ack.id.clone(), self.epoch + Duration::from_micros(ack.acknowledged_at))).collect()
    }

    /// Stops all nodes, and checks their stores and logs.
    async fn finish(&mut self, summary: &mut Summary) -> Vec<String> {
        let mut faults = Vec::new();
        for node in 0..self.nodes.size() {
            let stopped = self.nodes.node_mut(node).try_stop().await;
            faults.extend(stopped.err().map(|error| format!("node {node}: {error}")));
            summary.store_checks += 1;
            faults.extend(self.nodes.check_store(node).err());
            let errors = self.nodes.node(node).log_errors();
            faults.extend(
                errors.into_iter().take(REPORTED_MAX).map(|line| format!("node {node} logged: {line}")),
            );
        }
        faults
    }
}

fn event_path(room: &str, event: &str) -> String {
    room_path(room, &format!("event/{}", segment(event)))
}
