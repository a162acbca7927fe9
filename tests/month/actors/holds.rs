//! Records managers place legal holds that overlap, and release them.

use rand::RngExt as _;
use rand::rngs::StdRng;
use serde_json::json;

use super::messages::room;
use crate::calendar::{FIRST_STEADY_DAY, NEVER, Time};
use crate::history::Span;
use crate::hospital::{COMPLIANCE_API, Name, RECORDS_MANAGERS, text, user_id};
use crate::month::Month;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Subject {
    Room(&'static str),
    Person(Name),
}

pub(crate) struct Hold {
    pub(crate) id: &'static str,
    pub(crate) subject: Subject,
    /// It covers what was sent in this period.
    pub(crate) period: Span,
    pub(crate) placed: Span,
}

pub(crate) struct Release {
    pub(crate) id: &'static str,
    pub(crate) at: Span,
}

const ALWAYS: Span = Span { earliest: 0, latest: NEVER };

pub(crate) fn plan(month: &mut Month, random: &mut StdRng) {
    let calendar = month.hospital.calendar.clone();
    let days_5_to_9 = Span { earliest: calendar.at(5, 0, 0), latest: calendar.at(10, 0, 0) };

    // Ben is in the ward's room too, so part of that room stays held after the first release.
    for (id, subject, period, first_day, last_day) in [
        ("ward", Subject::Room("ward"), ALWAYS, 4, 12),
        ("ben", Subject::Person("ben"), days_5_to_9, 8, FIRST_STEADY_DAY - 1),
        ("theatre", Subject::Room("theatre"), ALWAYS, 2, 7),
        ("patients", Subject::Room("patients"), days_5_to_9, 3, 15),
    ] {
        let mut on = |day| calendar.at(day, random.random_range(8..=17), random.random_range(0..60));
        month.at(on(first_day), async move |month| place(month, id, subject, period).await);
        month.at(on(last_day), async move |month| release(month, id).await);
    }
}

async fn place(month: &mut Month, id: &'static str, subject: Subject, period: Span) {
    let limit = |time: Time| Some(time).filter(|time| (1..NEVER).contains(time));
    let mut body = json!({ "name": id, "from_ms": limit(period.earliest), "until_ms": limit(period.latest) });
    match subject {
        Subject::Room(name) => body["rooms"] = json!([room(&month.history, name).id]),
        Subject::Person(name) => body["people"] = json!([user_id(name)]),
    }

    let manager = month.hospital.user(RECORDS_MANAGERS[0]);
    let (response, placed) =
        month.hospital.timed(manager.put(&format!("{COMPLIANCE_API}/holds/{id}"), body)).await;
    response.expect_ok();
    month.history.add(Hold { id, subject, period, placed });
}

async fn release(month: &mut Month, id: &'static str) {
    let [first, second] = RECORDS_MANAGERS.map(|name| month.hospital.user(name));
    let change = json!({ "release_hold": { "hold_id": id } });
    let proposal = first.post(&format!("{COMPLIANCE_API}/changes"), change).await.expect_ok();

    let confirmation = format!("{COMPLIANCE_API}/proposals/{}/confirm", text(&proposal["proposal_id"]));
    let (response, at) = month.hospital.timed(second.post(&confirmation, json!({}))).await;
    response.expect_ok();
    month.history.add(Release { id, at });
}
