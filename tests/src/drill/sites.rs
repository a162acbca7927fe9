//! Drills with two sites: three nodes at the first, and two at the second, which mirrors the log. The first
//! site is shut down or killed under load.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::fault::Drill;
use super::history_check::{self, Findings};
use super::measurements::Measurements;
use super::observer::Observer;
use super::report::{Round, Summary};
use super::request_log::RequestLog;
use super::settings::Settings;
use super::task::finish;
use super::writer::Writer;
use crate::http::{Client, segment};
use crate::kill::history::{Ack, ReadEvent};
use crate::kill::reader::{Reader, SyncMode, SyncPosition};
use crate::nats::ClusterBuilder;
use crate::nodes::{FailoverClient, NodeSelector, Nodes};
use crate::server::Server;
use crate::tcp_proxy::TcpProxy;
use crate::user::{User, new_transaction_id, room_path};

const ROOMS: usize = 3;
const WRITERS: usize = 4;
const OBSERVERS: usize = 3;
const TIMELINE_LIMIT: u32 = 50;
/// Nodes of the first site. Those of the second are numbered after them.
const FIRST_NODES: usize = 3;
const SECOND_NODES: usize = 2;
/// Duration of load before and after the change.
const STEADY_DURATION: Duration = Duration::from_millis(2_000);
/// Longest time from interrupting the connection until the first site is killed, in milliseconds.
const BLOCKED_MS_MAX: u64 = 1_500;
/// Time in which the first site must notice that it was replaced after it returns.
const FENCED_TIMEOUT: Duration = Duration::from_secs(60);
const FILE: &str = "uploaded at the first site";
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Runs all rounds, each with new sites.
pub async fn run(settings: &Settings) -> Summary {
    let mut summary = Summary { seed: settings.seed, ..Summary::default() };
    let mut random = StdRng::seed_from_u64(settings.seed);
    for number in 1..=settings.rounds {
        let outcome = match Sites::start(settings).await {
            Ok(mut sites) => {
                summary.clusters += 1;
                let outcome = sites.round(settings.drill, &mut random).await;
                if outcome.as_ref().map_or(true, |round| !round.findings.faults.is_empty()) {
                    let folders = [sites.first.keep(), sites.second.keep()].concat();
                    summary.faults.push(format!("round {number}: all data is kept in {folders:?}"));
                }
                outcome
            }
            Err(fault) => Err(fault),
        };
        match outcome {
            Ok(round) => {
                eprintln!("seed {} round {number}: {}: {round}", settings.seed, settings.drill);
                if round.findings.faults.is_empty() {
                    summary.passed += 1;
                } else {
                    summary.failed += 1;
                }
                summary
                    .faults
                    .extend(round.findings.faults.iter().map(|fault| format!("round {number}: {fault}")));
                summary.rounds.entry(settings.drill).or_default().push(round);
            }
            Err(fault) => {
                summary.failed += 1;
                summary.faults.push(format!("round {number}: {fault}"));
            }
        }
    }
    summary
}

struct Sites {
    first: Nodes,
    second: Nodes,
    link: TcpProxy,
    owner: User,
    rooms: Arc<Vec<String>>,
    writers: Vec<Writer>,
    observers: Vec<Observer>,
    request_log: RequestLog,
    epoch: Instant,
    /// The `mxc:` URI of a file that was uploaded at the first site.
    file: String,
}

struct Load {
    stop: watch::Sender<bool>,
    writers: Vec<JoinHandle<Writer>>,
    observers: Vec<JoinHandle<Observer>>,
}

impl Sites {
    async fn start(settings: &Settings) -> Result<Self, String> {
        let to_message = |error: crate::nodes::NodesError| error.to_string();
        let mut builder = Nodes::builder();
        if let Some(binary) = &settings.binary {
            builder = builder.binary(binary);
        }
        let nats = ClusterBuilder::default();
        let first = builder
            .clone()
            .nats(nats.clone().domain("first"))
            .nodes(FIRST_NODES)
            .try_start()
            .await
            .map_err(to_message)?;
        let link = TcpProxy::start(first.nats.leaf_address(0)).map_err(|error| error.to_string())?;
        let nats = nats.servers(1).name("second").domain("second").leaf_of(link.address());
        let second = builder.nats(nats).nodes(SECOND_NODES).mirrors("second", "first", FIRST_NODES);
        let second = second.try_start().await.map_err(to_message)?;
        let owner = first.register("owner").await;
        let mut sites = Self {
            first,
            second,
            link,
            owner,
            rooms: Arc::default(),
            writers: Vec::new(),
            observers: Vec::new(),
            request_log: RequestLog::default(),
            epoch: Instant::now(),
            file: String::new(),
        };
        sites.create_clients().await;
        Ok(sites)
    }

