//! Incidents that the server opens by itself.

use alphorn_alert_tables::prelude::*;
use alphorn_alerts::duty_officers;
use alphorn_alerts::{commands::audit, service::Alerts};
use alphorn_model::{
    Aggregate, Fact, Refusal,
    alert::Severity,
    fact::{Actor, AuditAction, IncidentFact},
    incident::{Entry, IncidentChange, IncidentTemplate, Opening, RoleTemplate},
};

/// The time until the first update of an incident is due.
const UPDATE_SECONDS: u32 = 3_600;

/// Opens an incident in the name of the duty officer, once for each id. It calls the rota; without one, the
/// administrators are alerted.
///
/// # Errors
/// If nothing can be written.
pub async fn open_incident(
    alerts: &Alerts,
    id: &str,
    title: &str,
    text: &str,
    rota: Option<&str>,
) -> Result<(), Refusal> {
    let (language, now) = (alerts.settings.language, alerts.engine.now_ms());
    let role = RoleTemplate {
        name: crate::texts::IncidentTexts::of(language).lead.to_owned(),
        rota: rota.map(str::to_owned),
    };
    let template = IncidentTemplate {
        name: title.to_owned(),
        severity: Severity::Urgent,
        language,
        roles: vec![role.clone()],
        checklist: Vec::new(),
        update_seconds: UPDATE_SECONDS,
    };
    let note =
        Entry { change: IncidentChange::Note { text: text.to_owned() }, by: None, at: now, original: None };
    let incident = id.to_owned();
    let decision = alerts.engine.decide(Aggregate::Incident(incident.clone()), move |reader| {
        let mut people = duty_officers(reader, role.rota.as_deref(), now)?;
        if people.is_empty() {
            people.extend(reader.administrator()?);
        }
        let (Some(by), None) = (people.first().cloned(), reader.incident(&incident)?) else {
            return Ok((Vec::new(), ()));
        };
        let opening = Opening {
            title: template.name.clone(),
            template: template.clone(),
            by,
            drill: false,
            alert: None,
        };
        let facts = vec![
            Fact::Incident(IncidentFact::Opened(Box::new(opening), people)),
            Fact::Incident(IncidentFact::Changed(Box::new(note.clone()), incident.clone())),
            audit(AuditAction::new(Actor::server(), "alerts.open_incident").on_target(&incident)),
        ];
        Ok((facts, ()))
    });
    decision.await?;
    if rota.is_none() {
        alerts.alert_administrators(id, title, text).await?;
    }
    Ok(())
}
