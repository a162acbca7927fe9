//! Starts and kills servers under load, checks the acknowledged data, and collects the results.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use http::Method;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::json;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::actor::{Actor, Recipient, SharedState, expect_ok};
use super::operations::login_body;
use super::reader::{Reader, SyncMode, SyncPosition};
use super::request::RetriedRequest;
use super::verify::{self, Depth};
use crate::server::{self, Server};
use crate::user::User;

/// Number of rooms that all actors are members of.
const ROOMS: usize = 3;
/// Shortest and longest time from the start of a round until the kill.
const KILL_AFTER_MS: (f64, f64) = (20.0, 3_000.0);
/// Longest time until a process is killed during its start.
const KILL_DURING_START_MS_MAX: u64 = 150;
/// Longest time for the actors to finish their last request.
const FINISH_TIMEOUT: Duration = Duration::from_secs(120);
/// Readers that sync rarely do so once in this number of rounds.
const RARE_SYNC_INTERVAL: u32 = 5;
/// The run stops after this number of failed rounds.
const FAILED_MAX: u32 = 5;

/// Settings of a run.
#[derive(Clone, Debug)]
pub struct Settings {
    /// Number of rounds. Each contains at least one kill and one check.
    pub rounds: u32,
    /// Seed of the actors' operations and the kills.
    pub seed: u64,
    /// Number of actors.
    pub actors: usize,
    /// Number of rounds with the same data folder. Afterwards, everything is checked, and a new one is
    /// created.
    pub rounds_per_server: u32,
    /// The store is checked after this number of rounds, and before a new data folder is created.
    pub check_every: u32,
    /// No round starts after this time.
    pub time_max: Duration,
    /// The executable. Default: found automatically.
    pub binary: Option<PathBuf>,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            rounds: 200,
            seed: 1,
            actors: 6,
            rounds_per_server: 20,
            check_every: 5,
            time_max: Duration::from_secs(3600),
            binary: None,
        }
    }
}

/// Results of a run.
#[derive(Clone, Debug, Default)]
pub struct Summary {
    /// The seed.
    pub seed: u64,
    /// Rounds without a fault.
    pub passed: u32,
    /// Rounds with a fault, and rounds that were not run in time.
    pub failed: u32,
    /// Number of data folders.
    pub servers: u32,
    /// Number of kills under load.
    pub kills: u32,
    /// Number of kills during the start.
    pub kills_starting: u32,
    /// Number of store checks.
    pub store_checks: u32,
    /// Number of requests that were repeated because there was no response.
    pub repeated: u64,
    /// Number of acknowledgements, by operation.
    pub counts: BTreeMap<&'static str, u64>,
    /// Number of events read from `/messages`.
    pub events_read: u64,
    /// Number of used sync responses.
    pub syncs: u64,
    /// Number of gaps in timelines that were filled.
    pub gaps: u64,
    /// Number of sliding sync connections that had to be restarted.
    pub restarts: u64,
    /// The longest start after a kill.
    pub slowest_start: Duration,
    /// Everything that was wrong.
    pub faults: Vec<String>,
}

impl fmt::Display for Summary {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(formatter, "kill test, seed {}", self.seed)?;
        let mut line = |name: &str, value: u64| writeln!(formatter, "  {name:36} {value:>9}");
        line("data folders", self.servers.into())?;
        line("kills under load", self.kills.into())?;
        line("kills during the start", self.kills_starting.into())?;
        line("store checks", self.store_checks.into())?;
        line("repeated requests", self.repeated)?;
        for (operation, count) in &self.counts {
            line(&format!("acknowledged: {operation}"), *count)?;
        }
        line("events read", self.events_read)?;
        line("syncs", self.syncs)?;
        line("gaps filled", self.gaps)?;
        line("restarted sliding sync connections", self.restarts)?;
        line("slowest start after a kill, ms", u64::try_from(self.slowest_start.as_millis()).unwrap_or(0))?;
        for fault in &self.faults {
            writeln!(formatter, "  FAULT {fault}")?;
        }
        write!(formatter, "{} passed, {} failed", self.passed, self.failed)
    }
}

