//! Follows the log. The broker republishes new records, gaps are fetched, and at regular intervals the node checks
//! whether it has missed anything. The broker needs no consumer state.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use alphorn_model::{LogEntry, Seq};
use async_nats::{Message, Subscriber};
use futures_util::{StreamExt as _, stream::iter};
use tokio::{
    sync::{Semaphore, oneshot},
    time::Instant,
};

use super::{
    ClusterError, SharedState,
    apply::Task,
    authentication::{self, ReceivedRecord, RecordFilter},
    fetch::{self, FetchError},
    health::CAUGHT_UP_LAG_MAX,
    stream::{self, StreamError},
};

/// How long to wait before a missing record is fetched, because records may arrive out of order.
const GAP_TIMEOUT: Duration = Duration::from_millis(20);

/// How often the node checks whether it has missed records, and how many.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// How long to wait after the broker did not respond.
const RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// With more missing records than this, batches are fetched in parallel.
const BULK_READ_THRESHOLD: u64 = 5_000;

/// Maximum number of batches that are fetched in parallel, and of batches that wait to be applied.
const PARALLEL_BATCHES_MAX: usize = 4;

/// Maximum number of buffered records that arrived before their predecessors.
const EARLY_RECORDS_MAX: usize = 10_000;

/// Follows the log until the node is fenced or stopped.
pub(super) async fn run(shared: Arc<SharedState>, mut filter: RecordFilter) {
    let mut is_initial_load = *shared.applied.borrow() == 0;
    let reason = loop {
        match follow(&shared, &mut filter, &mut is_initial_load).await {
            Err(StopReason::Unreachable(reason)) => {
                tracing::debug!(reason, "could not follow the log, retrying");
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
            Err(StopReason::Fenced(reason)) => break reason,
            Err(StopReason::Diverged) => return shared.health.quarantine_store(stream::DIVERGED),
            Err(StopReason::Stopped) => return,
            Ok(never) => match never {},
        }
    };
    shared.health.fence(&reason);
}

enum StopReason {
    Unreachable(String),
    Fenced(String),
    Diverged,
    Stopped,
}

impl From<FetchError> for StopReason {
    fn from(error: FetchError) -> Self {
        match error {
            FetchError::Unreachable(reason) => Self::Unreachable(reason),
            FetchError::Unusable(reason) => Self::Fenced(reason),
        }
    }
}

impl From<StreamError> for StopReason {
    fn from(error: StreamError) -> Self {
        match error {
            // A server whose disk is full disables JetStream until it is restarted.
            StreamError::Unreachable(reason) | StreamError::Invalid(ClusterError::Settings(reason)) => {
                Self::Unreachable(reason)
            }
            StreamError::Invalid(error) => Self::Fenced(ClusterError::to_string(&error)),
            StreamError::Diverged => Self::Diverged,
        }
    }
}

async fn follow(
    shared: &Arc<SharedState>,
    filter: &mut RecordFilter,
    is_initial_load: &mut bool,
) -> Result<std::convert::Infallible, StopReason> {
    stream::prepare(shared).await?;
    let subscription = shared.client.subscribe(shared.names.tail()).await;
    let subscription = subscription.map_err(|error| StopReason::Unreachable(error.to_string()))?;
    let next = *shared.applied.borrow() + 1;
    let early_records = BTreeMap::new();
    Tail {
        shared,
        filter,
        is_initial_load,
        subscription,
        next,
        early_records,
        has_unused: false,
        loaded_from: next,
        is_up_to_date: false,
    }
    .run()
    .await
}

struct Tail<'a> {
    shared: &'a Arc<SharedState>,
    /// Decides which records are valid.
    filter: &'a mut RecordFilter,
    /// Whether the store was empty when this node started, and the end of the log was not reached since.
    is_initial_load: &'a mut bool,
    subscription: Subscriber,
    /// The sequence number of the next record.
    next: Seq,
    /// Records that arrived before their predecessors.
    early_records: BTreeMap<Seq, ReceivedRecord>,
    /// Whether an unusable message was received. The real record must then be fetched.
    has_unused: bool,
    /// The first record that this subscription forwards to the store.
    loaded_from: Seq,
    /// Whether the store was notified that the end of the log was reached.
    is_up_to_date: bool,
}

