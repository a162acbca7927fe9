//! Telephones in one meeting: processor time, added delay, and memory.
//!
//! All telephones send noise, so the server encodes each of them and mixes three voices for each. Once a second, one of them sends a
//! tone, and the others note when it begins.

use std::sync::Arc;
use std::time::{Duration, Instant};

use alphorn_tests::User;
use alphorn_tests::alerts::ALERTS;
use anyhow::{Context as _, Result, ensure};
use clap::{Args, value_parser};
use serde_json::json;
use tokio::net::UdpSocket;
use tokio::time::sleep;

use self::phone::Conference;
use crate::TargetArgs;
use crate::latency::as_float;
use crate::report::{Goal, Report};
use crate::size::administrator;
use crate::target::Target;

mod phone;
mod phone_system;

const MEETINGS: &str = "/_alphorn/v1/meetings";
const FIRST_EXTENSION: usize = 4_000;
const CONNECT_TIME_MAX: Duration = Duration::from_secs(180);
/// For the last keys and prompts.
const WARM_UP: Duration = Duration::from_secs(20);
/// The targets for 20 telephones.
const LOAD_PERCENT_MAX: f64 = 50.0;
const DELAY_MS_MAX: f64 = 150.0;

/// Settings of the measurement.
#[derive(Args, Clone, Debug)]
pub(crate) struct TelephoneArgs {
    /// Telephones in the meeting.
    #[arg(long, default_value_t = 20, value_parser = value_parser!(u8).range(2..=50))]
    phones: u8,
    /// Duration of the measurement.
    #[arg(long, default_value_t = 1, value_parser = value_parser!(u64).range(1..=600))]
    minutes: u64,
}

/// Runs the measurement.
pub(crate) async fn run(target: &TargetArgs, arguments: &TelephoneArgs) -> Result<Report> {
    let phones = usize::from(arguments.phones);
    let config =
        format!("{}\n[calls]\nlisten = \"127.0.0.1:0\"\n", target.config.as_deref().unwrap_or_default());
    let mut target = Target::open(&TargetArgs { config: Some(config), ..target.clone() }).await?;
    let host = administrator(target.server()?).await?;

    let socket = UdpSocket::bind("127.0.0.1:0").await?;
    let address = socket.local_addr()?.to_string();
    let conference = Arc::new(Conference::new(phones));
    let measurement = async {
        call_all(&host, &address, phones).await?;
        conference.start_tones();
        sleep(WARM_UP).await;
        measure(&target, &conference, Duration::from_secs(60 * arguments.minutes)).await
    };

    tokio::select! {
        Err(error) = phone_system::serve(socket, &conference) => Err(error),
        report = Box::pin(measurement) => report,
    }
}

/// Connects the phone system, and lets a new meeting call all of its telephones.
async fn call_all(host: &User, address: &str, phones: usize) -> Result<()> {
    let system = json!({ "address": address, "user": "4999", "extensions": ["4000-4099"], "conference_lines": phones });
    let saved = host.put(&format!("{ALERTS}/phone_system"), system).await.expect_ok();
    ensure!(saved["error"].is_null(), "the phone system does not work: {}", saved["error"]);

    let meeting = json!({ "transaction_id": address, "title": "Conference", "telephones": true });
    let meeting = host.post(MEETINGS, meeting).await.expect_ok();
    let path = format!("{MEETINGS}/telephones/{}", meeting["meeting"]["id"].as_str().context("no meeting")?);
    for number in (FIRST_EXTENSION..).take(phones).map(|number| number.to_string()) {
        host.post(&path, json!({ "transaction_id": number, "number": number })).await.expect_ok();
    }

    let start = Instant::now();
    loop {
        let list = host.get(&path).await.expect_ok();
        if (0..phones).all(|index| list["telephones"][index]["state"] == "connected") {
            return Ok(());
        }
        ensure!(start.elapsed() < CONNECT_TIME_MAX, "not all telephones are connected: {list}");
        sleep(Duration::from_secs(1)).await;
    }
}

async fn measure(target: &Target, conference: &Conference, duration: Duration) -> Result<Report> {
    let mut report = Report::new("Telephones in one meeting");
    report.add_setting("telephones", conference.size);
    report.add_setting("seconds", duration.as_secs());

    conference.take_tally().await;
    let start = Instant::now();
    let cpu_before = target.cpu_time()?;
    for (name, tenths) in [("after a tenth", 1), ("after half", 4), ("at the end", 5)] {
        sleep(duration * tenths / 10).await;
        report.add_measurement(format!("resident memory {name}"), target.memory()?.resident_mb, "MB");
    }

    let load = 100.0 * target.cpu_time()?.saturating_sub(cpu_before).div_duration_f64(start.elapsed());
    report.add_measurement_with_goal("load of one core", load, "%", Goal::AtMost(LOAD_PERCENT_MAX));

    let tally = conference.take_tally().await;
    let heard = 100.0 * as_float(tally.delays.count()) / as_float(tally.tones * (conference.size - 1));
    report.add_measurement_with_goal("tones heard by the others", heard, "%", Goal::AtLeast(99.0));
    report.add_measurement_with_goal(
        "tones heard by their sender",
        as_float(tally.echoes),
        "",
        Goal::AtMost(0.0),
    );
    for percent in [50.0, 99.0] {
        let delay = tally.delays.percentile_ms(percent);
        report.add_measurement_with_goal(
            format!("added delay, p{percent}"),
            delay,
            "ms",
            Goal::AtMost(DELAY_MS_MAX),
        );
    }
    Ok(report)
}
