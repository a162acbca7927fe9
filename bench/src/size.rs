//! Everyday requests on a server of a given size. Two runs with different sizes show what grows faster than its job.

use std::time::Instant;

use alphorn_tests::user::room_path;
use alphorn_tests::{Server, User, segment};
use anyhow::{Context as _, Result, ensure};
use clap::Args;
use serde_json::{Value, json};

use crate::initial_sync::SyncRequest;
use crate::latency::Latencies;
use crate::report::Report;
use crate::target::Target;
use crate::{TargetArgs, population, start};

const TEAM_SIZE: usize = 50;
const REPEATS: usize = 5;
const FILL_SECONDS: u64 = 2 * 3600;
const CLIENT: &str = "/_matrix/client/v3";
const ROOMS: &str = "/_alphorn/admin/v1/rooms";
/// The file of a persistent store that contains the id of the room with all people.
const EVERYBODY_FILE: &str = "everybody";
/// What the pages of the web client and the monitoring read, without parameters that depend on the run.
const PAGES: [&str; 19] = [
    "/_alphorn/v1/people",
    "/_alphorn/v1/alerts/audiences",
    "/_alphorn/v1/push/unreachable",
    "/_alphorn/v1/operation/report",
    "/_alphorn/v1/evidence/security-log",
    "/_alphorn/admin/v1/people",
    "/_alphorn/admin/v1/people?search=person299",
    "/_alphorn/admin/v1/people?search=nobody",
    "/_alphorn/admin/v1/rooms",
    "/_alphorn/admin/v1/rooms?search=nowhere",
    "/_alphorn/admin/v1/groups",
    "/_alphorn/admin/v1/audit",
    "/_alphorn/admin/v1/storage",
    "/_alphorn/admin/v1/nodes",
    "/_alphorn/admin/v1/media/totals",
    "/_alphorn/admin/v1/backups/status",
    "/_matrix/client/v3/publicRooms",
    "/metrics",
    "/ready",
];

/// Settings of the measurement.
#[derive(Args, Clone, Debug)]
pub(crate) struct SizeArgs {
    /// People. Each is in a team of 50, and in one room with everybody. A `--store` keeps those of its first run.
    #[arg(long, default_value_t = 3_000)]
    people: usize,
    /// Messages, in 32 further rooms.
    #[arg(long, default_value_t = 1_000_000)]
    messages: usize,
}

/// Runs the measurement.
pub(crate) async fn run(arguments: &TargetArgs, settings: &SizeArgs) -> Result<Report> {
    let mut target = Target::open(arguments).await?;
    let mut report = Report::new("size: everyday requests; the first one after a start, and the median");
    report.add_setting("people", settings.people);
    report.add_setting("messages", start::fill(&target, arguments, settings.messages, FILL_SECONDS).await?);
    let everybody = populate(&target, arguments, settings.people, &mut report).await?;
    let server = target.server()?;
    let admin = administrator(server).await?;
    let full = room_with_history(&admin).await?;
    let person = server.login("person0").await;
    population::join([(&person, full.as_str())].into_iter()).await?;

    server.stop().await;
    let started = Instant::now();
    server.launch().await?;
    report.add_measurement("start", started.elapsed().as_secs_f64() * 1e3, "ms");
    time(&mut report, "sign in", async || Ok(server.login("person1").await)).await?;
    conversations(&mut report, &person, &everybody, &full).await?;
    let newcomers = population::users(server.client(), &population::fresh_prefix("n"), REPEATS + 1).await?;
    let mut newcomers = newcomers.iter();
    time(&mut report, "join the room with everybody", async || {
        population::join(newcomers.next().map(|user| (user, everybody.as_str())).into_iter()).await
    })
    .await?;
    for path in PAGES {
        time(&mut report, path, async || get(&admin, path).await).await?;
    }
    for command in ["doctor", "plan"] {
        time(&mut report, &format!("alphorn {command}"), async || Ok(server.run_async(&[command]).await))
            .await?;
    }
    target.update_pid()?;
    report.add_measurement("memory that is not mapped from files", target.memory()?.anonymous_mb, "MB");
    Ok(report)
}

