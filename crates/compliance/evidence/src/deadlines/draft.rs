//! Drafts of reports. They contain what the server knows, and mark what a person has to add.

use alphorn_alert_tables::{Incident, prelude::*};
use alphorn_engine::ReadError;
use alphorn_host::show::readable_time;
use alphorn_model::{
    Refusal, TimestampMs,
    evidence::{Regime, ReportStage},
    incident::IncidentChange,
};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    deadlines,
    texts::{Texts, regime_name},
};
use crate::tables::EvidenceQueries as _;
use crate::{
    availability::measure,
    quarter::{DAY_MS, HOUR_MS, format_duration},
    service::{Principal, conflict},
};

/// The number of the last entries of the timeline in which the latest update is searched.
const ENTRIES_MAX: u32 = 200;

/// The longest period whose availability a draft states.
const PERIOD_MS_MAX: u64 = 400 * DAY_MS;

/// Selects a report.
#[derive(Debug, Deserialize, JsonSchema)]
pub(crate) struct DraftQuery {
    regime: Regime,
    stage: ReportStage,
}

/// The draft of a report.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Draft {
    /// Plain text in the language of the incident.
    text: String,
}

/// States the availability in the full hours that a period touches.
fn availability(
    reader: &Reader<'_>,
    texts: &Texts,
    from: TimestampMs,
    until: TimestampMs,
) -> Result<String, ReadError> {
    let from = from.max(until.saturating_sub(PERIOD_MS_MAX)) / HOUR_MS * HOUR_MS;
    let mut lines =
        vec![format!("{} {} – {}", texts.availability, readable_time(from), readable_time(until))];
    for one in measure(reader, from, until)? {
        let (unavailable, unknown) = (format_duration(one.unavailable_ms), format_duration(one.unknown_ms));
        lines.push(format!(
            "- {} {unavailable}; {} {unknown} ({})",
            texts.unavailable, texts.unknown, one.watcher
        ));
    }
    if lines.len() == 1 {
        lines.push(format!("- {}", texts.not_measured));
    }
    Ok(lines.join("\n"))
}

/// Returns the summary of a closed incident, or the latest update.
fn situation(reader: &Reader<'_>, incident: &Incident) -> Result<Option<String>, ReadError> {
    let mut entries = reader.incident_entries(&incident.id, u32::MAX, ENTRIES_MAX)?.into_iter();
    Ok(entries.find_map(|(_, entry)| match entry.change {
        IncidentChange::Update { text, .. } | IncidentChange::Close { text } => Some(text),
        _ => None,
    }))
}

impl Principal {
    pub(crate) async fn draft(&self, id: String, query: DraftQuery) -> Result<Draft, Refusal> {
        self.read(move |this, reader| {
            let (incident, now) = (this.incident(reader, &id)?.0, this.now_ms());
            let unasked = || conflict("the assessment does not ask for this report");
            let reporting = reader.incident_reporting(&id)?.ok_or_else(unasked)?;
            let mut all = deadlines(&reporting).into_iter();
            let deadline =
                all.find(|one| (one.regime, one.stage) == (query.regime, query.stage)).ok_or_else(unasked)?;
            let (texts, assessment) = (Texts::of(incident.opening.template.language), reporting.assessment);
            let mut lines = vec![
                format!("{} · {}", regime_name(query.regime), texts.stage(query.stage)),
                format!("{} ({}, {id})\n", texts.heading(&incident), this.service.engine.server_name()),
            ];
            let times = [
                (texts.aware, Some(assessment.aware_at_ms)),
                (texts.opened, Some(incident.opened_at)),
                (texts.classified, assessment.classified_at_ms),
                (texts.closed, incident.closed_at),
                (texts.due, deadline.due_at_ms),
            ];
            lines.extend(
                times
                    .into_iter()
                    .filter_map(|(label, time)| Some(format!("{label} {}", readable_time(time?)))),
            );
            let until = incident.closed_at.map_or(now, |closed| now.min(closed.next_multiple_of(HOUR_MS)));
            let from = assessment.aware_at_ms.min(incident.opened_at);
            lines.push(format!("\n{}\n", availability(reader, texts, from, until)?));
            let situation = situation(reader, &incident)?;
            lines.push(format!("{} {}", texts.situation, situation.as_deref().unwrap_or(texts.blank)));
            lines.extend(texts.questions.map(|question| format!("{question} {}", texts.blank)));
            Ok(Draft { text: lines.join("\n") + "\n" })
        })
        .await
    }
}
