//! Facts from which evidence for auditors is made.

use serde::{Deserialize, Serialize};

use crate::{
    TimestampMs,
    evidence::{AccountFailures, DeadlineReminder, IncidentAssessment, ProbeSum, ReviewedRole, SentReport},
};

/// Something that was measured or declared. The aggregate is the server, unless a variant names another. Quarters are
/// written as `2027-1`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EvidenceFact {
    /// A watcher reported what it has measured. Each sum replaces an earlier one of the same hour.
    ProbesReported {
        /// The id of the watcher's source.
        watcher: String,
        /// The sums.
        sums: Vec<ProbeSum>,
    },
    /// Attempts to sign in failed at the node that wrote the record.
    SignInsFailed {
        /// The time of the first one.
        since: TimestampMs,
        /// The number of attempts with a wrong password or code.
        failed: u64,
        /// The number of attempts that a rate limit refused.
        limited: u64,
        /// The number of networks from which they came.
        networks: u64,
        /// The accounts with the most failures.
        accounts: Vec<AccountFailures>,
    },
    /// A person declared something that the server cannot measure. It replaces an earlier declaration.
    Declared {
        /// The quarter.
        quarter: String,
        /// The id of the statement.
        statement: String,
        /// What the person declared. An empty text withdraws the declaration.
        text: String,
        /// The user id.
        by: String,
    },
    /// A role was confirmed or removed in an access review (aggregate: its holder).
    AccessDecided {
        /// The quarter.
        quarter: String,
        /// The role.
        role: ReviewedRole,
        /// Whether the person keeps it.
        is_kept: bool,
        /// The administrator who decided.
        by: String,
    },
    /// Every role had a decision in the access review of a quarter.
    AccessReviewCompleted {
        /// The quarter.
        quarter: String,
        /// The administrator who made the last decision.
        by: String,
    },
    /// A person decided whether and from when an incident has to be reported (aggregate: the incident).
    IncidentAssessed {
        /// The decision. It replaces an earlier one.
        assessment: IncidentAssessment,
        /// The user id.
        by: String,
    },
    /// A person recorded that a report was sent (aggregate: the incident).
    ReportSent {
        /// The report.
        report: SentReport,
        /// The user id.
        by: String,
    },
    /// People were reminded of a deadline (aggregate: the incident).
    DeadlineReminded {
        /// The reminder.
        reminder: DeadlineReminder,
    },
}