/// Creates the people and their rooms, unless the store has them. Returns the room with everybody.
async fn populate(
    target: &Target,
    arguments: &TargetArgs,
    count: usize,
    report: &mut Report,
) -> Result<String> {
    let file = arguments.store.as_ref().map(|store| store.join(EVERYBODY_FILE));
    if let Some(room) = file.as_ref().and_then(|file| std::fs::read_to_string(file).ok()) {
        return Ok(room);
    }
    let before = target.cpu_time()?;
    let people = population::users(target.client(), "person", count).await?;
    let rooms = population::public_rooms(&people, count.div_ceil(TEAM_SIZE) + 1).await?;
    let (everybody, teams) = rooms.split_first().context("there are no rooms")?;
    population::join(people.iter().zip(teams.iter().cycle().map(String::as_str))).await?;
    population::join(people.iter().map(|person| (person, everybody.as_str()))).await?;
    let each = (target.cpu_time()?.saturating_sub(before)) / u32::try_from(count)?;
    report.add_measurement("processor time to add a person", each.as_secs_f64() * 1e3, "ms");
    if let Some(file) = file {
        std::fs::write(file, everybody)?;
    }
    Ok(everybody.clone())
}

pub(crate) async fn administrator(server: &Server) -> Result<User> {
    let name = population::fresh_prefix("admin");
    let user = server.register(&name).await;
    let output = server.run_async(&["user", "admin", &name]).await;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(user)
}

/// Returns one of the rooms that the store was filled with. The rooms of teams have the same names.
async fn room_with_history(admin: &User) -> Result<String> {
    let read = async |rest: &str| population::ok(population::get(admin, &format!("{ROOMS}{rest}")).await?);
    let mut longest = None;
    for entry in read("?search=room+31").await?["entries"].as_array().into_iter().flatten() {
        let room = population::text(entry, "room_id")?;
        let events = read(&format!("/{}", segment(&room))).await?["events"].as_u64();
        longest = longest.max(Some((events, room)));
    }
    Ok(longest.context("the store has no messages")?.1)
}

/// What a person does. `full` is a room with a long history.
async fn conversations(report: &mut Report, person: &User, everybody: &str, full: &str) -> Result<()> {
    let filter = segment(&json!({ "room": { "state": { "lazy_load_members": true } } }).to_string());
    let sync = format!("{CLIENT}/sync?timeout=0&filter={filter}");
    time(report, "first sync", async || get(person, &sync).await).await?;
    time(report, "first sliding sync", async || SyncRequest::sliding(20).send(person).await).await?;
    for (name, room) in [("a long history", full), ("everybody", everybody)] {
        let mut since =
            population::text(&population::ok(population::get(person, &sync).await?)?, "next_batch")?;
        time(report, &format!("send and sync, room with {name}"), async || {
            population::send_text(person, room, "a needle").await?;
            let response = population::get(person, &format!("{sync}&since={since}")).await?;
            since = population::text(&population::ok(response)?, "next_batch")?;
            Ok(())
        })
        .await?;
    }
    let reads = [
        ("newest messages", full, "messages?dir=b&limit=30"),
        ("oldest messages", full, "messages?dir=f&limit=30"),
        ("all members", everybody, "joined_members"),
    ];
    for (name, room, rest) in reads {
        time(report, name, async || get(person, &room_path(room, rest)).await).await?;
    }
    for (name, rest) in [("jump to a date", "timestamp_to_event?dir=f&ts=1"), ("threads", "threads")] {
        let path = format!("/_matrix/client/v1/rooms/{}/{rest}", segment(full));
        time(report, name, async || get(person, &path).await).await?;
    }
    for word in ["needle", "messages", "absent"] {
        let body = json!({ "search_categories": { "room_events": { "search_term": word } } });
        time(report, &format!("search for {word:?}"), async || post(person, "search", &body).await).await?;
    }
    for name in ["person", "person299", "nobody"] {
        let body = json!({ "search_term": name });
        time(report, &format!("find {name:?}"), async || post(person, "user_directory/search", &body).await)
            .await?;
    }
    Ok(())
}

async fn get(user: &User, path: &str) -> Result<()> {
    let response = population::get(user, path).await?;
    ensure!(response.status == 200, "{path}: {}", response.summary());
    Ok(())
}

async fn post(user: &User, path: &str, body: &Value) -> Result<Value> {
    population::ok(population::post(user, &format!("{CLIENT}/{path}"), body).await?)
}

async fn time<T>(report: &mut Report, name: &str, mut action: impl AsyncFnMut() -> Result<T>) -> Result<()> {
    let mut later = Latencies::default();
    for repeat in 0..=REPEATS {
        let started = Instant::now();
        action().await?;
        match repeat {
            0 => {
                report.add_measurement(format!("{name}, first"), started.elapsed().as_secs_f64() * 1e3, "ms");
            }
            _ => later.add(started.elapsed()),
        }
    }
    report.add_measurement(name, later.percentile_ms(50.0), "ms");
    Ok(())
}
