//! Layer 4: push notifications. This follower reads new events from its saved cursor, applies the push rules of the
//! room's members, and notifies their push gateways. After a restart, notifications that were not confirmed are sent
//! again. Specification: Client-Server API, "Push Notifications"; Push Gateway API.

mod badge;
mod delivery;
mod notification;
mod queues;

use std::{ops::Range, path::PathBuf, sync::Arc, time::Duration};

use alphorn_egress::Egress;
use alphorn_engine::{Engine, ReadError, skip_record};
use alphorn_model::{
    Fact, Record, Refusal, Seq,
    fact::{Placement, RoomFact},
};
use alphorn_store::Reader;
use futures_util::{FutureExt as _, future::BoxFuture};

use badge::Badges;
use delivery::Deliveries;
use notification::Notification;

/// Maximum number of records that are processed at once.
const BATCH_RECORDS_MAX: usize = 200;

/// With more bytes than this, notifications are passed on before all records of a batch are processed, to limit memory.
const NOTIFICATION_BATCH_BYTES_MAX: usize = 4 << 20;

/// After an interruption, no notifications are sent for events that are older than this, because devices have probably
/// synced since.
const EVENT_AGE_MS_MAX: u64 = 60 * 60_000;

/// Stores the position of a follower in the log.
pub trait Cursor: Send + Sync + 'static {
    /// Loads the position; `None` if none was saved yet.
    fn load(&self) -> BoxFuture<'_, Result<Option<Seq>, CursorError>>;

    /// Saves the position.
    fn save(&self, position: Seq) -> BoxFuture<'_, Result<(), CursorError>>;
}

/// Why a cursor could not be loaded or saved.
pub type CursorError = Box<dyn std::error::Error + Send + Sync>;

/// How long to wait before a failed operation is repeated.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// How long to wait before a single record is processed again. It is shorter because other records are waiting.
const RECORD_RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// The name of this follower in logs.
const FOLLOWER: &str = "push";

/// Follows the log until it is dropped. Notifications that wait for gateways use at most `queue_bytes_max` of memory.
pub async fn follow(engine: Engine, egress: Arc<Egress>, cursor: Arc<dyn Cursor>, queue_bytes_max: u64) {
    let deliveries = Deliveries::new(engine.clone(), egress, queue_bytes_max);
    let mut position = loop {
        match cursor.load().await {
            Ok(position) => break position.unwrap_or_else(|| engine.notifier().applied()),
            Err(error) => {
                tracing::warn!(%error, "could not load the push cursor, retrying");
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
        }
    };
    let badges = Arc::new(Badges::new(position));
    loop {
        engine.notifier().wait_applied_after(position).await;
        match process_batch(&engine, &deliveries, &badges, position).await {
            Ok(end) => position = end,
            Err(error) => {
                tracing::warn!(%error, "push could not read the log, retrying");
                tokio::time::sleep(RETRY_INTERVAL).await;
                continue;
            }
        }
        if let Err(error) = cursor.save(position).await {
            tracing::warn!(%error, "could not save the push cursor: some pushes may be repeated after a restart");
        }
    }
}

/// Processes the next records, and returns the position of the last one.
async fn process_batch(
    engine: &Engine,
    deliveries: &Deliveries,
    badges: &Arc<Badges>,
    position: Seq,
) -> Result<Seq, Refusal> {
    let oldest = engine.now_ms().saturating_sub(EVENT_AGE_MS_MAX);
    let followed =
        engine.read(move |reader| Ok(reader.accepted_records_after(position, BATCH_RECORDS_MAX)?)).await?;
    followed.unreadable.iter().for_each(|seq| skip_record(FOLLOWER, *seq));
    let records: Records = followed.records.into_iter().filter(|(_, record)| record.time >= oldest).collect();
    let mut next_index = 0;
    while next_index < records.len() {
        let (found, end) =
            match collect_notifications(engine, badges, &records, next_index..records.len()).await {
                Ok(found) => found,
                Err(_) => (process_record(engine, badges, &records, next_index).await, next_index + 1),
            };
        found.into_iter().for_each(|notification| deliveries.send(notification));
        next_index = end;
    }
    Ok(followed.up_to)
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
                let Some((_, record)) = records.get(index) else { break };
                let notifications = record_notifications(&inner, reader, &badges, record)?;
                bytes += notifications.iter().map(|notification| notification.body.len()).sum::<usize>();
                all.extend(notifications);
                if bytes > NOTIFICATION_BATCH_BYTES_MAX {
                    return Ok((all, index + 1));
                }
            }
            Ok((all, range.end))
        })
        .await
}

fn record_notifications(
    engine: &Engine,
    reader: &Reader<'_>,
    badges: &Badges,
    record: &Record,
) -> Result<Vec<Notification>, ReadError> {
    let mut notifications = Vec::new();
    for fact in &record.facts {
        if let Fact::Room(RoomFact::Event(event)) = fact
            && event.placement == Placement::Timeline
        {
            notifications.extend(notification::notifications(engine, reader, event.event_id.as_str())?);
        }
    }
    notifications.iter().for_each(|notification| badges.remember(notification));
    let count_updates = badges.notifications(engine, reader, [record])?;
    count_updates.iter().for_each(|notification| badges.remember(notification));
    notifications.extend(count_updates);
    Ok(notifications)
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
