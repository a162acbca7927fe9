//! Layer 4: push notifications. This follower reads new events from its saved cursor, applies the push rules of the
//! room's members, and notifies their push gateways and Web Push services. After a restart, unconfirmed notifications
//! are sent again. Devices that connect to this server are left to [`server`].
//! Specification: Client-Server API, "Push Notifications"; Push Gateway API.

pub mod alerts;
mod backlog;
mod delivery;
mod lanes;
mod notification;
mod queries;
mod queues;
mod request;
pub mod server;
pub mod start;
mod statistics;
mod unconfirmed;

use std::{ops::Range, sync::Arc, time::Duration};

use alphorn_egress::Egress;
use alphorn_engine::{
    Engine,
    push::{Badges, PushRecords, read_records, record_notifications},
    skip_record,
};
use alphorn_model::{Record, Refusal, Seq};
use alphorn_store::PushRoute;
use alphorn_worker::{Cursor, Cursors, NextRound, Outcome, Worker, clock, clock::Instant};
use parking_lot::Mutex;
use tokio::sync::Notify;

use delivery::Deliveries;
use notification::Notification;
use unconfirmed::{BatchRef, UnconfirmedBatches};

pub use statistics::{Counts, Statistics};

/// With more bytes than this, notifications are passed on before all records of a batch are processed, to limit memory.
const NOTIFICATION_BATCH_BYTES_MAX: usize = 4 << 20;

/// How long a notification is tried, and how old an event can be after an interruption.
const AGE_MS_MAX: u64 = 24 * 3_600_000;

/// The key of the cursor.
const CURSOR: &str = "push.cursor";

/// If the cursor is damaged, the notifications of this many records are repeated. It is rarely more than seconds behind.
const RECORDS_REPEATED: Seq = 1_000;

/// The shortest time between two saves of the cursor. After a restart, the notifications of this time can be repeated.
const SAVE_INTERVAL: Duration = Duration::from_secs(1);

/// How long to wait before a failed operation is repeated.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// How long to wait before a single record is processed again. It is shorter because other records are waiting.
const RECORD_RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// The name of this follower in logs.
const FOLLOWER: &str = "push";

/// The configuration of the follower.
#[derive(Clone)]
pub struct Settings {
    /// The memory for notifications that wait for gateways.
    pub queue_bytes_max: u64,
    /// The hosts to which Web Push messages can be sent.
    pub web_push_services: Arc<[String]>,
    /// Looks alerts up.
    pub alerts: &'static dyn alerts::AlertLookup,
    /// Receives the results.
    pub statistics: Arc<Statistics>,
}

/// Follows the log until it is dropped.
pub async fn follow(engine: Engine, egress: Arc<Egress>, cursors: Arc<dyn Cursors>, settings: Settings) {
    let deliveries = Deliveries::new(engine.clone(), egress, settings);
    let load = || async { Ok(Cursor::load(&cursors, CURSOR).await?) };
    let (cursor, saved) = Worker::new("cursor of push notifications").until_ok(load).await;

    let applied = engine.notifier().applied();
    let position = saved.map_or(Ok(applied), |text| text.trim().parse()).unwrap_or_else(|_| {
        tracing::warn!("the push cursor is damaged: the latest notifications are sent again");
        applied.saturating_sub(RECORDS_REPEATED)
    });
    backlog::resume(&deliveries, position).await;

    let progress = Mutex::new((position, UnconfirmedBatches::default()));
    let moved = Notify::new();
    let badges = Arc::new(Badges::new(PushRoute::External, position));
    let follower = Follower {
        engine: &engine,
        deliveries: &deliveries,
        badges,
        progress: &progress,
        moved: &moved,
        without_pushers_at: None,
    };
    tokio::join!(
        Worker::new("push notifications")
            .on(|| engine.next_record())
            .run_with(follower, |follower| Box::pin(follower.round())),
        save_cursor(cursor, &progress, &moved),
        backlog::record(&deliveries.sender),
    );
}

/// The last record that was processed, and the batches before it whose notifications may still wait.
type SharedProgress = Mutex<(Seq, UnconfirmedBatches)>;

/// The worker that turns records into notifications.
struct Follower<'a> {
    engine: &'a Engine,
    deliveries: &'a Deliveries,
    badges: Arc<Badges>,
    progress: &'a SharedProgress,
    moved: &'a Notify,
    /// The record at which the server had no pusher, if it had none in the last round.
    without_pushers_at: Option<Seq>,
}

