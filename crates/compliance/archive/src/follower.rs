//! The background work of the archive, which one node at a time does.

use std::{sync::Arc, time::Duration};

use alphorn_engine::{Engine, ReadError, archive_accounts};
use alphorn_model::{
    Aggregate, ErrorCode, Fact, OwnedRoomId, Refusal, RoomVersionId, Seq,
    fact::{ArchiveFact, ComplianceFact},
};
use alphorn_store::{ArchiveSetup, Membership, Reader};
use alphorn_worker::{NextRound, Outcome, Worker};
use tokio::sync::{Notify, mpsc};

use crate::queries::Queries as _;
use crate::{
    completeness::{Findings, examine},
    earlier, find_archive,
    notices::Notices,
    require_archive,
    shares::share_status,
    status::is_archiver_silent,
};

/// How often all rooms are examined without a change of a class.
const SWEEP_INTERVAL: Duration = Duration::from_secs(3_600);

/// Rooms that are examined in one read.
const ROOMS_PER_READ: usize = 500;

/// Without messages in archived rooms, the follower records its position after this number of records.
const RECORDS_PER_CHECKPOINT: Seq = 10_000;

/// How often the follower looks for a silent archiver and for old proofs of shares.
const ALARM_INTERVAL_MS: u64 = 60_000;

/// The queue of rooms whose earlier messages may have to be counted.
type ToCount = mpsc::Sender<String>;

/// Keeps the archive in its rooms, counts the messages that lack a key, and tells people about them.
#[derive(Clone)]
pub struct Follower {
    /// Notified when the archive is installed, or a class changes.
    changed: Arc<Notify>,
    room_version: RoomVersionId,
}

impl Follower {
    /// Creates the follower. `room_version` is that of the rooms for notices.
    #[must_use]
    pub fn new(engine: &Engine, room_version: RoomVersionId) -> Self {
        let changed = Arc::new(Notify::new());
        let notify = Arc::clone(&changed);
        engine.notifier().add_record_hook(move |record| {
            let is_change = |fact: &Fact| {
                matches!(
                    fact,
                    Fact::Archive(ArchiveFact::Installed { .. })
                        | Fact::Compliance(ComplianceFact::ClassSaved { .. })
                )
            };
            if record.facts.iter().any(is_change) {
                notify.notify_one();
            }
        });
        Self { changed, room_version }
    }

    /// Runs until the future is dropped.
    pub async fn run(self, engine: Engine) {
        let setup = loop {
            match Worker::new("archive").until_ok(|| async { Ok(engine.read(find_archive).await?) }).await {
                Some((setup, _)) => break setup,
                None => self.changed.notified().await,
            }
        };
        let notices = Notices::new(engine.clone(), setup.clone(), self.room_version.clone());
        let (to_count, waiting) = mpsc::channel(earlier::WAITING_MAX);
        tokio::join!(
            Box::pin(self.sweep_rooms(&engine, &to_count)),
            Box::pin(check_messages(&engine, &setup, notices, &to_count)),
            Box::pin(earlier::count_rooms(&engine, &setup.user_id, &to_count, waiting)),
        );
    }

    async fn sweep_rooms(&self, engine: &Engine, to_count: &ToCount) {
        let round = || async {
            sweep(engine, to_count).await?;
            Ok(NextRound::Within(SWEEP_INTERVAL))
        };
        Worker::new("rooms of the archive").on_notify(&self.changed).run(round).await;
    }
}

/// Lets the archive join the archived rooms that it is not in, and leave the others.
async fn sweep(engine: &Engine, to_count: &ToCount) -> Result<(), Refusal> {
    let mut next = Some(0);
    while let Some(after) = next {
        let (rooms, last) = engine.read(move |reader| misplaced_rooms(reader, after)).await?;
        for room in &rooms {
            place(engine, room, to_count).await?;
        }
        next = last;
    }
    Ok(())
}

/// Returns some rooms in which the membership of the archive or the supervisor does not fit the class, or whose earlier
/// messages are not counted, and the last room that was examined.
fn misplaced_rooms(reader: &Reader<'_>, after: i64) -> Result<(Vec<String>, Option<i64>), ReadError> {
    let (mut misplaced, mut last) = (Vec::new(), None);
    for room in reader.rooms_after(after, ROOMS_PER_READ)? {
        let class = room.class.as_deref().map_or(Ok(None), |id| reader.class(id))?;
        for account in archive_accounts(reader, class.as_ref().map(|stored| &stored.class))? {
            let membership = reader.member(room.nid, &account.user_id)?.map(|member| member.membership);
            let is_joined = membership == Some(Membership::Join);
            if account.is_required != is_joined || membership == Some(Membership::Invite) {
                misplaced.push(room.room_id.clone());
                break;
            }
        }
        if class.is_some() && earlier::uncounted(reader, &room.room_id)?.is_some() {
            misplaced.push(room.room_id.clone());
        }
        last = Some(room.nid);
    }
    Ok((misplaced, last))
}

