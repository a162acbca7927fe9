//! Facts about meetings.

use serde::{Deserialize, Serialize};

use crate::meeting::Meeting;
use crate::telephone::{Telephone, TelephoneState};

/// A fact about the meeting of the aggregate, or about a telephone (aggregate: all telephones).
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
    /// A telephone has got a line. Unless a change follows, it has to be dialled.
    TelephoneAdded {
        /// The telephone.
        telephone: Box<Telephone>,
    },
    /// The state of a telephone has changed, or another process looks after it.
    TelephoneChanged {
        /// The id of the telephone.
        id: String,
        /// Its state.
        state: TelephoneState,
        /// The random id of the process that has its call, if any has.
        process: Option<String>,
    },
}
