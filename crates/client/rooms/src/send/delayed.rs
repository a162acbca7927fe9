//! Delayed events. Specification: MSC4140. Clients schedule them with a separate endpoint or, as in earlier versions of the
//! proposal, with a query parameter of the endpoints that send events.

use alphorn_domain::check_later_event;
use alphorn_engine::budget::Subject;
use alphorn_engine::{DELAY_MS_MAX, DelayedEventAction};
use alphorn_http::{
    App, Client, JsonBody, JsonResponse, MaybeClient, OptionalJsonBody, Path, PeerAddr, Query, Result,
    empty_object,
};
use alphorn_model::fact::DelayedEvent;
use alphorn_model::{ErrorCode, OwnedRoomId, RawJson, Refusal, RoomId, secret};
use alphorn_store::{FailedEvent, Membership, ScheduledEvent};
use axum::Router;
use axum::extract::State;
use axum::routing::{get, post, put};
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::{SendQuery, check_may_send, transaction};

/// Types whose requests do more than sending an event.
const NOT_DELAYED: [&str; 5] = [
    "m.room.member",
    "m.room.canonical_alias",
    "m.room.guest_access",
    "m.room.tombstone",
    "m.room.redaction",
];

/// Most events in a response.
const LIST_MAX: usize = 100;

pub(crate) fn routes() -> Router<App> {
    let at = |prefix: &str| {
        Router::new()
            .route(&format!("{prefix}/delayed_events"), get(list))
            .route(&format!("{prefix}/delayed_events/{{delay_id}}"), get(show).post(change))
            .route(&format!("{prefix}/delayed_events/{{delay_id}}/{{action}}"), post(change_by_path))
    };
    let schedule = "rooms/{room_id}/delayed_event/{event_type}/{txn_id}";
    Router::new()
        .merge(at("/_matrix/client/v1"))
        .merge(at("/_matrix/client/unstable/org.matrix.msc4140"))
        .route(&format!("/_matrix/client/v3/{schedule}"), put(schedule_event))
        .route(&format!("/_matrix/client/unstable/org.matrix.msc4140/{schedule}"), put(schedule_event))
}

/// An event that a client schedules.
pub(super) struct NewDelayedEvent {
    pub(super) event_type: String,
    pub(super) state_key: Option<String>,
    pub(super) content: RawJson,
    pub(super) delay_ms: u64,
    pub(super) sticky_ms: Option<u64>,
    pub(super) transaction: Option<String>,
}

/// Schedules an event for a member of the room.
pub(super) async fn schedule(app: &App, client: &Client, room: OwnedRoomId, new: NewDelayedEvent) -> Result {
    check_may_send(app, client).await?;
    if new.delay_ms == 0 {
        return Err(Refusal::invalid_param("the delay must not be 0").into());
    }
    if new.delay_ms > DELAY_MS_MAX {
        let refusal =
            Refusal::forbidden("the delay is too long").with("org.matrix.msc4140.max_delay", DELAY_MS_MAX);
        return Err(refusal.with("org.matrix.msc4140.errcode", "M_MAX_DELAY_EXCEEDED").into());
    }
    if NOT_DELAYED.contains(&new.event_type.as_str()) {
        return Err(Refusal::forbidden("events of this type cannot be delayed").into());
    }
    check_later_event(&new.event_type, new.state_key.as_deref(), &new.content)?;
    let (user, room_id) = (client.user.to_string(), room.clone());
    let is_member = app.engine().read(move |reader| {
        let Some(row) = reader.room(room_id.as_str())? else { return Ok(false) };
        Ok(reader.member(row.nid, &user)?.is_some_and(|member| member.membership == Membership::Join))
    });
    if !is_member.await? {
        return Err(Refusal::forbidden("you are not in this room").into());
    }
    let transaction = new.transaction.map(|id| transaction_key(&room, &new.event_type, &id));
    let event = DelayedEvent {
        id: secret::alphanumeric(app.engine().entropy(), 24),
        device: client.device.clone(),
        transaction,
        room,
        event_type: new.event_type,
        state_key: new.state_key,
        content: new.content,
        delay_ms: new.delay_ms,
        sticky_ms: new.sticky_ms,
    };
    let id = app.engine().account(&client.user).schedule_event(event).await?;
    JsonResponse::from_value(&json!({ "delay_id": id }))
}

/// Like for other events, a transaction id is unique within the room and type.
fn transaction_key(room: &RoomId, event_type: &str, id: &str) -> String {
    format!("{room} {event_type} {id}")
}

/// Returns the response to an earlier request with the same transaction id.
pub(super) async fn find_repeated(
    app: &App,
    client: &Client,
    room: &RoomId,
    event_type: &str,
    id: &str,
) -> Result<Option<JsonResponse>> {
    let transaction = transaction_key(room, event_type, id);
    let (user, device) = (client.user.to_string(), client.device.clone());
    let scheduled = app
        .engine()
        .read(move |reader| Ok(reader.delayed_event_of_transaction(&user, &device, &transaction)?))
        .await?;
    scheduled.map(|id| JsonResponse::from_value(&json!({ "delay_id": id }))).transpose()
}

#[derive(Deserialize)]
struct Body {
    delay_ms: u64,
    state_key: Option<String>,
    content: RawJson,
    /// Older clients have this in the query.
    #[serde(rename = "org.matrix.msc4354.sticky_duration_ms")]
    sticky_duration_ms: Option<u64>,
}

