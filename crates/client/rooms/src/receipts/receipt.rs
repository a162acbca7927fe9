//! `POST /_matrix/client/v3/rooms/{roomId}/receipt/{receiptType}/{eventId}`.
//! Specification: Client-Server API, "Receipts", "Private read receipts", "Threaded read receipts".

use alphorn_engine::ReadError;
use alphorn_engine::view::View;
use alphorn_http::{App, Client, OptionalJsonBody, Path, Result, empty_object};
use alphorn_model::fact::AccountFact;
use alphorn_model::{Aggregate, Fact, OwnedEventId, OwnedRoomId, RawJson, Refusal};
use axum::extract::State;
use serde::Deserialize;
use serde_json::{Value, json};

use super::thread;
use crate::access;

/// Receipt types that are part of `m.receipt` events.
pub(super) const RECEIPT_TYPES: [&str; 2] = ["m.read", "m.read.private"];

/// The read marker, which is stored as account data.
const FULLY_READ: &str = "m.fully_read";

#[derive(Deserialize)]
pub(super) struct Body {
    #[serde(default)]
    thread_id: Option<Value>,
    /// What `/read_markers` takes, which saves that request.
    #[serde(default, rename = "io.alphorn.markers")]
    markers: Markers,
}

#[derive(Default, Deserialize)]
pub(super) struct Markers {
    #[serde(default, rename = "m.fully_read")]
    fully_read: Option<OwnedEventId>,
    #[serde(default, rename = "m.read")]
    read: Option<OwnedEventId>,
    #[serde(default, rename = "m.read.private")]
    private: Option<OwnedEventId>,
}

impl Markers {
    pub(super) fn into_positions(self) -> Vec<ReadPosition> {
        [(FULLY_READ, self.fully_read), ("m.read", self.read), ("m.read.private", self.private)]
            .into_iter()
            .filter_map(|(kind, event)| {
                Some(ReadPosition { kind: kind.to_owned(), event: event?, thread: None })
            })
            .collect()
    }
}

pub(super) async fn post(
    State(app): State<App>,
    client: Client,
    Path((room, kind, event)): Path<(OwnedRoomId, String, OwnedEventId)>,
    OptionalJsonBody(body): OptionalJsonBody<Body>,
) -> Result {
    let thread = match body.thread_id {
        None => None,
        Some(Value::String(thread)) if !thread.is_empty() && thread.len() <= 255 => Some(thread),
        Some(_) => return Err(Refusal::invalid_param("`thread_id` must be `main` or an event id").into()),
    };
    if kind == FULLY_READ && thread.is_some() {
        return Err(Refusal::invalid_param("`m.fully_read` cannot have a `thread_id`").into());
    }

    let receipt = ReadPosition { kind, event, thread };
    let mut optional = body.markers.into_positions();
    optional.retain(|marker| (&marker.kind, &marker.thread) != (&receipt.kind, &receipt.thread));
    move_markers(&app, &client, room, vec![receipt], optional).await?;
    empty_object()
}

/// The position up to which a user has read.
#[derive(Clone)]
pub(super) struct ReadPosition {
    pub(super) kind: String,
    pub(super) event: OwnedEventId,
    pub(super) thread: Option<String>,
}

/// Moves receipts and markers forwards. Those that would move backwards are ignored, and so are `optional` ones whose event
/// is gone.
pub(super) async fn move_markers(
    app: &App,
    client: &Client,
    room: OwnedRoomId,
    markers: Vec<ReadPosition>,
    optional: Vec<ReadPosition>,
) -> Result<(), Refusal> {
    let is_unknown =
        |marker: &&ReadPosition| marker.kind != FULLY_READ && !RECEIPT_TYPES.contains(&marker.kind.as_str());
    if let Some(marker) = markers.iter().find(is_unknown) {
        return Err(Refusal::invalid_param(format!("invalid receipt type '{}'", marker.kind)));
    }
    let ts = app.engine().now_ms();
    let (user, device) = (client.user.to_string(), client.device.clone());
    app.engine()
        .decide_short(Aggregate::User(user.clone()), move |reader| {
            let view = View::new(reader, &user, &device, ts);
            let row = access::joined_room(&view, &room)?;
            let mut facts = Vec::new();
            for marker in &markers {
                facts.extend(move_marker(&view, row.nid, &room, marker.clone(), ts)?);
            }
            for marker in &optional {
                match move_marker(&view, row.nid, &room, marker.clone(), ts) {
                    Err(ReadError::Refused(_)) => {}
                    moved => facts.extend(moved?),
                }
            }
            Ok((facts, ()))
        })
        .await
}

fn move_marker(
    view: &View<'_>,
    room: i64,
    room_id: &OwnedRoomId,
    marker: ReadPosition,
    ts: u64,
) -> Result<Option<Fact>, ReadError> {
    let event = access::event(view, room, marker.event.as_str())?;
    if marker.kind == FULLY_READ {
        let stored = view.reader.account_datum(view.user(), room_id.as_str(), FULLY_READ)?;
        let before: Option<Value> = stored.and_then(|stored| serde_json::from_str(stored.get()).ok());
        let before = before.as_ref().and_then(|before| before.get("event_id")).and_then(Value::as_str);
        let before = before.map(|before| view.reader.event_position(before)).transpose()?.flatten();
        if before.is_some_and(|(place, position)| place == room && position >= event.position) {
            return Ok(None);
        }
        let content =
            RawJson::of(&json!({ "event_id": marker.event })).map_err(|error| Refusal::caused_by(&error))?;
        let (room, kind) = (Some(room_id.clone()), marker.kind);
        return Ok(Some(Fact::Account(AccountFact::AccountDataSet { room, kind, content })));
    }
    if let Some(thread) = &marker.thread
        && !thread::contains(view.reader, &event, thread)?
    {
        return Err(Refusal::invalid_param("the event does not belong to this thread").into());
    }
    let receipts = view.reader.receipts_of(room, view.user())?;
    let is_older = receipts.iter().any(|receipts| {
        receipts.kind == marker.kind
            && receipts.thread == marker.thread.as_deref().unwrap_or_default()
            && receipts.position >= event.position
    });
    let ReadPosition { kind, event, thread } = marker;
    let fact = AccountFact::ReceiptMoved { room: room_id.clone(), kind, thread, event, ts };
    Ok((!is_older).then_some(Fact::Account(fact)))
}
