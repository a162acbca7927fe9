//! The meeting about an alert. The first request opens it, and every request returns its link.

use std::sync::Arc;

use alphorn_alert_tables::{Alert, prelude::*};
use alphorn_model::fact::{Actor, AlertFact, AuditAction};
use alphorn_model::{Aggregate, Fact, OwnedUserId, Refusal, alert::Ending};

use crate::{
    access::Access,
    commands::{audit, conflict},
    message::meeting_link,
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
    let (occasion, title) = occasion_and_title(&alert);
    let (meeting, link) =
        alerts.settings.meetings.open_for(&occasion, user, (&title, alert.plan.language), Vec::new()).await?;
    send_link(alerts, actor, alert.id, meeting).await?;
    Ok(link)
}

/// Returns the occasion and the title of the meeting about an alert.
pub fn occasion_and_title(alert: &Alert) -> (String, String) {
    let title = &alert.plan.title;
    let drill = Texts::of(alert.plan.language).drill;
    (format!("alert {}", alert.id), if alert.drill { format!("{drill} · {title}") } else { title.clone() })
}

/// Sends the link to the people who answer an alert, if it exists and has no meeting yet.
pub async fn send_link(alerts: &Alerts, actor: Actor, id: String, meeting: String) -> Result<(), Refusal> {
    let action = AuditAction::new(actor, "alerts.open_meeting").on_target(&id);
    let decision = alerts.engine.decide(Aggregate::Alert(id.clone()), move |reader| {
        let facts =
            vec![Fact::Alert(AlertFact::MeetingOpened { meeting: meeting.clone() }), audit(action.clone())];
        let is_new = reader.alert(&id)?.is_some_and(|alert| alert.meeting.is_none());
        Ok((if is_new { facts } else { Vec::new() }, ()))
    });
    decision.await
}
