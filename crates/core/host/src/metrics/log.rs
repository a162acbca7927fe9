//! Metrics of the log, measured by a wrapper around it.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use alphorn_log::{Log, LogError, Outcome};
use alphorn_model::{Clock as _, Record, Seq, SystemClock, TimestampMs};
use futures_util::future::BoxFuture;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::histogram::Histogram;
use prometheus_client::registry::Registry;
use tokio::time::Instant;

use crate::metrics::{BUCKETS_SECONDS, Metrics, UnsignedGauge};

const OUTCOMES: [&str; 4] = ["committed", "conflict", "refused", "unknown"];
/// How long a refused write makes the server unready. After that, the next write shows whether writes work again.
const REFUSAL_MS: TimestampMs = 10_000;

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct OutcomeLabels {
    outcome: &'static str,
}

pub(super) struct LogMetrics {
    appends: Family<OutcomeLabels, Counter>,
    durations: Histogram,
    last_sequence: UnsignedGauge,
    /// When the last write was refused for a reason that concerns all writes; 0 if writes work.
    refused_at_ms: AtomicU64,
}

impl LogMetrics {
    pub(super) fn register(registry: &mut Registry) -> Self {
        let metrics = Self {
            appends: Family::default(),
            durations: Histogram::new(BUCKETS_SECONDS),
            last_sequence: UnsignedGauge::default(),
            refused_at_ms: AtomicU64::new(0),
        };
        for outcome in OUTCOMES {
            drop(metrics.appends.get_or_create(&OutcomeLabels { outcome }));
        }
        registry.register(
            "alphorn_log_appends",
            "Attempts to append a record to the log, by outcome",
            metrics.appends.clone(),
        );
        registry.register(
            "alphorn_log_append_duration_seconds",
            "Time to append a record durably and to apply it",
            metrics.durations.clone(),
        );
        registry.register(
            "alphorn_log_last_sequence",
            "Sequence number of the last record that this node knows",
            metrics.last_sequence.clone(),
        );
        metrics
    }

    fn record(&self, outcome: &Outcome) {
        let outcome = match outcome {
            Outcome::Committed(seq) => {
                self.last_sequence.inner().fetch_max(*seq, Relaxed);
                self.refused_at_ms.store(0, Relaxed);
                "committed"
            }
            Outcome::Conflict => "conflict",
            Outcome::NotCommitted(why) => {
                if matches!(why, LogError::DiskFull | LogError::Broken(_)) {
                    self.refused_at_ms.store(SystemClock.now_ms(), Relaxed);
                }
                "refused"
            }
            Outcome::Unknown => "unknown",
        };
        self.appends.get_or_create(&OutcomeLabels { outcome }).inc();
    }
}

impl Metrics {
    /// Whether the last write was refused recently, for a reason that concerns all writes.
    pub fn writes_refused(&self, now_ms: TimestampMs) -> bool {
        let refused_at = self.log.refused_at_ms.load(Relaxed);
        refused_at != 0 && now_ms.saturating_sub(refused_at) < REFUSAL_MS
    }

    /// Sets the position of the log when it is opened.
    pub(crate) fn set_last_sequence(&self, seq: Seq) {
        self.log.last_sequence.inner().fetch_max(seq, Relaxed);
    }
}

/// Measures another log.
pub(crate) struct TimedLog<L> {
    inner: L,
    metrics: Arc<Metrics>,
}

impl<L> TimedLog<L> {
    pub(crate) fn new(inner: L, metrics: Arc<Metrics>) -> Self {
        Self { inner, metrics }
    }
}

impl<L: Log> Log for TimedLog<L> {
    fn append(&self, record: Arc<Record>) -> BoxFuture<'static, Outcome> {
        let (append, metrics) = (self.inner.append(record), Arc::clone(&self.metrics));
        Box::pin(async move {
            let start = Instant::now();
            let outcome = append.await;
            metrics.log.durations.observe(start.elapsed().as_secs_f64());
            metrics.log.record(&outcome);
            outcome
        })
    }

    fn barrier(&self) -> BoxFuture<'static, Result<(), LogError>> {
        self.inner.barrier()
    }

    fn check(&self) -> BoxFuture<'static, Result<(), LogError>> {
        self.inner.check()
    }

    fn is_behind(&self) -> bool {
        self.inner.is_behind()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_write_is_remembered_until_one_succeeds() {
        let metrics = Metrics::new();
        let now = SystemClock.now_ms();
        metrics.log.record(&Outcome::NotCommitted(LogError::Overloaded));
        assert!(!metrics.writes_refused(now));
        metrics.log.record(&Outcome::NotCommitted(LogError::DiskFull));
        assert!(metrics.writes_refused(now) && !metrics.writes_refused(now + 2 * REFUSAL_MS));
        metrics.log.record(&Outcome::Committed(7));
        assert!(!metrics.writes_refused(now));
        let page = metrics.render(&[]);
        assert!(page.contains("alphorn_log_appends_total{outcome=\"refused\"} 2\n"), "{page}");
        assert!(page.contains("alphorn_log_last_sequence 7\n"), "{page}");
    }
}
