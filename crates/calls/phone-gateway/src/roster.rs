//! The devices in the call of a room. After the first look, only changes of the room's state are read.

use alphorn_engine::{ReadError, view::EventHead};
use alphorn_model::{OwnedUserId, Position, TimestampMs, UserId, json};
use alphorn_store::{Membership, Reader};
use serde_json::Value;

pub(crate) const CALL_MEMBER: &str = "org.matrix.msc3401.call.member";
const ROOM_MEMBER: &str = "m.room.member";
const LIFETIME_DEFAULT_MS: TimestampMs = 4 * 3_600_000;

/// The most devices with which a telephone exchanges keys, in all and of one user.
pub(crate) const DEVICES_MAX: usize = 5_000;
const DEVICES_PER_USER_MAX: usize = 16;

/// A device in the call. One that joins again is another member, because it has forgotten the keys.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Member {
    pub(crate) user: OwnedUserId,
    pub(crate) device: String,
    pub(crate) since: TimestampMs,
}

impl Member {
    /// Returns its name at the media server.
    pub(crate) fn identity(&self) -> String {
        format!("{}:{}", self.user, self.device)
    }
}

pub(crate) struct Entry {
    state_key: String,
    member: Member,
    until: TimestampMs,
}

pub(crate) enum Change {
    Joined(Entry),
    Left { state_key: String },
    LeftRoom { user: String, is_expelled: bool },
}

#[derive(Default)]
pub(crate) struct Roster {
    /// The oldest first.
    entries: Vec<Entry>,
}

impl Roster {
    pub(crate) fn members(&self, now: TimestampMs) -> impl Iterator<Item = &Member> {
        self.entries.iter().filter(move |entry| entry.until > now).map(|entry| &entry.member)
    }

    pub(crate) fn apply(&mut self, change: Change) {
        match change {
            Change::Left { state_key } => self.entries.retain(|entry| entry.state_key != state_key),
            Change::LeftRoom { user, .. } => self.entries.retain(|entry| entry.member.user != user),
            Change::Joined(new) => {
                self.entries.retain(|entry| entry.state_key != new.state_key);
                let is_same_user = |index: &usize| self.entries[*index].member.user == new.member.user;
                let surplus =
                    (0..self.entries.len()).rev().filter(is_same_user).nth(DEVICES_PER_USER_MAX - 1);
                if let Some(oldest) = surplus.or((self.entries.len() == DEVICES_MAX).then_some(0)) {
                    self.entries.remove(oldest);
                }
                self.entries.push(new);
            }
        }
    }
}

pub(crate) fn is_joined(reader: &Reader<'_>, room: i64, user: &str) -> Result<bool, ReadError> {
    Ok(reader.member(room, user)?.is_some_and(|member| member.membership == Membership::Join))
}

/// Returns the changes after a position, or all members without one.
pub(crate) fn read_changes(
    reader: &Reader<'_>,
    room: i64,
    after: Option<Position>,
) -> Result<Vec<Change>, ReadError> {
    let mut state = match after {
        Some(after) => reader.state_changes(room, after, Position::END)?,
        None => {
            let current = reader.current_state_of(room, CALL_MEMBER)?.into_iter();
            current.map(|(key, position)| (CALL_MEMBER.to_owned(), key, position)).collect()
        }
    };
    state.sort_unstable_by_key(|(_, _, position)| *position);

    let mut changes = Vec::new();
    for (kind, state_key, position) in state {
        let has_left_room = kind == ROOM_MEMBER && !is_joined(reader, room, &state_key)?;
        if kind != CALL_MEMBER && !has_left_room {
            continue;
        }

        let event = reader.event_at(position)?.filter(|event| event.redacted_by.is_none());
        let head = event.as_ref().map(EventHead::parse).transpose()?;
        if has_left_room {
            let is_expelled = head.is_none_or(|head| head.sender != state_key);
            changes.push(Change::LeftRoom { user: state_key, is_expelled });
            continue;
        }

        changes.push(match head.and_then(|head| parse(&head, &state_key)) {
            Some(entry) if is_joined(reader, room, entry.member.user.as_str())? => Change::Joined(entry),
            _ => Change::Left { state_key },
        });
    }
    Ok(changes)
}

fn parse(head: &EventHead<'_>, state_key: &str) -> Option<Entry> {
    let content: Value = json::parse(head.content.get().as_bytes()).ok()?;
    if content["application"] != "m.call" || !matches!(content["call_id"].as_str(), None | Some("" | "ROOM"))
    {
        return None;
    }

    let user = UserId::parse(&*head.sender).ok()?;
    let device =
        content["device_id"].as_str().filter(|id| id.len() <= alphorn_model::ids::ID_BYTES_MAX)?.to_owned();
    let since = content["created_ts"].as_u64().unwrap_or(head.origin_server_ts);
    let until = since.saturating_add(content["expires"].as_u64().unwrap_or(LIFETIME_DEFAULT_MS));
    Some(Entry { state_key: state_key.to_owned(), member: Member { user, device, since }, until })
}
