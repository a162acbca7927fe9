//! Who is in a room, and who is in its call. Specification: MSC4143.

use std::collections::BTreeMap;

use alphorn_engine::{ReadError, archive_accounts, view::EventHead};
use alphorn_model::{Position, TimestampMs};
use alphorn_store::{Member, Membership, Reader, RoomRow, StoredEvent};
use serde_json::Value;

use crate::rules::RULES_EVENT;

pub(super) const MEMBER: &str = "org.matrix.msc3401.call.member";
pub(super) const STICKY_MEMBER: &str = "org.matrix.msc4143.rtc.member";
/// Specification: MSC4075.
pub(super) const NOTIFICATION: &str = "org.matrix.msc4075.rtc.notification";

/// Nobody is rung in a room with more people, counting those who are invited.
pub(super) const PEOPLE_MAX: usize = 50;

/// Most call memberships of each kind that are examined. Every device that has ever taken part leaves one behind.
const MEMBERSHIPS_MAX: usize = 500;

/// The lifetime of a call membership that does not state one.
const LIFETIME_DEFAULT_MS: TimestampMs = 4 * 3_600_000;

/// Returns the members of a room and those who are invited, without the archive. `None` if they are too many to ring.
pub(super) fn people(reader: &Reader<'_>, room: &RoomRow) -> Result<Option<Vec<Member>>, ReadError> {
    let archive = archive_accounts(reader, None)?;
    let limit = PEOPLE_MAX + archive.len();
    if room.joined + room.invited > limit as u64 {
        return Ok(None);
    }

    let mut people = reader.members_with_membership(room.nid, Membership::Join, limit)?;
    people.extend(reader.members_with_membership(room.nid, Membership::Invite, limit)?);
    people.retain(|person| archive.iter().all(|account| account.user_id != person.user));
    Ok((people.len() <= PEOPLE_MAX).then_some(people))
}

/// Returns true for a chat of two people. A room with a name is one only if one of them has marked it so.
pub(super) fn is_direct(reader: &Reader<'_>, room: &RoomRow, people: &[Member]) -> Result<bool, ReadError> {
    if people.len() != 2 || reader.state_position(room.nid, RULES_EVENT, "")?.is_some() {
        return Ok(false);
    }

    for person in people {
        let chats = reader.account_datum(&person.user, "", "m.direct")?;
        if chats.is_some_and(|chats| chats.get().contains(&room.room_id)) {
            return Ok(true);
        }
    }
    Ok(reader.state_position(room.nid, "m.room.name", "")?.is_none())
}

/// Somebody who takes part in a call.
pub(super) struct Participant {
    /// The id of their call membership.
    pub(super) event_id: String,
    pub(super) video: bool,
}

/// Returns the participants of a room's call at a position and its time, by user id.
pub(super) fn participants(
    reader: &Reader<'_>,
    room: i64,
    at: Position,
    time: TimestampMs,
) -> Result<BTreeMap<String, Participant>, ReadError> {
    let mut latest = BTreeMap::new();
    for event in membership_events(reader, room, at, time)? {
        let head = EventHead::parse(&event)?;
        if ![MEMBER, STICKY_MEMBER].contains(&&*head.event_type) {
            continue;
        }

        let content: Value = serde_json::from_str(head.content.get()).unwrap_or_default();
        let since = content["created_ts"].as_u64().unwrap_or(head.origin_server_ts);
        let until = since.saturating_add(content["expires"].as_u64().unwrap_or(LIFETIME_DEFAULT_MS));
        let is_call = content["application"] == "m.call" || content["application"]["type"] == "m.call";
        let participant = (is_call && time < until && event.redacted_by.is_none()).then(|| Participant {
            event_id: event.event_id.to_string(),
            video: content["m.call.intent"] != "audio" && content["application"]["m.call.intent"] != "audio",
        });

        let device = head.state_key.as_deref().or(content["msc4354_sticky_key"].as_str());
        latest.insert((head.sender.to_string(), device.map(str::to_owned)), participant);
    }
    Ok(latest.into_iter().filter_map(|((user, _), participant)| Some((user, participant?))).collect())
}

/// Returns the call memberships in the state at a position, and then the sticky events, oldest first.
fn membership_events(
    reader: &Reader<'_>,
    room: i64,
    at: Position,
    time: TimestampMs,
) -> Result<Vec<StoredEvent>, ReadError> {
    let mut state = reader.current_state_of(room, MEMBER)?;
    state.sort_by_key(|(_, position)| *position);

    let mut positions = Vec::new();
    for (key, _) in state.iter().rev().take(MEMBERSHIPS_MAX) {
        positions.extend(reader.state_position_at(room, MEMBER, key, at)?);
    }
    let sticky = reader.sticky_events(room, Position(0), time, MEMBERSHIPS_MAX)?;
    positions.extend(sticky.iter().map(|row| row.position).filter(|position| *position <= at));

    let events = positions.into_iter().filter_map(|position| reader.event_at(position).transpose());
    Ok(events.collect::<Result<_, _>>()?)
}
