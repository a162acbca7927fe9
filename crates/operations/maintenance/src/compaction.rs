//! When the log is compacted: in the background on every node, and by `alphorn store compact`.

use std::sync::Arc;
use std::time::{Duration, Instant};

use alphorn_config::Config;
use alphorn_engine::Engine;
use alphorn_host::checks::Check;
use alphorn_host::data_dir::DataDir;
use alphorn_host::doctor::Finding;
use alphorn_host::node::{Node, after_unmute};
use alphorn_host::output::Output;
use alphorn_host::progress::Progress;
use alphorn_log::LogError;
use alphorn_log::jetstream::{ClusterHandle, REPLAY_WINDOW, State};
use alphorn_model::{Clock as _, Seq, SystemClock, TimestampMs};
use alphorn_store::{CompactionLimit, Store, maintenance};
use alphorn_worker::{NextRound, Worker, activity};
use anyhow::Context as _;
use serde_json::json;
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

use crate::store::{AGE_HOURS, database};

const HOUR_MS: TimestampMs = 3_600_000;
const FIRST_PAUSE: Duration = Duration::from_secs(10);
const INTERVAL: Duration = Duration::from_secs(6 * 3_600);
const RETRY_INTERVAL: Duration = Duration::from_secs(300);
/// The records of one step, while senders can be waiting and otherwise.
const RECORDS_WHILE_RUNNING: usize = 24;
const RECORDS_WHILE_STOPPED: usize = 4_096;
/// The pause after a step, as a multiple of its duration.
const PAUSE_FACTOR: u32 = 4;
const CHECK: &str = "compaction";

/// A node recognises replayed records by the ids of the latest ones.
fn last_allowed(applied: Seq, is_node: bool) -> Seq {
    applied.saturating_sub(if is_node { REPLAY_WINDOW } else { 0 })
}

/// A round ends at the records that the node has when it begins. Those that it has missed would wait for the next one.
async fn wait_until_caught_up(cluster: &ClusterHandle) {
    let may_be_behind = |state: &State| {
        matches!(state, State::Starting | State::CatchingUp(_) | State::ReadOnly(LogError::NoQuorum))
    };
    drop(cluster.state().wait_for(|state| !may_be_behind(state)).await);
}

/// Compacts the log of this node regularly. `backed_up` returns the last record that the backup has, if there is a backup.
pub fn start<F>(node: &Node, backed_up: impl Fn() -> F + Send + Sync + 'static)
where
    F: Future<Output = anyhow::Result<Option<Seq>>> + Send,
{
    let (engine, cluster, (failure, watcher)) =
        (node.engine.clone(), node.cluster.clone(), watch::channel(None::<String>));
    let check = Check::rarely(CHECK, "reference/compaction.md").local();
    node.checks.add(check, &watcher, |watcher| async move {
        let found = watcher.borrow().as_ref().map(|why| format!("the log cannot be compacted: {why}"));
        Ok(Vec::from_iter(found.map(|found| {
            Finding::fault(CHECK, found, "check the free disk space, and do what `alphorn store check` says")
        })))
    });
    tokio::spawn(after_unmute(async move {
        let round = || async {
            if let Some(cluster) = &cluster {
                activity::rest(wait_until_caught_up(cluster)).await;
            }

            let attempt = async {
                let last =
                    last_allowed(engine.read(|reader| Ok(reader.applied()?)).await?, cluster.is_some());
                // A standby site begins another backup when it takes over.
                let is_standby = cluster.as_ref().is_some_and(|cluster| cluster.standby().is_some());
                let saved = if is_standby { None } else { backed_up().await? };
                run_round(&engine, saved.map_or(last, |saved| saved.min(last))).await
            };
            let result = attempt
                .await
                .inspect_err(|error| tracing::warn!(%error, "could not compact the log, retrying"));
            failure.send_replace(result.as_ref().err().map(ToString::to_string));
            Ok(NextRound::After(if matches!(result, Ok(true)) { INTERVAL } else { RETRY_INTERVAL }))
        };
        Worker::new("compaction").first_after(FIRST_PAUSE).run(round).await;
    }));
}

/// Returns false if the log may not be compacted yet.
async fn run_round(engine: &Engine, up_to: Seq) -> anyhow::Result<bool> {
    let limit = CompactionLimit { up_to, now: engine.now_ms(), age_ms: u64::from(AGE_HOURS) * HOUR_MS };
    let store = engine.store().clone();
    let Some(mut round) = spawn_blocking(move || store.compaction(limit)).await?? else { return Ok(false) };
    loop {
        let start = Instant::now();
        let has_more;
        (has_more, round) = spawn_blocking(move || (round.step(RECORDS_WHILE_RUNNING), round)).await?;
        if !has_more? {
            break;
        }
        sleep(start.elapsed() * PAUSE_FACTOR).await;
    }
    if round.removed() > 0 {
        tracing::info!(removed = round.removed(), "log compacted");
    }
    Ok(true)
}

/// `alphorn store compact`
pub fn compact(config: &Config, output: Output, keep_hours: u32) -> anyhow::Result<()> {
    let folder = DataDir::open(&config.data_dir)?;
    let path = database(folder.root())?;
    let (store, writer) = Store::open(&path, true, Arc::new(())).context("cannot open the database")?;
    drop(writer);
    let before = std::fs::metadata(&path)?.len();
    let up_to = last_allowed(maintenance::last_record_at(&path)?, maintenance::cluster_at(&path)?.is_some());
    let limit = CompactionLimit { up_to, now: SystemClock.now_ms(), age_ms: u64::from(keep_hours) * HOUR_MS };
    let mut round = store.compaction(limit)?.context(
        "earlier releases cannot read a compacted log: start the server, and run `alphorn upgrade finalise` first",
    )?;
    let mut progress = Progress::of("compacting records", output.json);
    while round.step(RECORDS_WHILE_STOPPED).context("cannot compact the log")? {
        let (done, all) = round.progress();
        progress.show(done, all);
    }
    let removed = round.removed();
    drop((progress, round, store));
    maintenance::vacuum_at(&path)
        .context("the log is compacted, but its unused space cannot be returned to the disk")?;
    let after = std::fs::metadata(&path)?.len();
    output.print(&json!({ "removed": removed, "bytes_before": before, "bytes": after }), |_| {
        let kept = if keep_hours > 0 {
            format!("The records of the last {keep_hours} hours stay whole: see --keep-hours.\n")
        } else {
            String::new()
        };
        format!(
            "Records removed: {removed}. The database had {:.1} MB, and has {:.1} MB.\n{kept}",
            before as f64 / 1e6,
            after as f64 / 1e6
        )
    })
}
