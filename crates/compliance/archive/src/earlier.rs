//! The encrypted messages from before the archive joined a room. The server counts them, so that members know when to pass
//! on their keys, and records managers see which are missing.

mod bundles;

use std::{collections::HashMap, time::Duration};

use alphorn_archive_tables::{EarlierCount, prelude::*};
use alphorn_engine::{Engine, ReadError};
use alphorn_model::{Aggregate, Fact, Position, Refusal, TimestampMs, fact::ArchiveFact};
use alphorn_store::{Member, Membership, Reader, StoredEvent};
use alphorn_worker::clock::sleep;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;
use tokio::sync::mpsc;

use crate::{
    completeness::session_of,
    entries::{entry_id, known_owner},
};

pub(crate) use bundles::respond;

/// Events that are examined in one step.
const EVENTS_MAX: usize = 200;

/// The pause after each step, which leaves the log to other writers.
const STEP_PAUSE: Duration = Duration::from_millis(20);

const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// Most rooms that wait to be counted. The hourly search for misplaced rooms finds the others.
pub(crate) const WAITING_MAX: usize = 10_000;

/// Most rooms in the status.
const ROOMS_LISTED_MAX: usize = 100;

/// For how long after the archive has joined a room its members are asked for keys.
const ASKING_MS: TimestampMs = 90 * 24 * 3_600_000;

/// The encrypted messages of a room from before it was archived.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct EarlierMessages {
    /// The room.
    room_id: String,
    /// Whether all of them are counted.
    is_counted: bool,
    /// Their number.
    messages: u64,
    /// Those whose key is not in the archive.
    missing: u64,
}

/// What a member sees of the messages from before their room was archived.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct EarlierMessagesOfMember {
    /// The figures.
    earlier: EarlierMessages,
    /// Whether the client should ask the person to pass on their keys: some are missing, the person joined before the archive,
    /// and that joined less than 90 days ago.
    is_asked: bool,
}

fn joined(reader: &Reader<'_>, room_id: &str, user: &str) -> Result<Option<Member>, ReadError> {
    let Some(room) = reader.room(room_id)? else { return Ok(None) };
    Ok(reader.member(room.nid, user)?.filter(|member| member.membership == Membership::Join))
}

/// Returns the membership of the archive, if it is in a room that has a class.
fn archive_in(reader: &Reader<'_>, room_id: &str) -> Result<Option<Member>, ReadError> {
    let has_class = reader.room(room_id)?.is_some_and(|room| room.class.is_some());
    reader.archive_user()?.filter(|_| has_class).map_or(Ok(None), |archive| joined(reader, room_id, &archive))
}

/// Returns the membership of the archive and the last position that was examined, if events before its join remain.
pub(crate) fn uncounted(reader: &Reader<'_>, room_id: &str) -> Result<Option<(Member, Position)>, ReadError> {
    let Some(archive) = archive_in(reader, room_id)? else { return Ok(None) };
    let after = reader.earlier_count(room_id)?.map_or(Position::EARLIEST, |count| count.up_to);
    Ok((after < archive.since).then_some((archive, after)))
}

fn parse(event: &StoredEvent) -> Value {
    serde_json::from_str(event.pdu.get()).unwrap_or_default()
}