    fn clients(&self) -> Vec<Client> {
        [self.first.clients(), self.second.clients()].concat()
    }

    /// Creates rooms and clients, and waits until the second site has all of them.
    async fn create_clients(&mut self) {
        self.file = self.owner.upload("text/plain", FILE).await;
        let mut users = Vec::new();
        for index in 0..WRITERS + OBSERVERS {
            users.push(self.first.register(&format!("user{index}")).await);
        }
        let mut rooms = Vec::new();
        for _ in 0..ROOMS {
            let room = self.owner.create_room(json!({ "preset": "public_chat" })).await;
            for user in &users {
                user.join(&room).await;
            }
            let event = self.owner.send_text(&room, "ready").await;
            let path = event_path(&room, &event);
            self.first.wait_for_all_nodes(&self.owner, &path).await;
            self.second.wait_for_all_nodes(&self.owner, &path).await;
            rooms.push(room);
        }
        self.rooms = Arc::new(rooms);
        let followers = users.split_off(WRITERS);
        for (index, user) in users.into_iter().enumerate() {
            let failover_client = FailoverClient::new(self.clients(), index);
            let seed = u64::try_from(index).unwrap_or_default();
            let (rooms, request_log) = (Arc::clone(&self.rooms), self.request_log.clone());
            self.writers.push(Writer::new(
                user,
                index,
                rooms,
                failover_client,
                request_log,
                self.epoch,
                seed,
            ));
        }
        for (index, user) in followers.into_iter().enumerate() {
            let reader = Reader::new(
                user,
                SyncMode::Always,
                SyncPosition::Classic { since: None },
                &self.rooms,
                TIMELINE_LIMIT,
            );
            let node_selector = NodeSelector::new(FIRST_NODES + SECOND_NODES, index);
            let seed = u64::try_from(index).unwrap_or_default();
            self.observers.push(Observer::new(
                reader,
                index,
                self.clients(),
                node_selector,
                self.request_log.clone(),
                seed,
            ));
        }
    }

    async fn round(&mut self, drill: Drill, random: &mut StdRng) -> Result<Round, String> {
        let load = self.start_load();
        tokio::time::sleep(STEADY_DURATION).await;
        let (at, fault, promoted) = match drill {
            Drill::SiteLoss => self.fail_over(random).await?,
            _ => self.change_site().await?,
        };
        let recovered_after = at.elapsed();
        tokio::time::sleep(STEADY_DURATION).await;
        self.stop_load(load).await?;
        let measurements = Measurements::new(&self.request_log.take(), at, &[]);
        let mut findings = Findings::default();
        let lost = match drill {
            Drill::SiteLoss => self.restart_first_site(&promoted).await?,
            _ => BTreeSet::new(),
        };
        self.check_histories(&lost, &mut findings).await;
        self.check_files().await?;
        if findings.faults.is_empty() {
            self.return_to_first_site().await?;
        }
        let fault = match drill {
            Drill::SiteLoss => format!("{fault}; {} messages were lost, all of them listed", lost.len()),
            _ => "planned change to the other site".to_owned(),
        };
        Ok(Round { fault, recovered_after, measurements, findings })
    }

    /// Performs a planned change, which must not lose any data.
    async fn change_site(&mut self) -> Result<(Instant, String, Value), String> {
        let at = Instant::now();
        let promoted = self.command(&["cluster", "promote"]).await?;
        if promoted["planned"] != true {
            return Err(format!("a planned change is reported as {promoted}"));
        }
        Ok((at, String::new(), promoted))
    }

