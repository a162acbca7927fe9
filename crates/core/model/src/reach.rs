//! What keeps a channel from reaching a person.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::alert::Channel;

/// Why a channel does not reach a person.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Cause {
    /// The person is not signed in anywhere.
    NoDevice,
    /// A policy has ended the session of the person's device.
    SessionEnded,
    /// No device receives notifications, so the person sees an alert only while the app is open.
    NoNotifications,
    /// The push gateways of the person's devices fail.
    GatewayFailing,
    /// The person has no address or number.
    NoAddress,
    /// The address or number is damaged.
    UnusableAddress,
    /// The number has none of the allowed prefixes.
    NumberNotAllowed,
    /// The channel has no provider.
    NotConfigured,
    /// All providers of the channel fail.
    ProviderFailing,
    /// The channel's budget is used up.
    OverBudget,
    /// The message waits for its turn.
    Queued,
    /// In a rehearsal: no gateway or provider is known to work without the Internet.
    NeedsInternet,
    /// In the report of a rehearsal: the message was refused, or nothing confirms that it has arrived.
    Undelivered,
    /// The desktop program of a place is not connected.
    NotConnected,
    /// The desktop program of a place cannot play sounds.
    NoSound,
    /// The screen of a place is locked, or cannot show an alert for another reason.
    NoScreen,
}

/// A channel that does not reach a person.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub struct Obstacle {
    /// The channel.
    pub channel: Channel,
    /// Why it does not.
    pub cause: Cause,
}
