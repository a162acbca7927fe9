//! The time on which the machines of a cluster agree. It replaces the machine's own while that is wrong, for the whole process,
//! so that no reader of the clock can be forgotten.

use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::sync::{PoisonError, RwLock};
use std::time::{Instant, SystemTime, UNIX_EPOCH};

use crate::TimestampMs;

/// Clocks agree if they differ by less.
pub const TOLERANCE_MS: u64 = 60_000;

/// 1 December 2026. This program is newer, so a clock that shows an earlier time is wrong.
pub const EARLIEST_MS: TimestampMs = 1_796_083_200_000;

static SKIPPED_MS: AtomicU64 = AtomicU64::new(0);

/// Without the skipped time.
static AGREED: RwLock<Option<(TimestampMs, Instant)>> = RwLock::new(None);

/// The machine's own time.
#[must_use]
#[expect(clippy::disallowed_methods, reason = "this is the only place that reads the system clock")]
pub fn machine_ms() -> TimestampMs {
    let age = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(age.as_millis()).unwrap_or(u64::MAX).saturating_add(skipped_ms())
}

/// The time that a test has skipped. In the program `alphorn` it is always 0.
#[must_use]
pub fn skipped_ms() -> u64 {
    SKIPPED_MS.load(SeqCst)
}

/// Skips time, for `alphorn_worker::clock::skip_ms`.
pub fn skip_ms(ms: u64) {
    SKIPPED_MS.fetch_add(ms, SeqCst);
}

/// The time on which the machines last agreed, advanced by the monotonic clock.
pub fn agreed_ms() -> Option<TimestampMs> {
    let (time, at) = (*AGREED.read().unwrap_or_else(PoisonError::into_inner))?;
    Some(time.saturating_add(skipped_ms()).saturating_add(u64::try_from(at.elapsed().as_millis()).ok()?))
}

/// Notes that the machines agree on the present time.
pub fn agree(now_ms: TimestampMs) {
    *AGREED.write().unwrap_or_else(PoisonError::into_inner) =
        Some((now_ms.saturating_sub(skipped_ms()), Instant::now()));
}

pub(crate) fn corrected(own: TimestampMs) -> TimestampMs {
    agreed_ms().filter(|agreed| agreed.abs_diff(own) >= TOLERANCE_MS).unwrap_or(own)
}
