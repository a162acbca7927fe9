//! `PUT /_matrix/client/v3/rooms/{roomId}/redact/{eventId}/{txnId}`, and the older `POST` without a
//! transaction id. Specification: Client-Server API, "Redactions".

use alphorn_engine::{RoomCommand, budget::Subject};
use alphorn_http::{App, Client, JsonResponse, OptionalJsonBody, Path, Result};
use alphorn_model::fact::Transaction;
use alphorn_model::{OwnedEventId, OwnedRoomId};
use alphorn_store::StoredEvent;
use axum::extract::State;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::transaction;

#[derive(Deserialize)]
pub(super) struct Body {
    #[serde(default)]
    reason: Option<String>,
    #[serde(flatten)]
    extra: Map<String, Value>,
}

pub(super) async fn redact(
    State(app): State<App>,
    client: Client,
    Path((room, target, id)): Path<(OwnedRoomId, OwnedEventId, String)>,
    OptionalJsonBody(body): OptionalJsonBody<Body>,
) -> Result {
    let transaction = transaction(&client, id)?;
    redact_event(&app, &client, &room, target, body, Some(transaction)).await
}

pub(super) async fn without_transaction(
    State(app): State<App>,
    client: Client,
    Path((room, target)): Path<(OwnedRoomId, OwnedEventId)>,
    OptionalJsonBody(body): OptionalJsonBody<Body>,
) -> Result {
    redact_event(&app, &client, &room, target, body, None).await
}

/// Suspended users can redact their own events. Specification: "Account suspension".
async fn redact_event(
    app: &App,
    client: &Client,
    room: &OwnedRoomId,
    target: OwnedEventId,
    body: Body,
    transaction: Option<Transaction>,
) -> Result {
    // Guests of a meeting lower their hands this way.
    if client.confined_to.is_none() {
        client.require_not_guest()?;
    }
    if client.suspended {
        let (name, requested) = (client.user.to_string(), target.clone());
        let is_own = app
            .engine()
            .read(move |reader| {
                Ok(reader.redactable_event(requested.as_str())?.is_some_and(|event| sent_by(&event, &name)))
            })
            .await?;
        if !is_own {
            client.require_not_suspended()?;
        }
    }
    app.limits().check("message", Subject::User(client.user.to_string()))?;
    let command = RoomCommand::Redact {
        sender: client.user.clone(),
        target,
        reason: body.reason,
        further: body.extra,
        transaction,
    };
    let sent = app.engine().room(room).execute(command).await?;
    JsonResponse::from_value(&json!({ "event_id": sent.event_id }))
}

fn sent_by(event: &StoredEvent, user: &str) -> bool {
    #[derive(Deserialize)]
    struct Event {
        sender: String,
    }
    serde_json::from_str::<Event>(event.pdu.get()).is_ok_and(|event| event.sender == user)
}
