//! Checks that reads and writes work, in the same way as requests do. Anybody can ask for it, so there is at most one check
//! a second.

use std::time::Duration;

use alphorn_engine::Engine;
use alphorn_log::LogError;
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};

/// How long a result is reused.
const RESULT_LIFETIME: Duration = Duration::from_secs(1);
/// A server that needs longer for a read or a write is stuck.
const CHECK_TIMEOUT: Duration = Duration::from_secs(5);

/// The result of a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Condition {
    /// Reads and writes work.
    Healthy,
    /// Reads work, and writes are refused. This can pass.
    WritesRefused,
    /// Reads or writes time out, or the storage is broken.
    Stuck,
}

/// Checks the server on request.
pub struct SelfCheck {
    engine: Engine,
    last: Mutex<Option<(Instant, Condition)>>,
}

impl SelfCheck {
    /// Creates the check.
    pub fn new(engine: Engine) -> Self {
        Self { engine, last: Mutex::default() }
    }

    /// Returns the current condition, or that of the last second. Concurrent callers share one check.
    pub async fn condition(&self) -> Condition {
        let mut last = self.last.lock().await;
        if let Some((at, condition)) = *last
            && at.elapsed() < RESULT_LIFETIME
        {
            return condition;
        }
        let condition = self.check().await;
        *last = Some((Instant::now(), condition));
        condition
    }

    async fn check(&self) -> Condition {
        let read = timeout(CHECK_TIMEOUT, self.engine.check_reads());
        let write = timeout(CHECK_TIMEOUT, self.engine.check_writes());
        let condition = match tokio::join!(read, write) {
            (Ok(Ok(())), Ok(Ok(()))) => Condition::Healthy,
            (Ok(Ok(())), Ok(Err(LogError::DiskFull))) => Condition::WritesRefused,
            _ => Condition::Stuck,
        };
        if condition != Condition::Healthy {
            tracing::warn!(?condition, "health check failed");
        }
        condition
    }
}
