//! Many clients that wait in idle long polls.

use std::cell::Cell;
use std::net::{IpAddr, Ipv4Addr};
use std::path::Path;
use std::rc::Rc;
use std::time::{Duration, Instant};

use alphorn_tests::{Client, User, segment};
use anyhow::{Context as _, Result, ensure};
use clap::Args;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::task::{JoinSet, LocalSet};

use crate::latency::{Latencies, as_float};
use crate::process::Memory;
use crate::report::{Goal, Report};
use crate::target::Target;
use crate::{TargetArgs, population};

/// Connections from each loopback address, below the server's default limit for an address.
const PER_SOURCE: usize = 1_000;
/// Most clients that connect at the same time.
const CONNECTING_MAX: usize = 50;
/// The timeout that long polls ask for. The server may use a shorter one.
const POLL_MS: u64 = 600_000;

/// Settings of the measurement.
#[derive(Args, Clone, Debug)]
pub(crate) struct IdleArgs {
    /// Number of clients. Each is a user with its own connection.
    #[arg(long, default_value_t = 10_000)]
    clients: usize,
    /// Members of each room. Every client is in one room.
    #[arg(long, default_value_t = 50)]
    room_size: usize,
    /// Number of messages sent to one of the clients.
    #[arg(long, default_value_t = 50)]
    probes: usize,
    /// Seconds to idle before the memory is measured.
    #[arg(long, default_value_t = 15)]
    seconds: u64,
    /// Only create the accounts and rooms. The next run with the same `--store` uses them, also on another machine.
    #[arg(long, requires = "store")]
    prepare: bool,
}

/// The clients, and the room that only the first two of them have joined: its messages must not wake the others.
struct Population {
    users: Vec<User>,
    probe_room: String,
}

/// The file with a [`Population`].
#[derive(Deserialize, Serialize)]
struct SavedPopulation {
    logins: Vec<Value>,
    probe_room: String,
}

impl Population {
    async fn create(client: &Client, arguments: &IdleArgs) -> Result<Self> {
        let users = population::users(client, &population::fresh_prefix("i"), arguments.clients).await?;
        let rooms = population::public_rooms(&users, arguments.clients.div_ceil(arguments.room_size)).await?;
        let homes = users
            .iter()
            .enumerate()
            .filter_map(|(index, user)| Some((user, rooms.get(index / arguments.room_size)?.as_str())));
        population::join(homes).await?;
        let [reader, writer, ..] = users.as_slice() else { anyhow::bail!("fewer than two users") };
        let probe_room = population::public_rooms(std::slice::from_ref(writer), 1).await?.remove(0);
        population::join(std::iter::once((reader, probe_room.as_str()))).await?;
        Ok(Self { users, probe_room })
    }

    fn save(self, file: Option<&Path>) -> Result<Self> {
        let Some(file) = file else { return Ok(self) };
        let login = |user: &User| json!({"user_id": user.user_id, "access_token": user.access_token, "device_id": user.device_id});
        let logins = self.users.iter().map(login).collect();
        let saved = SavedPopulation { logins, probe_room: self.probe_room.clone() };
        std::fs::write(file, serde_json::to_vec(&saved)?)?;
        Ok(self)
    }

    fn load(client: &Client, file: &Path) -> Result<Self> {
        let SavedPopulation { logins, probe_room } = serde_json::from_slice(&std::fs::read(file)?)?;
        let users = logins.iter().map(|login| User::from_login(client, login)).collect::<Option<_>>();
        Ok(Self { users: users.context("a saved account is incomplete")?, probe_room })
    }
}

/// Runs the measurement.
pub(crate) async fn run(target: &TargetArgs, arguments: &IdleArgs) -> Result<Report> {
    ensure!(
        arguments.clients >= 2 && arguments.room_size >= 1,
        "at least two clients and one member per room are needed"
    );
    let saved = target.store.as_ref().map(|store| store.join(format!("idle-{}.json", arguments.clients)));
    let target = Target::open(target).await?;
    let at_start = target.memory()?;
    let Population { users, probe_room } = match saved.as_deref().filter(|file| file.exists()) {
        Some(file) => Population::load(target.client(), file)?,
        None => Population::create(target.client(), arguments).await?.save(saved.as_deref())?,
    };
    if arguments.prepare {
        return Ok(Report::new("idle: the accounts are ready"));
    }
    let with_population = target.memory()?;

    let local = LocalSet::new();
    let measured = local.run_until(measure(&target, arguments, &users, &probe_room)).await?;
    let mut report = Report::new("idle: clients in idle long polls");
    report.add_setting("clients", arguments.clients);
    report.add_setting("members of each room", arguments.room_size);
    report.add_measurement("resident memory at start", at_start.resident_mb, "MB");
    report.add_measurement("resident memory with all users and rooms", with_population.resident_mb, "MB");
    report.add_measurement("resident memory with all clients idle", measured.idle.resident_mb, "MB");
    report.add_measurement("of which anonymous", measured.idle.anonymous_mb, "MB");
    let kb_per_client =
        |before: Memory| (measured.idle.resident_mb - before.resident_mb) * 1e3 / as_float(users.len());
    report.add_measurement("memory of an idle client", kb_per_client(with_population), "kB");
    report.add_measurement_with_goal(
        "the same with its account and room",
        kb_per_client(at_start),
        "kB",
        Goal::AtMost(12.0),
    );
    report.add_measurement("server CPU while idle", measured.idle_cores * 100.0, "% of 1");
    report.add_measurement("delivery to one client p50", measured.deliveries.percentile_ms(50.0), "ms");
    report.add_measurement("delivery to one client p99", measured.deliveries.percentile_ms(99.0), "ms");
    report.add_measurement("delivery to one client max", measured.deliveries.percentile_ms(100.0), "ms");
    report.add_measurement("other clients notified", as_float(measured.other_wakes), "");
    Ok(report)
}

