//! Matrix identifiers: re-exported types of ruma, and additional checks. Specification: appendices, "Identifier
//! Grammar".

pub use ruma_common::{
    DeviceId, EventId, MxcUri, OwnedDeviceId, OwnedEventId, OwnedMxcUri, OwnedRoomAliasId, OwnedRoomId,
    OwnedServerName, OwnedUserId, RoomAliasId, RoomId, RoomVersionId, ServerName, UserId,
};

/// Longest identifier, state key or event type, in bytes.
pub const ID_BYTES_MAX: usize = 255;

/// Whether a new account may have this `localpart`: it must not be empty, and contain only `a-z`, `0-9` and `._=-/+`.
/// Specification: appendices, "User Identifiers".
#[must_use]
pub fn is_valid_localpart(localpart: &str) -> bool {
    !localpart.is_empty()
        && localpart.bytes().all(|b| {
            b.is_ascii_lowercase()
                || b.is_ascii_digit()
                || matches!(b, b'.' | b'_' | b'=' | b'-' | b'/' | b'+')
        })
}
