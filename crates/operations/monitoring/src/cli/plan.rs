//! `alphorn plan`: when each storage is full, from its own growth.

use std::path::Path;
use std::time::Duration;

use alphorn_config::Config;
use alphorn_host::cluster;
use alphorn_host::control::client;
use alphorn_host::output::Output;
use alphorn_model::{Clock as _, SystemClock, TimestampMs};
use serde_json::json;
use time::OffsetDateTime;

use crate::monitor::Measurements;
use crate::{Outlook, Storage, StoragePlan, monitor};

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

/// Asks the running server. If none responds, returns what it has stored, without metrics.
pub(super) fn measurements(data_dir: &Path) -> anyhow::Result<Measurements> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let ask = async {
        let stream = client::connect(data_dir).await.ok()??;
        serde_json::from_value(client::post(stream, monitor::CONTROL_PATH, Vec::new()).await.ok()?).ok()
    };
    let response = runtime.block_on(async { tokio::time::timeout(RESPONSE_TIMEOUT, ask).await });
    let stored =
        || Measurements { histories: monitor::stored_histories(data_dir), ..Measurements::default() };
    Ok(response.ok().flatten().unwrap_or_else(stored))
}

/// `alphorn plan`
pub fn plan(config: &Config, output: Output) -> anyhow::Result<()> {
    let plans = crate::plan(&measurements(&config.data_dir)?.histories, SystemClock.now_ms());
    anyhow::ensure!(
        !plans.is_empty(),
        "{} contains no measurements: the server takes them while it runs",
        config.data_dir.display()
    );
    let is_cluster = cluster::is_node(config);
    output.print(&json!({ "plan": plans }), |_| plans.iter().map(|plan| text(plan, is_cluster)).collect())
}

fn text(plan: &StoragePlan, is_cluster: bool) -> String {
    let name = match (plan.storage, is_cluster) {
        (Storage::Data, false) => "The disk".to_owned(),
        (Storage::Data, true) => format!("Node {}", plan.node),
        (Storage::Log, _) => format!("The log server of node {}", plan.node),
    };
    let days = plan.days_measured;
    let mut text = match plan.outlook {
        Outlook::Full => format!("{name} is full.\n"),
        Outlook::FullAt { at_ms } => format!("{name} is full on {}.\n", date(at_ms)),
        Outlook::Lasts => format!("{name} is not full within ten years.\n"),
        Outlook::TooLittleHistory { days_needed } => {
            format!("{name} has too little history for a date: {days} of {days_needed} days were measured.\n")
        }
    };
    text += &format!("  {} of {} are free.", bytes(plan.free_bytes), bytes(plan.size_bytes));
    text += &match plan.bytes_per_day.map(u64::try_from) {
        None => "\n".to_owned(),
        Some(Ok(growth @ 1..)) => format!(" It grows by {} a day, judged by {days} days.\n", bytes(growth)),
        Some(_) => format!(" It does not grow, judged by {days} days.\n"),
    };
    if let Some(at_ms) = plan.recent_full_at_ms {
        text += &format!("  It grew faster in the last week. At that rate, it is full on {}.\n", date(at_ms));
    }
    if !plan.is_current {
        text += &format!(
            "  It is not measured now. The last measurement is from {}.\n",
            date(plan.measured_at_ms)
        );
    }
    text
}

fn date(at_ms: TimestampMs) -> String {
    let time = i64::try_from(at_ms / 1000)
        .ok()
        .and_then(|seconds| OffsetDateTime::from_unix_timestamp(seconds).ok());
    time.map_or_else(
        || "an unknown date".to_owned(),
        |time| format!("{} {} {}", time.day(), time.month(), time.year()),
    )
}

pub(super) fn bytes(count: u64) -> String {
    let units = [(1e12, "TB"), (1e9, "GB"), (1e6, "MB"), (1e3, "kB")];
    let unit = units.iter().find(|(size, _)| count as f64 >= *size);
    unit.map_or_else(|| format!("{count} B"), |(size, unit)| format!("{:.1} {unit}", count as f64 / size))
}