/// Runs all rounds.
pub async fn run(settings: &Settings) -> Summary {
    let mut summary = Summary { seed: settings.seed, ..Summary::default() };
    let mut random = StdRng::seed_from_u64(settings.seed);
    let started = Instant::now();
    let mut server: Option<LoadedServer> = None;
    for round in 1..=settings.rounds {
        let mut faults = Vec::new();
        if started.elapsed() > settings.time_max || summary.failed >= FAILED_MAX {
            summary.failed += settings.rounds - round + 1;
            summary.faults.push(format!("rounds {round} to {} were not run", settings.rounds));
            break;
        }
        if server.is_none() {
            summary.servers += 1;
            server =
                LoadedServer::start(settings, &mut random).await.map_err(|fault| faults.push(fault)).ok();
        }
        if let Some(mut current) = server.take() {
            let result = current.round(settings, round, &mut random, &mut summary).await;
            faults.extend(result.err());
            faults.append(&mut current.faults());
            let last = round.is_multiple_of(settings.rounds_per_server) || round == settings.rounds;
            if faults.is_empty() && last {
                faults.extend(current.finish(&mut summary).await);
            }
            if !faults.is_empty() {
                faults.push(format!("all data is kept in {}", current.server.keep().display()));
            }
            if last || !faults.is_empty() {
                current.add_to(&mut summary);
            } else {
                server = Some(current);
            }
        }
        for fault in &faults {
            eprintln!("seed {} round {round}: {fault}", settings.seed);
        }
        if faults.is_empty() {
            summary.passed += 1;
        } else {
            summary.failed += 1;
            summary.faults.extend(faults.into_iter().map(|fault| format!("round {round}: {fault}")));
        }
    }
    summary
}

/// A server with its clients.
#[derive(Debug)]
struct LoadedServer {
    server: Server,
    actors: Vec<Actor>,
    readers: Vec<Reader>,
}

impl LoadedServer {
    async fn start(settings: &Settings, random: &mut StdRng) -> Result<Self, String> {
        let mut builder = Server::builder();
        if let Some(binary) = &settings.binary {
            builder = builder.binary(binary);
        }
        let server = builder.try_start().await.map_err(|error| error.to_string())?;
        let mut users = Vec::new();
        for index in 0..settings.actors {
            let user = server::register(server.client(), &format!("a{index}")).await?;
            users.push(user.with_client(server.client().separate()));
        }
        let owner = server::register(server.client(), "owner").await?;
        let open = json!({"preset": "public_chat", "power_level_content_override": {"state_default": 0}});
        let mut rooms = Vec::new();
        for _ in 0..ROOMS {
            let room = owner.create_room(open.clone()).await;
            for user in &users {
                user.join(&room).await;
            }
            rooms.push(room);
        }
        let lobby = owner.create_room(open).await;
        let recipients = users
            .iter()
            .map(|user| Recipient { user_id: user.user_id.clone(), device_id: user.device_id.clone() })
            .collect();
        let shared =
            Arc::new(SharedState { rooms: rooms.clone(), lobby, owner, recipients, epoch: Instant::now() });
        let readers = create_readers(&server, &users, &rooms).await?;
        let actors = users.into_iter().enumerate();
        let actors = actors
            .map(|(index, user)| Actor::new(user, index, Arc::clone(&shared), random.random()))
            .collect();
        let mut loaded = Self { server, actors, readers };
        for reader in &mut loaded.readers {
            reader.catch_up().await?;
        }
        Ok(loaded)
    }

    /// Kills the server under load, and possibly again while it starts, and then checks all acknowledged
    /// data.
    async fn round(
        &mut self,
        settings: &Settings,
        round: u32,
        random: &mut StdRng,
        summary: &mut Summary,
    ) -> Result<(), String> {
        let (stop, stopped) = watch::channel(false);
        let actors: Vec<JoinHandle<Actor>> =
            self.actors.drain(..).map(|actor| tokio::spawn(actor.work(stopped.clone()))).collect();
        let (following, waiting): (Vec<Reader>, Vec<Reader>) =
            self.readers.drain(..).partition(|reader| reader.mode == SyncMode::Always);
        self.readers = waiting;
        let readers: Vec<JoinHandle<Reader>> =
            following.into_iter().map(|reader| tokio::spawn(reader.follow(stopped.clone()))).collect();

        let killed = self.kill_and_start(settings, round, random, summary, &stop).await;
        // Stop all tasks in any case, and take back their records.
        stop.send_replace(true);
        let stopped = self.collect(actors, readers).await;
        killed?;
        stopped?;
        let include_rare = round.is_multiple_of(RARE_SYNC_INTERVAL);
        self.verify(summary, Depth::Recent, include_rare, round.is_multiple_of(2)).await
    }

    async fn kill_and_start(
        &mut self,
        settings: &Settings,
        round: u32,
        random: &mut StdRng,
        summary: &mut Summary,
        stop: &watch::Sender<bool>,
    ) -> Result<(), String> {
        // Times are distributed logarithmically, because faults are more likely early after a start.
        let (shortest, longest) = KILL_AFTER_MS;
        let wait_ms = random.random_range(shortest.ln()..longest.ln()).exp();
        tokio::time::sleep(Duration::from_secs_f64(wait_ms / 1000.0)).await;
        if let Some(status) = self.server.exit_status() {
            return Err(format!("the server exited with {status}:\n{}", self.server.log_tail()));
        }
        self.server.kill();
        summary.kills += 1;
        for _ in 0..random.random_range(0..3_u32) {
            self.server.spawn().map_err(|error| error.to_string())?;
            tokio::time::sleep(Duration::from_millis(random.random_range(0..KILL_DURING_START_MS_MAX))).await;
            if let Some(status) = self.server.exit_status() {
                return Err(format!("the server did not start, {status}:\n{}", self.server.log_tail()));
            }
            self.server.kill();
            summary.kills_starting += 1;
        }
        if round.is_multiple_of(settings.check_every) {
            self.check_store(summary)?;
        }
        stop.send_replace(true);
        let started = Instant::now();
        self.server.launch().await.map_err(|error| error.to_string())?;
        summary.slowest_start = summary.slowest_start.max(started.elapsed());
        Ok(())
    }

