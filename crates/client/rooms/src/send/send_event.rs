//! `PUT /_matrix/client/v3/rooms/{roomId}/send/{eventType}/{txnId}`, and the older `POST` without a
//! transaction id. Specification: Client-Server API, "Sending events to a room".

use alphorn_domain::NewEvent;
use alphorn_engine::RoomCommand;
use alphorn_http::{App, Client, JsonBody, JsonResponse, Path, Query, Result};
use alphorn_model::fact::Transaction;
use alphorn_model::{OwnedEventId, OwnedRoomId, RawJson, Refusal};
use axum::extract::State;
use serde::Serialize;
use serde_json::{Map, Value};

use super::delayed::{self, NewDelayedEvent};
use super::{SendQuery, check_may_send, tombstone, transaction};

#[derive(Serialize)]
struct SendResponse {
    event_id: OwnedEventId,
}

pub(super) async fn put(
    State(app): State<App>,
    client: Client,
    Path((room, event_type, id)): Path<(OwnedRoomId, String, String)>,
    Query(query): Query<SendQuery>,
    body: Result<JsonBody<RawJson>>,
) -> Result {
    let transaction = transaction(&client, id)?;
    // The response to a repeated request depends only on its transaction id.
    if query.delay_ms.is_some()
        && body.is_err()
        && let Some(response) =
            delayed::find_repeated(&app, &client, &room, &event_type, &transaction.id).await?
    {
        return Ok(response);
    }
    let JsonBody(content) = body?;
    if let Some(delay_ms) = query.delay_ms {
        let transaction = Some(transaction.id);
        let sticky_ms = query.sticky_ms(&event_type)?;
        let event =
            NewDelayedEvent { event_type, state_key: None, content, delay_ms, sticky_ms, transaction };
        return delayed::schedule(&app, &client, room, event).await;
    }
    send_event(&app, &client, room, event_type, content, Some(transaction), &query).await
}

pub(super) async fn without_transaction(
    State(app): State<App>,
    client: Client,
    Path((room, event_type)): Path<(OwnedRoomId, String)>,
    Query(query): Query<SendQuery>,
    JsonBody(content): JsonBody<RawJson>,
) -> Result {
    send_event(&app, &client, room, event_type, content, None, &query).await
}

async fn send_event(
    app: &App,
    client: &Client,
    room: OwnedRoomId,
    event_type: String,
    content: RawJson,
    transaction: Option<Transaction>,
    query: &SendQuery,
) -> Result {
    let (timestamp_ms, sticky_ms) = (query.timestamp_ms(client), query.sticky_ms(&event_type)?);
    check_may_send(app, client).await?;
    tombstone::check(&room, &event_type, content.get())?;
    let command = if event_type == "m.room.redaction" {
        redaction(client, &content, transaction)?
    } else {
        let event = NewEvent::new(client.user.clone(), event_type, None, content);
        RoomCommand::Event(NewEvent { transaction, timestamp_ms, sticky_ms, ..event })
    };
    let sent = app.engine().room(&room).execute(command).await?;
    JsonResponse::from_value(&SendResponse { event_id: sent.event_id })
}

/// Converts a redaction that was sent as an ordinary event.
fn redaction(
    client: &Client,
    content: &RawJson,
    transaction: Option<Transaction>,
) -> Result<RoomCommand, Refusal> {
    let mut further: Map<String, Value> = serde_json::from_str(content.get())
        .map_err(|error| Refusal::bad_json(format!("the content must be an object: {error}")))?;
    let target = match further.remove("redacts") {
        Some(Value::String(target)) => OwnedEventId::try_from(target)
            .map_err(|_| Refusal::invalid_param("`redacts` must be an event id"))?,
        Some(_) => return Err(Refusal::bad_json("`redacts` must be a string")),
        None => return Err(Refusal::missing_param("missing field `redacts`")),
    };
    Ok(RoomCommand::Redact { sender: client.user.clone(), target, reason: None, further, transaction })
}
