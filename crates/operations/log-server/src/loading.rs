//! The state of a new log while it receives the data of a single server, whose clients wait meanwhile.
//!
//! A flush for every record would take hours for a large server. So a log server that starts in this state does not flush,
//! and no node may use it.

use std::fs::File;
use std::path::Path;

use alphorn_host::data_dir::write_file;
use anyhow::Context as _;

use crate::files::{LocalCluster, delete, path};
use crate::marks;

const MARKER: &str = "loading";

/// Begins the state, before the log server starts.
pub(crate) fn begin(data_dir: &Path) -> anyhow::Result<()> {
    Ok(write_file(&path(data_dir, MARKER), b"", 0o600)?)
}

pub(crate) fn is_active(data_dir: &Path) -> bool {
    path(data_dir, MARKER).exists()
}

/// Flushes the log and ends the state, after the log server has stopped.
pub(crate) fn finish(data_dir: &Path, log_server: &str) -> anyhow::Result<()> {
    let folder = File::open(marks::folder(data_dir, log_server))?;
    rustix::fs::syncfs(folder).context("cannot flush the new log")?;
    abandon(data_dir)
}

/// Ends the state of a log that is not used any more.
pub(crate) fn abandon(data_dir: &Path) -> anyhow::Result<()> {
    delete(&path(data_dir, MARKER))
}

/// Fails if the log of this machine could lose what it acknowledges: it is not flushed yet, or the next run of the
/// command would replace it.
pub fn ensure_finished(data_dir: &Path) -> anyhow::Result<()> {
    anyhow::ensure!(
        !LocalCluster::is_unfinished(data_dir),
        "`alphorn cluster create` or `alphorn cluster join` has not finished: wait for it, or run it again if it was \
         interrupted"
    );
    Ok(())
}