    async fn collect(
        &mut self,
        actors: Vec<JoinHandle<Actor>>,
        readers: Vec<JoinHandle<Reader>>,
    ) -> Result<(), String> {
        let mut result = Ok(());
        for task in actors {
            match finish(task).await {
                Ok(actor) => self.actors.push(actor),
                Err(fault) => result = Err(fault),
            }
        }
        for task in readers {
            match finish(task).await {
                Ok(reader) => self.readers.push(reader),
                Err(fault) => result = Err(fault),
            }
        }
        result
    }

    async fn verify(
        &mut self,
        summary: &mut Summary,
        depth: Depth,
        include_rare: bool,
        forwards: bool,
    ) -> Result<(), String> {
        let mut current = Vec::new();
        for reader in &mut self.readers {
            if include_rare || reader.mode != SyncMode::Rarely {
                reader.catch_up().await?;
                current.push(&*reader);
            }
        }
        let findings = verify::all(&self.actors, &current, depth, forwards).await;
        summary.events_read += findings.events;
        if findings.faults.is_empty() { Ok(()) } else { Err(findings.faults.join("\n  ")) }
    }

    /// Checks all data again, and the store after a kill.
    async fn finish(&mut self, summary: &mut Summary) -> Option<String> {
        for forwards in [true, false] {
            if let Err(fault) = self.verify(summary, Depth::Complete, true, forwards).await {
                return Some(fault);
            }
        }
        self.server.kill();
        self.check_store(summary).err()
    }

    /// Runs `alphorn store check` on the data of the killed server.
    fn check_store(&self, summary: &mut Summary) -> Result<(), String> {
        summary.store_checks += 1;
        let output = self.server.run(&["store", "check"]);
        if output.status.success() {
            return Ok(());
        }
        let text = [output.stdout, output.stderr].concat();
        Err(format!("store check: {}\n{}", output.status, String::from_utf8_lossy(&text)))
    }

    /// Returns the faults that actors and readers have found.
    fn faults(&mut self) -> Vec<String> {
        let actors = self.actors.iter_mut().flat_map(|actor| actor.record.faults.drain(..));
        let readers = self.readers.iter_mut().flat_map(|reader| reader.faults.drain(..));
        actors.chain(readers).collect()
    }

    fn add_to(&self, summary: &mut Summary) {
        for record in self.actors.iter().map(|actor| &actor.record) {
            summary.repeated += record.repeated;
            for (operation, count) in &record.counts {
                *summary.counts.entry(operation).or_default() += count;
            }
        }
        for reader in &self.readers {
            summary.syncs += reader.syncs;
            summary.gaps += reader.gaps;
            summary.restarts += reader.restarts;
        }
    }
}

/// Creates a reader with `GET /sync` for each user, and a second device with sliding sync for every other
/// user.
async fn create_readers(server: &Server, users: &[User], rooms: &[String]) -> Result<Vec<Reader>, String> {
    let modes =
        [(SyncMode::Always, 50), (SyncMode::AfterRestart, 5), (SyncMode::Always, 5), (SyncMode::Rarely, 10)];
    let mut readers = Vec::new();
    for (index, (user, (mode, limit))) in users.iter().zip(modes.iter().cycle()).enumerate() {
        let connections = || server.client().separate();
        let position = SyncPosition::Classic { since: None };
        readers.push(Reader::new(user.with_client(connections()), *mode, position, rooms, *limit));
        if index.is_multiple_of(2) {
            let body = login_body(&user.user_id, "SLIDING");
            let request = RetriedRequest::json(Method::POST, "/_matrix/client/v3/login", &body);
            let body = expect_ok(&request.until_answered(server.client(), None).await?)?;
            let device = User::from_login(&connections(), &body).ok_or("incomplete login response")?;
            let position = SyncPosition::Sliding { pos: None, device_messages: None };
            let mode = if index == 0 { SyncMode::Always } else { SyncMode::AfterRestart };
            readers.push(Reader::new(device, mode, position, rooms, *limit));
        }
    }
    Ok(readers)
}

async fn finish<T>(task: JoinHandle<T>) -> Result<T, String> {
    match tokio::time::timeout(FINISH_TIMEOUT, task).await {
        Ok(Ok(result)) => Ok(result),
        Ok(Err(error)) => Err(format!("a client failed: {error}")),
        Err(_) => Err(format!("a client did not finish within {FINISH_TIMEOUT:?}")),
    }
}
