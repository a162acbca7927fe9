//! The task of one room: loads the room, decides commands in batches, appends the facts, and responds.

use std::{panic::AssertUnwindSafe, time::Duration};

use alphorn_log::{LogError, Outcome};
use alphorn_model::{Aggregate, OwnedRoomId, Refusal, Seq};
use futures_util::FutureExt as _;
use tokio::{sync::mpsc, time::Instant};

use super::{
    Request,
    batch::{BATCH_MAX, DecidedBatch},
    loaded_room::{LoadedRoom, aggregate_key, read_barrier},
};
use crate::{
    Engine,
    writes::{CONFLICTS_MAX, refusal_for},
};

/// After this time without a command the room leaves memory.
const ROOM_IDLE_TIMEOUT: Duration = Duration::from_secs(600);

/// Memberships that stay in memory between batches.
const MEMBERS_CACHED: usize = 2_000;

/// How long a command waits for those of other senders in a busy room.
const GATHER_TIMEOUT: Duration = Duration::from_millis(5);

/// A room is no longer busy after this time without a command.
const BUSY_TIMEOUT: Duration = Duration::from_millis(50);

/// Adds the waiting commands to a batch, and waits a moment until there are `expected` ones. Every record costs a commit and
/// a sync response for each member, so a busy room needs much less time with few large records.
async fn gather(batch: &mut Vec<Request>, commands: &mut mpsc::Receiver<Request>, expected: usize) {
    let gathering = async {
        while batch.len() < BATCH_MAX {
            let next = match commands.try_recv() {
                Err(_) if batch.len() < expected => commands.recv().await,
                next => next.ok(),
            };
            let Some(next) = next else { return };
            batch.push(next);
        }
    };
    let _incomplete = tokio::time::timeout(GATHER_TIMEOUT, gathering).await;
}

/// Processes the commands of a room until it is idle.
pub(super) async fn run(engine: Engine, room_id: OwnedRoomId, mut commands: mpsc::Receiver<Request>) {
    let mut room: Option<LoadedRoom> = None;
    // The number of commands that were in progress at the same time, and when that was.
    let (mut concurrent, mut concurrent_at) = (0, Instant::now());
    loop {
        let first = match tokio::time::timeout(ROOM_IDLE_TIMEOUT, commands.recv()).await {
            Ok(request) => request,
            Err(_) => {
                commands.close();
                // A command may have arrived before the queue was closed.
                commands.recv().await
            }
        };
        let Some(first) = first else { return };
        let mut batch = vec![first];
        gather(
            &mut batch,
            &mut commands,
            if concurrent_at.elapsed() < BUSY_TIMEOUT { concurrent } else { 0 },
        )
        .await;
        let batch_size = batch.len();
        // Events of other servers take turns with the batches, so that neither has to be decided again.
        let _turn = match engine.federates() {
            true => Some(engine.0.locks.lock(&aggregate_key(&room_id)).await),
            false => None,
        };
        let processing = process_batch(&engine, &room_id, &mut room, batch);
        // The senders learn that the outcome is unknown, and retry. The room is loaded again from the store.
        if AssertUnwindSafe(processing).catch_unwind().await.is_err() {
            room = None;
        }
        (concurrent, concurrent_at) = (batch_size + commands.len(), Instant::now());
    }
}

/// Decides and appends a batch: as several records if it is large, and again after a conflict with another node.
async fn process_batch(
    engine: &Engine,
    room_id: &OwnedRoomId,
    loaded: &mut Option<LoadedRoom>,
    mut batch: Vec<Request>,
) {
    let (mut attempts, mut size_max) = (CONFLICTS_MAX, BATCH_MAX);
    while attempts > 0 {
        attempts -= 1;
        let room = match loaded {
            Some(room) => room,
            None => match LoadedRoom::load(engine, room_id).await {
                Ok(room) => loaded.insert(room),
                Err(refusal) => return refuse_all(batch, &refusal),
            },
        };
        let mut decided = DecidedBatch::decide(engine, room, batch, size_max);
        let mut reload = decided.panicked;
        if decided.facts.is_empty() {
            batch = match is_still_valid(engine, room_id, room.head, &decided).await {
                Ok(true) => decided.respond(room.head, Ok(())),
                Ok(false) => {
                    reload = true;
                    decided.into_requests()
                }
                Err(refusal) => return refuse_all(decided.into_requests(), &refusal),
            };
        } else {
            let aggregate = Aggregate::Room(room_id.to_string());
            let record = engine.new_record(aggregate, Some(room.head), std::mem::take(&mut decided.facts));
            match engine.append(record).await {
                Outcome::Committed(seq) => {
                    room.head = seq;
                    room.state.evict_members(MEMBERS_CACHED);
                    reload |= room.state.needs_reload();
                    batch = decided.respond(seq, Ok(()));
                }
                Outcome::Conflict => {
                    reload = true;
                    batch = decided.into_requests();
                }
                // One of the commands cannot be written. The others must not fail with it, so each gets its own record.
                Outcome::NotCommitted(LogError::Rejected | LogError::Unavailable(_))
                    if decided.responses.len() > 1 =>
                {
                    reload = true;
                    size_max = 1;
                    attempts += BATCH_MAX;
                    batch = decided.into_requests();
                }
                other => {
                    *loaded = None;
                    let undecided = decided.respond(0, Err(refusal_for(&other)));
                    return refuse_all(undecided, &refusal_for(&other));
                }
            }
        }
        if reload {
            *loaded = None;
        }
        if batch.is_empty() {
            return;
        }
    }
    refuse_all(batch, &Refusal::writes_unavailable("too many concurrent writes in this room"));
}

/// Returns true if decisions without facts agree with the current state of the room. The log checks the precondition of a
/// record; a refusal has no record, and must not depend on state that another node has changed meanwhile.
async fn is_still_valid(
    engine: &Engine,
    room_id: &OwnedRoomId,
    head: Seq,
    decided: &DecidedBatch,
) -> Result<bool, Refusal> {
    if decided.outdated || !decided.depends_on_state() {
        return Ok(!decided.outdated);
    }
    read_barrier(engine).await?;
    let key = aggregate_key(room_id);
    let locked = key.clone();
    Ok(engine.read_locked(&locked, move |reader| Ok(reader.aggregate_seq(&key)?)).await? == head)
}

fn refuse_all(batch: Vec<Request>, refusal: &Refusal) {
    for request in batch {
        let _client_gone = request.response.send(Err(refusal.clone()));
    }
}
