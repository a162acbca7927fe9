//! `POST /_matrix/client/v3/rooms/{roomId}/report/{eventId}`. Specification: Client-Server API, "Reporting
//! Content".

use alphorn_http::{App, Client, OptionalJsonBody, Path, Result, empty_object};
use alphorn_model::{OwnedEventId, OwnedRoomId, Refusal};
use axum::extract::State;
use serde::Deserialize;

use super::{Report, submit};
use crate::access::{self, VisibleRoom};

#[derive(Deserialize)]
pub(super) struct Body {
    #[serde(default)]
    reason: Option<String>,
    #[serde(default)]
    score: Option<i64>,
}

pub(super) async fn report(
    State(app): State<App>,
    client: Client,
    Path((room, event)): Path<(OwnedRoomId, OwnedEventId)>,
    OptionalJsonBody(body): OptionalJsonBody<Body>,
) -> Result {
    if body.score.is_some_and(|score| !(-100..=0).contains(&score)) {
        return Err(Refusal::bad_json("`score` must be between -100 and 0").into());
    }
    let (requested, target) = (room.clone(), event.clone());
    access::read_as(&app, &client, move |view| {
        let event_not_found = || Refusal::not_found("event not found, or you are not a member of its room");
        let room = VisibleRoom::open_as_member(view, &requested).map_err(|_| event_not_found())?;
        room.event(view, target.as_str()).map_err(|_| event_not_found())?;
        Ok(())
    })
    .await?;
    let report = Report { room: Some(room), event: Some(event), ..Report::default() };
    submit(&app, &client, Report { reason: body.reason, score: body.score, ..report }).await?;
    empty_object()
}
