//! Devices fail, flap and recover. The nurses look after the building in turn, and accept, decline or sleep.
//!
//! It all ends before the steady weeks, because the signals of a source fill up for longer than the month lasts.

use alphorn_tests::alerts::ALERTS;
use http::Method;
use rand::RngExt as _;
use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use serde_json::{Value, json};

use super::rotas::FIRST_DAY;
use crate::calendar::{Calendar, FIRST_STEADY_DAY, HOUR, MINUTE, SECOND, Time, ZONE};
use crate::history::{History, Span};
use crate::hospital::{CHIEF, DUTY_OFFICER, NURSES, Name, items, text, user_id};
use crate::month::Month;

pub(crate) const BUILDING: &str = "building";
pub(crate) const HANDOVER_HOUR: i8 = 8;
pub(crate) const LAST_STORY_DAY: u64 = 13;

/// The day on which the rota is deleted.
pub(crate) const LAST_DUTY_DAY: u64 = FIRST_STEADY_DAY - 2;

/// More than a source can report in five minutes.
const SWITCHES: usize = 210;

/// One thing that can be wrong with a device.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Fault {
    pub(crate) source: &'static str,
    pub(crate) device: String,
    pub(crate) symptom: &'static str,
    /// How a fridge words the recovery.
    recovery: &'static str,
    pub(crate) is_grave: bool,
}

/// A device has reported a change. A refused report of a minor fault is left out.
pub(crate) struct Change {
    pub(crate) fault: Fault,
    pub(crate) is_broken: bool,
    pub(crate) at: Span,
}

/// The source of the switches has exceeded its limit.
pub(crate) struct Flood(pub(crate) Span);

pub(crate) struct Reaction {
    pub(crate) alert: String,
    pub(crate) person: Name,
    pub(crate) accepts: bool,
    pub(crate) at: Span,
}

/// A colleague has taken the duty that begins on a day.
pub(crate) struct Swap {
    pub(crate) day: u64,
    pub(crate) person: Name,
}

