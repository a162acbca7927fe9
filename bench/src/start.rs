//! Start-up time with a large store.

use std::path::Path;
use std::time::{Duration, Instant};

use alphorn_tests::{Client, Server};
use anyhow::{Result, bail, ensure};
use clap::Args;

use crate::latency::{Latencies, as_float};
use crate::report::{Goal, Report};
use crate::target::Target;
use crate::{TargetArgs, population};

/// Longest time to wait for a start.
const START_TIMEOUT: Duration = Duration::from_secs(120);
/// Senders that fill the store. Several share a room, so that the server can write their messages in batches.
const FILLERS: usize = 128;
/// Rooms that are filled.
const ROOMS: usize = 32;
/// Progress is printed and saved after this number of events.
const PROGRESS_INTERVAL: usize = 50_000;
/// The file of a persistent store that contains the number of its events.
const FILLED_FILE: &str = "filled-events";

/// Settings of the measurement.
#[derive(Args, Clone, Debug)]
pub(crate) struct StartArgs {
    /// Events in the store. With `--store`, only events that earlier runs did not send are added.
    #[arg(long, default_value_t = 1_000_000)]
    events: usize,
    /// Time limit in seconds for filling the store. The measurement fails if it is exceeded.
    #[arg(long, default_value_t = 3600)]
    fill_seconds: u64,
    /// Number of starts after an orderly stop, and after a kill.
    #[arg(long, default_value_t = 5)]
    starts: usize,
}

/// Runs the measurement.
pub(crate) async fn run(arguments: &TargetArgs, settings: &StartArgs) -> Result<Report> {
    ensure!(arguments.attach.is_none(), "this measurement starts and stops the server: it cannot attach");
    let mut target = Target::open(arguments).await?;
    let filled = fill(&target, arguments, settings.events, settings.fill_seconds).await?;
    let mut report = Report::new("start: with a large store");
    report.add_setting("events", filled);
    target.describe_disk(&mut report)?;
    for (how, kill) in [("after a stop", false), ("after a kill", true)] {
        let mut first_responses = Latencies::default();
        let mut ready = Latencies::default();
        for _ in 0..settings.starts {
            let server = target.server()?;
            if kill {
                // The kill interrupts writes, so that the next start has something to recover.
                write_and_kill(server).await?;
            } else {
                server.stop().await;
            }
            let (first_response, first_ready) = timed_start(server).await?;
            first_responses.add(first_response);
            ready.add(first_ready);
        }
        report.add_measurement(
            format!("first response {how}, median"),
            first_responses.percentile_ms(50.0),
            "ms",
        );
        report.add_measurement(format!("ready {how}, median"), ready.percentile_ms(50.0), "ms");
        report.add_measurement_with_goal(
            format!("ready {how}, worst"),
            ready.percentile_ms(100.0),
            "ms",
            Goal::AtMost(500.0),
        );
    }
    target.update_pid()?;
    report.add_measurement("resident memory after the start", target.memory()?.resident_mb, "MB");
    Ok(report)
}

/// Sends messages until the store has enough events. Returns the number of events sent in all runs.
pub(crate) async fn fill(
    target: &Target,
    arguments: &TargetArgs,
    events: usize,
    seconds: u64,
) -> Result<usize> {
    let progress_file = arguments.store.as_ref().map(|store| store.join(FILLED_FILE));
    let progress = progress_file.as_ref().and_then(|file| std::fs::read_to_string(file).ok());
    let before: usize = progress.and_then(|text| text.trim().parse().ok()).unwrap_or(0);
    let missing = events.saturating_sub(before);
    if missing == 0 {
        return Ok(before);
    }
    let until = Instant::now() + Duration::from_secs(seconds);
    let users = population::users(target.client(), &population::fresh_prefix("f"), FILLERS).await?;
    let rooms = population::public_rooms(&users, ROOMS).await?;
    let memberships = || users.iter().zip(rooms.iter().cycle());
    population::join(memberships().map(|(user, room)| (user, room.as_str()))).await?;
    let left = std::cell::Cell::new(missing);
    let started = Instant::now();
    let senders = memberships().map(|(user, room)| async {
        let user = user.with_client(target.client().separate());
        while left.get() > 0 && Instant::now() < until {
            left.set(left.get() - 1);
            population::send_text(&user, room, "one of very many messages in this store").await?;
            let sent = missing - left.get();
            if sent.is_multiple_of(PROGRESS_INTERVAL) {
                eprintln!("{sent} of {missing} sent in {:.0} s", started.elapsed().as_secs_f64());
                // Messages in transit are not counted. If the run is interrupted, the next one sends them
                // again.
                write_progress(progress_file.as_deref(), before + sent.saturating_sub(FILLERS))?;
            }
        }
        anyhow::Ok(())
    });
    futures_util::future::try_join_all(senders).await?;
    let filled = events - left.get();
    write_progress(progress_file.as_deref(), filled)?;
    ensure!(left.get() == 0, "only {filled} events within {seconds} s: run again with --store");
    eprintln!("filled at {:.0} messages per second", as_float(missing) / started.elapsed().as_secs_f64());
    Ok(filled)
}

fn write_progress(file: Option<&Path>, filled: usize) -> Result<()> {
    if let Some(file) = file {
        std::fs::write(file, filled.to_string())?;
    }
    Ok(())
}

async fn write_and_kill(server: &mut Server) -> Result<()> {
    let client = server.client().separate();
    let users = population::users(&client, &population::fresh_prefix("k"), 1).await?;
    let rooms = population::public_rooms(&users, 1).await?;
    if let (Some(user), Some(room)) = (users.first(), rooms.first()) {
        for _ in 0..20 {
            population::send_text(user, room, "sent shortly before the kill").await?;
        }
    }
    server.kill();
    Ok(())
}

/// Starts the server and returns the time until its first response and until it is ready.
async fn timed_start(server: &mut Server) -> Result<(Duration, Duration)> {
    let client = server.client().separate().with_response_timeout(Duration::from_secs(5));
    let started = Instant::now();
    server.spawn()?;
    let first_response = until_ok(server, &client, "/_matrix/client/versions", started).await?;
    let ready = until_ok(server, &client, "/ready", started).await?;
    Ok((first_response, ready))
}

async fn until_ok(server: &mut Server, client: &Client, path: &str, started: Instant) -> Result<Duration> {
    while started.elapsed() < START_TIMEOUT {
        if let Ok(response) = client.get(None, path).await
            && response.status == 200
        {
            return Ok(started.elapsed());
        }
        if let Some(status) = server.exit_status() {
            bail!("the server ended with {status}:\n{}", server.log_tail());
        }
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    bail!("{path} did not return status 200 within {START_TIMEOUT:?}:\n{}", server.log_tail())
}
