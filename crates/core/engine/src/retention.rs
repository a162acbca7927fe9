//! Message retention (MSC1763) and room purging. One node at a time deletes expired content in bounded steps; readers hide
//! it immediately. What a legal hold covers takes the same steps, and the store keeps it (`docs/decisions/0083`).

mod brake;
mod history_purges;
mod trusted_clock;

use std::{sync::Arc, time::Duration};

use alphorn_model::{
    Aggregate, ErrorCode, Fact, OwnedRoomAliasId, OwnedRoomId, Position, Refusal, Seq, TimestampMs,
    fact::{ComplianceFact, DirectoryFact},
};
use alphorn_store::{Lifetimes, Reader, RoomLifetime};
use alphorn_worker::{NextRound, Outcome, Worker, clock};
use futures_util::future::BoxFuture;
use tokio::time::Instant;

use crate::{Engine, ReadError, RoomCommand, Topic, closed_rooms::has_local_members, view::EventHead};
use brake::Brake;
pub use trusted_clock::{OtherClocks, TrustedClock};

/// The least pause between two rounds.
const ROUND_INTERVAL: Duration = Duration::from_secs(5);

/// Without new records, the pause grows to a quarter of the quiet time, and at most to this.
const QUIET_INTERVAL_MAX: Duration = Duration::from_secs(60);
const QUIET_TIME_DIVISOR: u32 = 4;

/// The pause is at least this many times as long as the shorter of the last two rounds, so that retention needs little of the
/// server's time. A single round that has waited for a disk or an election must not stop retention for an hour.
const PAUSE_FACTOR: u32 = 100;

/// Rooms in one read.
const ROOMS_PER_READ_MAX: usize = 200;

/// Events that expire in one step.
const EVENTS_PER_STEP_MAX: usize = 200;

/// Files of deleted messages that are removed in one round.
const FILES_PER_ROUND_MAX: usize = 200;

/// How long one round examines hidden files. A file can have many events.
const HIDDEN_FILES_TIME_MAX: Duration = Duration::from_millis(100);

/// Steps in one room before the next room.
const STEPS_PER_ROOM_MAX: usize = 20;

/// Messages are deleted later than they expire, so that one record deletes many: by a twentieth of their lifetime, and at
/// most by this time.
const DELAY_MS_MAX: TimestampMs = 10 * 60_000;
const LIFETIMES_PER_DELAY: TimestampMs = 20;

/// Deletes a media file by its key in the storage.
pub type DeleteBlob = Arc<dyn Fn(String) -> BoxFuture<'static, ()> + Send + Sync>;

/// What the rounds share.
struct Sweep {
    delete_blob: DeleteBlob,
    /// A time that has certainly passed.
    now: TimestampMs,
    brake: Brake,
    /// The id of the last hidden file that was examined.
    hidden_after: String,
}

/// The worker that deletes expired content.
struct Expiry<'a> {
    engine: &'a Engine,
    sweep: Sweep,
    clock: Option<TrustedClock>,
    other_clocks: OtherClocks,
    last_duration: Duration,
    /// The last record, and when a round first saw it.
    last_record: (Seq, clock::Instant),
}

impl Expiry<'_> {
    async fn round(&mut self) -> Outcome {
        let started = Instant::now();
        if self.engine.delete_expired(&mut self.sweep, &mut self.clock, &self.other_clocks).await? {
            return Ok(NextRound::Now);
        }

        let previous = std::mem::replace(&mut self.last_duration, started.elapsed());
        let pause = previous.min(self.last_duration) * PAUSE_FACTOR;
        if pause > ROUND_INTERVAL {
            return Ok(NextRound::After(pause));
        }

        let applied = self.engine.notifier().applied();
        if applied != self.last_record.0 {
            self.last_record = (applied, clock::Instant::now());
        }
        Ok(NextRound::Within(
            (self.last_record.1.elapsed() / QUIET_TIME_DIVISOR).clamp(ROUND_INTERVAL, QUIET_INTERVAL_MAX),
        ))
    }
}

/// A room with content to delete.
struct ExpiringRoom {
    nid: i64,
    room: OwnedRoomId,
    /// Events up to this time are deleted.
    time: TimestampMs,
    /// Whether the whole room is purged, including its state.
    purge: bool,
}