async fn schedule_event(
    State(app): State<App>,
    client: Client,
    Path((room, event_type, id)): Path<(OwnedRoomId, String, String)>,
    Query(query): Query<SendQuery>,
    JsonBody(body): JsonBody<Body>,
) -> Result {
    let transaction = Some(transaction(&client, id)?.id);
    let Body { delay_ms, state_key, content, sticky_duration_ms } = body;
    let query = SendQuery { sticky_duration_ms: sticky_duration_ms.or(query.sticky_duration_ms), ..query };
    let sticky_ms = query.sticky_ms(&event_type)?;
    if client.confined_to.is_some() && (state_key.is_none() || sticky_ms.is_some()) {
        return Err(
            Refusal::forbidden("guests of a meeting can only schedule their leaving of the call").into()
        );
    }

    let event = NewDelayedEvent { event_type, state_key, content, delay_ms, sticky_ms, transaction };
    schedule(&app, &client, room, event).await
}

fn parse_action(text: &str) -> Result<DelayedEventAction, Refusal> {
    match text {
        "send" => Ok(DelayedEventAction::Send),
        "cancel" => Ok(DelayedEventAction::Cancel),
        "restart" => Ok(DelayedEventAction::Restart),
        _ => Err(Refusal::invalid_param("`action` must be `send`, `cancel` or `restart`")),
    }
}

/// Requests need no access token: a client may delegate the action to another service by telling it the id. Only ids without
/// a scheduled event count towards the limit of an address, because many participants of a call can share one.
async fn perform(app: &App, client: Option<Client>, peer: PeerAddr, id: &str, action: &str) -> Result {
    let action = parse_action(action)?;
    let Some(client) = client else {
        let (limits, subject) = (app.limits(), Subject::address(peer.ip()));
        limits.check_amount("unknown delay", &subject, 0.0, 1.0)?;
        let result = app.engine().change_delayed_event(None, id, action).await;
        if result.as_ref().is_err_and(|refusal| refusal.code == ErrorCode::NotFound) {
            limits.check("unknown delay", subject)?;
        }
        result?;
        return empty_object();
    };
    if action != DelayedEventAction::Restart {
        app.limits().check("message", Subject::User(client.user.to_string()))?;
    }
    app.engine().change_delayed_event(Some(client.user.as_str()), id, action).await?;
    empty_object()
}

async fn change_by_path(
    State(app): State<App>,
    MaybeClient(client): MaybeClient,
    peer: PeerAddr,
    Path((id, action)): Path<(String, String)>,
    OptionalJsonBody(_): OptionalJsonBody<Map<String, Value>>,
) -> Result {
    // Each action is an endpoint of its own.
    if parse_action(&action).is_err() {
        return Err(Refusal::new(ErrorCode::Unrecognized, "unknown endpoint").into());
    }
    perform(&app, client, peer, &id, &action).await
}

#[derive(Deserialize)]
struct Action {
    action: String,
}

async fn change(
    State(app): State<App>,
    MaybeClient(client): MaybeClient,
    peer: PeerAddr,
    Path(id): Path<String>,
    JsonBody(body): JsonBody<Action>,
) -> Result {
    perform(&app, client, peer, &id, &body.action).await
}

fn describe(scheduled: &ScheduledEvent) -> Value {
    let event = &scheduled.event;
    let mut description = json!({
        "delay_id": event.id,
        "room_id": event.room,
        "type": event.event_type,
        "delay_ms": event.delay_ms,
        "delay": event.delay_ms,
        "scheduled_at": scheduled.scheduled_at,
        "running_since": scheduled.scheduled_at,
        "content": event.content,
    });
    if let Some(state_key) = &event.state_key {
        description["state_key"] = state_key.clone().into();
    }
    description
}

async fn scheduled(app: &App, client: &Client) -> Result<Vec<Value>> {
    let user = client.user.to_string();
    let events = app.engine().read(move |reader| Ok(reader.delayed_events_of(&user, LIST_MAX)?)).await?;
    Ok(events.iter().map(describe).collect())
}

fn describe_failed((failed, has_expired): &(FailedEvent, bool)) -> Value {
    let mut description = describe(&failed.scheduled);
    description["error"] = json!(failed.error);
    description["finalised_ts"] = failed.failed_at.into();
    if *has_expired {
        description["content"] = json!({});
    }
    description
}

async fn failed(app: &App, client: &Client) -> Result<Vec<Value>> {
    Ok(app.engine().account(&client.user).failed_events().await?.iter().map(describe_failed).collect())
}

/// Returns the scheduled and the failed events. One that fails between the two reads is only among the latter.
async fn listed(app: &App, client: &Client) -> Result<(Vec<Value>, Vec<Value>)> {
    let mut scheduled = scheduled(app, client).await?;
    let failed = failed(app, client).await?;

    scheduled.retain(|event| failed.iter().all(|other| other["delay_id"] != event["delay_id"]));
    Ok((scheduled, failed))
}

async fn list(State(app): State<App>, client: Client) -> Result {
    let (scheduled, failed) = listed(&app, &client).await?;
    JsonResponse::from_value(&json!({ "delayed_events": scheduled, "io.alphorn.failed": failed }))
}

async fn show(State(app): State<App>, client: Client, Path(id): Path<String>) -> Result {
    let (scheduled, failed) = listed(&app, &client).await?;
    let found = scheduled.iter().chain(&failed).find(|event| event["delay_id"] == id.as_str());
    JsonResponse::from_value(found.ok_or_else(|| Refusal::not_found("delayed event not found"))?)
}
