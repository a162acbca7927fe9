//! Concurrent senders in a few rooms, with or without readers.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::{Duration, Instant};

use alphorn_tests::user::{new_transaction_id, room_path};
use alphorn_tests::{User, segment};
use anyhow::{Context as _, Result, ensure};
use bytes::Bytes;
use clap::Args;
use futures_util::future::{join_all, try_join_all};
use http::Method;
use serde_json::json;

use crate::latency::{Latencies, as_float};
use crate::report::{Goal, Report};
use crate::stages::Sampler;
use crate::target::Target;
use crate::{TargetArgs, population};

/// Settings of the measurement.
#[derive(Args, Clone, Debug)]
pub(crate) struct SendArgs {
    /// Number of concurrent senders. Each waits for the response before it sends the next message.
    #[arg(long, default_value_t = 32)]
    senders: usize,
    /// Number of rooms. The senders are distributed over them.
    #[arg(long, default_value_t = 8)]
    rooms: usize,
    /// Number of users.
    #[arg(long, default_value_t = 100)]
    users: usize,
    /// Rooms that each user has joined.
    #[arg(long, default_value_t = 1)]
    rooms_per_user: usize,
    /// Seconds to measure.
    #[arg(long, default_value_t = 20)]
    seconds: u64,
    /// Seconds of sending before the measurement starts.
    #[arg(long, default_value_t = 3)]
    warmup: u64,
    /// Stop after this number of measured messages.
    #[arg(long, default_value_t = 1_000_000)]
    messages: usize,
    /// Users in each room that follow it with long polls of `/sync`.
    #[arg(long, default_value_t = 0)]
    readers: usize,
    /// Sample the server with `perf`, and report its processor time by stage.
    #[arg(long)]
    stages: bool,
}

/// Shared by all senders and readers.
struct Run {
    epoch: Instant,
    measure_from: Instant,
    until: Instant,
    messages_left: RefCell<usize>,
}

/// Runs the measurement.
pub(crate) async fn run(target: &TargetArgs, arguments: &SendArgs) -> Result<Report> {
    let SendArgs { senders, rooms, users, rooms_per_user, readers, .. } = *arguments;
    ensure!(rooms > 0 && senders > 0, "at least one room and one sender are needed");
    ensure!(users >= rooms.max(senders), "fewer users than rooms or senders");
    ensure!(
        (1..=rooms).contains(&rooms_per_user),
        "rooms per user must be between 1 and the number of rooms"
    );
    ensure!(users / rooms >= readers, "fewer users in a room than readers");
    let target = Target::open(target).await?;
    let users = population::users(target.client(), &population::fresh_prefix("u"), users).await?;
    let room_ids = population::public_rooms(&users, rooms).await?;
    let member_of = |user: usize| (0..rooms_per_user).map(move |further| (user + further) % rooms);
    let pairs = users.iter().enumerate().flat_map(|(index, user)| {
        member_of(index).filter_map(|room| room_ids.get(room)).map(move |room| (user, room.as_str()))
    });
    population::join(pairs).await?;

    let epoch = Instant::now();
    let measure_from = epoch + Duration::from_secs(arguments.warmup);
    let until = measure_from + Duration::from_secs(arguments.seconds);
    let run = Rc::new(Run { epoch, measure_from, until, messages_left: RefCell::new(arguments.messages) });
    let sending = join_all(users.iter().take(senders).enumerate().map(|(index, user)| {
        let room = room_ids.get(index % rooms).cloned().unwrap_or_default();
        let user = user.with_client(target.client().separate());
        let run = Rc::clone(&run);
        async move { send_loop(&user, &room, &run).await }
    }));
    // The last users read, so that readers and senders are different users if there are enough.
    let reading = try_join_all(users.iter().rev().take(readers * rooms).map(|user| {
        let user = user.with_client(target.client().separate());
        let run = Rc::clone(&run);
        async move { read_loop(&user, &run).await }
    }));
    let measuring = measure_server(&target, &run);
    let sampling = async {
        tokio::time::sleep_until(measure_from.into()).await;
        arguments.stages.then(|| target.sample(until - measure_from)).transpose()
    };
    let (sent, read, server, sampler) = tokio::join!(sending, reading, measuring, sampling);
    let mut latencies = Latencies::default();
    for one in sent {
        latencies.append(one?);
    }
    let mut delivered = Latencies::default();
    for one in read? {
        delivered.append(one);
    }
    let mut report = report(&target, arguments, &latencies, &delivered, server?)?;
    for (stage, percent) in sampler?.map(Sampler::finish).transpose()?.unwrap_or_default() {
        report.add_measurement(stage, percent, "%");
    }
    Ok(report)
}

