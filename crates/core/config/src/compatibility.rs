//! The section `[compatibility]`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Behaviour that is not in the current specification.
#[derive(Clone, Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Compatibility {
    /// Messages without `m.mentions`, as older clients, bots and bridges send them, notify people whose name they contain,
    /// and everybody with `@room`. The specification removed these push rules in version 1.17.
    pub legacy_mentions: bool,
    /// The page of `/messages` that reaches the start of a room has an `end` token, and an empty page follows. If an
    /// initial sync has all events of a room, its `prev_batch` returns them again. Synapse does both.
    pub synapse_pagination: bool,
    /// The deprecated `POST /account/3pid` adds an e-mail address without asking for the password. Cannot be combined with
    /// `addresses.password_reset`.
    pub add_address_without_password: bool,
    /// Clients can follow world-readable rooms of this server without joining them (MSC2753).
    pub peeking: bool,
    /// Unencrypted messages with `org.matrix.self_destruct_after` are redacted at that time in the name of their sender
    /// (MSC2228).
    pub self_destructing_messages: bool,
    /// Push rules can have the action `org.matrix.msc2625.mark_unread`, and `/sync` counts unread messages (MSC2625).
    pub mark_unread: bool,
    /// A member who joins a room again gets it in the next `/sync`, for clients that wait for a room after each join.
    pub repeated_joins: bool,
    /// The deprecated `/events` without a token continues after the device's last `/sync`, for scripts that use both.
    pub events_follow_sync: bool,
}
