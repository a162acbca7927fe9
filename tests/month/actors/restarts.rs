//! The server is stopped and killed, for seconds and for hours, just after a message and while an alert escalates.

use std::time::Duration;

use rand::RngExt as _;
use rand::rngs::StdRng;

use super::alerts::{self, Plan, escalating_plan};
use super::messages::{self, Kind, ROOMS};
use crate::calendar::{DAY_OF_CHANGE, FIRST_STEADY_DAY, HOUR, LAST_DAY, MINUTE, Time};
use crate::disk::{Matches, bytes_below};
use crate::history::History;
use crate::month::Month;

/// The server was down.
pub(crate) struct Outage {
    pub(crate) start: Time,
    pub(crate) end: Time,
}

/// The messages whose text was in any file of the data directory, after the server had stopped cleanly.
pub(crate) struct Remains {
    pub(crate) stopped_at: Time,
    pub(crate) texts: Matches,
}

#[derive(Clone, Copy)]
enum Stop {
    Clean,
    Kill,
}

/// Returns the time at which the server has run for a duration without a break, from a start on.
pub(crate) fn after_running(history: &History, start: Time, duration: u64) -> Time {
    let outages = history.all::<Outage>().iter();
    outages.fold(start + duration, |end, outage| match outage.start <= end && start < outage.end {
        true => outage.end + duration,
        false => end,
    })
}

pub(crate) fn plan(month: &mut Month, random: &mut StdRng) {
    let calendar = month.hospital.calendar.clone();
    let mut on = |days| calendar.at(random.random_range(days), random.random_range(0..=20), 40);

    // The third outage lasts beyond all steps of its alert, and the fourth beyond its lifetime.
    let outages = [
        (on(1..3), Stop::Kill, 0),
        (on(3..5), Stop::Clean, 0),
        (on(5..7), Stop::Kill, 45 * MINUTE),
        (on(8..11), Stop::Clean, 9 * HOUR),
        (calendar.at(DAY_OF_CHANGE, 1, 45), Stop::Kill, 25 * MINUTE),
        (on(DAY_OF_CHANGE + 1..FIRST_STEADY_DAY), Stop::Clean, 3 * MINUTE),
    ];

    for (time, stop, duration) in outages {
        let plan = Plan { lifetime: 2 * HOUR, ..escalating_plan(random) };
        month.at(time, async |month| alerts::raise(month, (plan, Vec::new())).await);
        month.at(time + 3 * MINUTE, async move |month| restart(month, stop, duration).await);
    }

    month.at(calendar.at(LAST_DAY, 23, 40), async |month| restart(month, Stop::Clean, 0).await);
}

async fn restart(month: &mut Month, stop: Stop, duration: u64) {
    let room = ROOMS[1];
    messages::send(month, room.name, room.members[0], Kind::File).await;

    let start = month.hospital.now();
    match stop {
        Stop::Kill => month.hospital.server.kill(),
        Stop::Clean => stop_and_search(month).await,
    }

    let server = &mut month.hospital.server;
    server.advance(Duration::from_millis(duration)).await;
    server.start_again().await;
    month.history.add(Outage { start, end: server.now_ms() });
}

/// While the server runs, SQLite's write-ahead log still has pages from before a deletion.
async fn stop_and_search(month: &mut Month) {
    let stopped_at = month.hospital.now();
    month.hospital.server.stop().await;

    let bytes = bytes_below(&month.hospital.server.data_dir());
    month.history.add(Remains { stopped_at, texts: Matches::of(&bytes, messages::TEXT_PREFIX) });
}
