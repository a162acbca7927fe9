//! The right person is on duty, learns of it, and hands over when the clocks in Zurich say so.

use alphorn_tests::alerts::ALERTS;
use futures_util::future::LocalBoxFuture;
use serde_json::Value;

use crate::actors::restarts::{Outage, after_running};
use crate::actors::rotas::{DOCTORS, FIRST_DAY, Layer, Override, Rota};
use crate::calendar::{Calendar, DAY_OF_CHANGE, LAST_DAY, Time};
use crate::chats::Chats;
use crate::history::{History, Span};
use crate::hospital::{DUTY_OFFICER, Hospital, Name, items, medical_staff, text, user_id};
use crate::observer::{AT_ONCE, Clause, Observer, Occasion, Promise, after, around};

const ON_DUTY: Clause = Clause {
    page: "alerts/create-a-rota.md",
    says: "People take turns at the shifts of each layer, and the fallback is on duty when nobody else is.",
};
const HANDOVER: Clause = Clause {
    page: "reference/rosters.md",
    says: "Handovers follow the local time, and one in the skipped hour takes place with the change.",
};
const ANNOUNCED: Clause =
    Clause { page: "alerts/change-a-shift.md", says: "One chat message announces the start of each duty." };
const ONLY_ON_DUTY: Clause =
    Clause { page: "alerts/change-a-shift.md", says: "That message goes only to the person who is on duty." };

/// The longest turn ends within this many days after the month.
const DAYS_AHEAD: u64 = 3;

#[derive(Clone, Copy)]
struct Shift {
    person: Name,
    start: Time,
    end: Time,
}

fn shift_at(shifts: &[Shift], time: Time) -> Option<Shift> {
    shifts.iter().copied().rfind(|shift| (shift.start..shift.end).contains(&time))
}

fn layer_shifts(calendar: &Calendar, layer: &Layer) -> Vec<Shift> {
    let has_shift =
        |day: &u64| layer.weekdays.contains(&calendar.date(*day).weekday().to_monday_one_offset());
    let days = (FIRST_DAY..=LAST_DAY + DAYS_AHEAD).filter(has_shift);

    let shift = |(number, day): (usize, u64)| Shift {
        person: layer.people[number / layer.shifts_per_turn % layer.people.len()],
        start: calendar.at(day, layer.from.0, layer.from.1),
        end: calendar.at(day + u64::from(layer.to <= layer.from), layer.to.0, layer.to.1),
    };
    days.enumerate().map(shift).collect()
}

/// Returns who is on duty at each time. The hospital's layers do not overlap.
fn shifts(calendar: &Calendar, history: &History, rota: &Rota) -> Vec<Shift> {
    let mut planned = Vec::from_iter(rota.layers.iter().flat_map(|layer| layer_shifts(calendar, layer)));
    let overrides = history.all::<Override>().iter().filter(|_| rota.id == DOCTORS);
    planned.extend(overrides.map(|&Override { person, start, end }| Shift { person, start, end }));

    let mut bounds = Vec::from_iter(planned.iter().flat_map(|shift| [shift.start, shift.end]).chain([0]));
    bounds.sort_unstable();
    bounds.dedup();

    let mut shifts = Vec::<Shift>::new();
    for (&start, &end) in bounds.iter().zip(&bounds[1..]) {
        let person = shift_at(&planned, start).map_or(rota.fallback, |shift| shift.person);
        match shifts.last_mut() {
            Some(last) if last.person == person => last.end = end,
            _ => shifts.push(Shift { person, start, end }),
        }
    }
    shifts
}

pub(super) fn doctor_on_call(calendar: &Calendar, history: &History, time: Time) -> Name {
    let rota = history.all::<Rota>().iter().find(|rota| rota.id == DOCTORS).unwrap();
    shift_at(&shifts(calendar, history, rota), time).unwrap().person
}

#[derive(Default)]
pub(super) struct Rotas {
    chats: Chats,
    /// The handovers on Sundays, which are watched closely.
    watched: Vec<Time>,
}

