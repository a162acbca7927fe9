//! Token buckets, which limit a rate for each subject.

use std::num::NonZeroUsize;

use alphorn_model::TimestampMs;
use lru::LruCache;
use parking_lot::Mutex;

use super::Subject;

/// Most buckets in memory. A subject whose bucket was evicted starts with a full one.
const BUCKETS_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(49_999);

/// A rate limit.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Rate {
    /// The long-term average.
    pub per_second: f64,
    /// The maximum after a pause.
    pub burst: f64,
}

struct Bucket {
    left: f64,
    at_ms: TimestampMs,
}

/// One bucket for each subject. A bucket holds up to `burst`, and `per_second` is added each second.
pub struct TokenBuckets {
    rate: Rate,
    buckets: Mutex<LruCache<Subject, Bucket>>,
}

impl TokenBuckets {
    /// Creates full buckets.
    #[must_use]
    pub fn new(rate: Rate) -> Self {
        Self { rate, buckets: Mutex::new(LruCache::new(BUCKETS_MAX)) }
    }

    /// The rate of each bucket.
    #[must_use]
    pub const fn rate(&self) -> Rate {
        self.rate
    }

    /// Takes `amount` from a subject's bucket if it contains at least `least`. If `amount` is larger than the content,
    /// the bucket is overdrawn and must be refilled first.
    ///
    /// # Errors
    /// The time in milliseconds until the bucket contains `least`.
    pub fn take(&self, subject: &Subject, amount: f64, least: f64, now_ms: TimestampMs) -> Result<(), u64> {
        let mut buckets = self.buckets.lock();
        let bucket = self.refilled(&mut buckets, subject, now_ms);
        if bucket.left >= least {
            bucket.left -= amount;
            return Ok(());
        }
        let wait_s = (least - bucket.left) / self.rate.per_second.max(0.001);
        let wait_ms = std::time::Duration::from_secs_f64(wait_s.min(86_400.0)).as_millis();
        Err(u64::try_from(wait_ms).unwrap_or(u64::MAX).max(1))
    }

    /// Puts back what was taken for something that did not happen.
    pub fn put_back(&self, subject: &Subject, amount: f64, now_ms: TimestampMs) {
        let mut buckets = self.buckets.lock();
        let bucket = self.refilled(&mut buckets, subject, now_ms);
        bucket.left = (bucket.left + amount).min(self.rate.burst);
    }

    fn refilled<'a>(
        &self,
        buckets: &'a mut LruCache<Subject, Bucket>,
        subject: &Subject,
        now_ms: TimestampMs,
    ) -> &'a mut Bucket {
        let Rate { per_second, burst } = self.rate;
        let bucket = buckets.get_or_insert_mut(subject.clone(), || Bucket { left: burst, at_ms: now_ms });
        #[expect(clippy::cast_precision_loss, reason = "milliseconds between two requests are few")]
        let passed_s = now_ms.saturating_sub(bucket.at_ms) as f64 / 1_000.0;
        bucket.left = passed_s.mul_add(per_second, bucket.left).min(burst);
        bucket.at_ms = now_ms;
        bucket
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn user(name: &str) -> Subject {
        Subject::User(name.to_owned())
    }

    #[test]
    fn a_bucket_allows_its_burst_and_then_its_rate() {
        let buckets = TokenBuckets::new(Rate { per_second: 2.0, burst: 3.0 });
        for _ in 0..3 {
            assert_eq!(buckets.take(&user("a"), 1.0, 1.0, 0), Ok(()));
        }
        assert_eq!(buckets.take(&user("a"), 1.0, 1.0, 0), Err(500));
        assert_eq!(buckets.take(&user("b"), 1.0, 1.0, 0), Ok(()), "other subjects have their own bucket");
        assert_eq!(buckets.take(&user("a"), 1.0, 1.0, 500), Ok(()));
        assert_eq!(buckets.take(&user("a"), 1.0, 1.0, 500), Err(500));
    }

    #[test]
    fn an_overdrawn_bucket_must_be_refilled_first() {
        let buckets = TokenBuckets::new(Rate { per_second: 10.0, burst: 100.0 });
        assert_eq!(buckets.take(&user("a"), 300.0, 1.0, 0), Ok(()));
        assert_eq!(buckets.take(&user("a"), 1.0, 0.0, 0), Err(20_000));
        buckets.put_back(&user("a"), 300.0, 0);
        assert_eq!(buckets.take(&user("a"), 100.0, 100.0, 0), Ok(()));
    }

    #[test]
    fn a_clock_that_goes_back_refills_nothing() {
        let buckets = TokenBuckets::new(Rate { per_second: 1.0, burst: 1.0 });
        assert_eq!(buckets.take(&user("a"), 1.0, 1.0, 10_000), Ok(()));
        assert!(buckets.take(&user("a"), 1.0, 1.0, 5_000).is_err());
    }
}
