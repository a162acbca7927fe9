//! Facts about meetings.

use serde::{Deserialize, Serialize};

use crate::meeting::Meeting;

/// A fact about the meeting of the aggregate.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MeetingFact {
    /// The meeting was created, changed or cancelled.
    Saved {
        /// The meeting.
        meeting: Box<Meeting>,
        /// The present and former invitees who have to get an e-mail.
        notify: Vec<String>,
        /// The day of a series, if nothing but its date was moved or cancelled.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        day: Option<String>,
    },
    /// An e-mail was sent, or cannot be sent.
    Mailed {
        /// The invitee.
        invitee: String,
        /// The version of the meeting that it was about.
        sequence: u32,
        /// Why it was not sent.
        failure: Option<String>,
    },
}
