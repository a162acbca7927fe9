//! What meetings consist of. These types are part of the log's format and of the meetings API.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{OwnedRoomId, TimestampMs, alert::Language};

/// On which days a meeting takes place.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Recurrence {
    /// On the day of its start.
    #[default]
    Once,
    /// Every day.
    Daily,
    /// From Monday to Friday.
    Weekdays,
    /// Every week, on the day of its start.
    Weekly,
}

/// When a meeting takes place.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MeetingSchedule {
    /// The first start in the time zone, such as `2027-01-04T09:00`.
    pub start: String,
    /// The time zone, such as `Europe/Zurich`.
    pub zone: String,
    /// The duration: at most 1,440 minutes.
    pub minutes: u16,
    /// On which days it takes place.
    #[serde(default)]
    pub recurrence: Recurrence,
    /// The last day of a series, such as `2027-06-30`: at most two years after the start, and by default one.
    #[serde(default)]
    pub until: Option<String>,
}

/// A date of a series that was moved or cancelled.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DateException {
    /// The day that the schedule has for it, such as `2027-01-04`.
    pub day: String,
    /// Its new start in the time zone, such as `2027-01-05T14:00`. Null if it is cancelled.
    pub start: Option<String>,
}

/// A time that was removed from a meeting.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Postponement {
    /// The time.
    pub schedule: MeetingSchedule,
    /// Those who were invited later, and never had it in their calendars.
    pub newcomers: Vec<String>,
}

/// A meeting. The code of its link is not stored: it is derived from the server's key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Meeting {
    /// The room, which has the call and the chat.
    pub room: OwnedRoomId,
    /// The user id of the person who created it.
    pub organiser: String,
    /// The title.
    pub title: String,
    /// The language of invitations.
    pub language: Language,
    /// When it takes place, if it has a time.
    pub schedule: Option<MeetingSchedule>,
    /// The user ids and e-mail addresses of those who are invited.
    pub invitees: Vec<String>,
    /// When the current link was made.
    pub link_since: TimestampMs,
    /// When the link stops working.
    pub expires_at: TimestampMs,
    /// The number of changes so far, by which calendars order invitations.
    pub sequence: u32,
    /// Whether it was cancelled.
    pub cancelled: bool,
    /// Whether the title is the subject of e-mails.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub title_in_subject: bool,
    /// The dates that differ from the schedule, ordered by day.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exceptions: Vec<DateException>,
    /// Its last time, if it has none now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub postponement: Option<Postponement>,
    /// Whether it exists only for one call to a telephone. No list shows it, and it has no link.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unlisted: bool,
}
