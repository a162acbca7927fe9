//! What administrators learn about conferences.

use std::time::Duration;

use alphorn_alerts::{plan::TEMPLATES_MAX, queries::Queries as _};
use alphorn_host::doctor::Finding;
use alphorn_model::Refusal;
use tokio::time::Instant;

use crate::service::Conferences;

pub(crate) const CHECK: &str = "conferences";

/// How long a fault is reported.
const REPORT_TIME: Duration = Duration::from_secs(3_600);

impl Conferences {
    pub(crate) fn note_failure(&self, why: &str) {
        tracing::warn!(why, "could not connect a telephone to a conference");
        *self.faults.failure.lock() = Some((Instant::now(), why.to_owned()));
    }

    pub(crate) fn note_success(&self) {
        *self.faults.failure.lock() = None;
    }

    pub(crate) fn note_shortage(&self) {
        *self.faults.shortage.lock() = Some(Instant::now());
    }

    pub(crate) async fn findings(&self) -> Result<Vec<Finding>, Refusal> {
        let mut findings = Vec::new();

        if let Some(id) = self.template_without_telephones().await? {
            let found = format!("the template `{id}` has a conference, which no telephone can join");
            let remedy = "enter lines for conferences under \"Phone system\", and allow calls and guests";
            findings.push(Finding::warning(CHECK, found, remedy).about("template"));
        }

        if let Some((_, why)) =
            self.faults.failure.lock().as_ref().filter(|(at, _)| at.elapsed() < REPORT_TIME)
        {
            let found = format!("a telephone could not join: {why}");
            findings.push(
                Finding::fault(CHECK, found, "correct the cause, and call a telephone from a meeting")
                    .about("failure"),
            );
        }

        if self.faults.shortage.lock().is_some_and(|at| at.elapsed() < REPORT_TIME) {
            let found = "the conference of an alert had no line for somebody who has answered";
            findings.push(
                Finding::fault(CHECK, found, "enter more lines for conferences under \"Phone system\"")
                    .about("lines"),
            );
        }

        if self.pin_budget.lock().locks_a_group_out() {
            let found = "callers cannot dial in, because too many wrong PINs were entered";
            findings.push(
                Finding::fault(CHECK, found, "block the callers who guess in your phone system")
                    .about("pins"),
            );
        }
        Ok(findings)
    }

    async fn template_without_telephones(&self) -> Result<Option<String>, Refusal> {
        let meetings = self.meetings.clone();
        let read = self.engine.read(move |reader| {
            if meetings.telephony(reader)?.available {
                return Ok(None);
            }
            Ok(reader
                .alert_templates(TEMPLATES_MAX)?
                .into_iter()
                .find(|(_, plan)| plan.conference)
                .map(|(id, _)| id))
        });
        read.await
    }
}