/// Fails only if a retry can help.
async fn place(engine: &Engine, room: &str, to_count: &ToCount) -> Result<(), Refusal> {
    let Ok(room) = OwnedRoomId::try_from(room) else { return Ok(()) };
    let result = Box::pin(engine.place_archive(&room)).await;
    drop(to_count.try_send(room.to_string()));
    match result {
        Err(refusal) if refusal.code != ErrorCode::WritesUnavailable => {
            tracing::warn!(%room, %refusal, "the archive could not enter or leave a room");
            Ok(())
        }
        result => result,
    }
}

async fn check_messages(engine: &Engine, setup: &ArchiveSetup, notices: Notices, to_count: &ToCount) {
    let check = KeyCheck { engine, setup, notices, to_count, examined: 0, alarms_at: 0 };
    Worker::new("keys of the archive").run_with(check, |check| Box::pin(check.round())).await;
}

/// The worker that checks whether the archive has the keys of new messages.
struct KeyCheck<'a> {
    engine: &'a Engine,
    setup: &'a ArchiveSetup,
    notices: Notices,
    to_count: &'a ToCount,
    examined: u64,
    alarms_at: u64,
}

impl KeyCheck<'_> {
    async fn round(&mut self) -> Outcome {
        let Self { engine, setup, notices, to_count, examined, alarms_at } = self;
        if engine.now_ms().abs_diff(*alarms_at) >= ALARM_INTERVAL_MS {
            *alarms_at = engine.now_ms();
            if let Err(error) = raise_alarms(engine, notices).await {
                tracing::warn!(%error, "could not check the archiver and the shares");
            }
        }

        let (up_to, has_more) = check_next(engine, setup, notices, *examined, to_count).await?;
        *examined = up_to;

        let pause = Duration::from_millis((setup.grace_ms / 9).clamp(100, 5_000));
        Ok(NextRound::After(pause).or_now_if(has_more))
    }
}

/// Checks the next records. Returns the last one that is done, and whether more are due.
async fn check_next(
    engine: &Engine,
    setup: &ArchiveSetup,
    notices: &mut Notices,
    examined: Seq,
    to_count: &ToCount,
) -> Result<(Seq, bool), Refusal> {
    let (archive, now) = (setup.clone(), engine.now_ms());
    let found = engine.read(move |reader| {
        let recorded = reader.archive_checked_up_to()?;
        Ok((recorded, examine(reader, &archive, examined.max(recorded), now)?))
    });
    let (recorded, findings) = found.await?;
    // All this can be repeated, so it precedes the record of the check.
    for origin in &findings.withholding {
        notices.key_missing(origin).await?;
    }
    if findings.is_archiver_behind {
        notices.archiver_silent().await?;
    }
    for room in &findings.rooms_to_place {
        place(engine, room, to_count).await?;
    }
    let Findings { up_to, has_more, messages, gaps, .. } = findings;
    if messages.is_empty() && up_to < recorded + RECORDS_PER_CHECKPOINT {
        return Ok((up_to, has_more));
    }
    let checked =
        Fact::Archive(ArchiveFact::Checked { up_to, messages: messages.into_iter().collect(), gaps });
    let decision = engine.decide(Aggregate::User(setup.user_id.clone()), move |reader| {
        // The previous holder of the lease may have counted the same messages.
        Ok(match reader.archive_checked_up_to()? == recorded {
            true => (vec![checked.clone()], (up_to, has_more)),
            false => (Vec::new(), (examined, true)),
        })
    });
    decision.await
}

async fn raise_alarms(engine: &Engine, notices: &mut Notices) -> Result<(), Refusal> {
    let now = engine.now_ms();
    let state = engine.read(move |reader| {
        let (_, manifest) = require_archive(reader)?;
        let is_needed = reader.classes()?.iter().any(|stored| !stored.class.archive.is_none());
        let proved = share_status(reader, &manifest, now)?.iter().filter(|share| share.is_current).count();
        Ok((is_needed && is_archiver_silent(reader, now)?, proved, manifest.threshold))
    });
    let (is_silent, proved, threshold) = state.await?;
    if is_silent {
        notices.archiver_silent().await?;
    }
    if proved <= usize::from(threshold) {
        notices.shares_unproved(proved, threshold).await?;
    }
    Ok(())
}