impl ExpiringRoom {
    /// `None` if the room has nothing to delete yet.
    fn if_expired(room: &RoomLifetime, lifetimes: &Lifetimes, now: TimestampMs) -> Option<Self> {
        let lifetime = lifetimes.effective(room.lifetime)?;
        let delay = (lifetime / LIFETIMES_PER_DELAY).min(DELAY_MS_MAX);
        let is_expired = room.oldest?.saturating_add(lifetime).saturating_add(delay) <= now;
        Self::new(room, now.checked_sub(lifetime)?, false).filter(|_| is_expired)
    }

    fn new(room: &RoomLifetime, time: TimestampMs, purge: bool) -> Option<Self> {
        // The store has only valid room ids.
        Some(Self { nid: room.nid, room: room.room_id.as_str().try_into().ok()?, time, purge })
    }
}

impl Engine {
    /// Deletes expired content, purges history and shuts rooms down until the future is dropped. Only one node of a cluster
    /// may run this.
    pub async fn run_retention(self, delete_blob: DeleteBlob, other_clocks: OtherClocks) {
        tokio::join!(
            Box::pin(self.run_expiry(Arc::clone(&delete_blob), other_clocks)),
            Box::pin(self.run_room_jobs("purges of history", || self.continue_history_purges(&delete_blob))),
            Box::pin(self.run_room_jobs("shutdowns of rooms", || self.continue_shutdowns())),
        );
    }

