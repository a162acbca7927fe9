//! Quiet hours, from the account data `io.alphorn.quiet_hours`.

use alphorn_model::{Position, TimestampMs};
use alphorn_store::Reader;
use jiff::{Timestamp, tz::TimeZone};
use serde::Deserialize;

use crate::ReadError;

const QUIET_HOURS: &str = "io.alphorn.quiet_hours";

#[derive(Default, Deserialize)]
#[serde(default)]
struct QuietHours {
    /// Whether the daily times apply.
    on: bool,
    from: String,
    to: String,
    /// The IANA name of the time zone of these times.
    zone: String,
    /// The end of a pause that the user has started by hand.
    until: TimestampMs,
}

/// Returns true if only priority messages may notify a user at this time. Invalid settings silence nothing.
///
/// # Errors
/// If the store fails.
pub fn is_quiet(reader: &Reader<'_>, user: &str, now_ms: TimestampMs) -> Result<bool, ReadError> {
    let stored = reader.account_datum(user, "", QUIET_HOURS)?;
    let hours = stored.and_then(|stored| serde_json::from_str::<QuietHours>(stored.get()).ok());
    Ok(hours.is_some_and(|hours| hours.until > now_ms || hours.is_daily_pause(now_ms) == Some(true)))
}

/// Returns true if it is known that a user had quiet hours when an event arrived. Earlier settings are not known.
pub(super) fn was_quiet(reader: &Reader<'_>, user: &str, position: Position) -> Result<bool, ReadError> {
    if reader.account_datum_seq(user, "", QUIET_HOURS)? > position.seq() {
        return Ok(false);
    }
    reader.record(position.seq())?.map_or(Ok(false), |record| is_quiet(reader, user, record.time))
}

impl QuietHours {
    fn is_daily_pause(&self, now_ms: TimestampMs) -> Option<bool> {
        let zone = self.on.then(|| TimeZone::get(&self.zone))?.ok()?;
        let local = zone.to_datetime(Timestamp::from_millisecond(i64::try_from(now_ms).ok()?).ok()?);
        let (now, from, to) =
            ((local.hour(), local.minute()), parse_time(&self.from)?, parse_time(&self.to)?);
        Some(if from <= to { from <= now && now < to } else { from <= now || now < to })
    }
}

fn parse_time(text: &str) -> Option<(i8, i8)> {
    let (hour, minute) = text.split_once(':')?;
    let (hour, minute) = (hour.parse().ok()?, minute.parse().ok()?);
    ((0..24).contains(&hour) && (0..60).contains(&minute)).then_some((hour, minute))
}