/// Examines the next events of a room. Returns the position after which it began, and the fact.
///
/// A session belongs to the first user who sent a message with it. Messages of others are copies, and get another id. So a
/// key that is passed on never opens a copy.
fn examine(reader: &Reader<'_>, room_id: &str) -> Result<Option<(Position, Fact)>, ReadError> {
    let Some((archive, after)) = uncounted(reader, room_id)? else { return Ok(None) };
    reader.require_intact_messages();
    let page = reader.timeline_forwards(archive.room, after, archive.since, EVENTS_MAX)?;
    let up_to = page.last_position().filter(|_| page.len() == EVENTS_MAX).unwrap_or(archive.since);
    let (mut messages, mut owners) = (Vec::new(), HashMap::<String, String>::new());
    for stored in page {
        let stored = stored?;
        let event = parse(&stored);
        let found = session_of(&event["content"]).filter(|_| event["type"] == "m.room.encrypted");
        let (Some((session, index)), Some(sender)) = (found, event["sender"].as_str()) else { continue };
        if !owners.contains_key(&session) {
            let owner = known_owner(reader, room_id, &session)?.unwrap_or_else(|| sender.to_owned());
            owners.insert(session.clone(), owner);
        }
        // If the room was archived before, the messages of that time were counted then.
        if stored.redacted_by.is_none()
            && reader.membership_at(archive.room, &archive.user, stored.position)? != Some(Membership::Join)
        {
            let id = entry_id(&session, sender, owners.get(&session).map(String::as_str));
            messages.push((stored.position, id, index));
        }
    }
    let counted = ArchiveFact::EarlierMessagesCounted { room: room_id.to_owned(), up_to, messages };
    Ok(Some((after, Fact::Archive(counted))))
}

/// Counts the next events of a room. Returns false if there were none.
async fn count_next(engine: &Engine, archive: &str, room_id: &str) -> Result<bool, Refusal> {
    let room = room_id.to_owned();
    let Some((after, fact)) = engine.read(move |reader| examine(reader, &room)).await? else {
        return Ok(false);
    };
    let room = room_id.to_owned();
    let decision = engine.decide(Aggregate::User(archive.to_owned()), move |reader| {
        // The previous holder of the lease may have counted the same messages.
        let is_next = uncounted(reader, &room)?.is_some_and(|(_, recorded)| recorded == after);
        Ok((if is_next { vec![fact.clone()] } else { Vec::new() }, true))
    });
    Box::pin(decision).await
}

/// Counts the rooms of a queue in turns, so that a long history does not keep the others waiting.
pub(crate) async fn count_rooms(
    engine: &Engine,
    archive: &str,
    queue: &mpsc::Sender<String>,
    mut waiting: mpsc::Receiver<String>,
) {
    while let Some(room) = waiting.recv().await {
        match count_next(engine, archive, &room).await {
            Ok(false) => continue,
            Ok(true) => sleep(STEP_PAUSE).await,
            Err(error) => {
                tracing::warn!(%room, %error, "could not count the earlier messages of a room, retrying");
                sleep(RETRY_INTERVAL).await;
            }
        }
        drop(queue.try_send(room));
    }
}

fn describe(
    reader: &Reader<'_>,
    room_id: &str,
    count: Option<&EarlierCount>,
) -> Result<EarlierMessages, ReadError> {
    Ok(EarlierMessages {
        room_id: room_id.to_owned(),
        is_counted: count.is_some() && uncounted(reader, room_id)?.is_none(),
        messages: count.map_or(0, |count| count.messages),
        missing: count.map_or(0, |count| count.missing),
    })
}

/// Returns the rooms with earlier messages that lack the most keys.
pub(crate) fn list(reader: &Reader<'_>) -> Result<Vec<EarlierMessages>, ReadError> {
    let counts = reader.earlier_counts(ROOMS_LISTED_MAX)?;
    let counts = counts.iter().filter(|count| count.messages > 0);
    counts.map(|count| describe(reader, &count.room, Some(count))).collect()
}

/// Returns the figures of a room for one of its members.
pub(crate) fn of_member(
    reader: &Reader<'_>,
    room_id: &str,
    user: &str,
    now: TimestampMs,
) -> Result<EarlierMessagesOfMember, ReadError> {
    let member =
        joined(reader, room_id, user)?.ok_or_else(|| Refusal::forbidden("you are not in this room"))?;
    let archive =
        archive_in(reader, room_id)?.ok_or_else(|| Refusal::not_found("the archive is not in this room"))?;
    let earlier = describe(reader, room_id, reader.earlier_count(room_id)?.as_ref())?;
    let is_recent =
        reader.record(archive.since.seq())?.is_some_and(|join| now.saturating_sub(join.time) < ASKING_MS);
    let is_asked = earlier.is_counted && earlier.missing > 0 && member.since < archive.since && is_recent;
    Ok(EarlierMessagesOfMember { earlier, is_asked })
}
