//! Deletes segments that nothing keeps any more, and extends the locks of those that must stay. Heads and timestamps are
//! never deleted.

use std::collections::HashSet;

use alphorn_archive_tables::{StoredSegment, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::{Aggregate, Fact, TimestampMs, fact::ComplianceFact};
use alphorn_room_journal_format::Disposal;
use alphorn_store::{Reader, StoredClass};

use super::{Session, YEAR_MS};
use crate::queries::Queries as _;
use crate::{
    DAY_MS,
    error::{JournalError, Result},
    objects::{disposal_name, head_name, segment_name, token_name},
};

const SEGMENTS_PER_READ_MAX: usize = 200;
const ROOMS_PER_UPLOADER_MAX: usize = 10_000;

/// A lock is extended this long before it ends.
const NOTICE_MS: TimestampMs = 7 * DAY_MS;

/// Nobody knows when a hold ends, so the lock of what it keeps is extended in steps of this time.
const HOLD_STEP_MS: TimestampMs = 30 * DAY_MS;

/// Returns until when a segment must be kept, by the classes and holds that apply now.
fn kept_until(
    reader: &Reader<'_>,
    segment: &StoredSegment,
    now: TimestampMs,
) -> std::result::Result<TimestampMs, ReadError> {
    let by_class = |stored: StoredClass| match stored.class.lifetime_ms {
        Some(lifetime) => segment.until.saturating_add(lifetime).max(stored.destroy_from),
        None if stored.class.archive.is_none() => 0,
        None => now + YEAR_MS,
    };
    let mut until = segment.keep_until.max(reader.class(&segment.class)?.map_or(0, by_class));
    let mut is_held = reader.disposal()?.stopped_of.is_some();
    let archived_until = |nid| {
        let class = reader.room_class(nid)?.filter(|stored| !stored.class.archive.is_none());
        Ok::<_, ReadError>(class.map_or(0, by_class))
    };
    let mut rooms = HashSet::new();
    for chain in reader.journal_chains_of(segment.number)? {
        let Some(room) = reader.room(&chain)? else {
            is_held |= reader.is_uploader_held(&chain)?;
            // Messages in any of these rooms can refer to the files.
            rooms.extend(reader.rooms_of_person(&chain, ROOMS_PER_UPLOADER_MAX)?);
            continue;
        };
        is_held |= reader.is_room_held(room.nid)?;
        until = until.max(room.destroy_from);
        rooms.insert(room.nid);
    }
    for nid in rooms {
        until = until.max(archived_until(nid)?);
    }
    Ok(if is_held { until.max(now + HOLD_STEP_MS) } else { until })
}

impl Session {
    /// Examines all segments whose first period of keeping ends. `now` has certainly passed.
    pub(crate) async fn dispose(&self, now: TimestampMs) -> Result<()> {
        self.engine.read_barrier().await?;
        self.check_marker().await?;
        let horizon = if self.plan.object_lock { now + NOTICE_MS } else { now };
        let (mut after, mut outcome) = ((0, 0), Ok(()));
        loop {
            let read = move |reader: &Reader<'_>| {
                Ok(reader.aged_journal_segments(horizon, after, SEGMENTS_PER_READ_MAX)?)
            };
            let segments = self.engine.read(read).await?;
            for segment in &segments {
                match Box::pin(self.review(segment, now)).await {
                    // One segment must not let the locks of the others end.
                    Err(error @ (JournalError::Missing(_) | JournalError::Impossible(_))) => {
                        outcome = Err(error);
                    }
                    result => result?,
                }
            }
            let Some(last) = segments.last() else { break };
            after = (last.keep_until, last.number);
        }
        self.objects.target.delete_unfinished(now.saturating_sub(DAY_MS)).await?;
        outcome
    }

    async fn review(&self, segment: &StoredSegment, now: TimestampMs) -> Result<()> {
        if segment.is_disposed {
            return self.delete(segment, now).await;
        }
        let (own, number) = (segment.clone(), segment.number);
        let until = self.engine.read(move |reader| kept_until(reader, &own, now)).await?;
        if until > now && (!self.plan.object_lock || until == segment.keep_until) {
            return Ok(());
        }
        let locked_until = self.objects.target.locked_until(&segment_name(number)).await?.unwrap_or(0);
        if until > now {
            let is_ending = locked_until < now + NOTICE_MS && locked_until / 1_000 < until / 1_000;
            return if is_ending { self.extend_locks(number, until).await } else { Ok(()) };
        }
        if locked_until > now {
            return Ok(());
        }
        // Holds and classes belong to the same aggregate, so none can come between the decision and its fact.
        let own = segment.clone();
        let decision = self.engine.decide(Aggregate::Server, move |reader| {
            let fact = Fact::Compliance(ComplianceFact::SegmentDisposed { number, is_deleted: false });
            let is_due = kept_until(reader, &own, now)? <= now;
            Ok((is_due.then_some(fact).into_iter().collect(), is_due))
        });
        if decision.await? { self.delete(segment, now).await } else { Ok(()) }
    }

    /// The segment comes last, because its lock shows whether this is done.
    async fn extend_locks(&self, number: u64, until: TimestampMs) -> Result<()> {
        let (target, lock) = (&self.objects.target, self.lock(until).await?);
        for name in
            self.objects.files(number).await?.into_iter().chain([head_name(number), token_name(number)])
        {
            target.retain(&name, lock).await?;
        }
        let name = segment_name(number);
        if target.retain(&name, lock).await? { Ok(()) } else { Err(JournalError::Missing(name)) }
    }

    async fn delete(&self, segment: &StoredSegment, now: TimestampMs) -> Result<()> {
        let (target, number) = (&self.objects.target, segment.number);
        let disposal = Disposal { head: segment.head.parse()?, disposed_at_ms: now }.to_file(&self.key)?;
        target.create(&disposal_name(number), disposal.into(), None).await?;
        let mut is_deleted = true;
        for name in self.objects.files(number).await?.into_iter().chain([segment_name(number)]) {
            is_deleted &= target.delete(&name).await?;
        }
        if !is_deleted {
            return Err(JournalError::Impossible(format!("the target refuses to delete segment {number}")));
        }
        self.append(ComplianceFact::SegmentDisposed { number, is_deleted }).await
    }
}
