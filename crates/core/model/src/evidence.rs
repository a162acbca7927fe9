//! What evidence for auditors is made of: sums of probes, failed sign-ins, access reviews and deadlines of incidents.
//! These types are part of the log's format and of the evidence API.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::TimestampMs;

/// What a watcher has measured in one hour. The rest of the hour is unknown.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ProbeSum {
    /// The start of the hour, in milliseconds since the Unix epoch.
    pub hour_ms: TimestampMs,
    /// The sum contains everything before this time.
    pub until_ms: TimestampMs,
    /// The number of probes.
    pub probes: u64,
    /// For how long a node worked.
    pub available_ms: u64,
    /// For how long no node worked.
    pub unavailable_ms: u64,
    /// The number of outages that began.
    pub outages: u64,
}

/// How often signing in to one account failed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccountFailures {
    /// The user id.
    pub user: String,
    /// The number of attempts.
    pub count: u64,
}

/// A role that access reviews cover.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReviewedRole {
    /// Administers the server.
    Administrator,
    /// Manages classes and legal holds.
    RecordsManager,
    /// Exports and erases the data of people.
    PrivacyOfficer,
    /// Reads the audit log and the evidence.
    Auditor,
    /// Works on cases.
    Reviewer,
    /// Looks after drills, backups and upgrades.
    Operator,
    /// All roles for alerts together.
    Alerts,
}

/// A law or regulation that sets deadlines for reporting an incident.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Regime {
    /// Regulation (EU) 2022/2554, Art. 19.
    Dora,
    /// Directive (EU) 2022/2555, Art. 23.
    Nis2,
    /// FINMA Guidance 05/2020.
    Finma,
    /// Regulation (EU) 2016/679, Art. 33.
    Gdpr,
}

/// One of the reports that a regime asks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReportStage {
    /// The first notice.
    Initial,
    /// The report that follows it.
    Intermediate,
    /// The final report.
    Final,
}

impl Regime {
    /// The reports that have a deadline, in their order.
    #[must_use]
    pub const fn stages(self) -> &'static [ReportStage] {
        match self {
            Self::Dora | Self::Nis2 => &[ReportStage::Initial, ReportStage::Intermediate, ReportStage::Final],
            Self::Finma => &[ReportStage::Initial, ReportStage::Intermediate],
            Self::Gdpr => &[ReportStage::Initial],
        }
    }
}

/// What a person has decided about reporting an incident.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct IncidentAssessment {
    /// The regimes under which it has to be reported. Empty: under none.
    pub regimes: Vec<Regime>,
    /// When the organisation became aware of it, in milliseconds since the Unix epoch.
    pub aware_at_ms: TimestampMs,
    /// When it was classified as major. Only DORA counts from this time.
    #[serde(default)]
    pub classified_at_ms: Option<TimestampMs>,
}

/// A report that a person has sent to an authority.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SentReport {
    /// The regime.
    pub regime: Regime,
    /// Which of its reports it is.
    pub stage: ReportStage,
    /// When it was sent, in milliseconds since the Unix epoch.
    pub sent_at_ms: TimestampMs,
    /// The authority's reference, or how it was sent.
    #[serde(default)]
    pub reference: String,
}

/// A reminder of a deadline.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeadlineReminder {
    /// The regime.
    pub regime: Regime,
    /// The report that is due.
    pub stage: ReportStage,
    /// The deadline. If it moves, the reminders start again.
    pub due_at_ms: TimestampMs,
    /// Later reminders of the same deadline have higher levels.
    pub level: u8,
}
