//! Starts the sealed archive. All nodes report the same metrics, which are 0 without an archive.

use std::time::Duration;

use alphorn_host::checks::Check;
use alphorn_host::doctor::Finding;
use alphorn_host::node::Node;
use alphorn_worker::{NextRound, Worker};
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;

use crate::Figures;

/// The metrics are read again after a change, and otherwise rarely.
const CHANGE_DELAY: Duration = Duration::from_secs(5);
const INTERVAL: Duration = Duration::from_secs(60);

/// Registers the current values.
fn register(registry: &mut Registry, figures: &Figures) {
    let seconds = |time_ms: Option<u64>| time_ms.unwrap_or(0) / 1_000;
    for (name, help, value) in [
        ("enabled", "1 if a sealed archive is installed", u64::from(figures.is_installed)),
        (
            "messages",
            "Encrypted messages of archived rooms that were compared with the sealed keys",
            figures.messages,
        ),
        ("gaps", "Encrypted messages whose key is not in the archive", figures.gaps),
        (
            "last_gap_timestamp_seconds",
            "When the latest message without a key was sent",
            seconds(figures.last_gap_at_ms),
        ),
        (
            "archiver_seen_timestamp_seconds",
            "The last request of an archiver, to five minutes",
            seconds(figures.archiver_seen_at_ms),
        ),
        (
            "archiver_silent",
            "1 if a class is archived, and no archiver has made a request for 15 minutes",
            u64::from(figures.is_archiver_silent),
        ),
    ] {
        let gauge = ConstGauge::new(i64::try_from(value).unwrap_or(i64::MAX));
        registry.register(format!("alphorn_archive_{name}"), help, gauge);
    }
}

/// Starts the follower of the archive, and its metrics.
pub fn start(node: &Node) -> anyhow::Result<()> {
    let follower = crate::Follower::new(&node.engine, node.config.rooms.default_version.as_str().try_into()?);
    node.start_on_one_node("archive", move |engine| follower.clone().run(engine));
    node.checks.add(
        Check::rarely("archive", "operate/runbooks/archive.md#alphornarchiversilent"),
        &node.engine,
        |engine| async move {
            let silent = || {
                Finding::problem(
                    "archive",
                    "no archiver has made a request for 15 minutes",
                    "start the archiver",
                )
            };
            Ok(Vec::from_iter(crate::figures(&engine).await?.is_archiver_silent.then(silent)))
        },
    );
    let (engine, reported) = (node.engine.clone(), node.metrics.report(register));
    tokio::spawn(async move {
        let round = || async {
            let figures = crate::figures(&engine).await?;
            *reported.lock() = figures;
            Ok(NextRound::Every(INTERVAL))
        };
        Worker::new("metrics of the archive").on(|| engine.after_next_record(CHANGE_DELAY)).run(round).await;
    });
    Ok(())
}
