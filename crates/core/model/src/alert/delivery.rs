//! The kinds of messages about an alert, and what can become of them on any channel.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What a message about an alert says.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Notice {
    /// The alert itself.
    Alert,
    /// Enough people have accepted.
    Filled,
    /// The alert is over.
    Closure,
    /// To the duty officer: answers are missing after the last step.
    Shortfall,
    /// The recipient's answer was recorded.
    Confirmation,
    /// The recipient's reply was no answer, and how to give one.
    Hint,
    /// The link of the meeting about the alert.
    Meeting,
    /// There is news about the alert.
    Update,
    /// To somebody who needs help: the question where they are, or who takes over.
    Help,
}

/// The result of an attempt to send a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum DeliveryOutcome {
    /// A room, mail server or gateway has accepted it. In a call, the person has pressed a key.
    Sent,
    /// No provider accepted it. It is tried again.
    Retrying,
    /// All providers refused it permanently.
    Refused,
    /// The person has no usable address or number.
    NoAddress,
    /// The channel has no provider.
    NotConfigured,
    /// The channel's budget is used up.
    OverBudget,
    /// It is too late to send it.
    Expired,
    /// The providers work, and take it only later.
    Throttled,
    /// A gateway accepted it, and has reported that the phone did not receive it.
    Undelivered,
    /// A rehearsal has left it out, because no provider is known to work without the Internet.
    NeedsInternet,
    /// The phone is busy or switched off. It is tried again.
    Busy,
    /// The phone rang, and nobody picked up.
    NoAnswer,
    /// The call was picked up, perhaps by a voicemail, and no key was pressed.
    Unconfirmed,
    /// Somebody has heard it on a phone that several people share.
    SharedPhone,
}

impl DeliveryOutcome {
    /// Returns true if the message has left the server: it was accepted, or a phone has rung.
    #[must_use]
    pub const fn is_handed_over(self) -> bool {
        matches!(self, Self::Sent | Self::NoAnswer | Self::Unconfirmed | Self::SharedPhone)
    }

    /// Returns true if the message should have been sent, and will not be.
    #[must_use]
    pub const fn is_given_up(self) -> bool {
        matches!(self, Self::Refused | Self::NoAddress | Self::OverBudget | Self::Expired)
    }
}
