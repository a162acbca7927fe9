//! Telephones in meetings. These types are part of the log's format and of the conferences API.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::alert::Language;

/// The user id of a telephone's account begins with this text.
pub const USER_PREFIX: &str = "@_guest_phone_";

/// Returns whether a user id is that of a telephone.
#[must_use]
pub fn is_telephone(user: &str) -> bool {
    user.starts_with(USER_PREFIX)
}

/// How a telephone has come to a meeting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum TelephoneOrigin {
    /// A host has called it.
    Meeting,
    /// A colleague has called it, and the meeting exists only for that call.
    Direct,
    /// An alert has called it.
    Alert,
    /// It has called to hear an alert. Its number can be forged.
    CallBack,
    /// It has dialled in with the PIN. Its number can be forged.
    DialIn,
}

/// What a telephone is doing, or why its call is over.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum TelephoneState {
    /// It is being called.
    Dialling,
    /// It rings.
    Ringing,
    /// Somebody has picked up, and has not entered the meeting yet.
    Confirming,
    /// It is in the waiting room.
    Waiting,
    /// It takes part.
    Connected,
    /// Its call was interrupted, and it is being called again.
    CallingBack,
    /// It was busy or switched off.
    Busy,
    /// Nobody has picked up.
    NoAnswer,
    /// Nobody has pressed the key to join.
    Unconfirmed,
    /// The phone system has refused the number.
    UnknownNumber,
    /// The phone system or this server has failed.
    Failed,
    /// A host has cancelled the call.
    Cancelled,
    /// It has hung up.
    HungUp,
    /// A host has removed it, or turned it away.
    Removed,
    /// The meeting is over, or closed to telephones.
    Closed,
    /// It was alone or in the waiting room for too long.
    TimedOut,
    /// Its call was interrupted, and it could not be called back.
    Lost,
}

impl TelephoneState {
    /// Returns whether the telephone occupies a line.
    #[must_use]
    pub const fn has_line(self) -> bool {
        matches!(
            self,
            Self::Dialling
                | Self::Ringing
                | Self::Confirming
                | Self::Waiting
                | Self::Connected
                | Self::CallingBack
        )
    }
}

/// One visit of a telephone to a meeting.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Telephone {
    /// What follows [`USER_PREFIX`] in the localpart of its account.
    pub id: String,
    /// The id of the meeting.
    pub meeting: String,
    /// How it has come.
    pub origin: TelephoneOrigin,
    /// Its number. Empty if the caller withholds it.
    pub number: String,
    /// What the others see.
    pub name: String,
    /// The user id of the colleague whose phone it is, if that is known.
    pub person: Option<String>,
    /// The language of the prompts.
    pub language: Language,
    /// Whether a host has to admit it.
    pub needs_admission: bool,
}