impl Tail<'_> {
    async fn run(mut self) -> Result<std::convert::Infallible, StopReason> {
        self.catch_up().await?;
        let mut last_fetch = Instant::now();
        let mut gap_since = None;
        let mut next_check = last_fetch + POLL_INTERVAL;
        loop {
            tokio::select! {
                biased;
                () = tokio::time::sleep_until(next_check) => {
                    self.catch_up().await?;
                    last_fetch = Instant::now();
                }
                message = self.subscription.next() => {
                    let Some(message) = message else {
                        return Err(StopReason::Unreachable("the connection was closed".to_owned()));
                    };
                    self.handle_message(&message).await?;
                }
            }
            // The timeout starts when the gap appears. Records that arrive later do not extend it.
            let is_incomplete = !self.early_records.is_empty() || self.has_unused;
            gap_since = if is_incomplete { gap_since.or_else(|| Some(Instant::now())) } else { None };
            next_check =
                gap_since.map_or(last_fetch + POLL_INTERVAL, |since| since.max(last_fetch) + GAP_TIMEOUT);
        }
    }

    /// Handles a republished record. Everybody who reaches the broker can send messages there, so only valid records
    /// are used.
    async fn handle_message(&mut self, message: &Message) -> Result<(), StopReason> {
        let Ok(received) = fetch::parse_record(&self.shared.settings.keys, message) else {
            self.has_unused = true;
            return Ok(());
        };
        let seq = received.record.seq;
        if seq > self.next {
            if received.claim.is_none() && self.filter.required() {
                self.has_unused = true;
            } else if self.early_records.len() < EARLY_RECORDS_MAX {
                self.early_records.insert(seq, received);
            }
            return Ok(());
        }
        self.forward_if_valid(received).await?;
        self.forward_early_records().await
    }

    /// Forwards buffered records that are next.
    async fn forward_early_records(&mut self) -> Result<(), StopReason> {
        while let Some(received) = self.early_records.remove(&self.next) {
            self.forward_if_valid(received).await?;
        }
        Ok(())
    }

    async fn forward_if_valid(&mut self, received: ReceivedRecord) -> Result<(), StopReason> {
        if received.record.seq == self.next && self.filter.rejection_reason(&received).is_some() {
            self.has_unused = true;
            return Ok(());
        }
        self.forward(received).await
    }

    /// Returns the record for the store: the original if it is valid, otherwise a void one.
    fn validate(&mut self, received: ReceivedRecord) -> LogEntry {
        if let Some(reason) = self.filter.rejection_reason(&received) {
            let ReceivedRecord { record, claim } = received;
            tracing::warn!(seq = record.seq, reason, "ignoring an invalid record on the log");
            return authentication::void_record(record.seq, claim.map(|_| &record.record.id));
        }
        self.filter.accept(&received);
        if let Some(claim) = received.claim {
            self.shared.health.record_claim(received.record.record.node, claim);
        }
        received.record
    }

    /// Forwards the next record to the store.
    async fn forward(&mut self, received: ReceivedRecord) -> Result<(), StopReason> {
        if received.record.seq < self.next {
            return Ok(());
        }
        let record = self.validate(received);
        self.next = record.seq + 1;
        self.shared.tasks.send(Task::Apply(record)).await.map_err(|_| StopReason::Stopped)
    }

    /// Fetches missing records until the end of the log is reached.
    async fn catch_up(&mut self) -> Result<(), StopReason> {
        self.has_unused = false;
        loop {
            let batch = fetch::fetch(self.shared, self.next).await?;
            let received_any = !batch.records.is_empty();
            if batch.pending > BULK_READ_THRESHOLD {
                let last = self.next + (batch.records.len() as u64) + batch.pending - 1;
                let outcome = self.bulk_load(batch.records, last).await;
                // Also after a failure, because the received records are useful.
                self.flush(outcome.is_ok()).await?;
                outcome?;
                continue;
            }
            for record in batch.records {
                self.forward(record).await?;
            }
            self.forward_early_records().await?;
            self.early_records.retain(|seq, _| *seq >= self.next);
            let unapplied = self.next.saturating_sub(1).saturating_sub(*self.shared.applied.borrow());
            self.shared.health.set_lag(batch.pending + unapplied);
            if !received_any || batch.pending == 0 {
                if !self.is_up_to_date || *self.is_initial_load {
                    self.flush(true).await?;
                }
                tracing::trace!(from = self.loaded_from, next = self.next, "reached the end of the log");
                return Ok(());
            }
        }
    }

    /// Fetches many records that are known to exist, of which `first` were already received. Batches are fetched and
    /// parsed in parallel, and applied in order. From the first one on, the store knows that more records follow, so
    /// that it completes an initial load only once.
    async fn bulk_load(&mut self, first: Vec<ReceivedRecord>, last: Seq) -> Result<(), StopReason> {
        let permits = Arc::new(Semaphore::new(PARALLEL_BATCHES_MAX));
        let shared = self.shared;
        self.forward_bulk(first, &permits).await?;
        let step = fetch::BATCH_RECORDS_MAX as Seq;
        let starts = (self.next..=last).step_by(fetch::BATCH_RECORDS_MAX);
        let mut batches = iter(starts)
            .map(|from| tokio::spawn(fetch::fetch_range(Arc::clone(shared), from, last.min(from + step - 1))))
            .buffered(PARALLEL_BATCHES_MAX);
        while let Some(batch) = batches.next().await {
            let records = batch.map_err(|error| StopReason::Unreachable(error.to_string()))??;
            self.forward_bulk(records, &permits).await?;
            let applied = *self.shared.applied.borrow();
            // The node is not up to date before the store has flushed all records.
            self.shared.health.set_lag(last.saturating_sub(applied).max(CAUGHT_UP_LAG_MAX + 1));
        }
        Ok(())
    }

    /// Waits until the store has made all forwarded records durable. `is_log_end` says whether the end of the log was
    /// reached.
    async fn flush(&mut self, is_log_end: bool) -> Result<(), StopReason> {
        let (done, flushed) = oneshot::channel();
        self.shared.tasks.send(Task::Flush { is_log_end, done }).await.map_err(|_| StopReason::Stopped)?;
        flushed.await.map_err(|_| StopReason::Stopped)?;
        if is_log_end {
            self.check_trust()?;
            self.shared.health.mark_end_reached();
        }
        self.is_up_to_date |= is_log_end;
        Ok(())
    }

    /// Decides whether to trust the log, after its end was reached.
    fn check_trust(&mut self) -> Result<(), StopReason> {
        if *self.is_initial_load && self.shared.health.all_writers_disagree() {
            return Err(StopReason::Fenced(
                "the log in NATS differs from the one that the nodes wrote: it has been modified".to_owned(),
            ));
        }
        match (self.filter.required(), *self.is_initial_load) {
            (true, _) => {
                *self.is_initial_load = false;
                Ok(())
            }
            // A standby site receives the log gradually, so the current end need not be the real one.
            (false, true) if self.shared.health.standby().is_some() => Ok(()),
            (false, true) => Err(StopReason::Fenced(
                "the records of the log are not authenticated, and a new node must not trust them: run `alphorn cluster \
                 authenticate` on an existing node"
                    .to_owned(),
            )),
            (false, false) => {
                tracing::warn!(
                    "the log is not authenticated, so everybody with access to NATS can change it: run `alphorn cluster \
                     authenticate` when all nodes have this version"
                );
                Ok(())
            }
        }
    }

    /// Forwards the next records of a bulk load to the store.
    async fn forward_bulk(
        &mut self,
        records: Vec<ReceivedRecord>,
        permits: &Arc<Semaphore>,
    ) -> Result<(), StopReason> {
        let records: Vec<_> = records.into_iter().map(|received| self.validate(received)).collect();
        let permit = Arc::clone(permits).acquire_owned().await.map_err(|_| StopReason::Stopped)?;
        self.next += records.len() as Seq;
        self.shared.tasks.send(Task::Bulk(records, permit)).await.map_err(|_| StopReason::Stopped)
    }
}
