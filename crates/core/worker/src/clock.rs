//! The timers of the [`Clock`](alphorn_model::Clock), for everything that is scheduled: rounds, retries and lifetimes. They
//! are monotonic, so setting the machine's clock does not move them. A test program can move them together with the time of
//! day. Time limits of sockets, and measurements of how long work takes, use Tokio's timers instead.

use std::ops::{Add, AddAssign, Sub};
use std::sync::LazyLock;
use std::time::Duration;

use alphorn_model::cluster_time;
use tokio::sync::Notify;

/// Stands for a time that overflows.
const FAR_FUTURE: Duration = Duration::from_hours(30 * 365 * 24);

static SKIPS: Notify = Notify::const_new();

/// Periods are counted from here, so that regular work shares its wake-ups.
static ORIGIN: LazyLock<Instant> = LazyLock::new(Instant::now);

/// A reading of the monotonic clock. It is a type of its own, so that it cannot be compared with a socket's deadline.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Instant(tokio::time::Instant);

impl Instant {
    /// The present time.
    #[must_use]
    pub fn now() -> Self {
        Self(tokio::time::Instant::now() + Duration::from_millis(cluster_time::skipped_ms()))
    }

    /// The time that has passed since then.
    #[must_use]
    pub fn elapsed(self) -> Duration {
        Self::now() - self
    }

    /// The time since an earlier instant; zero if that is later.
    #[must_use]
    pub fn duration_since(self, earlier: Self) -> Duration {
        self.0.saturating_duration_since(earlier.0)
    }

    /// The next end of a period.
    pub(crate) fn next_multiple_of(self, period: Duration) -> Self {
        let into_period = (self - *ORIGIN).as_nanos().checked_rem(period.as_nanos()).unwrap_or(0);
        self + period.saturating_sub(Duration::from_nanos(u64::try_from(into_period).unwrap_or(0)))
    }
}

impl Add<Duration> for Instant {
    type Output = Self;

    fn add(self, duration: Duration) -> Self {
        Self(self.0 + duration.min(FAR_FUTURE))
    }
}

impl AddAssign<Duration> for Instant {
    fn add_assign(&mut self, duration: Duration) {
        *self = *self + duration;
    }
}

impl Sub for Instant {
    type Output = Duration;

    fn sub(self, earlier: Self) -> Duration {
        self.duration_since(earlier)
    }
}

/// How long a worker has had rounds without a long gap. A machine that has just started, or was paused, first needs time to catch
/// up before anything counts as overdue.
pub struct TimeAwake {
    since: Instant,
    last_round: Instant,
}

impl Default for TimeAwake {
    fn default() -> Self {
        Self { since: Instant::now(), last_round: Instant::now() }
    }
}

impl TimeAwake {
    /// Notes a round. Returns the time since the last gap that was longer than `gap_max`.
    pub fn note_round(&mut self, gap_max: Duration) -> Duration {
        let now = Instant::now();
        if now - std::mem::replace(&mut self.last_round, now) > gap_max {
            self.since = now;
        }
        now - self.since
    }
}

/// Waits until a time.
pub async fn sleep_until(deadline: Instant) {
    loop {
        let skip = SKIPS.notified();
        let remaining = deadline - Instant::now();
        if remaining.is_zero() || tokio::time::timeout(remaining, skip).await.is_err() {
            return;
        }
    }
}

/// Waits for a duration.
pub async fn sleep(duration: Duration) {
    sleep_until(Instant::now() + duration).await;
}

/// Waits for a future, but at most for a duration. Returns `None` if the time is over.
pub async fn timeout<T>(duration: Duration, future: impl Future<Output = T>) -> Option<T> {
    tokio::select! {
        biased;
        value = future => Some(value),
        () = sleep(duration) => None,
    }
}

/// Lets time pass at once, for the whole process. Only `tests/moving-clock` calls this, so `alphorn` does not contain it.
pub fn skip_ms(ms: u64) {
    cluster_time::skip_ms(ms);
    SKIPS.notify_waiters();
}
