//! Whether a directory needs an administrator, for the list of checks and the metrics.

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use alphorn_host::doctor::{Finding, Grade};
use alphorn_http::declarations::DIRECTORY;
use alphorn_model::Refusal;
use alphorn_model::provisioning::DirectorySource;

use crate::queries::Queries as _;
use crate::{
    report::{Report, scim_problems},
    service::Directory,
};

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

    /// Examines the directories, and notes the result.
    pub(crate) async fn check(&self, directory: &Directory) -> Result<Vec<Finding>, Refusal> {
        const CHECK: &str = "directory";
        let now = directory.engine().now_ms();
        let read = directory.engine().read(move |reader| {
            Ok((Report::of(&reader.directory_state(DirectorySource::Ldap)?), scim_problems(reader, now)?))
        });
        let (report, problems) = read.await?;
        let report = report.filter(|_| directory.ldap.is_some());
        let mut findings =
            Vec::from_iter(report.as_ref().map(|_| Finding::good(CHECK, "the last run has read it")));
        let Report { error, failing_since, stop, unreadable, .. } = report.unwrap_or_default();
        let is_stopped = stop.is_some() || problems.iter().any(|problem| problem.kind.is_stop());
        self.is_failing.store(error.is_some() || failing_since.is_some(), Relaxed);
        self.is_stopped.store(is_stopped, Relaxed);
        if directory.app.settings().is_switched_off(DIRECTORY) {
            let found = "an administrator has declared it failed or compromised, so leavers are not locked";
            return Ok(vec![Finding::fault(
                CHECK,
                found,
                "when it is repaired, run `alphorn outage declare directory working`",
            )]);
        }
        if self.is_failing() {
            let found = format!("LDAP fails: {}", error.as_deref().unwrap_or("it lists none of the people"));
            let remedy =
                "saved passwords work for 14 days; give the others one-time codes, and lock leavers by hand";
            findings = vec![Finding::problem(CHECK, found, remedy)];
        } else if is_stopped {
            let found = "it wants to lock or remove many people, and was stopped";
            let remedy =
                "confirm that on the page \"Directory\", or run `alphorn outage declare directory failed`";
            findings.push(
                Finding::problem(CHECK, found, remedy)
                    .about("removals")
                    .with_runbook("operate/runbooks/connected-systems.md#alphorndirectorywaits"),
            );
        }

        if unreadable.iter().any(|one| one.is_status) {
            findings.retain(|finding| finding.grade != Grade::Good);
        }
        findings.extend(unreadable.iter().map(|one| {
            let finding = if one.is_status {
                Finding::problem(CHECK, one.describe(), one.remedy())
            } else {
                Finding::warning(CHECK, one.describe(), one.remedy())
            };
            finding.about(&one.attribute).with_runbook("operate/runbooks/directory-hides-an-attribute.md")
        }));
        Ok(findings)
    }
}
