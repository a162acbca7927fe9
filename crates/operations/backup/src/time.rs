//! Lengths of time.

use alphorn_model::TimestampMs;

pub(crate) const HOUR_MS: TimestampMs = 3_600_000;
pub(crate) const DAY_MS: TimestampMs = 24 * HOUR_MS;

/// Clocks that differ by more than this are not just inexact: one of them is wrong.
pub(crate) const CLOCK_ERROR_MS: TimestampMs = HOUR_MS;