    /// Runs rounds of jobs that administrators start. A round returns true if there may be more.
    async fn run_room_jobs<F>(&self, name: &'static str, round: impl Fn() -> F + Send + Sync)
    where
        F: Future<Output = Result<bool, Refusal>> + Send,
    {
        let started = self.notifier().subscribe(vec![Topic::RoomJobs]);
        let round = || async { Ok(NextRound::OnTrigger.or_now_if(round().await?)) };
        Worker::new(name).on(|| started.changed()).run(round).await;
    }

    /// Deletes expired content. It uses a time that the clocks of the other nodes have reached.
    async fn run_expiry(&self, delete_blob: DeleteBlob, other_clocks: OtherClocks) {
        let sweep = Sweep { delete_blob, now: 0, brake: Brake::default(), hidden_after: String::new() };
        let expiry = Expiry {
            engine: self,
            sweep,
            clock: None,
            other_clocks,
            last_duration: Duration::ZERO,
            last_record: (0, clock::Instant::now()),
        };
        let worker = Worker::new("retention").on(|| self.after_next_record(ROUND_INTERVAL));
        worker.run_with(expiry, |expiry| Box::pin(expiry.round())).await;
    }

    /// The time of the last record, which has certainly passed.
    async fn last_record_time(&self) -> Result<TimestampMs, Refusal> {
        let last = self.read(|reader| Ok(reader.record(reader.applied()?)?)).await?;
        Ok(last.map_or_else(|| self.now_ms(), |record| record.time))
    }

    /// Deletes expired content of all rooms. Returns true if there is more.
    async fn delete_expired(
        &self,
        sweep: &mut Sweep,
        clock: &mut Option<TrustedClock>,
        other_clocks: &OtherClocks,
    ) -> Result<bool, Refusal> {
        let clock = match clock {
            Some(clock) => clock,
            None => clock.insert(TrustedClock::new(self.last_record_time().await?, clock::Instant::now())),
        };
        let now = clock.now(self.now_ms(), clock::Instant::now(), other_clocks());
        sweep.now = now;
        let mut more = self.remove_files_of_deleted_messages(&sweep.delete_blob).await?;
        more |= self.destroy_released_events().await?;
        more |= self.remove_released_files(sweep).await?;
        more |= self.expire_classes(sweep).await?;
        more |= self.expire_key_backup(now).await?;
        let purged = self.read(|reader| Ok(reader.rooms_to_purge(ROOMS_PER_READ_MAX)?)).await?;
        for room in purged.iter().filter_map(|room| ExpiringRoom::new(room, TimestampMs::MAX >> 1, true)) {
            more |= self.expire_room(&room, sweep).await?;
        }
        let lifetimes = self.read(|reader| Ok(reader.lifetimes()?)).await?;
        let mut after = 0;
        loop {
            let rooms =
                self.read(move |reader| Ok(reader.rooms_with_lifetime(after, ROOMS_PER_READ_MAX)?)).await?;
            more |= self.expire_rooms(&rooms, &lifetimes, sweep).await?;
            match rooms.last() {
                Some(last) if rooms.len() == ROOMS_PER_READ_MAX => after = last.nid,
                _ => break,
            }
        }
        let Some(default) = lifetimes.default else { return Ok(more) };
        let (time, mut after) = (now.saturating_sub(default), (0, 0));
        loop {
            let rooms = self
                .read(move |reader| Ok(reader.rooms_with_old_messages(time, after, ROOMS_PER_READ_MAX)?));
            let rooms = rooms.await?;
            more |= self.expire_rooms(&rooms, &lifetimes, sweep).await?;
            match rooms.last() {
                Some(last) if rooms.len() == ROOMS_PER_READ_MAX => {
                    after = (last.oldest.unwrap_or(0), last.nid);
                }
                _ => return Ok(more),
            }
        }
    }

    /// Removes files that were sent with messages which are deleted now. Returns true if there are more.
    async fn remove_files_of_deleted_messages(&self, delete_blob: &DeleteBlob) -> Result<bool, Refusal> {
        let files = self.read(|reader| Ok(reader.media_deleted(FILES_PER_ROUND_MAX)?)).await?;
        for id in &files {
            self.remove_deleted_file(id.clone(), delete_blob).await?;
        }
        Ok(files.len() == FILES_PER_ROUND_MAX)
    }

    /// Examines the next hidden files, and removes those that nothing protects any more. Returns true if it removed one.
    async fn remove_released_files(&self, sweep: &mut Sweep) -> Result<bool, Refusal> {
        let after = std::mem::take(&mut sweep.hidden_after);
        let found = self.read(move |reader| {
            let (started, mut released) = (Instant::now(), Vec::new());
            for (index, file) in reader.media_hidden(&after, FILES_PER_ROUND_MAX)?.into_iter().enumerate() {
                if reader.media_removal(&file.id)?.object.is_some() {
                    released.push(file.id.clone());
                }
                if index + 1 == FILES_PER_ROUND_MAX || started.elapsed() > HIDDEN_FILES_TIME_MAX {
                    return Ok((released, file.id));
                }
            }
            Ok((released, String::new()))
        });
        let (released, last) = found.await?;
        sweep.hidden_after = last;
        for id in &released {
            self.remove_deleted_file(id.clone(), &sweep.delete_blob).await?;
        }
        Ok(!released.is_empty())
    }

    /// Removes a file if it is marked as deleted, or hides it if it is protected.
    async fn remove_deleted_file(&self, id: String, delete_blob: &DeleteBlob) -> Result<(), Refusal> {
        let removed = self.decide(Aggregate::Media(id.clone()), move |reader| {
            if reader.media_row_even_if_hidden(&id)?.is_none_or(|media| !media.deleted) {
                return Ok((Vec::new(), None));
            }
            let removal = reader.media_removal(&id)?;
            Ok((removal.facts, removal.object))
        });
        if let Some(object) = removed.await? {
            delete_blob(object).await;
        }
        Ok(())
    }

    /// Destroys some of the events that only released holds have kept. Returns true if there may be more.
    async fn destroy_released_events(&self) -> Result<bool, Refusal> {
        let rooms = self.read(|reader| Ok(reader.released_rooms(ROOMS_PER_READ_MAX)?)).await?;
        let more = !rooms.is_empty();
        for room in rooms {
            let destroyed = Fact::Compliance(ComplianceFact::KeptEventsDestroyed { room });
            self.append_facts(Aggregate::Server, vec![destroyed]).await?;
        }
        Ok(more)
    }

    /// Deletes expired content of the rooms whose class has a lifetime. Returns true if there is more.
    async fn expire_classes(&self, sweep: &mut Sweep) -> Result<bool, Refusal> {
        let mut more = false;
        for stored in self.read(|reader| Ok(reader.classes()?)).await? {
            let lifetime = stored.class.lifetime_ms.filter(|_| stored.destroy_from <= sweep.now);
            let Some(time) = lifetime.map(|lifetime| sweep.now.saturating_sub(lifetime)) else { continue };
            let lifetimes = Lifetimes { default: lifetime, min: lifetime, max: lifetime };
            let mut after = Some((0, 0));
            while let Some(start) = after {
                let id = stored.id.clone();
                let rooms = self
                    .read(move |reader| Ok(reader.rooms_of_class(&id, time, start, ROOMS_PER_READ_MAX)?));
                let rooms = rooms.await?;
                more |= self.expire_rooms(&rooms, &lifetimes, sweep).await?;
                let last = rooms.last().filter(|_| rooms.len() == ROOMS_PER_READ_MAX);
                after = last.map(|last| (last.oldest.unwrap_or(0), last.nid));
            }
        }
        Ok(more)
    }

    async fn expire_rooms(
        &self,
        rooms: &[RoomLifetime],
        lifetimes: &Lifetimes,
        sweep: &mut Sweep,
    ) -> Result<bool, Refusal> {
        let (mut more, now) = (false, sweep.now);
        for room in rooms.iter().filter_map(|room| ExpiringRoom::if_expired(room, lifetimes, now)) {
            more |= self.expire_room(&room, sweep).await?;
        }
        Ok(more)
    }

    /// Deletes expired content of a room. A refusal by the room is only logged, so that the other rooms follow.
    async fn expire_room(&self, room: &ExpiringRoom, sweep: &mut Sweep) -> Result<bool, Refusal> {
        match self.expire_steps(room, sweep).await {
            Err(refusal) if !matches!(refusal.code, ErrorCode::WritesUnavailable | ErrorCode::NodeBehind) => {
                tracing::info!(room = %room.room, %refusal, "retention failed for a room");
                Ok(false)
            }
            result => result,
        }
    }

    /// Deletes some expired content of a room. Returns true if there is more.
    async fn expire_steps(&self, room: &ExpiringRoom, sweep: &mut Sweep) -> Result<bool, Refusal> {
        let (nid, time, purge, now) = (room.nid, room.time, room.purge, sweep.now);
        for _ in 0..STEPS_PER_ROOM_MAX {
            let step = self.read(move |reader| {
                let limit = reader.destroyable_until(nid, now)?;
                let time = limit.map_or(time, |limit| limit.min(time));
                Ok((reader.expired_until(nid, time, EVENTS_PER_STEP_MAX)?, limit.is_some()))
            });
            let (up_to, has_class) = step.await?;
            if has_class && up_to.is_some() && !sweep.brake.allows(self).await? {
                return Ok(false);
            }
            let Some(up_to) = up_to else {
                if purge {
                    self.end_purge(room).await?;
                }
                return Ok(false);
            };
            // Files come first: after an interruption, the events still lead to them.
            let uses = self.read(move |reader| Ok(reader.media_expiring(nid, up_to, purge)?)).await?;
            self.remove_files(uses, (nid, up_to, purge), &sweep.delete_blob).await?;
            self.room(&room.room).execute(RoomCommand::Expire { up_to, with_state: purge }).await?;
        }
        Ok(true)
    }

    /// Removes files to which only expiring events refer, if the sender of the event uploaded them. `uses` has the
    /// files with the positions of their events, which are those of a room up to a position, with or without state.
    async fn remove_files(
        &self,
        uses: Vec<(String, Position)>,
        (nid, up_to, purge): (i64, Position, bool),
        delete_blob: &DeleteBlob,
    ) -> Result<(), Refusal> {
        let server = self.server_name().to_string();
        let files = self.read(move |reader| {
            let mut files = Vec::new();
            for (media, position) in uses {
                if let Some(id) = media.strip_prefix(&format!("{server}/"))
                    && let Some(sender) = sender_at(reader, position)?
                {
                    files.push((id.to_owned(), sender));
                } else if let Some(copy) = reader.media_row(&media)? {
                    // The copy of another server's file.
                    files.push((copy.id, copy.user));
                }
            }
            Ok(files)
        });
        for (id, sender) in files.await? {
            let name = if id.contains('/') { id.clone() } else { format!("{}/{id}", self.server_name()) };
            let media_id = id.clone();
            let removed = self.decide(Aggregate::Media(id), move |reader| {
                let media = reader.media_row(&media_id)?;
                if media.is_none_or(|media| media.user != sender || media.object.is_none())
                    || reader.is_media_used_elsewhere(&name, nid, up_to, purge)?
                    || is_avatar(reader, &sender, &name)?
                {
                    return Ok((Vec::new(), None));
                }
                let removal = reader.media_removal(&media_id)?;
                Ok((removal.facts, removal.object))
            });
            if let Some(object) = removed.await? {
                delete_blob(object).await;
            }
        }
        Ok(())
    }

    /// Ends a purge after all local members have left, and removes the aliases of the room.
    async fn end_purge(&self, room: &ExpiringRoom) -> Result<(), Refusal> {
        let (nid, name, server) = (room.nid, room.room.to_string(), self.server_name().clone());
        let found = self
            .read(move |reader| Ok((has_local_members(reader, nid, &server)?, reader.aliases_of(&name)?)));
        let (has_members, aliases) = found.await?;
        if has_members {
            return Ok(());
        }
        for alias in aliases {
            let Ok(alias) = OwnedRoomAliasId::try_from(alias) else { continue };
            let name = room.room.to_string();
            self.decide(Aggregate::Alias(alias.to_string()), move |reader| {
                let is_current = reader.alias(alias.as_str())?.is_some_and(|(target, _)| target == name);
                let removed = Fact::Directory(DirectoryFact::AliasRemoved { alias: alias.clone() });
                Ok((is_current.then_some(removed).into_iter().collect(), ()))
            })
            .await?;
        }
        self.room(&room.room).execute(RoomCommand::EndPurge).await?;
        tracing::info!(room = %room.room, "room purged");
        Ok(())
    }
}

/// The sender of the event at a position.
fn sender_at(reader: &Reader<'_>, position: Position) -> Result<Option<String>, ReadError> {
    let Some(event) = reader.event_of_graph_at(position)? else { return Ok(None) };
    Ok(Some(EventHead::parse(&event)?.sender.into_owned()))
}

/// Returns true if a file is the avatar of a user.
fn is_avatar(reader: &Reader<'_>, user: &str, name: &str) -> Result<bool, ReadError> {
    let avatar = reader.profile_field(user, "avatar_url")?;
    let avatar: Option<String> = avatar.and_then(|avatar| serde_json::from_str(avatar.get()).ok());
    Ok(avatar.is_some_and(|avatar| avatar.strip_prefix("mxc://") == Some(name)))
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY: TimestampMs = 24 * 3_600_000;

    fn room(lifetime: Option<TimestampMs>) -> RoomLifetime {
        let room_id = "!room:here.test".to_owned();
        RoomLifetime { nid: 1, room_id, lifetime, oldest: Some(100 * DAY) }
    }

    #[test]
    fn messages_are_deleted_after_a_delay() {
        let lifetimes = Lifetimes::default();
        let expired = |lifetime, now| {
            ExpiringRoom::if_expired(&room(Some(lifetime)), &lifetimes, now).map(|room| room.time)
        };
        assert_eq!(expired(DAY, 101 * DAY), None);
        assert_eq!(expired(DAY, 101 * DAY + DELAY_MS_MAX), Some(100 * DAY + DELAY_MS_MAX));
        assert_eq!(expired(20_000, 100 * DAY + 20_999), None);
        assert_eq!(expired(20_000, 100 * DAY + 21_000), Some(100 * DAY + 1_000));
        assert_eq!(expired(200 * DAY, 200 * DAY), None);
    }

    #[test]
    fn the_server_limits_the_lifetimes_of_rooms() {
        let limits = Lifetimes { default: Some(7), min: Some(5), max: Some(9) };
        let cases = [(None, Some(7)), (Some(1), Some(5)), (Some(6), Some(6)), (Some(100), Some(9))];
        for (own, effective) in cases {
            assert_eq!(limits.effective(own), effective, "{own:?}");
        }
        assert_eq!(Lifetimes::default().effective(None), None);
        assert_eq!(Lifetimes::default().effective(Some(3)), Some(3));
        assert!(ExpiringRoom::if_expired(&room(None), &Lifetimes::default(), 10_000 * DAY).is_none());
    }
}
