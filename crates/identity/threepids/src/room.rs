//! Reads what invites need from the state of a room.

use std::sync::Arc;

use alphorn_domain::{Pdu, RoomState};
use alphorn_engine::{ReadError, view::EventHead};
use alphorn_model::{Refusal, RoomId, UserId};
use alphorn_store::{Membership, Reader, RoomRow, StoredEvent};
use serde_json::Value;

pub(crate) const INVITE: &str = "m.room.third_party_invite";

/// Returns the content of an event; `null` if it was redacted.
pub(crate) fn content(event: &StoredEvent) -> Result<Value, ReadError> {
    let content = EventHead::parse(event)?.content;
    Ok(serde_json::from_str(content.get()).ok().filter(|_| event.redacted_by.is_none()).unwrap_or_default())
}

/// Returns the content of a state event without a state key; `null` if there is none.
pub(crate) fn state(reader: &Reader<'_>, room: &RoomRow, event_type: &str) -> Result<Value, ReadError> {
    reader.state_event(room.nid, event_type, "")?.as_ref().map_or(Ok(Value::Null), content)
}

/// Returns a room if the user is allowed to invite to it. The room decides again when the event is sent.
pub(crate) fn open_for_inviter(
    reader: &Reader<'_>,
    id: &RoomId,
    user: &UserId,
) -> Result<RoomRow, ReadError> {
    let outside = || Refusal::forbidden("you are not in this room");
    let row = reader.room(id.as_str())?.filter(|row| !row.closed).ok_or_else(outside)?;
    if reader.member(row.nid, user.as_str())?.is_none_or(|member| member.membership != Membership::Join) {
        return Err(outside().into());
    }
    check_power(reader, &row, id, user)?;
    Ok(row)
}

/// Refuses the earlier invite of a user who was removed since then, or may no longer invite. Leaving does not end it.
pub(crate) fn check_former_inviter(
    reader: &Reader<'_>,
    row: &RoomRow,
    id: &RoomId,
    user: &UserId,
) -> Result<(), ReadError> {
    let removed = || Refusal::forbidden("the inviter was removed from this room");
    let event = reader.state_event(row.nid, "m.room.member", user.as_str())?.ok_or_else(removed)?;
    if EventHead::parse(&event)?.sender != user.as_str() {
        return Err(removed().into());
    }
    let membership = reader.member(row.nid, user.as_str())?.map(|member| member.membership);
    if !matches!(membership, Some(Membership::Join | Membership::Leave)) {
        return Err(removed().into());
    }
    check_power(reader, row, id, user)
}

fn check_power(reader: &Reader<'_>, row: &RoomRow, id: &RoomId, user: &UserId) -> Result<(), ReadError> {
    let mut events = Vec::new();
    for event_type in ["m.room.create", "m.room.power_levels"] {
        if let Some(event) = reader.state_event(row.nid, event_type, "")? {
            let event = Pdu::parse(event.event_id.clone(), id.to_owned(), &event.pdu, false);
            events.push(Arc::new(event.map_err(|error| Refusal::caused_by(&error))?));
        }
    }
    let tip = Vec::from_iter(events.first().map(|create| (create.event_id.clone(), 1)));
    let state = RoomState::load(id.to_owned(), &row.version, events, tip)
        .map_err(|error| Refusal::caused_by(&error))?;
    if !state.power_levels().is_some_and(|power| power.of_user(user).reaches(power.invite)) {
        return Err(Refusal::forbidden("your power level does not allow inviting").into());
    }
    Ok(())
}
