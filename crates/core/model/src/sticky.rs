//! Sticky events: all members of a room receive them for some time, however many events follow. Specification: MSC4354.

use crate::TimestampMs;
pub use crate::position::StickyCursor;

/// The name of the field in events, and of the section in `/sync`.
pub const FIELD: &str = "msc4354_sticky";

/// The longest time for which an event is sticky, in milliseconds.
pub const DURATION_MS_MAX: TimestampMs = 3_600_000;

/// The size with which an event counts towards limits. The minimum limits the number of events, too.
#[must_use]
pub fn charged_bytes(pdu: &str) -> usize {
    pdu.len().max(1_024)
}
