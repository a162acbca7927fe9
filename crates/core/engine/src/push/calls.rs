//! Notifications for changes of a person's list of calls.
//!
//! The web client learns when a call starts and stops ringing. Other apps only understand events. They ring for the
//! caller's event in the room, which invited people cannot see: those are notified of their invite again.

use std::sync::Arc;

use alphorn_model::{Position, Record, Seq, UserId};
use alphorn_store::{Membership, Reader, RoomRow};
use serde_json::{Value, json};

use super::{
    notification::{Candidate, Notification},
    pusher::{Pusher, PusherKind},
    quiet_hours::is_quiet,
    timed_mute::muted_until,
};
use crate::{
    Engine, ReadError,
    call_list::{CALL_LIST, CallOutcome, ListedCall, changed_call},
};

/// Returns the notifications of a record that changes a call.
pub(super) fn notifications(
    engine: &Engine,
    reader: &Reader<'_>,
    is_wanted: &dyn Fn(&Pusher) -> bool,
    (seq, record): (Seq, &Record),
) -> Result<Vec<Notification>, ReadError> {
    let Some((user, call)) = changed_call(record) else { return Ok(Vec::new()) };
    let (Some(room), Ok(user_id)) = (reader.room(&call.room_id)?, UserId::parse(user)) else {
        return Ok(Vec::new());
    };

    // Quiet hours and timed mutes are those of the call's start, so that a device that rang also stops.
    if call.outcome == CallOutcome::Made
        || is_quiet(reader, user, call.at)?
        || muted_until(reader, user, &call.room_id)? > call.at
        || engine.unread().mutes(reader, &user_id, &call.room_id)?
        || reader.account(user)?.is_some_and(|account| account.locked || account.deactivated)
    {
        return Ok(Vec::new());
    }

    let mut notifications = Vec::new();
    for pusher in Pusher::of_user(reader, user)? {
        if !is_wanted(&pusher) || pusher.needs_activation() {
            continue;
        }

        let pusher = Arc::new(pusher);
        let fields = match pusher.kind {
            PusherKind::WebPush if pusher.accepts_content() => Some(call_fields(reader, &call)?),
            PusherKind::WebPush | PusherKind::Http if call.rings_at(engine.now_ms()) => {
                invite_fields(engine, reader, &room, &pusher)?
            }
            _ => None,
        };
        notifications.extend(fields.map(|fields| Notification {
            pusher,
            position: Position::end_of(seq),
            time_ms: record.time,
            event_id: fields["event_id"].as_str().map(str::to_owned),
            unread: fields["counts"]["unread"].as_u64(),
            is_priority: false,
            fields,
        }));
    }
    Ok(notifications)
}

fn call_fields(reader: &Reader<'_>, call: &ListedCall) -> Result<Value, ReadError> {
    Ok(json!({
        "type": CALL_LIST,
        "room_id": call.room_id,
        "sender": call.caller,
        "sender_display_name": reader.profile_field(&call.caller, "displayname")?,
        "content": call,
        "prio": "high",
    }))
}

/// Returns the notification of an open invite, with the sound of a call.
fn invite_fields(
    engine: &Engine,
    reader: &Reader<'_>,
    room: &RoomRow,
    pusher: &Arc<Pusher>,
) -> Result<Option<Value>, ReadError> {
    let member = reader.member(room.nid, &pusher.user)?;
    let Some(member) = member.filter(|member| member.membership == Membership::Invite) else {
        return Ok(None);
    };
    let Some(invite) = reader.event_at(member.position)? else { return Ok(None) };

    let found = Candidate::new(engine, reader, room, &invite)?.notification(Arc::clone(pusher), &mut None)?;
    Ok(found.map(|Notification { mut fields, .. }| {
        fields["prio"] = "high".into();
        fields["devices"][0]["tweaks"]["sound"] = "ring".into();
        fields
    }))
}
