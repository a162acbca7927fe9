//! Counters for the objectives: writes are acknowledged within a second, and delivered within two. Each costs a message
//! one atomic increment.

use std::time::Duration;

use alphorn_engine::Notifier;
use alphorn_model::{Aggregate, Clock as _, SystemClock};
use http::StatusCode;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::registry::Registry;
use tokio::time::Instant;

const WRITE_TIME_MAX: Duration = Duration::from_secs(1);
const DELIVERY_MS_MAX: u64 = 2_000;

pub(super) struct Objectives {
    writes_on_time: Counter,
    writes_late: Counter,
    writes_failed: Counter,
    deliveries_on_time: Counter,
    deliveries_late: Counter,
}

impl Objectives {
    pub(super) fn register(registry: &mut Registry) -> Self {
        type Results = Family<[(&'static str, &'static str); 1], Counter>;
        let (writes, deliveries) = (Results::default(), Results::default());
        let counter = |family: &Results, result| family.get_or_create_owned(&[("result", result)]);
        let objectives = Self {
            writes_on_time: counter(&writes, "on_time"),
            writes_late: counter(&writes, "late"),
            writes_failed: counter(&writes, "failed"),
            deliveries_on_time: counter(&deliveries, "on_time"),
            deliveries_late: counter(&deliveries, "late"),
        };
        let help = "Valid requests to send an event, by whether they were acknowledged within a second";
        registry.register("alphorn_objective_writes", help, writes);
        let help = "Records of rooms, by whether this node offered them to its clients within two seconds";
        registry.register("alphorn_objective_deliveries", help, deliveries);
        objectives
    }

    /// Counts the records of rooms that are applied from now on.
    pub(super) fn observe(&self, notifier: &Notifier) {
        let (on_time, late) = (self.deliveries_on_time.clone(), self.deliveries_late.clone());
        notifier.add_record_hook(move |record| {
            if matches!(record.aggregate, Aggregate::Room(_)) {
                let is_on_time = SystemClock.now_ms().saturating_sub(record.time) <= DELIVERY_MS_MAX;
                if is_on_time { &on_time } else { &late }.inc();
            }
        });
    }

    pub(super) fn begin_write(&self, start: Instant) -> PendingWrite {
        PendingWrite { start, late: Some(self.writes_late.clone()) }
    }

    /// Refusals, such as missing permissions or a rate limit, do not count.
    pub(super) fn end_write(&self, mut write: PendingWrite, status: StatusCode, duration: Duration) {
        write.late = None;
        if status.is_server_error() {
            self.writes_failed.inc();
        } else if status.is_success() {
            if duration <= WRITE_TIME_MAX { &self.writes_on_time } else { &self.writes_late }.inc();
        }
    }
}

/// A write without a response yet. It counts as late if its client gives up, or a server that hangs would seem perfect.
pub(super) struct PendingWrite {
    start: Instant,
    late: Option<Counter>,
}

impl Drop for PendingWrite {
    fn drop(&mut self) {
        if let Some(late) = self.late.as_ref().filter(|_| self.start.elapsed() > WRITE_TIME_MAX) {
            late.inc();
        }
    }
}
