//! When each message and file has to disappear, and when it has to be destroyed.
//!
//! A message expires by the lifetime of its class, its room or the server, and disappears then. It is destroyed a little
//! later, unless a hold covers it: each hold that is in force at that time puts the destruction off until its release.

pub(super) mod destruction;
pub(super) mod holds;
pub(super) mod lifetimes;

use crate::actors::holds::{Hold, Release, Subject};
use crate::actors::messages::{Classification, DefaultLifetime, Message, Shortening, room};
use crate::actors::restarts::{Outage, after_running};
use crate::calendar::{DAY, HOUR, MINUTE};
use crate::history::{History, Span};

/// The server begins within ten minutes, and has four more for the few messages of a small hospital.
const DESTRUCTION_TIME: u64 = 14 * MINUTE;

/// For this long after a room has got a class, its expired messages are only hidden.
const WEEK_TO_GO_BACK: u64 = 7 * DAY;

/// One in this many messages is watched closely. A day has 11, so all kinds get their turn.
const WATCHED_EVERY: usize = 13;

fn watched(history: &History) -> impl Iterator<Item = &Message> {
    history.all::<Message>().iter().step_by(WATCHED_EVERY)
}

fn class<'a>(history: &'a History, message: &Message) -> Option<&'a Classification> {
    history.all::<Classification>().iter().find(|class| class.room == message.room)
}

fn expiry(history: &History, message: &Message) -> Span {
    if let Some(class) = class(history, message) {
        return message.sent.plus(class.lifetime);
    }

    let DefaultLifetime(default) = history.all::<DefaultLifetime>()[0];
    let first = message.sent.plus(room(history, message.room).plan.own_lifetime.unwrap_or(default));
    let shortenings = history.all::<Shortening>().iter().filter(|change| change.room == message.room);
    shortenings.fold(first, |expiry, change| expiry.min(message.sent.plus(change.lifetime).max(change.at)))
}

/// Returns when something is destroyed that may be from a time on.
fn soon_after(history: &History, start: Span) -> Span {
    Span { latest: after_running(history, start.latest, DESTRUCTION_TIME), ..start }
}

/// Returns when a message is destroyed if no hold covers it.
fn unheld_destruction(history: &History, message: &Message) -> Span {
    let safeguard = class(history, message).map_or(Span::exactly(0), |class| class.at.plus(WEEK_TO_GO_BACK));
    let expiry = expiry(history, message).max(safeguard);

    // A server cannot tell a long outage from a clock that is wrong. For a day, it leaves the outage out of the age of
    // messages (docs/decisions/0015-expired-content-is-removed-from-records.md).
    let mut trusted = expiry;
    for Outage { start, end } in
        history.all::<Outage>().iter().filter(|outage| outage.end - outage.start > HOUR)
    {
        if (start - DESTRUCTION_TIME..end + DAY).contains(&expiry.latest) {
            trusted.latest = (expiry.latest + (end - start)).min(end + DAY);
        }
    }
    soon_after(history, trusted)
}

/// Deleting a message by hand destroys its file, unless the room has a class.
fn unheld_file_destruction(history: &History, message: &Message) -> Span {
    match message.deleted {
        Some(deleted) if class(history, message).is_none() => soon_after(history, deleted),
        _ => unheld_destruction(history, message),
    }
}

fn covers(history: &History, hold: &Hold, message: &Message) -> bool {
    let is_in_room = match hold.subject {
        Subject::Room(name) => name == message.room,
        Subject::Person(name) => room(history, message.room).plan.members.contains(&name),
    };
    is_in_room && hold.period.contains(message.sent.latest)
}

pub(super) fn release(history: &History, hold: &Hold) -> Span {
    history
        .all::<Release>()
        .iter()
        .find(|release| release.id == hold.id)
        .map_or(Span::NEVER, |release| release.at)
}

/// Puts a removal off for a hold. If the hold was placed while the removal was due, either of them can have been first.
pub(super) fn put_off(due: Span, hold: &Hold, after_release: Span) -> Span {
    if hold.placed.latest < due.earliest {
        due.max(after_release)
    } else if hold.placed.earliest <= due.latest {
        Span { latest: due.latest.max(after_release.latest), ..due }
    } else {
        due
    }
}

fn under_holds(history: &History, message: &Message, unheld: Span) -> Span {
    let holds = history.all::<Hold>().iter().filter(|hold| covers(history, hold, message));
    holds.fold(unheld, |due, hold| put_off(due, hold, soon_after(history, release(history, hold))))
}

pub(super) fn destruction(history: &History, message: &Message) -> Span {
    under_holds(history, message, unheld_destruction(history, message))
}

pub(super) fn file_destruction(history: &History, message: &Message) -> Span {
    under_holds(history, message, unheld_file_destruction(history, message))
}
