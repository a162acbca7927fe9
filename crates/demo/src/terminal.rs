//! Progress and warnings, on standard error.

use std::io::Write as _;
use std::time::Duration;

const PAUSE_AFTER_FAILURE: Duration = Duration::from_secs(10);

pub(crate) fn note(text: &str) {
    // After a hangup there is no terminal, and the demo must still clean up.
    drop(writeln!(std::io::stderr(), "{text}"));
}

/// Reports a failed round of a loop, and delays the next. The visitor can cause one, for example by locking an account.
pub(crate) async fn report_failure(name: &str, outcome: anyhow::Result<()>) {
    if let Err(error) = outcome {
        note(&format!("warning: {name}: {error:#}"));
        tokio::time::sleep(PAUSE_AFTER_FAILURE).await;
    }
}
