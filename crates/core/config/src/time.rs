//! Times as operators and S3 servers write them.

use alphorn_model::TimestampMs;
use jiff::Timestamp;
use jiff::fmt::rfc2822::DateTimeParser;

/// Formats a time in UTC, to the second.
#[must_use]
pub fn format_time(time: TimestampMs) -> String {
    let time = i64::try_from(time / 1_000).ok().and_then(|seconds| Timestamp::from_second(seconds).ok());
    time.unwrap_or(Timestamp::MAX).to_string()
}

/// Parses the header `Date` of HTTP.
#[must_use]
pub fn parse_http_date(text: &str) -> Option<TimestampMs> {
    u64::try_from(DateTimeParser::new().parse_timestamp(text).ok()?.as_millisecond()).ok()
}

/// Parses a time with its offset from UTC (RFC 3339). A time without one would mean different things on different
/// machines.
#[must_use]
pub fn parse_time(text: &str) -> Option<TimestampMs> {
    u64::try_from(text.parse::<Timestamp>().ok()?.as_millisecond()).ok()
}