/// Returns the server's processor time and the elapsed time between the end of the warm-up and the end of the
/// run.
async fn measure_server(target: &Target, run: &Run) -> Result<(Duration, Duration)> {
    tokio::time::sleep_until(run.measure_from.into()).await;
    let (cpu_before, wall_before) = (target.cpu_time()?, Instant::now());
    while Instant::now() < run.until && *run.messages_left.borrow() > 0 {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    Ok((target.cpu_time()?.saturating_sub(cpu_before), wall_before.elapsed()))
}

async fn send_loop(user: &User, room: &str, run: &Run) -> Result<Latencies> {
    let mut latencies = Latencies::default();
    let headers = [("content-type", "application/json")];
    while Instant::now() < run.until && *run.messages_left.borrow() > 0 {
        let started = Instant::now();
        let micros = started.duration_since(run.epoch).as_micros();
        let body =
            json!({"msgtype": "m.text", "body": format!("a message of usual length, sent at {micros}")});
        let path = room_path(room, &format!("send/m.room.message/{}", new_transaction_id()));
        let response = user
            .client()
            .send(Method::PUT, &path, Some(&user.access_token), &headers, Bytes::from(body.to_string()))
            .await?;
        ensure!(response.status == 200, "{}: {}", response.request_line, response.summary());
        let ended = Instant::now();
        if started >= run.measure_from && ended <= run.until && *run.messages_left.borrow() > 0 {
            *run.messages_left.borrow_mut() -= 1;
            latencies.add(ended - started);
        }
    }
    Ok(latencies)
}

/// Follows everything that a user receives, and measures the time since each message was sent.
async fn read_loop(user: &User, run: &Run) -> Result<Latencies> {
    let filter = segment(r#"{"room":{"timeline":{"limit":100},"state":{"lazy_load_members":true}}}"#);
    let mut since = String::new();
    let mut delivered = Latencies::default();
    while Instant::now() < run.until && *run.messages_left.borrow() > 0 {
        let path = format!("/_matrix/client/v3/sync?timeout=1000&filter={filter}{since}");
        let body = population::ok(population::get(user, &path).await?)?;
        since = format!("&since={}", segment(&population::text(&body, "next_batch")?));
        let now = run.epoch.elapsed();
        let rooms = body["rooms"]["join"].as_object().into_iter().flat_map(|rooms| rooms.values());
        let events = rooms.filter_map(|room| room["timeline"]["events"].as_array()).flatten();
        for event in events {
            let parts = event["content"]["body"].as_str().and_then(|body| body.rsplit_once(' '));
            let sent = parts.and_then(|(_, micros)| micros.parse().ok()).map(Duration::from_micros);
            if let Some(sent) = sent
                && run.epoch + sent >= run.measure_from
            {
                delivered.add(now.saturating_sub(sent));
            }
        }
    }
    Ok(delivered)
}

fn report(
    target: &Target,
    arguments: &SendArgs,
    latencies: &Latencies,
    delivered: &Latencies,
    (cpu, wall): (Duration, Duration),
) -> Result<Report> {
    let count = latencies.count();
    ensure!(count > 0, "no message was sent within the measured time");
    let mut report = Report::new("send: concurrent senders");
    report.add_setting("senders", arguments.senders);
    report.add_setting("rooms", arguments.rooms);
    report.add_setting("users", arguments.users);
    report.add_setting("rooms per user", arguments.rooms_per_user);
    report.add_setting("readers per room", arguments.readers);
    target.describe_disk(&mut report)?;
    let per_message = cpu.as_secs_f64() * 1000.0 / as_float(count);
    let rate = as_float(count) / wall.as_secs_f64();
    report.add_measurement("messages", as_float(count), "");
    report.add_measurement("duration", wall.as_secs_f64(), "s");
    report.add_measurement_with_goal("messages per second", rate, "1/s", Goal::AtLeast(2000.0));
    report.add_measurement_with_goal("server CPU per message", per_message, "ms", Goal::AtMost(0.4));
    report.add_measurement("server CPU in use", cpu.as_secs_f64() / wall.as_secs_f64(), "cores");
    report.add_measurement("latency p50", latencies.percentile_ms(50.0), "ms");
    report.add_measurement("latency p95", latencies.percentile_ms(95.0), "ms");
    report.add_measurement_with_goal("latency p99", latencies.percentile_ms(99.0), "ms", Goal::AtMost(25.0));
    report.add_measurement("latency max", latencies.percentile_ms(100.0), "ms");
    if arguments.readers > 0 {
        ensure!(delivered.count() > 0, "the readers saw no message");
        report.add_measurement("messages received by readers", as_float(delivered.count()), "");
        report.add_measurement("sending to receiving p50", delivered.percentile_ms(50.0), "ms");
        report.add_measurement("sending to receiving p99", delivered.percentile_ms(99.0), "ms");
    }
    let memory = target.memory().context("memory of the server")?;
    report.add_measurement("resident memory", memory.resident_mb, "MB");
    report.add_measurement("of which anonymous", memory.anonymous_mb, "MB");
    Ok(report)
}
