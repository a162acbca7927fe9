//! The receptionist asks whoever looks after the building, shortly before a handover. Some successors take over, and some do not.

use alphorn_tests::alerts::ALERTS;
use alphorn_tests::segment;
use rand::RngExt as _;
use rand::rngs::StdRng;
use serde_json::json;

use super::devices::{BUILDING, HANDOVER_HOUR, LAST_STORY_DAY, Reaction, Swap, caretaker, duty_day};
use crate::history::Span;
use crate::hospital::{RECEPTIONIST, items, text, user_id};
use crate::month::Month;

pub(crate) struct Question {
    pub(crate) room: String,
    pub(crate) event: String,
    pub(crate) at: Span,
}

pub(crate) struct Done {
    pub(crate) event: String,
}

/// The successor has pressed "Take over".
pub(crate) struct Takeover {
    pub(crate) day: u64,
    pub(crate) at: Span,
}

fn path(rest: &str) -> String {
    format!("{ALERTS}/rotas/{BUILDING}/{rest}")
}

pub(crate) fn plan(month: &mut Month, random: &mut StdRng) {
    let calendar = month.hospital.calendar.clone();

    for day in (2..=LAST_STORY_DAY).step_by(2) {
        if day % 3 == 1 {
            month.at(calendar.at(day - 2, 12, 0), async move |month| swap(month, day).await);
        }
        month.at(calendar.at(day, HANDOVER_HOUR - 1, random.random_range(0..=45)), ask);
        if day % 4 == 0 {
            month.at(calendar.at(day, HANDOVER_HOUR, 3), take_over);
        }
        month.at(calendar.at(day, HANDOVER_HOUR + 1, 0), finish);
    }
}

async fn swap(month: &mut Month, day: u64) {
    let Month { hospital, history, .. } = &*month;
    let (from, person) = (caretaker(history, day), caretaker(history, day + 1));
    let [start, end] =
        [day, day + 1].map(|day| hospital.calendar.local(hospital.calendar.at(day, HANDOVER_HOUR, 0)));

    let request = json!({ "to": user_id(person), "give": { "start": start, "end": end } });
    hospital.user(from).put(&path(&format!("swaps/day-{day}")), request).await.expect_ok();
    hospital.user(person).post(&path(&format!("swaps/day-{day}/accept")), json!({})).await.expect_ok();
    month.history.add(Swap { day, person });
}

async fn ask(month: &mut Month) {
    let asker = month.hospital.user(RECEPTIONIST);
    let room = text(&asker.post(&path("chats"), json!({})).await.expect_ok()["room_id"]);

    let (event, at) = month.hospital.timed(asker.send_text(&room, "Is the lift working?")).await;
    month.history.add(Question { room, event, at });
}

async fn take_over(month: &mut Month) {
    let day = duty_day(&month.hospital.calendar, month.hospital.now());
    let person = caretaker(&month.history, day);
    let user = month.hospital.user(person);
    let list = user.get(&format!("{ALERTS}/duties")).await.expect_ok();
    let duty = items(&list["duties"]).iter().find(|duty| duty["id"] == BUILDING).unwrap();

    let (response, at) = month.hospital.timed(user.post(&path("handover"), json!({}))).await;
    response.expect_ok();
    for alert in items(&duty["alerts"]) {
        month.history.add(Reaction { alert: text(&alert["id"]), person, accepts: true, at });
    }
    month.history.add(Takeover { day, at });
}

async fn finish(month: &mut Month) {
    let person = caretaker(&month.history, duty_day(&month.hospital.calendar, month.hospital.now()));
    let Question { room, event, .. } = month.history.all::<Question>().last().unwrap();

    let done = path(&format!("chats/{}/done", segment(room)));
    month.hospital.user(person).post(&done, json!({ "event_id": event })).await.expect_ok();
    month.history.add(Done { event: event.clone() });
}
