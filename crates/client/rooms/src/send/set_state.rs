//! `PUT /_matrix/client/v3/rooms/{roomId}/state/{eventType}/{stateKey}`.
//! Specification: Client-Server API, "Sending events to a room".

use alphorn_domain::{MemberDetails, MembershipChange, NewEvent};
use alphorn_engine::{RoomCommand, member_details};
use alphorn_http::{App, Client, JsonBody, JsonResponse, Path, Query, Result};
use alphorn_model::{OwnedRoomId, OwnedUserId, RawJson, Refusal};
use axum::extract::State;
use serde_json::{Map, Value, json};

use super::delayed::{self, NewDelayedEvent};
use super::{SendQuery, check_may_send, remote_aliases, tombstone};

pub(super) async fn without_key(
    State(app): State<App>,
    client: Client,
    Path((room, event_type)): Path<(OwnedRoomId, String)>,
    Query(query): Query<SendQuery>,
    JsonBody(content): JsonBody<RawJson>,
) -> Result {
    put(&app, &client, room, event_type, String::new(), content, &query).await
}

pub(super) async fn with_key(
    State(app): State<App>,
    client: Client,
    Path((room, event_type, key)): Path<(OwnedRoomId, String, String)>,
    Query(query): Query<SendQuery>,
    JsonBody(content): JsonBody<RawJson>,
) -> Result {
    put(&app, &client, room, event_type, key, content, &query).await
}

async fn put(
    app: &App,
    client: &Client,
    room: OwnedRoomId,
    event_type: String,
    key: String,
    content: RawJson,
    query: &SendQuery,
) -> Result {
    let sticky_ms = query.sticky_ms(&event_type)?;
    if let Some(delay_ms) = query.delay_ms {
        let event = NewDelayedEvent {
            event_type,
            state_key: Some(key),
            content,
            delay_ms,
            sticky_ms,
            transaction: None,
        };
        return delayed::schedule(app, client, room, event).await;
    }
    let timestamp_ms = query.timestamp_ms(client);
    check_may_send(app, client).await?;
    tombstone::check(&room, &event_type, content.get())?;
    if event_type == remote_aliases::CANONICAL_ALIAS && key.is_empty() {
        remote_aliases::check(app, client, &room, &content).await?;
    }
    let changes_guest_access = event_type == "m.room.guest_access" && key.is_empty();
    let tombstone_content = (event_type == "m.room.tombstone" && key.is_empty()).then(|| content.clone());
    let event = NewEvent::new(client.user.clone(), event_type, Some(key), content);
    let event = NewEvent { timestamp_ms, sticky_ms, ..event };
    let command = match event.event_type.as_str() {
        "m.room.member" => member(app, client, event).await?,
        _ => RoomCommand::Event(event),
    };
    let sent = app.engine().room(&room).execute(command).await?;
    if changes_guest_access {
        app.engine().room(&room).remove_guests_if_forbidden().await;
    }
    if let Some(content) = tombstone_content {
        tombstone::inherit(app, &room, content.get()).await;
    }
    JsonResponse::from_value(&json!({ "event_id": sent.event_id }))
}

/// Converts a membership that is set as state. The user's profile is added to joins and invites that do not contain one.
async fn member(app: &App, client: &Client, event: NewEvent) -> Result<RoomCommand, Refusal> {
    let mut further: Map<String, Value> = serde_json::from_str(event.content.get())
        .map_err(|error| Refusal::bad_json(format!("the content must be an object: {error}")))?;
    let Some(membership) = further.get("membership").and_then(Value::as_str).map(str::to_owned) else {
        return Ok(RoomCommand::Event(event));
    };
    let target = event.state_key.clone().unwrap_or_default();
    let target = OwnedUserId::try_from(target)
        .map_err(|_| Refusal::invalid_param("the state key of a membership must be a user id"))?;
    if !(membership == "invite" || membership == "join" && target == client.user) {
        return Ok(RoomCommand::Event(event));
    }
    if membership == "invite" {
        client.require_not_guest().map_err(|error| error.0)?;
    }
    let user = target.to_string();
    let details = app.engine().read(move |reader| member_details(reader, &user)).await?;
    further.remove("membership");
    let profile_field = |key: &str, value: Option<String>| value.filter(|_| !further.contains_key(key));
    let displayname = profile_field("displayname", details.displayname);
    let avatar_url = profile_field("avatar_url", details.avatar_url);
    let timestamp_ms = event.timestamp_ms;
    let details =
        MemberDetails { displayname, avatar_url, timestamp_ms, extra: further, ..MemberDetails::default() };
    if membership == "join" {
        return Ok(RoomCommand::Join { user: target, details });
    }
    let invite = MembershipChange::Invite { sender: event.sender, target, details };
    Ok(RoomCommand::Membership(invite))
}
