//! `POST /_matrix/client/v3/peek/{roomIdOrAlias}` and `POST /_matrix/client/v3/rooms/{roomId}/unpeek`: a device follows a
//! world-readable room of this server in `/sync`, without joining it. Specification: MSC2753.

use alphorn_engine::budget::Subject;
use alphorn_http::{App, Client, JsonResponse, Path, Result, empty_object};
use alphorn_model::{Aggregate, ErrorCode, Fact, OwnedRoomId, Refusal, fact::AccountFact};
use axum::{Router, extract::State, routing::post};
use serde_json::json;

use crate::{resolve, state_content};

/// Most rooms that one device follows. Each of its syncs reads them.
const PEEKS_MAX: usize = 20;

pub(crate) fn routes() -> Router<App> {
    Router::new().route("/peek/{room}", post(peek)).route("/rooms/{room}/unpeek", post(unpeek))
}

fn check_request(app: &App, client: &Client) -> Result<()> {
    if !app.config().peeking {
        return Err(Refusal::new(ErrorCode::Unrecognized, "peeking is disabled on this server").into());
    }
    app.limits().check("message", Subject::User(client.user.to_string()))
}

async fn peek(State(app): State<App>, client: Client, Path(id_or_alias): Path<String>) -> Result {
    check_request(&app, &client)?;
    let (room, _) = resolve::resolve(&app, &id_or_alias).await?;
    let response = json!({ "room_id": room });
    let (user, device) = (client.user.to_string(), client.device.clone());
    let decision = app.engine().decide(Aggregate::User(user.clone()), move |reader| {
        let refusal = || Refusal::forbidden("this room is not readable for everybody");
        let row = reader.room(room.as_str())?.filter(|row| !row.closed).ok_or_else(refusal)?;
        if !state_content::world_readable(reader, &row)? {
            return Err(refusal().into());
        }
        if reader.device(&user, &device)?.is_none() {
            return Err(Refusal::forbidden("only devices can peek").into());
        }
        if reader.peeks(&user, &device)?.iter().filter(|(id, _)| *id != row.room_id).count() >= PEEKS_MAX {
            return Err(
                Refusal::forbidden(format!("a device can peek into at most {PEEKS_MAX} rooms")).into()
            );
        }
        let fact = AccountFact::PeekChanged { device: device.clone(), room: room.clone(), peeking: true };
        Ok((vec![Fact::Account(fact)], ()))
    });
    decision.await?;
    JsonResponse::from_value(&response)
}

async fn unpeek(State(app): State<App>, client: Client, Path(room): Path<OwnedRoomId>) -> Result {
    check_request(&app, &client)?;
    let (user, device) = (client.user.to_string(), client.device.clone());
    let decision = app.engine().decide(Aggregate::User(user.clone()), move |reader| {
        let is_peeking = reader.peeks(&user, &device)?.iter().any(|(id, _)| id == room.as_str());
        let fact = AccountFact::PeekChanged { device: device.clone(), room: room.clone(), peeking: false };
        Ok((Vec::from_iter(is_peeking.then_some(Fact::Account(fact))), ()))
    });
    decision.await?;
    empty_object()
}
