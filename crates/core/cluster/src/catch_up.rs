//! Waits at start until a node has the records that it missed.

use std::path::Path;
use std::time::Duration;

use alphorn_log::jetstream::State;
use alphorn_model::Seq;
use alphorn_store::progress::{Reporter, Task};
use tokio::sync::watch;
use tokio::time::Instant;

/// How long a node that has records waits for the log before it serves reads without it.
const LOG_WAIT_TIMEOUT: Duration = Duration::from_secs(1);
/// How long it then waits for the records that it missed.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(10);
/// How often a node without records logs that it waits.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// Why a node cannot start.
#[derive(Debug, thiserror::Error)]
pub enum CatchUpError {
    /// The node was fenced.
    #[error("{0}")]
    Fenced(String),
    /// The log was closed.
    #[error("the log was closed")]
    Closed,
}

/// Waits until a node that has applied the records up to `applied` can serve clients. A node without records waits for all
/// of them. One that has records waits only briefly: while NATS is unreachable, it serves reads.
///
/// # Errors
/// If the node was fenced.
pub async fn catch_up(
    database: &Path,
    applied: Seq,
    mut state: watch::Receiver<State>,
) -> Result<(), CatchUpError> {
    if applied == 0 {
        return wait_for_all_records(database, state).await;
    }
    let reached = state.wait_for(|state| !matches!(state, State::Starting));
    if tokio::time::timeout(LOG_WAIT_TIMEOUT, reached).await.is_err() {
        tracing::warn!("NATS not reached yet: serving reads from the local store");
        return Ok(());
    }
    let caught_up = state.wait_for(|state| !matches!(state, State::Starting | State::CatchingUp(_)));
    if tokio::time::timeout(CATCH_UP_TIMEOUT, caught_up).await.is_err() {
        tracing::warn!("still catching up: serving reads from the local store");
    }
    Ok(())
}

async fn wait_for_all_records(
    database: &Path,
    mut state: watch::Receiver<State>,
) -> Result<(), CatchUpError> {
    let mut last_logged: Option<Instant> = None;
    let (mut reporter, mut all) = (None, 0);
    loop {
        let current = state.borrow_and_update().clone();
        let due = last_logged.is_none_or(|at| at.elapsed() >= PROGRESS_INTERVAL);
        match &current {
            State::Live | State::ReadOnly(_) => return Ok(()),
            State::Fenced(why) => return Err(CatchUpError::Fenced(why.clone())),
            State::CatchingUp(missing) => {
                all = all.max(*missing);
                reporter
                    .get_or_insert_with(|| Reporter::begin(database, Task::ReadLog))
                    .show(all - missing, all);
            }
            State::Starting if due => tracing::info!("waiting for NATS"),
            State::Starting => {}
        }
        if due {
            last_logged = Some(Instant::now());
        }
        state.changed().await.map_err(|_| CatchUpError::Closed)?;
    }
}
