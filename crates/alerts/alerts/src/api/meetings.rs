//! Opening meetings about alerts and incidents.

use alphorn_http::{ApiBuilder, Result};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;

use super::request::Request;
use crate::meetings::{open_for_alert, open_for_incident};

pub(super) fn add(api: ApiBuilder) -> ApiBuilder {
    api.on_request(
        Method::POST,
        "/{alert_id}/meeting",
        (
            "alerts.openAlertMeeting",
            "Opens a meeting, unless it is open. Everybody who answers gets its link, also by SMS.",
        ),
        for_alert,
    )
    .on_request(
        Method::POST,
        "/incidents/{incident_id}/meeting",
        (
            "incidents.openIncidentMeeting",
            "Opens a meeting, unless it is open. Everybody with a role is invited.",
        ),
        for_incident,
    )
}

/// The link of a meeting.
#[derive(Serialize, JsonSchema)]
struct MeetingLink {
    link: String,
}

async fn for_alert(Request { session, path, .. }: Request<String>) -> Result<MeetingLink> {
    session.limit("alert setup")?;
    Ok(MeetingLink {
        link: open_for_alert(&session.alerts, session.actor(), &session.client.user, path).await?,
    })
}

async fn for_incident(Request { session, path, .. }: Request<String>) -> Result<MeetingLink> {
    session.limit("alert setup")?;
    Ok(MeetingLink {
        link: open_for_incident(&session.alerts, session.actor(), &session.client.user, path).await?,
    })
}