struct Token(&'static str, String);

/// Returns who looks after the building from the morning of a day on.
pub(crate) fn caretaker(history: &History, day: u64) -> Name {
    let swap = history.all::<Swap>().iter().find(|swap| swap.day == day);
    swap.map_or_else(|| NURSES[usize::try_from(day - FIRST_DAY).unwrap() % NURSES.len()], |swap| swap.person)
}

/// Returns the day on which the duty at a time has begun.
pub(crate) fn duty_day(calendar: &Calendar, time: Time) -> u64 {
    let day = calendar.day_of(time);
    day - u64::from(time < calendar.at(day, HANDOVER_HOUR, 0))
}

type Story = fn(&mut Month, Time, u64);

pub(crate) fn plan(month: &mut Month, random: &mut StdRng) {
    month.at_first(set_up);

    let calendar = month.hospital.calendar.clone();
    let mut stories: [Story; 4] = [flap, decline, sleep, storm];
    // A fridge has to report a recovery once, before the next one is expected.
    stories[1..].shuffle(random);
    for (day, story) in (2..=LAST_STORY_DAY).zip(stories.into_iter().cycle()) {
        story(month, calendar.at(day, random.random_range(9..=20), random.random_range(25..=40)), day);
    }

    month.at(calendar.at(LAST_DUTY_DAY, 22, 0), async |month| {
        for path in ["sources/fridges", "sources/network", "templates/building", "rotas/building"] {
            month.hospital.user(DUTY_OFFICER).delete(&format!("{ALERTS}/{path}")).await.expect_ok();
        }
    });
}

fn fridge(day: u64, symptom: &'static str, recovery: &'static str) -> Fault {
    Fault { source: "fridges", device: format!("Fridge {day}"), symptom, recovery, is_grave: false }
}

fn host(device: String, symptom: &'static str, is_grave: bool) -> Fault {
    Fault { source: "network", device, symptom, recovery: "", is_grave }
}

fn flap(month: &mut Month, start: Time, day: u64) {
    for round in 0..4 {
        breaks(month, fridge(day, "Door open", "Door closed"), start + round * 4 * MINUTE, 2 * MINUTE);
    }
}

/// The fault outlasts two alerts and a handover.
fn decline(month: &mut Month, start: Time, day: u64) {
    let fault = host(format!("ups-{day}"), "On battery", false);
    breaks(month, fault.clone(), start, 26 * HOUR);

    let device = fault.device.clone();
    month.at(start + 2 * MINUTE, async move |month| {
        let person = caretaker(&month.history, duty_day(&month.hospital.calendar, month.hospital.now()));
        react(month, &device, person, false).await;
    });
    month.at(start + 4 * MINUTE, async move |month| react(month, &fault.device, CHIEF, true).await);
}

/// One of two faults of a fridge ends, and nobody answers.
fn sleep(month: &mut Month, start: Time, day: u64) {
    breaks(month, fridge(day, "Temperature too high", "Temperature normal"), start, 14 * HOUR);
    breaks(month, fridge(day, "Door open", "Door closed"), start + MINUTE, 10 * MINUTE);
}

fn storm(month: &mut Month, start: Time, day: u64) {
    for (time, is_broken) in [(start, true), (start + 20 * MINUTE, false)] {
        month.at(time, async move |month| {
            for number in 0..SWITCHES {
                report(month, host(format!("switch-{day}-{number}"), "Unavailable", false), is_broken).await;
            }
        });
    }
    breaks(month, host(format!("tank-{day}"), "Oxygen pressure low", true), start + SECOND, 2 * HOUR);
}

fn breaks(month: &mut Month, fault: Fault, start: Time, duration: u64) {
    let repaired = fault.clone();
    month.at(start, async move |month| report(month, fault, true).await);
    month.at(start + duration, async move |month| report(month, repaired, false).await);
}

async fn set_up(month: &mut Month) {
    let officer = month.hospital.user(DUTY_OFFICER);
    let handover = format!("{HANDOVER_HOUR:02}:00");
    let layer = json!({
        "name": "Always", "people": NURSES.map(user_id), "first_day": month.hospital.calendar.date(FIRST_DAY).to_string(),
        "weekdays": [1, 2, 3, 4, 5, 6, 7], "from": handover, "to": handover, "shifts_per_turn": 1,
    });
    let rota =
        json!({ "name": BUILDING, "zone": ZONE, "layers": [layer], "fallback": user_id(CHIEF), "chats": {} });
    officer.put(&format!("{ALERTS}/rotas/{BUILDING}"), rota).await.expect_ok();

    let targets =
        [json!({ "kind": "on_call", "id": BUILDING }), json!({ "kind": "person", "id": user_id(CHIEF) })];
    let template = json!({
        "severity": "urgent", "title": "{what}", "answers": ["I am coming", "I cannot come"], "lifetime_seconds": 12 * HOUR / SECOND,
        "steps": targets.map(|target| json!({ "audience": [target], "wait_seconds": 900 })),
    });
    officer.put(&format!("{ALERTS}/templates/building"), template).await.expect_ok();

    for (id, format) in [("fridges", "slack"), ("network", "zabbix")] {
        let source =
            json!({ "name": id, "template": "building", "format": format, "repeat_seconds": 86_400 });
        let saved = month
            .hospital
            .user(DUTY_OFFICER)
            .put(&format!("{ALERTS}/sources/{id}"), source)
            .await
            .expect_ok();
        month.history.add(Token(id, text(&saved["token"])));
    }
}

fn notification(Fault { source, device, symptom, recovery, is_grave }: &Fault, is_broken: bool) -> Value {
    match (*source, is_broken) {
        ("fridges", true) => json!({ "text": format!("Alarm: {device}\n{symptom}") }),
        ("fridges", false) => json!({ "text": format!("OK: {device}\n{recovery}") }),
        _ => json!({
            "event_id": device, "event_value": u8::from(is_broken).to_string(), "host_name": device, "event_name": symptom,
            "event_severity": if *is_grave { "Disaster" } else { "Warning" },
        }),
    }
}

async fn report(month: &mut Month, fault: Fault, is_broken: bool) {
    let Token(source, token) =
        month.history.all::<Token>().iter().find(|token| token.0 == fault.source).unwrap();
    let path = format!("{ALERTS}/sources/{source}/signals");
    let client = month.hospital.server.client();

    let request = client.send(
        Method::POST,
        &path,
        Some(token),
        &[],
        notification(&fault, is_broken).to_string().into(),
    );
    let (response, at) = month.hospital.timed(request).await;
    if response.unwrap().status == 200 || fault.is_grave {
        month.history.add(Change { fault, is_broken, at });
    } else {
        month.history.add(Flood(at));
    }
}

/// Answers the open alert about a device, if the person has one.
async fn react(month: &mut Month, device: &str, person: Name, accepts: bool) {
    let user = month.hospital.user(person);
    let inbox = user.get(&format!("{ALERTS}/inbox")).await.expect_ok();
    let mut alerts = items(&inbox["entries"]).iter().map(|entry| &entry["alert"]);
    let Some(alert) =
        alerts.find(|alert| alert["closure"].is_null() && text(&alert["title"]).contains(device))
    else {
        return;
    };

    let alert = text(&alert["id"]);
    let path = format!("{ALERTS}/{alert}/answer");
    let (response, at) =
        month.hospital.timed(user.put(&path, json!({ "choice": if accepts { 1 } else { 2 } }))).await;
    response.expect_ok();
    month.history.add(Reaction { alert, person, accepts, at });
}
