//! Whether a meeting takes further people.

use alphorn_engine::ReadError;
use alphorn_model::meeting::Meeting;
use alphorn_model::{Refusal, TimestampMs};
use alphorn_store::{Membership, Reader};
use schemars::JsonSchema;
use serde::Serialize;

use crate::guests::are_welcome;
use crate::queries::Queries as _;
use crate::room::is_locked;
use crate::service::is_current;

/// The most people in a waiting room, and the most guests of a meeting within the lifetime of their accounts.
const WAITING_MAX: usize = 100;
const RECENT_GUESTS_MAX: usize = 2_000;

/// Whether somebody can ask to join.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Door {
    /// Everybody can.
    Open,
    /// Only people with an account can.
    NoGuests,
    /// Too many people are waiting, or have come as guests.
    Full,
    /// Hosts have locked the meeting.
    Locked,
    /// The meeting was cancelled, or its link has expired.
    Over,
}

impl Door {
    pub(crate) fn of(reader: &Reader<'_>, meeting: &Meeting, now: TimestampMs) -> Result<Self, ReadError> {
        let Some(room) = reader.room(meeting.room.as_str())?.filter(|_| is_current(meeting, now)) else {
            return Ok(Self::Over);
        };
        Ok(if is_locked(reader, room.nid)? {
            Self::Locked
        } else if !are_welcome(reader, room.nid)? {
            Self::NoGuests
        } else if reader.members_with_membership(room.nid, Membership::Knock, WAITING_MAX)?.len()
            >= WAITING_MAX
            || reader.recent_guest_count(meeting.room.as_str(), now)? >= RECENT_GUESTS_MAX
        {
            Self::Full
        } else {
            Self::Open
        })
    }

    pub(crate) fn refusal(self) -> Refusal {
        Refusal::forbidden(match self {
            Self::Open | Self::Full => "too many people are asking to join this meeting",
            Self::NoGuests => "this meeting is only for people with an account",
            Self::Locked => "a host has locked this meeting",
            Self::Over => "this meeting is over or cancelled",
        })
    }
}
