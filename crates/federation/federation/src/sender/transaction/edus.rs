//! The EDUs that this server sends. Specification: Server-Server API, "Typing Notifications", "Presence", "Receipts",
//! "Device Management", "End-to-End Encryption", "Send-to-device messaging".

use alphorn_engine::{FALLBACK_KEYS, PresenceState, PublicKeys, ReadError};
use alphorn_http::federation::Edu;
use alphorn_model::{
    Aggregate, Fact, Position, RawJson,
    fact::{AccountFact, RemoteKeysFact},
};
use alphorn_store::{Outgoing, OutgoingItem, Reader};
use serde::Serialize;
use serde_json::{Map, Value, json};

use super::EDUS_MAX;
use crate::sender::{access::Access, queues::Ephemeral, state::Sender};

fn edu(edu_type: &str, content: &impl Serialize) -> Option<RawJson> {
    RawJson::of(&Edu { edu_type: edu_type.to_owned(), content: RawJson::of(content).ok()? }).ok()
}

/// Returns the EDUs that a server receives for an entry.
pub(super) fn of_entry(
    sender: &Sender,
    access: &mut Access<'_>,
    entry: &Outgoing,
) -> Result<Vec<RawJson>, ReadError> {
    let (reader, server) = (access.reader, access.server);
    let is_in_room = |access: &mut Access<'_>| {
        entry.room.map_or(Ok(false), |room| access.was_in_room(room, entry.position))
    };
    let found = match &entry.item {
        OutgoingItem::Messages if entry.server.as_deref() == Some(server.as_str()) => {
            of_fact(reader, entry.position)?
        }
        OutgoingItem::Receipt if is_in_room(access)? => of_fact(reader, entry.position)?,
        OutgoingItem::Devices { user, devices, stream_id } if access.follows_keys(user)? => {
            let changes =
                devices.iter().zip(*stream_id..).map(|(device, id)| (device, id, id.checked_sub(1)));
            // A receiver that misses the first changes fetches the list.
            return device_updates(reader, user, changes.skip(devices.len().saturating_sub(EDUS_MAX)));
        }
        OutgoingItem::UserJoined(user) if is_in_room(access)? => {
            let before = Position(entry.position.0 - 1);
            if !reader.rooms_shared_with_server(user, server.as_str(), before, 1)?.is_empty() {
                return Ok(Vec::new());
            }
            // Those with keys come first, and include a dehydrated device.
            let mut devices: Vec<_> =
                reader.all_device_keys(user)?.into_iter().map(|(device, _)| device).take(EDUS_MAX).collect();
            let signed_in = reader.devices(user)?.into_iter().map(|device| device.device);
            devices.extend(signed_in.filter(|device| !devices.contains(device)).collect::<Vec<_>>());
            let id = reader.device_stream_id(user)?;
            return device_updates(
                reader,
                user,
                devices.iter().take(EDUS_MAX).map(|device| (device, id, None)),
            );
        }
        OutgoingItem::SigningKeys(user) if access.follows_keys(user)? => {
            let mut content = PublicKeys::of(reader, user, user)?.cross_signing_fields()?;
            content.insert("user_id".to_owned(), user.as_str().into());
            edu("m.signing_key_update", &content)
        }
        OutgoingItem::FallbackKeys(user, device)
            if sender.copies_fallback_keys
                && sender.federation.site(server).is_some()
                && access.follows_keys(user)? =>
        {
            let keys = PublicKeys::of(reader, user, user)?.fallback_keys(device)?;
            keys.and_then(|keys| {
                edu(FALLBACK_KEYS, &json!({ "user_id": user, "device_id": device, "keys": keys }))
            })
        }
        _ => None,
    };
    Ok(Vec::from_iter(found))
}

/// Returns the EDU for the to-device messages or the receipt at a position.
fn of_fact(reader: &Reader<'_>, position: Position) -> Result<Option<RawJson>, ReadError> {
    let Some(record) = reader.record(position.seq())? else { return Ok(None) };
    Ok(match (&record.aggregate, record.facts.get(position.index())) {
        (_, Some(Fact::RemoteKeys(RemoteKeysFact::MessagesQueued { content, .. }))) => {
            edu("m.direct_to_device", content)
        }
        (
            Aggregate::User(user),
            Some(Fact::Account(AccountFact::ReceiptMoved { room, thread, event, ts, .. })),
        ) => {
            let mut data = json!({ "ts": ts });
            if let Some(thread) = thread {
                data["thread_id"] = thread.as_str().into();
            }
            let receipt = json!({ "event_ids": [event], "data": data });
            edu("m.receipt", &json!({ room.as_str(): { "m.read": { user.as_str(): receipt } } }))
        }
        _ => None,
    })
}

/// Returns updates with the current state of devices. Each change is a device id, a stream id and the previous one.
fn device_updates<'a>(
    reader: &Reader<'_>,
    user: &str,
    changes: impl Iterator<Item = (&'a String, u64, Option<u64>)>,
) -> Result<Vec<RawJson>, ReadError> {
    let (keys, mut edus) = (PublicKeys::of(reader, user, user)?, Vec::new());
    for (device, stream_id, previous) in changes {
        let deleted = || Map::from_iter([("deleted".to_owned(), true.into())]);
        let mut content = Value::from(keys.device_for_servers(device)?.unwrap_or_else(deleted));
        content["user_id"] = user.into();
        content["device_id"] = device.as_str().into();
        content["stream_id"] = stream_id.into();
        content["prev_id"] = Vec::from_iter(previous.filter(|id| *id > 0)).into();
        edus.extend(edu("m.device_list_update", &content));
    }
    Ok(edus)
}

/// Returns the EDUs for typing and presence.
pub(super) fn ephemeral(
    sender: &Sender,
    access: &mut Access<'_>,
    ephemeral: &Ephemeral,
) -> Result<Vec<RawJson>, ReadError> {
    let (mut edus, mut push) = (Vec::new(), Vec::new());
    for user in &ephemeral.presence {
        let Some(presence) = sender.engine.ephemeral().presence(user) else { continue };
        if access.shares_room(user)? {
            let mut update = json!({
                "user_id": user,
                "presence": presence.state.as_str(),
                "currently_active": presence.state == PresenceState::Online,
                "last_active_ago": sender.engine.now_ms().saturating_sub(presence.last_active_ms),
            });
            if let Some(message) = presence.status_msg {
                update["status_msg"] = message.into();
            }
            push.push(update);
        }
    }
    if !push.is_empty() {
        edus.extend(edu("m.presence", &json!({ "push": push })));
    }
    for ((room_id, user), is_typing) in &ephemeral.typing {
        if let Some(room) = access.reader.room(room_id)?
            && access.was_in_room(room.nid, Position::END)?
        {
            edus.extend(edu(
                "m.typing",
                &json!({ "room_id": room_id, "user_id": user, "typing": is_typing }),
            ));
        }
    }
    Ok(edus)
}
