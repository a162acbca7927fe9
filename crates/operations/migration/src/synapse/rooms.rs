//! Reads the rooms of Synapse, in the order in which it has stored their events.

use std::collections::BTreeMap;

use alphorn_model::{OwnedEventId, OwnedRoomId, OwnedUserId, RawJson};
use serde_json::Value;

use super::{
    config::SynapseConfig,
    database::{Database, Parameter, Row},
};
use crate::{
    Result, Target,
    destination::{Event, Room, RoomWriter},
};

/// The largest integer of canonical JSON.
const INTEGER_MAX: u64 = (1 << 53) - 1;

/// The current state of a room: event ids by type and state key.
type State = BTreeMap<(String, String), OwnedEventId>;

pub(super) async fn import(
    database: &Database,
    config: &SynapseConfig,
    target: &mut Target<'_>,
    with_federated_rooms: bool,
) -> Result<()> {
    // Room lists are sorted by the position in the log, so the most recently used room comes last.
    let sql = "SELECT room_id, room_version, is_public, (SELECT max(stream_ordering) FROM events e \
               WHERE e.room_id = r.room_id) AS latest FROM rooms r ORDER BY latest";
    let is_local = |user: &str| user.split_once(':').is_some_and(|(_, server)| server == config.server_name);
    for row in database.rows(sql, &[]).await? {
        let Some(room_id) = row.id::<OwnedRoomId>("room_id") else { continue };
        let id = [Parameter::Text(room_id.as_str())];
        let sql = "SELECT c.type, c.state_key, c.event_id, c.membership FROM current_state_events c \
                   WHERE c.room_id = $1";
        let state = database.rows(sql, &id).await?;
        let sql = "SELECT sender FROM events WHERE room_id = $1 AND type = 'm.room.create' AND topological_ordering <= 1";
        let creator = database.rows(sql, &id).await?.first().and_then(|row| row.id::<OwnedUserId>("sender"));
        let Some(creator) = creator.filter(|creator| is_local(creator.as_str())) else {
            target.report.note("Not imported: rooms of other servers", describe(database, &room_id).await?);
            continue;
        };
        if state.iter().any(|entry| entry.text("membership") == "join" && !is_local(&entry.text("state_key")))
        {
            let room = describe(database, &room_id).await?;
            if !with_federated_rooms {
                let what = "Not imported without --with-federated-rooms: rooms with members of other servers";
                target.report.note(what, room);
                continue;
            }
            target.report.note("Rooms whose members on other servers receive no more messages", room);
        }
        if !config.enforces_retention && state.iter().any(|entry| entry.text("type").ends_with(".retention"))
        {
            let what = "Rooms with a retention period that Synapse has ignored; here their old messages will be deleted";
            target.report.note(what, describe(database, &room_id).await?);
        }
        let sql =
            "SELECT event_id FROM events WHERE room_id = $1 AND stream_ordering < 0 AND NOT outlier LIMIT 1";
        if !database.rows(sql, &id).await?.is_empty() {
            let what = "Not imported: earlier events that Synapse has fetched from other servers";
            target.report.note(what, describe(database, &room_id).await?);
        }
        let alias =
            |row: &Row| Some((row.id("room_alias")?, row.id("creator").unwrap_or_else(|| creator.clone())));
        let aliases = database.rows("SELECT * FROM room_aliases WHERE room_id = $1", &id).await?;
        let room = Room {
            room_id: room_id.clone(),
            version: row.optional("room_version").unwrap_or_else(|| "1".to_owned()),
            public: row.is_set("is_public"),
            closed: !database
                .rows("SELECT room_id FROM blocked_rooms WHERE room_id = $1", &id)
                .await?
                .is_empty(),
            remove_members: false,
            aliases: aliases.iter().filter_map(alias).collect(),
        };
        let entry = |row: &Row| Some(((row.text("type"), row.text("state_key")), row.id("event_id")?));
        import_room(database, target, room, state.iter().filter_map(entry).collect()).await?;
    }
    Ok(())
}

/// Returns the id of a room with its name.
async fn describe(database: &Database, room: &OwnedRoomId) -> Result<String> {
    let sql = "SELECT j.json FROM current_state_events c JOIN event_json j ON j.event_id = c.event_id \
               WHERE c.room_id = $1 AND c.type = 'm.room.name'";
    let event = database.rows(sql, &[room.as_str().into()]).await?.first().map(|row| row.value("json"));
    Ok(format!("{room} {}", event.unwrap_or_default()["content"]["name"].as_str().unwrap_or_default()))
}

