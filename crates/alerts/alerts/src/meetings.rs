//! The meeting about an alert or an incident. The first request opens it, and every request returns its link.

use std::sync::Arc;

use alphorn_alert_tables::prelude::*;
use alphorn_model::fact::{Actor, AlertFact, AuditAction};
use alphorn_model::{Aggregate, Fact, OwnedUserId, Refusal, alert::Ending};

use crate::{
    access::{Access, IncidentRight, require},
    commands::{audit, conflict},
    incidents::{call_id, heading},
    message::meeting_link,
    people::is_active,
    service::Alerts,
    texts::Texts,
};

pub(crate) async fn open_for_alert(
    alerts: &Alerts,
    actor: Actor,
    user: &OwnedUserId,
    id: String,
) -> Result<String, Refusal> {
    let (name, settings) = (user.to_string(), Arc::clone(&alerts.settings));
    let read = alerts.engine.read(move |reader| {
        let alert = Access::of(reader, &name)?.managed_alert(reader, &id)?;
        Ok((meeting_link(reader, &settings, &alert)?, alert))
    });
    let (known, alert) = read.await?;
    if let Some(link) = known {
        return Ok(link);
    }
    if alert.closure.as_ref().is_some_and(|closure| closure.ending == Ending::Withdrawn) {
        return Err(conflict("the alert is withdrawn"));
    }
    let (language, title) = (alert.plan.language, &alert.plan.title);
    let title = if alert.drill { format!("{} · {title}", Texts::of(language).drill) } else { title.clone() };
    let occasion = format!("alert {}", alert.id);
    let (meeting, link) =
        alerts.settings.meetings.open_for(&occasion, user, (&title, language), Vec::new()).await?;
    send_link(alerts, actor, alert.id, meeting).await?;
    Ok(link)
}

/// Everybody with a role is invited, and those who have answered the calls for roles get the link.
pub(crate) async fn open_for_incident(
    alerts: &Alerts,
    actor: Actor,
    user: &OwnedUserId,
    id: String,
) -> Result<String, Refusal> {
    let name = user.to_string();
    let read = alerts.engine.read(move |reader| {
        let (incident, right) = Access::of(reader, &name)?.visible_incident(reader, &id)?;
        require(right != IncidentRight::Read)?;
        let mut holders = Vec::new();
        for holder in incident.roles.iter().filter_map(|role| role.holder.clone()) {
            if holder != name && is_active(reader, &holder)? {
                holders.push(holder);
            }
        }
        Ok((incident, holders))
    });
    let (incident, holders) = read.await?;
    if incident.closed_at.is_some() {
        return Err(conflict("the incident is closed"));
    }
    let (occasion, title) =
        (format!("incident {} {}", incident.id, incident.opened_at), heading(&incident.opening));
    let about = (title.as_str(), incident.opening.template.language);
    let (meeting, link) = alerts.settings.meetings.open_for(&occasion, user, about, holders).await?;
    for role in 0..incident.roles.len() {
        send_link(alerts, actor.clone(), call_id(&incident, role), meeting.clone()).await?;
    }
    Ok(link)
}

/// Sends the link to the people who answer an alert, if it exists and has no meeting yet.
async fn send_link(alerts: &Alerts, actor: Actor, id: String, meeting: String) -> Result<(), Refusal> {
    let action = AuditAction::new(actor, "alerts.open_meeting").on_target(&id);
    let decision = alerts.engine.decide(Aggregate::Alert(id.clone()), move |reader| {
        let facts =
            vec![Fact::Alert(AlertFact::MeetingOpened { meeting: meeting.clone() }), audit(action.clone())];
        let is_new = reader.alert(&id)?.is_some_and(|alert| alert.meeting.is_none());
        Ok((if is_new { facts } else { Vec::new() }, ()))
    });
    decision.await
}