impl Follower<'_> {
    async fn round(&mut self) -> Outcome {
        let position = self.progress.lock().0;
        let applied = self.engine.notifier().applied();
        if applied <= position {
            return Ok(NextRound::OnTrigger);
        }

        let mut done = applied;
        if !self.without_pushers_at.is_some_and(|seq| self.engine.store().are_pushers_unchanged(seq)) {
            let batch = self.progress.lock().1.start(position, Instant::now());
            let Progress { up_to, has_pushers } =
                process_batch(self.engine, self.deliveries, &self.badges, position, batch).await?;
            (done, self.without_pushers_at) = (up_to, (!has_pushers).then_some(up_to));
        }

        self.progress.lock().0 = done;
        self.moved.notify_one();
        Ok(NextRound::OnTrigger.or_now_if(done < applied))
    }
}

/// Saves the position before which all notifications are confirmed. A slow disk does not delay notifications.
async fn save_cursor(cursor: Cursor, progress: &SharedProgress, moved: &Notify) {
    let worker = Worker::new("cursor of push notifications").on_notify(moved).gather(SAVE_INTERVAL);

    worker
        .run_with((cursor, progress, None), |(cursor, progress, saved)| {
            Box::pin(async move {
                let (position, confirmed) = {
                    let (position, unconfirmed) = &mut *progress.lock();
                    (*position, unconfirmed.oldest(Instant::now()).unwrap_or(*position))
                };
                if *saved != Some(confirmed) {
                    cursor.save(confirmed.to_string()).await?;
                    *saved = Some(confirmed);
                }
                Ok(if confirmed == position { NextRound::OnTrigger } else { NextRound::After(SAVE_INTERVAL) })
            })
        })
        .await;
}

/// The result of a batch.
struct Progress {
    /// The last record that was processed.
    up_to: Seq,
    /// Whether any user had a pusher at that record, or may have had one.
    has_pushers: bool,
}

/// Processes the next records.
async fn process_batch(
    engine: &Engine,
    deliveries: &Deliveries,
    badges: &Arc<Badges>,
    position: Seq,
    batch: BatchRef,
) -> Result<Progress, Refusal> {
    let oldest = engine.now_ms().saturating_sub(AGE_MS_MAX);
    let PushRecords { records, up_to, has_pushers } =
        engine.read_short(move |reader| read_records(reader, PushRoute::External, position, oldest)).await?;
    let mut next_index = 0;
    while next_index < records.len() {
        let (found, end) =
            match collect_notifications(engine, badges, &records, next_index..records.len()).await {
                Ok(found) => found,
                Err(_) => (process_record(engine, badges, &records, next_index).await, next_index + 1),
            };
        for notification in found {
            deliveries.send(notification, &batch);
        }
        next_index = end;
    }
    Ok(Progress { up_to, has_pushers })
}

/// Returns the notifications of a single record, after processing a batch that starts with it has failed. If this
/// record causes the failure, it is skipped, because all other notifications wait for it.
async fn process_record(
    engine: &Engine,
    badges: &Arc<Badges>,
    records: &Records,
    index: usize,
) -> Vec<Notification> {
    let mut outcome = collect_notifications(engine, badges, records, index..index + 1).await;
    if outcome.is_err() {
        // The failure may have been temporary.
        clock::sleep(RECORD_RETRY_INTERVAL).await;
        outcome = collect_notifications(engine, badges, records, index..index + 1).await;
    }
    match (outcome, records.get(index)) {
        (Ok((notifications, _)), _) => return notifications,
        (Err(_), Some((seq, _))) => skip_record(FOLLOWER, *seq),
        (Err(_), None) => {}
    }
    Vec::new()
}

type Records = Arc<[(Seq, Arc<Record>)]>;

/// Returns the notifications for a range of records, and the end of the processed part, which is shorter if the
/// notifications need too much memory.
async fn collect_notifications(
    engine: &Engine,
    badges: &Arc<Badges>,
    records: &Records,
    range: Range<usize>,
) -> Result<(Vec<Notification>, usize), Refusal> {
    let (inner, badges, records) = (engine.clone(), Arc::clone(badges), Arc::clone(records));
    engine
        .read(move |reader| {
            let (mut all, mut bytes) = (Vec::new(), 0);
            for index in range.clone() {
                let Some((seq, record)) = records.get(index) else { break };
                for found in record_notifications(&inner, reader, &badges, &|_| true, (*seq, record))? {
                    let notification = Notification::new(&inner, found);
                    bytes += notification.body.len();
                    all.push(notification);
                }
                if bytes > NOTIFICATION_BATCH_BYTES_MAX {
                    return Ok((all, index + 1));
                }
            }
            Ok((all, range.end))
        })
        .await
}
