//! The duty officer publishes two rotas, and lets the chief cover a shift each week.

use alphorn_tests::alerts::ALERTS;
use rand::RngExt as _;
use rand::rngs::StdRng;
use serde_json::{Value, json};

use crate::calendar::{LAST_DAY, Time, ZONE};
use crate::hospital::{CHIEF, DAY_DOCTORS, DUTY_OFFICER, NIGHT_DOCTORS, NURSES, Name, user_id};
use crate::month::Month;

pub(crate) const DOCTORS: &str = "doctors";

/// The day from which turns are counted, a Monday.
pub(crate) const FIRST_DAY: u64 = 1;

const EVERY_DAY: &[i8] = &[1, 2, 3, 4, 5, 6, 7];
const EXCEPT_SUNDAY: &[i8] = &[1, 2, 3, 4, 5, 6];

/// An hour and a minute.
pub(crate) type TimeOfDay = (i8, i8);

pub(crate) struct Rota {
    pub(crate) id: &'static str,
    pub(crate) layers: Vec<Layer>,
    pub(crate) fallback: Name,
}

pub(crate) struct Layer {
    pub(crate) people: &'static [Name],
    pub(crate) weekdays: &'static [i8],
    pub(crate) from: TimeOfDay,
    pub(crate) to: TimeOfDay,
    pub(crate) shifts_per_turn: usize,
}

/// Somebody takes over the duty of the doctors.
pub(crate) struct Override {
    pub(crate) person: Name,
    pub(crate) start: Time,
    pub(crate) end: Time,
}

pub(crate) fn plan(month: &mut Month, random: &mut StdRng) {
    let mut layer = |people, weekdays, from, to| {
        let shifts_per_turn = random.random_range(1..=3);
        Layer { people, weekdays, from, to, shifts_per_turn }
    };
    let days = layer(&DAY_DOCTORS, EVERY_DAY, (7, 0), (19, 0));
    // The fallback has the nights after Sundays.
    let nights = layer(&NIGHT_DOCTORS, EXCEPT_SUNDAY, (19, 0), (7, 0));
    // The nurses hand over in the hour that the change to summer time skips.
    let nursing = Layer { shifts_per_turn: 1, ..layer(&NURSES, EVERY_DAY, (2, 30), (2, 30)) };

    for (id, layers) in [(DOCTORS, vec![days, nights]), ("nursing", vec![nursing])] {
        month.at_first(async move |month| publish(month, Rota { id, layers, fallback: CHIEF }).await);
    }

    let calendar = month.hospital.calendar.clone();
    for day in (random.random_range(2..=5)..LAST_DAY).step_by(7) {
        let start = calendar.at(day, random.random_range(8..=12), 0);
        let end = calendar.at(day, random.random_range(14..=17), 0);
        month.at(calendar.at(day - 1, 12, 0), async move |month| cover(month, CHIEF, start, end).await);
    }
}

async fn publish(month: &mut Month, rota: Rota) {
    let first_day = month.hospital.calendar.date(FIRST_DAY).to_string();
    let clock = |(hour, minute): TimeOfDay| format!("{hour:02}:{minute:02}");
    let layers = rota.layers.iter().map(|layer| {
        json!({
            "name": clock(layer.from), "people": Vec::from_iter(layer.people.iter().copied().map(user_id)),
            "first_day": first_day, "weekdays": layer.weekdays, "from": clock(layer.from), "to": clock(layer.to),
            "shifts_per_turn": layer.shifts_per_turn,
        })
    });
    let body = json!({ "name": rota.id, "zone": ZONE, "layers": Value::from_iter(layers), "fallback": user_id(rota.fallback) });

    month.hospital.user(DUTY_OFFICER).put(&format!("{ALERTS}/rotas/{}", rota.id), body).await.expect_ok();
    month.history.add(rota);
}

async fn cover(month: &mut Month, person: Name, start: Time, end: Time) {
    let hospital = &month.hospital;
    // After an outage, the planner may come too late.
    if hospital.now() >= start {
        return;
    }

    let period = [start, end].map(|time| hospital.calendar.local(time)).join(" ");
    hospital.run(&format!("oncall override {DOCTORS} {person} {period} --from {DUTY_OFFICER}")).await;
    month.history.add(Override { person, start, end });
}
