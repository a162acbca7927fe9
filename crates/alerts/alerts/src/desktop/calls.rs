//! The call that rings in a person's desktop program.

use alphorn_engine::call_list::{CallList, ListedCall};
use alphorn_engine::{ReadError, view::EventHead};
use alphorn_model::{Position, TimestampMs};
use alphorn_store::{Membership, Reader};
use schemars::JsonSchema;
use serde::Serialize;

use crate::people::Person;

/// This many of a room's latest events are searched for a reaction.
const EVENTS_MAX: usize = 20;

/// A call that rings.
#[derive(Clone, Serialize, JsonSchema)]
pub(super) struct RingingCall {
    room_id: String,
    /// The name of the caller.
    caller: String,
    started_at: TimestampMs,
}

impl RingingCall {
    pub(super) fn read(
        reader: &Reader<'_>,
        owner: &str,
        now: TimestampMs,
    ) -> Result<Option<Self>, ReadError> {
        for call in CallList::read(reader, owner)?.calls {
            if call.rings_at(now) && !has_reacted(reader, owner, &call)? {
                let caller = Person::find(reader, &call.caller)?.name;
                return Ok(Some(Self { room_id: call.room_id, caller, started_at: call.at }));
            }
        }
        Ok(None)
    }
}

/// Other apps decline with an encrypted event. So whatever the person sends in the room shows that they know.
fn has_reacted(reader: &Reader<'_>, owner: &str, call: &ListedCall) -> Result<bool, ReadError> {
    let Some(room) = reader.room(&call.room_id)? else { return Ok(true) };
    let Some(member) = reader.member(room.nid, owner)? else { return Ok(true) };
    if member.membership != Membership::Join {
        return Ok(member.membership != Membership::Invite);
    }

    for event in reader.timeline_backwards(room.nid, member.position, Position::END, EVENTS_MAX)? {
        let event = event?;
        let head = EventHead::parse(&event)?;
        if head.sender == owner && head.origin_server_ts > call.at {
            return Ok(true);
        }
    }
    Ok(false)
}
