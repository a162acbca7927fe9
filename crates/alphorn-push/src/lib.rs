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
    Aggregate, Fact, Record, Refusal, Seq, TimestampMs,
    fact::{Placement, RoomFact},
};
use alphorn_store::Reader;
use futures_util::{FutureExt as _, future::BoxFuture};
use tokio::time::Instant;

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

/// The shortest time between two saves of the cursor. After a restart, the notifications of this time can be repeated.
const SAVE_INTERVAL: Duration = Duration::from_secs(1);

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
    // The record at which the server had no pusher, if it had none at the last look.
    let mut without_pushers_at = None;
    let (mut saved, mut next_save) = (None, Instant::now());
    loop {
        if saved != Some(position) && Instant::now() >= next_save {
            if let Err(error) = cursor.save(position).await {
                tracing::warn!(%error, "could not save the push cursor: some pushes may be repeated after a restart");
            }
            (saved, next_save) = (Some(position), Instant::now() + SAVE_INTERVAL);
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
        match process_batch(&engine, &deliveries, &badges, position).await {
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

/// Returns false if a record cannot cause a notification, or change an unread count that a pusher receives.
fn may_concern_pushers(reader: &Reader<'_>, record: &Record) -> Result<bool, ReadError> {
    // Users who are invited or have left are notified, although they are not members.
    let is_membership = |fact: &Fact| matches!(fact, Fact::Room(RoomFact::Event(event)) if event.pdu.get().contains("\"m.room.member\""));
    Ok(match &record.aggregate {
        Aggregate::Room(_) if record.facts.iter().any(is_membership) => true,
        Aggregate::Room(id) => match reader.room(id)? {
            Some(room) => reader.room_has_pushers(room.nid)?,
            None => false,
        },
        Aggregate::User(_) => true,
        _ => false,
    })
}

/// Reads the next records, and returns those that can concern somebody with a pusher.
fn read_batch(
    reader: &Reader<'_>,
    position: Seq,
    oldest: TimestampMs,
) -> Result<(Records, Progress), ReadError> {
    if !reader.has_pushers()? {
        return Ok((
            Records::default(),
            Progress { up_to: reader.applied()?.max(position), has_pushers: false },
        ));
    }
    let followed = reader.accepted_records_after(position, BATCH_RECORDS_MAX)?;
    let mut records = Vec::new();
    for (seq, record) in followed.records {
        if record.time >= oldest && may_concern_pushers(reader, &record)? {
            records.push((seq, record));
        }
    }
    followed.unreadable.iter().for_each(|seq| skip_record(FOLLOWER, *seq));
    Ok((records.into(), Progress { up_to: followed.up_to, has_pushers: true }))
}

/// Processes the next records.
async fn process_batch(
    engine: &Engine,
    deliveries: &Deliveries,
    badges: &Arc<Badges>,
    position: Seq,
) -> Result<Progress, Refusal> {
    let oldest = engine.now_ms().saturating_sub(EVENT_AGE_MS_MAX);
    let (records, progress) = engine.read_short(move |reader| read_batch(reader, position, oldest)).await?;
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
    Ok(progress)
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