async fn import_room(database: &Database, target: &mut Target<'_>, room: Room, state: State) -> Result<()> {
    let mut writer = RoomWriter::open(target, room.room_id.clone())?;
    let mut after = 0;
    if let Some(latest) = writer.latest_event(target)? {
        let sql = "SELECT stream_ordering FROM events WHERE event_id = $1";
        let found = database.rows(sql, &[latest.event_id.as_str().into()]).await?;
        after = found.first().and_then(|row| row.integer("stream_ordering")).unwrap_or(0);
    }
    let sql = "SELECT e.event_id, e.stream_ordering, e.outlier, j.json, j.internal_metadata, \
               (SELECT r.reason FROM rejections r WHERE r.event_id = e.event_id) AS rejection, \
               (SELECT t.sender FROM redactions d JOIN events t ON t.event_id = d.redacts \
                WHERE d.event_id = e.event_id) AS redacted_sender \
               FROM events e JOIN event_json j ON j.event_id = e.event_id \
               WHERE e.room_id = $1 AND e.stream_ordering > $2 ORDER BY e.stream_ordering LIMIT 500";
    // The last event is held back, because it brings the results of state resolution.
    let mut last = None;
    loop {
        let rows = database.rows(sql, &[room.room_id.as_str().into(), Parameter::Integer(after)]).await?;
        let Some(end) = rows.last().and_then(|row| row.integer("stream_ordering")) else { break };
        after = end;
        for row in rows {
            let Some(event) = timeline_event(&row) else {
                target.report.note("Not imported: events that Synapse did not show either", &room.room_id);
                continue;
            };
            if let Some((previous, _)) = last.replace(event) {
                writer.add_event(target, &room.version, previous).await?;
            }
        }
    }
    if let Some((mut event, entry)) = last {
        writer.flush(target).await?;
        event.resolved = state_changes(target, &room.room_id, &state, &event.event_id, entry)?;
        writer.add_event(target, &room.version, event).await?;
    }
    writer.finish(target, room).await
}

/// Returns an event that clients receive, with its type and state key if it is a state event.
fn timeline_event(row: &Row) -> Option<(Event, Option<(String, String)>)> {
    let (mut pdu, metadata) = (row.value("json"), row.value("internal_metadata"));
    pdu.as_object_mut()?.remove("unsigned");
    let entry =
        pdu["type"].as_str().zip(pdu["state_key"].as_str()).map(|(kind, key)| (kind.into(), key.into()));
    let server = |user: &str| user.split_once(':').map(|(_, server)| server.to_owned());
    // Without the power to redact, a server can only redact events of its own users.
    let is_void_redaction = metadata["recheck_redaction"] == true
        && server(pdu["sender"].as_str()?) != server(&row.text("redacted_sender"));
    // When Synapse purges old history, it turns the state events into outliers.
    let is_outside = row.is_set("outlier") && entry.is_none();
    if is_outside
        || is_void_redaction
        || metadata["soft_failed"] == true
        || row.optional("rejection").is_some()
    {
        return None;
    }
    make_canonical(&mut pdu);
    let time = pdu["origin_server_ts"].as_u64().unwrap_or(0);
    Some((
        Event { event_id: row.id("event_id")?, time, pdu: RawJson::of(&pdu).ok()?, resolved: Vec::new() },
        entry,
    ))
}

/// Turns numbers that canonical JSON does not allow into strings. Rooms up to version 5 can contain them, and such an
/// event could not be redacted here.
fn make_canonical(value: &mut Value) {
    match value {
        Value::Number(number) if number.as_i64().is_none_or(|number| number.unsigned_abs() > INTEGER_MAX) => {
            let text = number.to_string();
            *value = text
                .strip_suffix(".0")
                .and_then(|text| text.parse::<i32>().ok())
                .map_or(text.into(), Value::from);
        }
        Value::Array(items) => items.iter_mut().for_each(make_canonical),
        Value::Object(fields) => fields.values_mut().for_each(make_canonical),
        _ => {}
    }
}

/// Returns what must change after the last event, so that the room has Synapse's current state. Where the history has
/// branched, that is not the state which the order of the events results in.
fn state_changes(
    target: &Target<'_>,
    room: &OwnedRoomId,
    wanted: &State,
    last: &OwnedEventId,
    last_entry: Option<(String, String)>,
) -> Result<Vec<(String, String, Option<OwnedEventId>)>> {
    target.read(|reader| {
        // Synapse has no current state of a room that everybody has left.
        let Some(room) = reader.room(room.as_str())?.filter(|_| !wanted.is_empty()) else {
            return Ok(Vec::new());
        };
        let stored = reader.current_state(room.nid, true)?.into_iter();
        let mut current: BTreeMap<_, _> =
            stored.map(|(kind, key, position)| ((kind, key), Some(position))).collect();
        // The last event has no position yet.
        current.extend(last_entry.map(|entry| (entry, None)));
        let mut changes = Vec::new();
        for (entry, event) in wanted {
            let position = reader.event_position(event.as_str())?.map(|(_, position)| position);
            if current.remove(entry) != Some(position) && (position.is_some() || event == last) {
                changes.push((entry.0.clone(), entry.1.clone(), Some(event.clone())));
            }
        }
        changes.extend(current.into_keys().map(|(kind, key)| (kind, key, None)));
        Ok(changes)
    })
}
