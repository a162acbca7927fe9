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

use std::{ops::Range, path::PathBuf, sync::Arc, time::Duration};

use alphorn_egress::Egress;
use alphorn_engine::{
    Engine,
    push::{Badges, PushRecords, read_records, record_notifications},
    skip_record,
};
use alphorn_model::{Record, Refusal, Seq};
use alphorn_store::PushRoute;
use futures_util::{FutureExt as _, future::BoxFuture};
use tokio::time::Instant;

use delivery::Deliveries;
use notification::Notification;
use unconfirmed::{BatchRef, UnconfirmedBatches};

pub use statistics::{Counts, Statistics};

/// With more bytes than this, notifications are passed on before all records of a batch are processed, to limit memory.
const NOTIFICATION_BATCH_BYTES_MAX: usize = 4 << 20;

/// How long a notification is tried, and how old an event can be after an interruption.
const AGE_MS_MAX: u64 = 24 * 3_600_000;

/// Stores the position of a follower in the log.
pub trait Cursor: Send + Sync + 'static {
    /// Loads the position; `None` if none was saved yet.
    fn load(&self) -> BoxFuture<'_, Result<Option<Seq>, CursorError>>;

    /// Saves the position.
    fn save(&self, position: Seq) -> BoxFuture<'_, Result<(), CursorError>>;
}

/// Why a cursor could not be loaded or saved.
pub type CursorError = Box<dyn std::error::Error + Send + Sync>;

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
pub async fn follow(engine: Engine, egress: Arc<Egress>, cursor: Arc<dyn Cursor>, settings: Settings) {
    let deliveries = Deliveries::new(engine.clone(), egress, settings);
    let position = loop {
        match cursor.load().await {
            Ok(position) => break position.unwrap_or_else(|| engine.notifier().applied()),
            Err(error) => {
                tracing::warn!(%error, "could not load the push cursor, retrying");
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
        }
    };
    backlog::resume(&deliveries, position).await;
    tokio::join!(backlog::record(&deliveries.sender), follow_from(&engine, &deliveries, &*cursor, position));
}

async fn follow_from(engine: &Engine, deliveries: &Deliveries, cursor: &dyn Cursor, mut position: Seq) {
    let badges = Arc::new(Badges::new(PushRoute::External, position));
    // The record at which the server had no pusher, if it had none at the last look.
    let mut without_pushers_at = None;
    let (mut saved, mut next_save) = (None, Instant::now());
    let mut unconfirmed = UnconfirmedBatches::default();
    loop {
        if saved != Some(position) && Instant::now() >= next_save {
            let confirmed = unconfirmed.oldest(Instant::now()).unwrap_or(position);
            if saved != Some(confirmed)
                && let Err(error) = cursor.save(confirmed).await
            {
                tracing::warn!(%error, "could not save the push cursor: some pushes may be repeated after a restart");
            }
            (saved, next_save) = (Some(confirmed), Instant::now() + SAVE_INTERVAL);
        }
        tokio::select! {
            () = engine.notifier().wait_applied_after(position) => {}
            () = tokio::time::sleep_until(next_save), if saved != Some(position) => continue,
        }
        let applied = engine.notifier().applied();
        if without_pushers_at.is_some_and(|seq| engine.store().are_pushers_unchanged(seq)) {
            position = applied;
            continue;
        }
        let batch = unconfirmed.start(position, Instant::now());
        match process_batch(engine, deliveries, &badges, position, batch).await {
            Ok(Progress { up_to, has_pushers }) => {
                (position, without_pushers_at) = (up_to, (!has_pushers).then_some(up_to));
            }
            Err(error) => {
                tracing::warn!(%error, "push could not read the log, retrying");
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
        }
    }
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
        tokio::time::sleep(RECORD_RETRY_INTERVAL).await;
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

/// A cursor in a file, for a single server.
pub struct FileCursor(pub PathBuf);

impl Cursor for FileCursor {
    fn load(&self) -> BoxFuture<'_, Result<Option<Seq>, CursorError>> {
        async {
            match tokio::fs::read_to_string(&self.0).await {
                Ok(text) => Ok(text.trim().parse().ok()),
                Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
                Err(error) => Err(error.into()),
            }
        }
        .boxed()
    }

    fn save(&self, position: Seq) -> BoxFuture<'_, Result<(), CursorError>> {
        async move {
            let temporary = self.0.with_extension("new");
            tokio::fs::write(&temporary, position.to_string()).await?;
            Ok(tokio::fs::rename(&temporary, &self.0).await?)
        }
        .boxed()
    }
}
