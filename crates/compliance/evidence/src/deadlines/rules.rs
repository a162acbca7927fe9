//! When each report is due. `docs/reference/evidence.md` names the sources. No deadline is extended for a weekend or holiday.

use alphorn_model::{
    TimestampMs,
    evidence::{Regime, ReportStage},
};
use jiff::ToSpan as _;
use schemars::JsonSchema;
use serde::Serialize;

use crate::quarter::{HOUR_MS, milliseconds, utc};
use crate::tables::{IncidentReporting, RecordedReport};

/// A report that has to be sent. Times are in milliseconds since the Unix epoch.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Deadline {
    pub(crate) regime: Regime,
    pub(crate) stage: ReportStage,
    /// When its clock started.
    #[serde(skip)]
    pub(crate) start_ms: TimestampMs,
    /// Null until the report is sent from which the time is counted.
    pub(crate) due_at_ms: Option<TimestampMs>,
    /// When it was first sent, according to `sent_by`.
    pub(crate) sent_at_ms: Option<TimestampMs>,
    /// The user id of the person who recorded that.
    pub(crate) sent_by: Option<String>,
    /// The reference that they gave.
    pub(crate) reference: Option<String>,
}

/// Returns a time, and the same time of the next month, or of its last day.
fn month_from(start: TimestampMs) -> (TimestampMs, TimestampMs) {
    (start, utc(start).checked_add(1.month()).map_or(start, milliseconds))
}

const fn hours_from(start: TimestampMs, hours: u64) -> (TimestampMs, TimestampMs) {
    (start, start + hours * HOUR_MS)
}

fn sent(
    reporting: &IncidentReporting,
    regime: Regime,
    stage: ReportStage,
) -> impl Iterator<Item = &RecordedReport> {
    reporting.sent.iter().filter(move |sent| (sent.report.regime, sent.report.stage) == (regime, stage))
}

/// Returns when the clock of a report starts and ends.
fn period(
    reporting: &IncidentReporting,
    regime: Regime,
    stage: ReportStage,
) -> Option<(TimestampMs, TimestampMs)> {
    let aware = reporting.assessment.aware_at_ms;
    let times = |stage| sent(reporting, regime, stage).map(|sent| sent.report.sent_at_ms);
    Some(match (regime, stage) {
        (Regime::Dora, ReportStage::Initial) => {
            let latest = aware + 24 * HOUR_MS;
            match reporting.assessment.classified_at_ms {
                Some(classified) if classified > latest => hours_from(classified, 4),
                Some(classified) => (classified, latest.min(classified + 4 * HOUR_MS)),
                None => (aware, latest),
            }
        }
        (Regime::Dora, ReportStage::Intermediate) => hours_from(times(ReportStage::Initial).min()?, 72),
        (Regime::Dora, ReportStage::Final) => month_from(times(ReportStage::Intermediate).max()?),
        (Regime::Nis2 | Regime::Finma, ReportStage::Initial) => hours_from(aware, 24),
        (Regime::Nis2, ReportStage::Final) => month_from(times(ReportStage::Intermediate).min()?),
        (Regime::Nis2 | Regime::Finma | Regime::Gdpr, _) => hours_from(aware, 72),
    })
}

/// Returns the reports that the assessment of an incident asks for.
pub(crate) fn deadlines(reporting: &IncidentReporting) -> Vec<Deadline> {
    let deadline = |regime, stage| {
        let (start_ms, due_at_ms) = period(reporting, regime, stage).unzip();
        let first = sent(reporting, regime, stage).min_by_key(|sent| sent.report.sent_at_ms);
        Deadline {
            regime,
            stage,
            start_ms: start_ms.unwrap_or(0),
            due_at_ms,
            sent_at_ms: first.map(|sent| sent.report.sent_at_ms),
            sent_by: first.map(|sent| sent.by.clone()),
            reference: first.map(|sent| sent.report.reference.clone()),
        }
    };
    let regimes = reporting.assessment.regimes.iter();
    regimes.flat_map(|regime| regime.stages().iter().map(move |stage| deadline(*regime, *stage))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_month_ends_on_the_last_day_of_a_shorter_one() {
        // 31 January and 28 February 2027.
        assert_eq!(month_from(1_801_353_600_000).1, 1_803_772_800_000);
    }
}
