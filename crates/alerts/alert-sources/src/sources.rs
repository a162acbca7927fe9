//! Sources: systems that raise alerts. A request only stores signals, and a follower turns them into alerts. So a flood
//! is bounded in one place, whichever nodes it arrives at. `docs/alerts.md` describes what users see.

mod formats;
pub(crate) mod intake;
pub(crate) mod raising;
pub(crate) mod refusals;
mod setup;

use alphorn_model::{TimestampMs, integration::Source};

pub(crate) use alphorn_model::text::shorten;
pub use formats::{Update, parse_updates};
pub(crate) use setup::{SignalList, signals, signals_of_alert};
pub use setup::{SourceList, SourceToken, delete, list, save};

/// The key of the signal that a heartbeat is missing. All other keys are hashes.
const SILENCE: &str = "";

/// Most new signals of one source within [`WINDOW_MS`].
const SIGNALS_MAX: usize = 200;

/// The period in which floods are measured, and the longest time for which a signal waits.
pub(crate) const WINDOW_MS: TimestampMs = 5 * 60_000;

/// How old the recorded call of a source can be before another one is recorded. A heartbeat is missing only after this
/// time in addition to its interval.
fn call_precision_ms(source: &Source) -> TimestampMs {
    source.heartbeat_seconds.map_or(WINDOW_MS, |seconds| WINDOW_MS.min(u64::from(seconds) * 250))
}
