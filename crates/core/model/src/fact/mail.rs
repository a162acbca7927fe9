//! Facts about invitations by e-mail. They contain no codes: the server creates an invitation when it sends the e-mail.

use serde::{Deserialize, Serialize};

use crate::{Position, TimestampMs};

/// A step of sending an invitation by e-mail. The aggregate is the invited user.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MailFact {
    /// An administrator requested that the user is invited by e-mail.
    InvitationRequested {
        /// How long the invitation is valid after the e-mail was sent.
        lifetime_ms: TimestampMs,
        /// The language of the e-mail: `en`, `de`, `fr` or `it`.
        language: String,
    },
    /// The e-mail was sent, or is no longer necessary.
    InvitationDone {
        /// The position of the last request that this covers.
        up_to: Position,
    },
    /// The mail server refused the e-mail permanently.
    InvitationFailed {
        /// The position of the last request that this covers.
        up_to: Position,
        /// The response of the mail server.
        reason: String,
    },
}
