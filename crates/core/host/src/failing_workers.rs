//! The check of background work that keeps failing.

use std::time::Duration;

use alphorn_worker::status::{self, Failing};

use crate::checks::{Check, Checks};
use crate::doctor::Finding;

const CHECK: &str = "workers";

/// Shorter faults, such as an election or a restart of the log servers, end by themselves.
const DURATION_MIN: Duration = Duration::from_secs(300);
const ROUNDS_MIN: u64 = 3;

/// When the store or the log fails, most workers do. A few of them show the cause.
const NAMED_MAX: usize = 3;

/// Adds the check.
pub fn add_check(checks: &Checks) {
    let check = Check::often(CHECK, "operate/runbooks/background-work.md").local();
    checks.add(check, &(), async |()| Ok(Vec::from_iter(finding(status::failing()))));
}

fn finding(mut failing: Vec<Failing>) -> Option<Finding> {
    failing.retain(|worker| worker.duration >= DURATION_MIN && worker.rounds >= ROUNDS_MIN);
    let minutes = failing.iter().map(|worker| worker.duration.as_secs() / 60).max()?;

    let named =
        failing.iter().take(NAMED_MAX).map(|worker| format!("{} ({:.200})", worker.name, worker.error));
    let others = (failing.len() > NAMED_MAX).then(|| format!("and {} more", failing.len() - NAMED_MAX));
    let list = Vec::from_iter(named.chain(others)).join(", ");

    let found = format!("background work has failed for {minutes} minutes: {list}");
    Some(Finding::fault(
        CHECK,
        found,
        "remove the cause that the error names; the work then continues by itself",
    ))
}
