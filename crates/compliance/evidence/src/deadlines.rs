//! The deadlines for reporting an incident to authorities. People classify and send; the server counts, reminds and drafts.

mod draft;
mod reminders;
mod rules;
mod texts;

use alphorn_alert_tables::{Incident, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::{
    Aggregate, Fact, Refusal, TimestampMs,
    evidence::{IncidentAssessment, SentReport},
    fact::EvidenceFact,
};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

use crate::tables::EvidenceQueries as _;
use crate::{
    quarter::{DAY_MS, MINUTE_MS},
    service::{IncidentAccess, Principal, audit, check_text, conflict},
};

pub(crate) use draft::{Draft, DraftQuery};
pub(crate) use rules::{Deadline, deadlines};

/// Most assessments and most reports of one incident.
const ASSESSMENTS_MAX: u32 = 100;
const REPORTS_MAX: usize = 50;

const REFERENCE_CHARS_MAX: usize = 200;

/// By how much the clock of a client can be ahead.
const CLOCK_SKEW_MS: u64 = 5 * MINUTE_MS;

/// How long before its opening people can have become aware of an incident.
const AWARENESS_MS_MAX: u64 = 366 * DAY_MS;

/// The reporting of an incident.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct IncidentDeadlines {
    /// Null until somebody has assessed the incident.
    assessment: Option<IncidentAssessment>,
    /// The user id of that person.
    assessed_by: Option<String>,
    /// The reports that have to be sent.
    deadlines: Vec<Deadline>,
    /// Whether the caller can assess the incident and record reports.
    can_change: bool,
}

fn check_assessment(
    assessment: &IncidentAssessment,
    incident: &Incident,
    now: TimestampMs,
) -> Result<(), Refusal> {
    let (aware, latest) = (assessment.aware_at_ms, now + CLOCK_SKEW_MS);
    if !(incident.opened_at.saturating_sub(AWARENESS_MS_MAX)..=latest).contains(&aware) {
        return Err(Refusal::invalid_param(
            "`aware_at_ms` must be in the past, at most a year before the incident",
        ));
    }
    if assessment.classified_at_ms.is_some_and(|classified| !(aware..=latest).contains(&classified)) {
        return Err(Refusal::invalid_param("`classified_at_ms` must be between `aware_at_ms` and now"));
    }
    Ok(())
}

impl Principal {
    /// Returns an incident that the person can see, and whether they lead it.
    fn incident(&self, reader: &Reader<'_>, id: &str) -> Result<(Incident, bool), ReadError> {
        let unknown = || Refusal::not_found("incident not found");
        let incident = reader.incident(id)?.ok_or_else(unknown)?;
        match self.service.host.incident_access(reader, self.person()?, &incident)? {
            IncidentAccess::Nothing => Err(unknown().into()),
            access => Ok((incident, access == IncidentAccess::Lead)),
        }
    }

    fn own_incident(&self, reader: &Reader<'_>, id: &str) -> Result<Incident, ReadError> {
        match self.incident(reader, id)? {
            (incident, true) => Ok(incident),
            _ => Err(Refusal::forbidden("only those who lead the incident can do this").into()),
        }
    }

    pub(crate) async fn deadlines(&self, id: String) -> Result<IncidentDeadlines, Refusal> {
        self.read(move |this, reader| {
            let (can_change, reporting) = (this.incident(reader, &id)?.1, reader.incident_reporting(&id)?);
            let deadlines = reporting.as_ref().map(deadlines).unwrap_or_default();
            let (assessment, assessed_by) =
                reporting.map(|reporting| (reporting.assessment, reporting.by)).unzip();
            Ok(IncidentDeadlines { assessment, assessed_by, deadlines, can_change })
        })
        .await
    }

    /// Starts or corrects the clocks. The audit log keeps every assessment, so that a moved deadline stays visible.
    pub(crate) async fn assess(&self, id: String, mut assessment: IncidentAssessment) -> Result<(), Refusal> {
        assessment.regimes.sort();
        assessment.regimes.dedup();
        self.decide(Aggregate::Incident(id.clone()), move |this, reader| {
            check_assessment(&assessment, &this.own_incident(reader, &id)?, this.now_ms())?;
            match reader.incident_reporting(&id)? {
                Some(old) if old.assessment == assessment => return Ok(Vec::new()),
                Some(old) if old.assessments >= ASSESSMENTS_MAX => {
                    return Err(conflict(format!("the incident was assessed {ASSESSMENTS_MAX} times")).into());
                }
                _ => {}
            }
            let action = this.action("deadlines.assess").on_target(&id).with("assessment", json!(assessment));
            let (assessment, by) = (assessment.clone(), this.person()?.to_owned());
            Ok(vec![Fact::Evidence(EvidenceFact::IncidentAssessed { assessment, by }), audit(action)])
        })
        .await?;
        self.service.deadline_changes.notify_one();
        Ok(())
    }

    /// Records that a person has sent a report.
    pub(crate) async fn record_report(&self, id: String, report: SentReport) -> Result<(), Refusal> {
        check_text("reference", &report.reference, REFERENCE_CHARS_MAX)?;
        self.decide(Aggregate::Incident(id.clone()), move |this, reader| {
            this.own_incident(reader, &id)?;
            let is_needed =
                |deadline: &Deadline| (deadline.regime, deadline.stage) == (report.regime, report.stage);
            let reporting = reader.incident_reporting(&id)?.filter(|it| deadlines(it).iter().any(is_needed));
            let reporting =
                reporting.ok_or_else(|| conflict("the assessment does not ask for this report"))?;
            if !(reporting.assessment.aware_at_ms..=this.now_ms() + CLOCK_SKEW_MS)
                .contains(&report.sent_at_ms)
            {
                return Err(
                    Refusal::invalid_param("`sent_at_ms` must be between `aware_at_ms` and now").into()
                );
            }
            if reporting.sent.iter().any(|sent| sent.report == report) {
                return Ok(Vec::new());
            }
            // The last report ends the reminders of all others.
            let is_missing = |one: &Deadline| {
                one.regime == report.regime && one.stage < report.stage && one.sent_at_ms.is_none()
            };
            if report.regime.stages().last() == Some(&report.stage)
                && deadlines(&reporting).iter().any(is_missing)
            {
                return Err(conflict("record the earlier reports first").into());
            }
            if reporting.sent.len() >= REPORTS_MAX {
                return Err(conflict(format!("the incident has {REPORTS_MAX} reports")).into());
            }
            let action = this.action("deadlines.record_report").on_target(&id).with("report", json!(report));
            let (report, by) = (report.clone(), this.person()?.to_owned());
            Ok(vec![Fact::Evidence(EvidenceFact::ReportSent { report, by }), audit(action)])
        })
        .await?;
        self.service.deadline_changes.notify_one();
        Ok(())
    }
}