    /// Interrupts the connection, kills everything at the first site, and promotes the second one.
    async fn fail_over(&mut self, random: &mut StdRng) -> Result<(Instant, String, Value), String> {
        self.link.block();
        let delay = Duration::from_millis(random.random_range(0..=BLOCKED_MS_MAX));
        tokio::time::sleep(delay).await;
        let at = Instant::now();
        self.first.nats.kill_all();
        (0..FIRST_NODES).for_each(|node| self.first.kill(node));
        // Without confirmation that the other site is down, the promotion must be refused.
        let refused = self.second.node(0).run_async(&["cluster", "promote", "--json"]).await;
        if refused.status.success() {
            return Err("a site was promoted without confirmation that the other one is down".to_owned());
        }
        let promoted = self.command(&["cluster", "promote", "--other-site-is-gone"]).await?;
        let fault = format!("interrupted the connection, and killed the first site {delay:?} later");
        Ok((at, fault, promoted))
    }

    /// Checks that the second site, whose nodes never had the file, can serve it, and that it accepts
    /// uploads.
    async fn check_files(&self) -> Result<(), String> {
        let at = |node: usize| self.owner.with_client(self.second.client(node));
        let new = at(0).upload("text/plain", "uploaded at the second site").await;
        for (uri, content) in [(self.file.as_str(), FILE), (new.as_str(), "uploaded at the second site")] {
            let path = format!("/_matrix/client/v1/media/download/{}", uri.trim_start_matches("mxc://"));
            let client = self.second.client(1);
            let response = client.get(Some(&self.owner.access_token), &path).await;
            let response = response.map_err(|error| format!("{path}: {error}"))?;
            if response.status != 200 || response.bytes != content.as_bytes() {
                return Err(format!("{path}: {}", response.summary()));
            }
        }
        Ok(())
    }

    /// The first site becomes a standby of the second one, and is promoted again.
    async fn return_to_first_site(&mut self) -> Result<(), String> {
        for node in 0..FIRST_NODES {
            self.first.kill(node);
            let folder = self.first.node(node).data_dir();
            std::fs::remove_dir_all(&folder).map_err(|error| format!("{}: {error}", folder.display()))?;
        }
        let arguments = ["cluster", "standby", "--of", "second", "--domain", "second", "--discard-ended-log"];
        command(self.first.node(0), &arguments).await?;
        for node in 0..FIRST_NODES {
            self.first.spawn(node);
            self.first.try_wait_readable(node).await.map_err(|error| error.to_string())?;
        }
        let room = self.rooms.first().cloned().unwrap_or_default();
        let last = self.owner.with_client(self.second.client(0)).send_text(&room, "before the return").await;
        self.first.wait_for_all_nodes(&self.owner, &event_path(&room, &last)).await;
        let promoted = command(self.first.node(0), &["cluster", "promote"]).await?;
        if promoted["epoch"] != 3 || promoted["planned"] != true {
            return Err(format!("the return is reported as {promoted}"));
        }
        for node in 0..FIRST_NODES {
            self.first.try_wait_ready(node).await.map_err(|error| error.to_string())?;
        }
        let after = self.owner.send_text(&room, "after the return").await;
        self.first.wait_for_all_nodes(&self.owner, &event_path(&room, &after)).await;
        Ok(())
    }

    async fn command(&self, arguments: &[&str]) -> Result<Value, String> {
        command(self.second.node(0), arguments).await
    }

    /// Starts the first site again. It must not accept writes any more, and the records that only it has must
    /// be listed. Returns the listed events.
    async fn restart_first_site(&mut self, promoted: &Value) -> Result<BTreeSet<String>, String> {
        for server in 0..self.first.nats.size() {
            self.first.nats.spawn(server);
        }
        self.first.nats.wait_ready().await;
        for node in 0..FIRST_NODES {
            self.first.spawn(node);
        }
        self.link.unblock();
        self.wait_until_fenced().await?;
        let listed = self.command(&["cluster", "lost"]).await?;
        if listed["kept"] != promoted["last"] {
            return Err(format!(
                "promoted at {}, but lost records are listed from {}",
                promoted["last"], listed["kept"]
            ));
        }
        let events = listed["described"].as_array().into_iter().flatten();
        let events = events.flat_map(|record| record["events"].as_array().cloned().unwrap_or_default());
        Ok(events.filter_map(|event| event["id"].as_str().map(str::to_owned)).collect())
    }

