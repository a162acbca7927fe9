//! Mutes that end by themselves, from the room account data `io.alphorn.mute`
//! (`docs/decisions/0157-a-timed-mute-is-no-push-rule.md`).

use alphorn_model::TimestampMs;
use alphorn_store::Reader;
use serde::Deserialize;

use crate::ReadError;

/// The type of the account data.
pub const TIMED_MUTE: &str = "io.alphorn.mute";

#[derive(Deserialize)]
struct TimedMute {
    until: TimestampMs,
}

/// Returns the time until which a user has muted a room, which may be over. Invalid settings mute nothing.
pub(super) fn muted_until(reader: &Reader<'_>, user: &str, room_id: &str) -> Result<TimestampMs, ReadError> {
    let stored = reader.account_datum(user, room_id, TIMED_MUTE)?;
    let mute = stored.and_then(|stored| serde_json::from_str::<TimedMute>(stored.get()).ok());
    Ok(mute.map_or(0, |mute| mute.until))
}
