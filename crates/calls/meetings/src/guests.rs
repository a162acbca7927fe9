//! Ends the accounts of guests. The call and the room do not wait for this: they follow the membership.

use std::time::Duration;

use alphorn_client_calls::rules::ended_at;
use alphorn_engine::{Engine, ReadError};
use alphorn_model::compliance::{Class, Invitees};
use alphorn_model::fact::AccountFact;
use alphorn_model::{Aggregate, Fact, Refusal, TimestampMs};
use alphorn_store::{Membership, Reader};
use alphorn_worker::{NextRound, Worker};
use tokio::sync::watch;

use crate::queries::{Guest, Queries as _};
use crate::service::is_current;

/// The most guests of all meetings at one time.
pub(crate) const GUESTS_MAX: usize = 5_000;

/// The longest times for which an account exists, waits for a host, and has not knocked yet.
pub(crate) const LIFETIME_MS: TimestampMs = 12 * 3_600_000;
const WAITING_MS_MAX: TimestampMs = 2 * 3_600_000;
const KNOCKING_MS_MAX: TimestampMs = 60_000;

const INTERVAL: Duration = Duration::from_secs(2);

/// Returns whether administrators allow guests.
pub(crate) fn are_allowed(reader: &Reader<'_>) -> Result<bool, ReadError> {
    Ok(reader.settings()?.get("meeting_guests").is_none_or(|allowed| allowed != false))
}

pub(crate) fn class_admits_guests(class: &Class) -> bool {
    class.invitees != Invitees::Local && !class.forbids_calls
}

/// Returns whether administrators and the class of a room allow guests.
pub(crate) fn are_welcome(reader: &Reader<'_>, room: i64) -> Result<bool, ReadError> {
    Ok(are_allowed(reader)?
        && reader.room_class(room)?.is_none_or(|stored| class_admits_guests(&stored.class)))
}

/// Deactivates accounts until the future is dropped. `arrivals` changes with each new guest.
pub(crate) async fn end_accounts(engine: Engine, arrivals: watch::Receiver<()>) {
    let round = || async {
        Ok(if end_due_accounts(&engine).await? == 0 {
            NextRound::OnTrigger
        } else {
            NextRound::After(INTERVAL)
        })
    };
    Worker::new("accounts of guests").on_change(&arrivals).gather(INTERVAL).run(round).await;
}

/// Returns the number of guests before.
async fn end_due_accounts(engine: &Engine) -> Result<usize, Refusal> {
    let now = engine.now_ms();
    let read = engine.read(move |reader| {
        let (guests, mut due) = (reader.guests(2 * GUESTS_MAX)?, Vec::new());
        for of_room in guests.chunk_by(|one, other| one.room == other.room) {
            due.extend(due_guests(reader, of_room, now)?.into_iter().map(|guest| guest.user.clone()));
        }
        Ok((guests.len(), due))
    });
    let (count, due) = read.await?;
    for user in due {
        engine
            .append_facts(
                Aggregate::User(user),
                vec![Fact::Account(AccountFact::Deactivated { erase: false })],
            )
            .await?;
    }
    Ok(count)
}

/// Returns those guests of one room whose accounts have to end.
fn due_guests<'a>(
    reader: &Reader<'_>,
    guests: &'a [Guest],
    now: TimestampMs,
) -> Result<Vec<&'a Guest>, ReadError> {
    let id = guests.first().map_or("", |guest| &guest.room);
    let meeting = reader.meeting_of_room(id)?.filter(|meeting| is_current(meeting, now));
    let Some((meeting, room)) = meeting.zip(reader.room(id)?) else { return Ok(guests.iter().collect()) };
    let are_welcome = are_welcome(reader, room.nid)?;
    let ended_at = ended_at(reader, room.nid)?;
    let mut due = Vec::new();
    for guest in guests {
        let age = now.saturating_sub(guest.created_at);
        let is_over = match reader.member(room.nid, &guest.user)?.map(|member| member.membership) {
            None => age > KNOCKING_MS_MAX,
            Some(Membership::Leave | Membership::Ban) => true,
            Some(Membership::Knock) if age > WAITING_MS_MAX || guest.created_at < meeting.link_since => true,
            Some(_) => reader.devices(&guest.user)?.is_empty(),
        };
        if is_over || !are_welcome || now >= guest.until || ended_at.is_some_and(|at| at > guest.created_at) {
            due.push(guest);
        }
    }
    Ok(due)
}
