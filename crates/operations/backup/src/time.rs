//! Lengths of time.

pub(crate) use alphorn_model::DAY_MS;
use alphorn_model::TimestampMs;

pub(crate) const HOUR_MS: TimestampMs = 3_600_000;

/// Clocks that differ by more than this are not just inexact: one of them is wrong.
pub(crate) const CLOCK_ERROR_MS: TimestampMs = HOUR_MS;
