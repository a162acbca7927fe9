//! Whether a directory needs an administrator, for metrics.

use std::{
    sync::atomic::{AtomicBool, Ordering::Relaxed},
    time::Duration,
};

use alphorn_model::provisioning::DirectorySource;

use crate::queries::Queries as _;
use crate::{
    report::{Report, scim_problems},
    service::Directory,
};

const INTERVAL: Duration = Duration::from_secs(10);

/// The state of the directories, as this node last read it.
#[derive(Debug, Default)]
pub struct Health {
    is_failing: AtomicBool,
    is_stopped: AtomicBool,
}

impl Health {
    /// Returns true if the last run of LDAP failed.
    pub fn is_failing(&self) -> bool {
        self.is_failing.load(Relaxed)
    }

    /// Returns true if locks or removals wait for a confirmation.
    pub fn is_stopped(&self) -> bool {
        self.is_stopped.load(Relaxed)
    }

    /// Keeps the state up to date until the future is dropped.
    pub async fn follow(&self, directory: Directory) {
        loop {
            let now = directory.engine().now_ms();
            let read = directory.engine().read(move |reader| {
                Ok((Report::of(&reader.directory_state(DirectorySource::Ldap)?), scim_problems(reader, now)?))
            });
            if let Ok((report, problems)) = read.await {
                let report = report.filter(|_| directory.ldap.is_some()).unwrap_or_default();
                self.is_failing.store(report.error.is_some(), Relaxed);
                let is_stopped =
                    report.stop.is_some() || problems.iter().any(|problem| problem.kind.is_stop());
                self.is_stopped.store(is_stopped, Relaxed);
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }
}
