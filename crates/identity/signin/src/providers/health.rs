//! Whether a provider signs people in.

use std::time::Duration;

use alphorn_host::doctor::{Announcement, Finding};

use super::{Instant, Provider, ProviderError};

const CHECK: &str = "provider";
/// Only a sign-in shows that such a failure has ended, and this node may see none.
const FAILURE_LIFETIME: Duration = Duration::from_secs(12 * 3_600);

impl Provider {
    pub(crate) fn is_switched_off(&self) -> bool {
        self.declared.is_switched_off(&self.settings.issuer)
    }

    fn problem(&self, cause: &str) -> Finding {
        let remedy = "people use passkeys, emergency passwords or one-time codes; `alphorn outage declare` spares them the wait";
        Finding::problem(CHECK, format!("{} fails: {cause}", self.settings.name), remedy)
    }

    pub(super) fn note_failure(&self, cause: &str, announcement: Announcement) -> ProviderError {
        *self.failure.lock() = Some((Instant::now(), self.problem(cause).announced(announcement)));
        ProviderError::Down
    }

    /// Returns why the last sign-in at this node has failed, if the provider was the cause.
    pub(crate) fn last_failure(&self) -> Option<Finding> {
        let (_, finding) = self.failure.lock().clone().filter(|(at, _)| at.elapsed() < FAILURE_LIFETIME)?;
        Some(finding.about(&self.settings.name).about("tokens"))
    }

    pub(crate) async fn check(&self) -> Finding {
        let name = &self.settings.name;
        let finding = if self.is_switched_off() {
            let found = format!("an administrator has declared {name} failed or compromised");
            Finding::fault(
                CHECK,
                found,
                "when it is repaired, declare it working with `alphorn outage declare`",
            )
        } else if self.responds().await {
            Finding::good(CHECK, format!("{name} responds"))
        } else {
            self.problem("it does not respond properly")
        };
        finding.about(name)
    }
}
