//! The children of a space. Specification: Client-Server API, `m.space.child`, "Ordering of children within a space".

use alphorn_engine::{ReadError, view::EventHead};
use alphorn_model::{OwnedServerName, RawJson, ServerName};
use alphorn_store::{Reader, RoomRow};
use serde::Deserialize;
use serde_json::{Map, Value, json};

use crate::state_content;

const SPACE_CHILD: &str = "m.space.child";

/// The maximum number of children of a space.
pub(super) const CHILDREN_MAX: usize = 1_000;

/// The maximum number of a child's servers that are considered.
const VIA_MAX: usize = 10;

/// A child of a space.
#[derive(Clone)]
pub(super) struct Child {
    pub(super) room: String,
    /// Servers that are in the room.
    pub(super) via: Vec<OwnedServerName>,
    order: Option<String>,
    ts: u64,
    event: RawJson,
}

/// The fields of an event that a hierarchy contains.
#[derive(Deserialize)]
struct ChildEvent {
    state_key: String,
    sender: String,
    content: Map<String, Value>,
    #[serde(default)]
    origin_server_ts: u64,
}

impl Child {
    /// Returns `None` if the event names no child, or one that is not requested.
    fn new(event: ChildEvent, suggested_only: bool) -> Option<Self> {
        let ChildEvent { state_key, sender, content, origin_server_ts } = event;
        if suggested_only && content.get("suggested") != Some(&Value::Bool(true)) {
            return None;
        }
        let via = content.get("via")?.as_array()?.iter().take(VIA_MAX);
        let via = via.filter_map(|server| ServerName::parse(server.as_str()?).ok()).collect();
        let stripped = json!({
            "type": SPACE_CHILD,
            "state_key": state_key,
            "sender": sender,
            "content": content,
            "origin_server_ts": origin_server_ts,
        });
        let event = RawJson::of(&stripped).ok()?;
        Some(Self { room: state_key, via, order: order(&content), ts: origin_server_ts, event })
    }

    /// Returns the value of `children_state`.
    pub(super) fn events(children: &[Self]) -> Value {
        children.iter().map(|child| json!(child.event)).collect()
    }
}

/// Returns the children of a space, in order.
pub(super) fn of_room(
    reader: &Reader<'_>,
    room: &RoomRow,
    suggested_only: bool,
) -> Result<Vec<Child>, ReadError> {
    if state_content::text(reader, room, "m.room.create", "type")?.as_deref() != Some("m.space") {
        return Ok(Vec::new());
    }
    let mut children = Vec::new();
    for (state_key, position) in
        reader.current_state_of(room.nid, SPACE_CHILD)?.into_iter().take(CHILDREN_MAX)
    {
        let Some(event) = reader.event_at(position)? else { continue };
        let content = state_content::of_event(room, SPACE_CHILD, &event)?;
        let head = EventHead::parse(&event)?;
        let (sender, origin_server_ts) = (head.sender.to_string(), head.origin_server_ts);
        children
            .extend(Child::new(ChildEvent { state_key, sender, content, origin_server_ts }, suggested_only));
    }
    Ok(sorted(children))
}

/// Returns the children that another server listed, in order. Invalid ones are left out.
pub(super) fn of_events(events: &[RawJson], suggested_only: bool) -> Vec<Child> {
    let events = events.iter().take(CHILDREN_MAX).filter_map(|event| serde_json::from_str(event.get()).ok());
    sorted(events.filter_map(|event| Child::new(event, suggested_only)).collect())
}

fn sorted(mut children: Vec<Child>) -> Vec<Child> {
    children.sort_by(|a, b| {
        let unordered = a.order.is_none().cmp(&b.order.is_none());
        unordered
            .then_with(|| a.order.cmp(&b.order))
            .then_with(|| a.ts.cmp(&b.ts))
            .then_with(|| a.room.cmp(&b.room))
    });
    children
}

/// Returns `order` if it is valid: up to 50 printable ASCII characters.
fn order(content: &Map<String, Value>) -> Option<String> {
    let order = content.get("order")?.as_str()?;
    let valid = order.len() <= 50 && order.bytes().all(|byte| (0x20..=0x7e).contains(&byte));
    valid.then(|| order.to_owned())
}
