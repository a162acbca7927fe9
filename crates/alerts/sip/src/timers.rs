//! The times of transactions (RFC 3261, section 17).

use std::time::Duration;

/// Over UDP, a request is sent five times within this time.
pub(crate) const RESPONSE_TIMEOUT: Duration = Duration::from_secs(8);
/// How long the other side may repeat a message.
pub(crate) const TRANSACTION_TIME: Duration = Duration::from_secs(32);
/// The timers T1 and T2.
pub(crate) const INTERVAL_MIN: Duration = Duration::from_millis(500);
pub(crate) const INTERVAL_MAX: Duration = Duration::from_secs(4);
