//! Rosters as tables and calendars.

use alphorn_model::rota::Roster;
use alphorn_rosters::{Choices, Colleague, Context, People, Plan, RosterFile, SHIFT_MS_MAX, read};
use jiff::{civil::date, tz::TimeZone};

use super::Target;

pub(super) const TARGET: Target = Target {
    name: "roster",
    about: "rosters in CSV and iCalendar",
    run,
    tokens: &[
        ";",
        "\n",
        "\"",
        "Anna",
        "ü",
        "7-15",
        "31.12.9999",
        "1/2/27",
        "24:00",
        "Mai",
        "=",
        ";COUNT=9",
        ";INTERVAL=0",
        "\nDURATION:P99999W",
    ],
};

fn run(input: &[u8]) -> String {
    let people = People::new(vec![Colleague {
        user_id: "@anna:x".to_owned(),
        name: "Anna Meier".to_owned(),
        ..Colleague::default()
    }]);
    let context = Context {
        zone: TimeZone::get("Europe/Zurich").unwrap_or(TimeZone::UTC),
        today: date(2027, 1, 1),
        roster: Roster::default(),
        choices: Choices { is_unattended: input.len().is_multiple_of(2), ..Choices::default() },
        people,
    };
    let files = [RosterFile { name: String::new(), text: String::from_utf8_lossy(input).into_owned() }];
    match read(&context, &files).and_then(|reading| Plan::new(&context, &reading)) {
        Ok(plan) => {
            assert!(
                plan.shifts
                    .values()
                    .flatten()
                    .all(|(start, end)| (1..=SHIFT_MS_MAX).contains(&(end - start)))
            );
            format!("{:?}", [plan.shifts.len(), plan.codes.len(), plan.names.len()].map(|count| count.min(3)))
        }
        Err(refusal) => format!("{:.8}", refusal.message),
    }
}
