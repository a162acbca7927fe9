//! `GET …/dehydrated_device/{deviceId}/events`, as the proposal specifies, and `POST` of the same path, as clients use
//! it: returns the messages to the dehydrated device in batches. They are stored until the device is deleted, so that
//! another client can start over if this one fails.

use alphorn_http::{App, Client, JsonResponse, OptionalJsonBody, Path, Query, Result};
use alphorn_model::{Refusal, Seq};
use alphorn_store::QueuedMessage;
use axum::extract::State;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

/// The approximate number of messages in a response.
const BATCH_SIZE: usize = 100;

#[derive(Deserialize)]
pub(crate) struct EventsQuery {
    from: Option<String>,
}

#[derive(Deserialize)]
pub(crate) struct Body {
    next_batch: Option<String>,
}

#[derive(Serialize)]
struct Event<'a> {
    sender: &'a str,
    #[serde(rename = "type")]
    kind: &'a str,
    content: &'a RawValue,
}

#[derive(Serialize)]
struct EventsResponse<'a> {
    events: Vec<Event<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    next_batch: Option<String>,
}

/// A batch of messages, the position of its last one, and whether there are more.
struct Batch {
    messages: Vec<QueuedMessage>,
    end: Option<Seq>,
    more: bool,
}

pub(crate) async fn get(
    State(app): State<App>,
    client: Client,
    Path(device): Path<String>,
    Query(query): Query<EventsQuery>,
) -> Result {
    let batch = read(&app, client, device, query.from).await?;
    let next = batch.end.filter(|_| batch.more);
    batch.response(next)
}

pub(crate) async fn post(
    State(app): State<App>,
    client: Client,
    Path(device): Path<String>,
    OptionalJsonBody(body): OptionalJsonBody<Body>,
) -> Result {
    let batch = read(&app, client, device, body.next_batch).await?;
    // Clients that use `POST` continue until a batch is empty.
    let next = batch.end;
    batch.response(next)
}

async fn read(app: &App, client: Client, device: String, from: Option<String>) -> Result<Batch> {
    let after: Seq = match from {
        None => 0,
        Some(token) => token
            .strip_prefix('d')
            .and_then(|number| number.parse().ok())
            .filter(|seq| *seq < 1 << 50)
            .ok_or_else(|| Refusal::invalid_param("invalid batch token"))?,
    };
    let user = client.user.to_string();
    let batch = app
        .engine()
        .read(move |reader| {
            if reader.dehydrated_device(&user)?.is_none_or(|(id, _)| id != device) {
                return Err(Refusal::forbidden("the device is not the dehydrated device").into());
            }
            let up_to = reader.applied()?;
            let found = reader.to_device(&user, &device, after, up_to, BATCH_SIZE)?;
            let (messages, more) = (found.messages, found.up_to < up_to);
            let end = messages.last().map(|message| message.seq);
            Ok(Batch { messages, end, more })
        })
        .await?;
    Ok(batch)
}

impl Batch {
    fn response(&self, next: Option<Seq>) -> Result {
        let events = self.messages.iter().map(|message| Event {
            sender: &message.sender,
            kind: &message.kind,
            content: &message.content,
        });
        JsonResponse::from_value(&EventsResponse {
            events: events.collect(),
            next_batch: next.map(|seq| format!("d{seq}")),
        })
    }
}