impl Promise for Rotas {
    fn clauses(&self) -> Vec<Clause> {
        vec![ON_DUTY, HANDOVER, ANNOUNCED, ONLY_ON_DUTY]
    }

    fn stops(&self, _: &Hospital, history: &History) -> Vec<Time> {
        let announced = |handover| Span::exactly(handover).or_later_by(AT_ONCE);
        let overrides = history.all::<Override>().iter().flat_map(|change| [change.start, change.end]);

        let around_handovers = self.watched.iter().flat_map(|handover| around(announced(*handover)));
        around_handovers.chain(overrides.map(|handover| after(announced(handover)))).collect()
    }

    fn check<'a>(&'a mut self, observer: &'a mut Observer<'_>) -> LocalBoxFuture<'a, ()> {
        Box::pin(async move {
            let (hospital, history) = (observer.hospital, observer.history);
            let path = format!("{ALERTS}/rotas");
            let (response, read) = hospital.timed(hospital.user(DUTY_OFFICER).get(&path)).await;
            let list = response.expect_ok();

            let is_on_sunday = |time: &Time| hospital.calendar.day_of(*time) % 7 == DAY_OF_CHANGE % 7;
            self.watched.clear();
            for rota in history.all::<Rota>() {
                let shifts = shifts(&hospital.calendar, history, rota);
                let handovers = shifts.iter().map(|shift| shift.end);
                self.watched.extend(handovers.filter(is_on_sunday));

                let duty = items(&list["rotas"]).iter().find(|duty| duty["id"] == rota.id).unwrap();
                check_duty(observer, duty, &shifts, read);
                self.check_announcements(observer, rota, &shifts).await;
            }
        })
    }
}

fn check_duty(observer: &mut Observer<'_>, duty: &Value, shifts: &[Shift], read: Span) {
    let Some(shift) = shift_at(shifts, read.earliest).filter(|shift| shift.end > read.latest) else { return };
    let rota = text(&duty["id"]);

    let people = Vec::from_iter(items(&duty["people"]).iter().map(|person| text(&person["user_id"])));
    observer.expect_equal(ON_DUTY, &format!("on duty in {rota}"), people, vec![user_id(shift.person)]);

    let until = duty["until"].as_u64().unwrap();
    observer.expect(HANDOVER, until == shift.end, |observer| {
        format!(
            "{rota} hands over on {}, instead of {}",
            observer.describe(until),
            observer.describe(shift.end)
        )
    });
}

impl Rotas {
    async fn check_announcements(&mut self, observer: &mut Observer<'_>, rota: &Rota, shifts: &[Shift]) {
        let (hospital, history) = (observer.hospital, observer.history);
        let headline = format!("You are now on duty: {}", rota.id);
        let current = shift_at(shifts, observer.settled_at).unwrap();

        // A server that was down throughout somebody else's shift has nothing new to announce.
        let is_resumed = history.all::<Outage>().iter().any(|outage| {
            (outage.start..outage.end).contains(&current.start)
                && shift_at(shifts, outage.start).unwrap().person == current.person
        });
        if observer.settled_at > after_running(history, current.start, AT_ONCE) && !is_resumed {
            let messages = self.chats.read(hospital, current.person).await;
            let count =
                messages.iter().filter(|one| one.headline == headline && one.at >= current.start).count();
            observer.expect_equal(ANNOUNCED, &format!("`{headline}` for {}", current.person), count, 1);
        }

        if observer.occasion == Occasion::Stop {
            return;
        }
        for person in medical_staff() {
            for message in
                self.chats.read(hospital, person).await.iter().filter(|one| one.headline == headline)
            {
                // A handover can come between the server's decision and its message.
                let is_on_duty = |time| shift_at(shifts, time).unwrap().person == person;
                observer.expect(
                    ONLY_ON_DUTY,
                    is_on_duty(message.at) || is_on_duty(message.at - AT_ONCE),
                    |observer| format!("{person} got `{headline}` on {}", observer.describe(message.at)),
                );
            }
        }
    }
}
