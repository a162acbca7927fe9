//! Facts about delayed events. A client schedules an event, which the server sends later unless the client cancels it or
//! restarts the delay. This is how a call learns of participants whose connection broke. Specification: MSC4140.

use serde::{Deserialize, Serialize};

use crate::{OwnedRoomId, RawJson, TimestampMs};

/// An event that is to be sent later.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct DelayedEvent {
    /// The id by which the client refers to it.
    pub id: String,
    /// The device that scheduled it.
    pub device: String,
    /// The room, the type and the client's transaction id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub transaction: Option<String>,
    /// The room.
    pub room: OwnedRoomId,
    /// The type of the event.
    pub event_type: String,
    /// The state key of a state event.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state_key: Option<String>,
    /// The content.
    pub content: RawJson,
    /// The delay in milliseconds.
    pub delay_ms: TimestampMs,
    /// For how many milliseconds the event is sticky after it was sent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sticky_ms: Option<TimestampMs>,
}

/// Why a message was not sent although its author wanted it, as a standard error response.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct DelayedEventError {
    /// The Matrix error code.
    pub errcode: String,
    /// The message.
    pub error: String,
}

/// A change of a delayed event. The aggregate is the user.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DelayedEventFact {
    /// An event was scheduled.
    Scheduled(DelayedEvent),
    /// The client restarted the delay for the first time. Further restarts are not logged.
    Restarted {
        /// The id of the delayed event.
        id: String,
    },
    /// The event was sent or cancelled, or has failed. One that has failed ends once more when it is dismissed.
    Ended {
        /// The id of the delayed event.
        id: String,
        /// Whether it was sent.
        sent: bool,
        /// Why it has failed. With an error, the event keeps its content for its author.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        error: Option<DelayedEventError>,
    },
    /// The content of a failed event has reached the lifetime of its room.
    ContentExpired {
        /// The id of the delayed event.
        id: String,
    },
}