struct Measurements {
    idle: Memory,
    idle_cores: f64,
    deliveries: Latencies,
    other_wakes: usize,
}

async fn measure(
    target: &Target,
    arguments: &IdleArgs,
    users: &[User],
    probe_room: &str,
) -> Result<Measurements> {
    let polls_ended = Rc::new(Cell::new(0_usize));
    let mut sleepers = JoinSet::new();
    let mut reader = None;
    // The members of a room connect together. One after another, each would wake all the others with its presence.
    for (room, members) in users.chunks(arguments.room_size).enumerate() {
        let first = room * arguments.room_size;
        let connecting = members.iter().zip(first..).map(|(user, index)| connect(user, index));
        let connected: Vec<_> = stream::iter(connecting).buffered(CONNECTING_MAX).try_collect().await?;
        for (user, since) in connected {
            if reader.is_none() {
                reader = Some((user, since));
            } else {
                sleepers.spawn_local(poll_forever(user, since, Rc::clone(&polls_ended)));
            }
        }
    }
    let (reader, mut since) = reader.context("no reader")?;
    let cpu_before = target.cpu_time()?;
    // The reader idles, too. Its poll times out before the first message is sent.
    let rest = Duration::from_secs(arguments.seconds);
    let polled = poll(&reader, &since, u64::try_from(rest.as_millis())?).await?;
    since = polled;
    let idle_cpu = target.cpu_time()?.saturating_sub(cpu_before);
    let idle = target.memory()?;
    polls_ended.set(0);
    let writer = users.get(1).context("no writer")?;
    let mut deliveries = Latencies::default();
    for number in 0..arguments.probes {
        let (latency, next) = probe(&reader, writer, probe_room, &since, number).await?;
        deliveries.add(latency);
        since = next;
    }
    ensure!(sleepers.try_join_next().is_none(), "the long poll of an idle client failed");
    // The poll of the writer's own client ends with each message, too.
    let other_wakes = polls_ended.get().saturating_sub(arguments.probes);
    sleepers.shutdown().await;
    Ok(Measurements {
        idle,
        idle_cores: idle_cpu.as_secs_f64() / rest.as_secs_f64().max(0.001),
        deliveries,
        other_wakes,
    })
}

/// Measures the time from sending a message until a client in a long poll receives it.
async fn probe(
    reader: &User,
    writer: &User,
    room: &str,
    since: &str,
    number: usize,
) -> Result<(Duration, String)> {
    let body = format!("probe {number}");
    let sending = async {
        // The poll must be waiting before the message is sent.
        tokio::time::sleep(Duration::from_millis(50)).await;
        let sent = Instant::now();
        population::send_text(writer, room, &body).await.map(|_| sent)
    };
    let path = format!("/_matrix/client/v3/sync?timeout=20000&since={}", segment(since));
    let receiving = async {
        let response = population::ok(population::get(reader, &path).await?)?;
        anyhow::Ok((response, Instant::now()))
    };
    let (sent, received) = tokio::join!(sending, receiving);
    let (sent, (response, received)) = (sent?, received?);
    let events = &response["rooms"]["join"][room]["timeline"]["events"];
    let seen = events.as_array().is_some_and(|all| all.iter().any(|event| event["content"]["body"] == body));
    ensure!(seen, "the poll returned without the message: {response}");
    Ok((received.saturating_duration_since(sent), population::text(&response, "next_batch")?))
}

/// Gives a user a connection of its own, and returns it with the token of its first sync.
async fn connect(user: &User, index: usize) -> Result<(User, String)> {
    let source = IpAddr::V4(Ipv4Addr::new(127, 0, 0, u8::try_from(2 + index / PER_SOURCE).unwrap_or(254)));
    let client = user.client().separate().from_source(source);
    let user = user.with_client(client.with_response_timeout(Duration::from_millis(POLL_MS + 30_000)));
    let since = first_sync(&user).await?;
    Ok((user, since))
}

async fn first_sync(user: &User) -> Result<String> {
    let filter = segment(r#"{"room":{"timeline":{"limit":1},"state":{"lazy_load_members":true}}}"#);
    let path = format!("/_matrix/client/v3/sync?timeout=0&filter={filter}");
    population::text(&population::ok(population::get(user, &path).await?)?, "next_batch")
}

async fn poll(user: &User, since: &str, timeout_ms: u64) -> Result<String> {
    let path = format!("/_matrix/client/v3/sync?timeout={timeout_ms}&since={}", segment(since));
    population::text(&population::ok(population::get(user, &path).await?)?, "next_batch")
}

/// Keeps a long poll open until the measurement ends. Returns only if a poll fails.
async fn poll_forever(user: User, mut since: String, polls_ended: Rc<Cell<usize>>) {
    while let Ok(next) = poll(&user, &since, POLL_MS).await {
        polls_ended.set(polls_ended.get() + 1);
        since = next;
    }
}
