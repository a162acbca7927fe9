//! Builds the search response: results with context, groups and room state.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_engine::ReadError;
use alphorn_engine::view::{EventHead, View, VisibleEvent};
use alphorn_model::RawJson;
use serde_json::{Map, Value, json};

use super::query::{Hit, SearchHits};
use super::request::{CONTEXT, CONTEXT_MAX, Context, SearchQuery};
use crate::access::VisibleRoom;
use crate::history::context::around;

/// The state of rooms with more members is returned without member events.
const MEMBERS_MAX: u64 = 500;

/// When the context of results exceeds this size, further results are returned without context. Clients can request it.
const CONTEXT_BYTES_MAX: usize = 4 << 20;

pub(super) fn build(
    view: &View<'_>,
    query: &SearchQuery,
    found: SearchHits,
) -> Result<Map<String, Value>, ReadError> {
    let (mut results, mut bytes) = (Vec::new(), 0);
    for hit in &found.hits {
        let mut result = json!({ "rank": hit.rank, "result": value(&view.event(&hit.event)?) });
        if let (Some(context), Some(room)) = (&query.context, found.rooms.get(&hit.event.room)) {
            result["context"] = event_context(view, room, &hit.event, context, query, &mut bytes)?;
        }
        results.push(result);
    }
    let mut response = Map::new();
    response.insert("results".to_owned(), json!(results));
    response.insert("count".to_owned(), json!(found.count));
    let words: BTreeSet<_> = found.hits.iter().flat_map(|hit| &hit.words).collect();
    response.insert("highlights".to_owned(), json!(words));
    if let Some(next) = found.next {
        response.insert("next_batch".to_owned(), json!(next.token()));
    }
    let mut groups = Map::new();
    for group in &query.groups {
        groups.insert(group.clone(), grouped(&found, group)?);
    }
    if !groups.is_empty() {
        response.insert("groups".to_owned(), Value::Object(groups));
    }
    if query.include_state {
        response.insert("state".to_owned(), state(view, &found)?);
    }
    Ok(response)
}

fn value(event: &RawJson) -> Value {
    serde_json::from_str(event.get()).unwrap_or_default()
}

fn values<'e>(
    view: &View<'_>,
    events: impl IntoIterator<Item = &'e VisibleEvent>,
) -> Result<Vec<Value>, ReadError> {
    events.into_iter().map(|event| Ok(value(&view.event(event)?))).collect()
}

fn event_context(
    view: &View<'_>,
    room: &VisibleRoom,
    event: &VisibleEvent,
    context: &Context,
    query: &SearchQuery,
    bytes: &mut usize,
) -> Result<Value, ReadError> {
    let most = if *bytes > CONTEXT_BYTES_MAX { 0 } else { CONTEXT_MAX };
    let limit = |asked: Option<usize>| asked.unwrap_or(CONTEXT).min(most);
    let (before, after) =
        around(view, room, event, limit(context.before_limit), limit(context.after_limit), &query.filter)?;
    *bytes += before.events.iter().chain(&after.events).map(|event| event.pdu.get().len()).sum::<usize>();
    let mut context_json = json!({
        "start": before.next.to_token(),
        "end": after.next.to_token(),
        "events_before": values(view, &before.events)?,
        "events_after": values(view, &after.events)?,
    });
    if context.include_profile {
        let events = before.events.iter().chain([event]).chain(&after.events);
        context_json["profile_info"] = profiles(view, room, event, events)?;
    }
    Ok(context_json)
}

/// Returns the display names and avatars that the senders had when the result was sent.
fn profiles<'e>(
    view: &View<'_>,
    room: &VisibleRoom,
    at: &VisibleEvent,
    events: impl Iterator<Item = &'e VisibleEvent>,
) -> Result<Value, ReadError> {
    let mut senders = BTreeSet::new();
    for event in events {
        senders.insert(EventHead::parse(event)?.sender.into_owned());
    }
    let mut profiles = Map::new();
    for sender in senders {
        let Some(member) = view.state_event_at(room.row.nid, "m.room.member", &sender, at.position)? else {
            continue;
        };
        let content: Map<String, Value> =
            serde_json::from_str(view.content(&member)?.get()).unwrap_or_default();
        let known =
            content.into_iter().filter(|(key, _)| matches!(key.as_str(), "displayname" | "avatar_url"));
        profiles.insert(sender, Value::Object(known.collect()));
    }
    Ok(Value::Object(profiles))
}

fn grouped(found: &SearchHits, group: &str) -> Result<Value, ReadError> {
    let mut members: BTreeMap<String, (usize, Vec<&Hit>)> = BTreeMap::new();
    for (order, hit) in found.hits.iter().enumerate() {
        let name = if group == "sender" {
            EventHead::parse(&hit.event)?.sender.into_owned()
        } else {
            found.rooms.get(&hit.event.room).map(|room| room.row.room_id.clone()).unwrap_or_default()
        };
        members.entry(name).or_insert((order, Vec::new())).1.push(hit);
    }
    let groups = members.into_iter().map(|(name, (order, hits))| {
        let ids: Vec<_> = hits.iter().map(|hit| hit.event.event_id.as_str()).collect();
        (name, json!({ "order": order, "results": ids }))
    });
    Ok(Value::Object(groups.collect()))
}

fn state(view: &View<'_>, found: &SearchHits) -> Result<Value, ReadError> {
    let mut rooms = Map::new();
    for hit in &found.hits {
        let Some(room) = found.rooms.get(&hit.event.room) else { continue };
        if rooms.contains_key(&room.row.room_id) {
            continue;
        }
        let members = room.row.joined <= MEMBERS_MAX;
        let positions = room.state(view, members)?.into_iter().map(|(_, _, position)| position);
        rooms.insert(room.row.room_id.clone(), json!(values(view, &view.events_at(positions)?)?));
    }
    Ok(Value::Object(rooms))
}
