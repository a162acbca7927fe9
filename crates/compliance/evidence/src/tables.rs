//! The tables of evidence: sums of probes, declarations, access reviews and the deadlines of incidents.

mod schema;
pub(crate) mod security_log;

use alphorn_model::{
    Fact, Record, TimestampMs,
    evidence::{DeadlineReminder, IncidentAssessment, ProbeSum, Regime, SentReport},
    fact::EvidenceFact,
};
use alphorn_store::{
    Reader, Result, Schema, TableSet, Write,
    sql::{self, from_json, to_json},
};
use serde::{Deserialize, Serialize};

/// A report that was sent, with the person who recorded that.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct RecordedReport {
    /// The report.
    pub(crate) report: SentReport,
    /// The user id.
    pub(crate) by: String,
    /// When it was recorded.
    pub(crate) recorded_at: TimestampMs,
}

/// What is known about the reporting of an incident.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct IncidentReporting {
    /// The id of the incident.
    pub(crate) incident: String,
    /// The current assessment.
    pub(crate) assessment: IncidentAssessment,
    /// Who made it.
    pub(crate) by: String,
    /// The number of assessments so far.
    pub(crate) assessments: u32,
    /// The reports, in the order in which they were recorded.
    pub(crate) sent: Vec<RecordedReport>,
    /// The last reminder of each report.
    pub(crate) reminders: Vec<DeadlineReminder>,
}

impl IncidentReporting {
    /// Returns true while the last report of a regime has not been sent.
    fn is_open(&self) -> bool {
        let is_complete = |regime: &Regime| {
            let mut reports = self.sent.iter().map(|sent| &sent.report);
            reports.any(|report| report.regime == *regime && regime.stages().last() == Some(&report.stage))
        };
        !self.assessment.regimes.iter().all(is_complete)
    }
}

const SUMS: &str =
    "SELECT hour, until, probes, available, unavailable, outages FROM probe_sums WHERE watcher = ?1";

fn probe_sum(row: &sql::Row<'_>) -> sql::Result<ProbeSum> {
    let (hour_ms, until_ms, probes, available_ms, unavailable_ms, outages) = row.try_into()?;
    Ok(ProbeSum { hour_ms, until_ms, probes, available_ms, unavailable_ms, outages })
}

/// Queries about probes and the reporting of incidents.
#[easy_ext::ext(EvidenceQueries)]
pub(crate) impl Reader<'_> {
    /// Returns the sums of the hours that start in `from..until`, oldest first. The caller limits the period.
    fn probe_sums(&self, watcher: &str, from: TimestampMs, until: TimestampMs) -> Result<Vec<ProbeSum>> {
        self.all(
            &format!("{SUMS} AND hour >= ?2 AND hour < ?3 ORDER BY hour"),
            (watcher, from, until),
            probe_sum,
        )
    }

    /// Returns the newest sum of a watcher.
    fn last_probe_sum(&self, watcher: &str) -> Result<Option<ProbeSum>> {
        self.one(&format!("{SUMS} ORDER BY hour DESC LIMIT 1"), [watcher], probe_sum)
    }

    /// Returns what is known about the reporting of an incident, if it was assessed.
    fn incident_reporting(&self, incident: &str) -> Result<Option<IncidentReporting>> {
        let sql = "SELECT content FROM incident_reporting WHERE incident = ?1";
        self.one(sql, [incident], |row| from_json(row, 0))
    }
}

fn apply(write: &Write<'_>, fact: &EvidenceFact) -> Result<()> {
    match fact {
        EvidenceFact::ProbesReported { watcher, sums } => {
            for sum in sums {
                let ProbeSum { hour_ms, until_ms, probes, available_ms, unavailable_ms, outages } = *sum;
                write.run(
                    "INSERT OR REPLACE INTO probe_sums VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)",
                    (watcher, hour_ms, until_ms, probes, available_ms, unavailable_ms, outages),
                )?;
            }
            Ok(())
        }
        // The security log reads whole records.
        EvidenceFact::SignInsFailed { .. } => Ok(()),
        EvidenceFact::Declared { quarter, statement, text, .. } if text.is_empty() => {
            let sql = "DELETE FROM declarations WHERE quarter = ?1 AND statement = ?2";
            write.run(sql, (quarter, statement)).map(drop)
        }
        EvidenceFact::Declared { quarter, statement, text, by } => {
            let row = (quarter, statement, text, by, write.time);
            write.run("INSERT OR REPLACE INTO declarations VALUES (?1, ?2, ?3, ?4, ?5)", row).map(drop)
        }
        EvidenceFact::AccessDecided { quarter, role, is_kept, by } => {
            let row = (quarter, write.subject, to_json(role)?, is_kept, by, write.time);
            write
                .run("INSERT OR REPLACE INTO access_decisions VALUES (?1, ?2, ?3, ?4, ?5, ?6)", row)
                .map(drop)
        }
        EvidenceFact::AccessReviewCompleted { quarter, by } => {
            let row = (quarter, by, write.time);
            write.run("INSERT OR REPLACE INTO access_reviews VALUES (?1, ?2, ?3)", row).map(drop)
        }
        EvidenceFact::IncidentAssessed { assessment, by } => {
            let old = write.reader().incident_reporting(write.subject)?;
            let (assessments, sent, reminders) =
                old.map(|old| (old.assessments, old.sent, old.reminders)).unwrap_or_default();
            let (incident, assessment, by) = (write.subject.to_owned(), assessment.clone(), by.clone());
            let assessments = assessments.saturating_add(1);
            save_reporting(
                write,
                &IncidentReporting { incident, assessment, by, assessments, sent, reminders },
            )
        }
        EvidenceFact::ReportSent { report, by } => change_reporting(write, |reporting| {
            reporting.sent.push(RecordedReport {
                report: report.clone(),
                by: by.clone(),
                recorded_at: write.time,
            });
        }),
        EvidenceFact::DeadlineReminded { reminder } => change_reporting(write, |reporting| {
            reporting.reminders.retain(|old| (old.regime, old.stage) != (reminder.regime, reminder.stage));
            reporting.reminders.push(*reminder);
        }),
    }
}

fn change_reporting(write: &Write<'_>, change: impl FnOnce(&mut IncidentReporting)) -> Result<()> {
    let Some(mut reporting) = write.reader().incident_reporting(write.subject)? else { return Ok(()) };
    change(&mut reporting);
    save_reporting(write, &reporting)
}

fn save_reporting(write: &Write<'_>, reporting: &IncidentReporting) -> Result<()> {
    let row = (write.subject, reporting.is_open(), to_json(reporting)?);
    write.run("INSERT OR REPLACE INTO incident_reporting VALUES (?1, ?2, ?3)", row).map(drop)
}

/// The tables, for the store.
pub struct EvidenceTables;

impl TableSet for EvidenceTables {
    fn schema(&self) -> Schema {
        schema::SCHEMA
    }

    fn apply(&self, write: &Write<'_>, record: &Record, fact: &Fact) -> Result<()> {
        if let Fact::Evidence(fact) = fact {
            apply(write, fact)?;
        }
        security_log::add(write, record, fact)
    }

    fn erase_person(&self, write: &Write<'_>) -> Result<()> {
        security_log::erase(write)
    }
}
