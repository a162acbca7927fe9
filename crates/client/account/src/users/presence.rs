//! `GET` and `PUT /_matrix/client/v3/presence/{userId}/status`. Specification: "Presence".

use alphorn_engine::PresenceState;
use alphorn_http::{App, Client, JsonBody, JsonResponse, Path, Result, empty_object};
use alphorn_model::{OwnedUserId, Refusal};
use axum::extract::State;
use serde::Deserialize;
use serde_json::json;

/// The maximum length of a status message in characters.
const STATUS_CHARS_MAX: usize = 1_000;

#[derive(Deserialize)]
pub(super) struct Body {
    presence: String,
    status_msg: Option<String>,
}

/// Returns a user's presence, if the client's user shares a room with them.
pub(super) async fn get(State(app): State<App>, client: Client, Path(user): Path<OwnedUserId>) -> Result {
    if client.user != user {
        let (requester, target) = (client.user.to_string(), user.to_string());
        let shared = app.engine().read(move |reader| Ok(reader.share_room(&requester, &target)?)).await?;
        if !shared {
            return Err(Refusal::forbidden("you do not share a room with this user").into());
        }
    }
    let presence = app.engine().ephemeral().presence(user.as_str()).filter(|_| app.config().presence);
    let Some(presence) = presence else {
        return JsonResponse::from_value(&json!({ "presence": PresenceState::Offline.as_str() }));
    };
    let mut response = json!({
        "presence": presence.state.as_str(),
        "currently_active": presence.state == PresenceState::Online,
    });
    if presence.last_active_ms > 0 {
        response["last_active_ago"] = app.engine().now_ms().saturating_sub(presence.last_active_ms).into();
    }
    if let Some(message) = presence.status_msg {
        response["status_msg"] = message.into();
    }
    JsonResponse::from_value(&response)
}

/// Sets the user's presence.
pub(super) async fn put(
    State(app): State<App>,
    client: Client,
    Path(user): Path<String>,
    JsonBody(body): JsonBody<Body>,
) -> Result {
    client.require_user(&user)?;
    let state = PresenceState::parse(&body.presence)
        .ok_or_else(|| Refusal::bad_json("`presence` must be `online`, `unavailable` or `offline`"))?;
    if body.status_msg.as_ref().is_some_and(|message| message.chars().count() > STATUS_CHARS_MAX) {
        let message = format!("`status_msg` exceeds {STATUS_CHARS_MAX} characters");
        return Err(Refusal::invalid_param(message).into());
    }
    if app.config().presence {
        let engine = app.engine();
        if engine.ephemeral().set_status(&user, state, body.status_msg, engine.now_ms()) {
            engine.notify_rooms_of(user).await;
        }
    }
    empty_object()
}