    /// Waits until all nodes of the first site refuse writes permanently or do not start.
    async fn wait_until_fenced(&mut self) -> Result<(), String> {
        let deadline = Instant::now() + FENCED_TIMEOUT;
        for node in 0..FIRST_NODES {
            let room = self.rooms.first().cloned().unwrap_or_default();
            loop {
                if self.first.node_mut(node).exit_status().is_some() {
                    break;
                }
                let client = self.first.client(node).with_response_timeout(Duration::from_secs(2));
                let response = client.get(None, "/ready").await;
                if response.as_ref().is_ok_and(|response| response.summary().contains("fenced")) {
                    let path = room_path(&room, &format!("send/m.room.message/{}", new_transaction_id()));
                    let body = json!({ "msgtype": "m.text", "body": "after the promotion" });
                    let token = Some(self.owner.access_token.as_str());
                    let result = client.json(http::Method::PUT, token, &path, &body).await;
                    if result.is_ok_and(|response| response.status == 200) {
                        return Err(format!("node {node} of the previous site accepted a message"));
                    }
                    break;
                }
                if Instant::now() > deadline {
                    let state =
                        response.map_or_else(|error| error.to_string(), |response| response.summary());
                    return Err(format!("node {node} of the previous site is still in state {state}"));
                }
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        }
        Ok(())
    }

    fn start_load(&mut self) -> Load {
        let (stop, stopped) = watch::channel(false);
        let writers = self.writers.drain(..).map(|writer| tokio::spawn(writer.work(stopped.clone())));
        let observers =
            self.observers.drain(..).map(|observer| tokio::spawn(observer.follow(stopped.clone())));
        Load { stop, writers: writers.collect(), observers: observers.collect() }
    }

    async fn stop_load(&mut self, load: Load) -> Result<(), String> {
        load.stop.send_replace(true);
        for task in load.writers {
            self.writers.push(finish(task).await?);
        }
        for task in load.observers {
            self.observers.push(finish(task).await?);
        }
        Ok(())
    }

    /// Compares the histories of all clients with the data at the second site. Events in `lost` are known to
    /// be missing.
    async fn check_histories(&mut self, lost: &BTreeSet<String>, findings: &mut Findings) {
        // A message that is repeated at the second site has another event id there, if the first event was
        // lost.
        let is_listed = |fault: &String| lost.iter().any(|event| fault.contains(event));
        for writer in &mut self.writers {
            findings.faults.extend(writer.faults.drain(..).filter(|fault| !is_listed(fault)));
        }
        let rooms = Arc::clone(&self.rooms);
        let Some(last) = self.writers.first_mut() else { return };
        for room in rooms.iter() {
            match last.message(room).await {
                Ok(event) => self.second.wait_for_all_nodes(&self.owner, &event_path(room, &event)).await,
                Err(fault) => findings.faults.push(fault),
            }
        }
        for observer in &mut self.observers {
            observer.catch_up().await;
            findings.faults.append(&mut observer.reader.faults);
            for read in observer.reader.rooms.values_mut() {
                read.retain(|event: &ReadEvent| !lost.contains(&event.id));
            }
        }
        let users: Vec<User> =
            self.second.clients().into_iter().map(|client| self.owner.with_client(client)).collect();
        for room in rooms.iter() {
            let acks = self.writers.iter().filter_map(|writer| writer.acks.get(room)).flatten();
            let acks: Vec<Ack> = acks.filter(|ack| !lost.contains(&ack.id)).cloned().collect();
            history_check::check_room(room, &acks, &users, &self.observers, findings).await;
        }
    }
}

fn event_path(room: &str, event: &str) -> String {
    room_path(room, &format!("event/{}", segment(event)))
}

async fn command(server: &Server, arguments: &[&str]) -> Result<Value, String> {
    let output = server.run_async(&[arguments, &["--json"]].concat()).await;
    let text = [output.stdout.clone(), output.stderr].concat();
    if !output.status.success() {
        return Err(format!("{arguments:?}: {}", String::from_utf8_lossy(&text)));
    }
    let last = output.stdout.split(|byte| *byte == b'\n').rfind(|line| !line.is_empty()).unwrap_or_default();
    serde_json::from_slice(last).map_err(|error| format!("{arguments:?}: {error}"))
}
