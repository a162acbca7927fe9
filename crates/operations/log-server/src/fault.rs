//! The fault of a self-drill in the log server. The node writes its duration into a file, and kills the NATS server. The
//! service then waits for that time by its own clock, so that the fault ends without the node, the log or the network.

use std::path::Path;
use std::time::Duration;

use alphorn_host::data_dir::{read_text, write_file};
use anyhow::Context as _;
use tokio::time::Instant;

use crate::files::path;
use crate::process;

const FILE: &str = "drill";
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// A fault ends after this time, also if the drill that began it does not end it.
pub const DURATION_MS_MAX: u64 = 120_000;

/// Kills the NATS server, and keeps it down for `duration`.
pub fn inject(data_dir: &Path, duration: Duration) -> anyhow::Result<()> {
    write_file(&path(data_dir, FILE), duration.as_millis().to_string().as_bytes(), 0o600)?;
    process::kill(data_dir).context("cannot kill the NATS server").inspect_err(|_| undo(data_dir))
}

/// Returns true until the fault has ended.
pub fn is_active(data_dir: &Path) -> bool {
    path(data_dir, FILE).exists()
}

/// Ends the fault, if there is one.
pub fn undo(data_dir: &Path) {
    if is_active(data_dir)
        && let Err(error) = std::fs::remove_file(path(data_dir, FILE))
    {
        tracing::warn!(%error, "could not end the fault of a drill early");
    }
}

/// Waits until the fault is undone, or its time is over.
pub(super) async fn wait_for_end(data_dir: &Path) {
    let duration_ms =
        read_text(&path(data_dir, FILE)).ok().flatten().and_then(|text| text.parse::<u64>().ok());
    let duration_ms = duration_ms.unwrap_or(0).min(DURATION_MS_MAX);
    tracing::warn!(duration_ms, "a drill has killed the NATS server");
    let end = Instant::now() + Duration::from_millis(duration_ms);
    while is_active(data_dir) && Instant::now() < end {
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
    undo(data_dir);
    tracing::info!("the fault of the drill has ended");
}
