//! The follower that opens the incident which the plan of an alert names.

use alphorn_alert_tables::{Alert, prelude::*};
use alphorn_alerts::{commands::audit, queries::Queries as _, service::Alerts, texts::Texts};
use alphorn_engine::ReadError;
use alphorn_model::{
    Aggregate, Fact, Position, Refusal, TimestampMs,
    alert::Ending,
    fact::{Actor, AuditAction, IncidentFact},
    incident::Opening,
    integration::SOURCE_PREFIX,
};
use alphorn_store::Reader;
use alphorn_worker::NextRound;

use super::{OPEN_MAX, changes::first_members};
use crate::texts::IncidentTexts;

const OPEN_ALERTS_MAX: usize = 1_000;

/// An alert of the emergency journal can be over when it reaches the log.
const CLOSED_ALERTS_MAX: usize = 20;

const FAILURE_ACTION: &str = "alerts.incident_not_opened";

pub(crate) async fn open_all(alerts: &Alerts) -> Result<NextRound, Refusal> {
    let read = alerts.read(|reader| {
        let mut waiting = Vec::new();
        for alert in [
            reader.alerts(true, Position::END, OPEN_ALERTS_MAX)?,
            reader.alerts(false, Position::END, CLOSED_ALERTS_MAX)?,
        ]
        .concat()
        {
            waiting.extend(needs_incident(reader, &alert)?.then_some(alert));
        }
        Ok(waiting)
    });

    for alert in read.await? {
        let now = alerts.engine.now_ms();
        let aggregate = Aggregate::Incident(alert.incident_id());
        alerts.engine.decide(aggregate, move |reader| Ok((opening(reader, &alert, now)?, ()))).await?;
    }
    Ok(NextRound::OnTrigger)
}

fn needs_incident(reader: &Reader<'_>, alert: &Alert) -> Result<bool, ReadError> {
    let is_withdrawn = alert.closure.as_ref().is_some_and(|closure| closure.ending == Ending::Withdrawn);
    Ok(alert.plan.incident.is_some()
        && !is_withdrawn
        && reader.incident(&alert.incident_id())?.is_none()
        && !reader.was_audited(&alert.id, FAILURE_ACTION)?)
}

/// A source can raise alerts all night, which must not use up the incidents.
fn source_has_incident(reader: &Reader<'_>, alert: &Alert) -> Result<bool, ReadError> {
    if !alert.sender.starts_with(SOURCE_PREFIX) {
        return Ok(false);
    }

    let open = reader.incidents(false, Position::END, OPEN_MAX)?;
    for id in open.iter().filter_map(|incident| incident.opening.alert.as_ref()) {
        if reader
            .alert(id)?
            .is_some_and(|other| other.sender == alert.sender && other.plan.incident == alert.plan.incident)
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns the facts that open the incident in the name of the duty officer, or tell them that it cannot be opened.
fn opening(reader: &Reader<'_>, alert: &Alert, now: TimestampMs) -> Result<Vec<Fact>, ReadError> {
    if !needs_incident(reader, alert)? {
        return Ok(Vec::new());
    }
    let not_opened = AuditAction::new(Actor::server(), FAILURE_ACTION).on_target(&alert.id);
    if source_has_incident(reader, alert)? {
        return Ok(vec![audit(not_opened.with("reason", "an incident of its source is open"))]);
    }

    let by = alert.duty_officer().to_owned();
    let has_room = reader.incidents(false, Position::END, OPEN_MAX)?.len() < OPEN_MAX;
    let template =
        reader.incident_templates()?.into_iter().find(|(id, _)| Some(id) == alert.plan.incident.as_ref());

    let Some((_, template)) = template.filter(|_| has_room) else {
        let language = alert.plan.language;
        let mut facts = alphorn_alerts::automatic::messages(
            [by],
            &Texts::of(language).labelled(&alert.plan.title, IncidentTexts::of(language).not_opened),
        );
        facts.push(audit(not_opened));
        return Ok(facts);
    };

    let opening = Opening {
        title: alert.plan.title.clone(),
        template,
        by,
        drill: alert.drill,
        alert: Some(alert.id.clone()),
    };
    let people = first_members(reader, &opening, now)?;
    let action = AuditAction::new(Actor::server(), "alerts.open_incident").on_target(alert.incident_id());
    Ok(vec![
        Fact::Incident(IncidentFact::Opened(Box::new(opening), people)),
        audit(action.with("drill", alert.drill)),
    ])
}
