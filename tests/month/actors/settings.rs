//! People change a setting each day, which leaves work for compaction.

use alphorn_tests::segment;
use rand::RngExt as _;
use rand::rngs::StdRng;
use serde_json::json;

use crate::calendar::LAST_DAY;
use crate::history::Span;
use crate::hospital::{Name, user_id};
use crate::month::Month;

pub(crate) const VALUE_PREFIX: &str = "Status ";

/// Ben comes under a legal hold.
const PEOPLE: [Name; 2] = ["cleo", "ben"];

pub(crate) struct Setting {
    pub(crate) person: Name,
    pub(crate) value: String,
    pub(crate) saved: Span,
}

pub(crate) fn path(person: Name) -> String {
    format!("/_matrix/client/v3/user/{}/account_data/org.example.status", segment(&user_id(person)))
}

pub(crate) fn plan(month: &mut Month, random: &mut StdRng) {
    for day in 1..=LAST_DAY {
        let time = month.hospital.calendar.at(day, random.random_range(0..=22), 0);
        // The first value of a day is superseded long before it is a day old.
        month.at(time, async |month| {
            for person in [PEOPLE, PEOPLE].concat() {
                save(month, person).await;
            }
        });
    }
}

async fn save(month: &mut Month, person: Name) {
    let value = format!("{VALUE_PREFIX}{:04} of {person}", month.history.all::<Setting>().len() + 1);
    let user = month.hospital.user(person);

    let (response, saved) = month.hospital.timed(user.put(&path(person), json!({ "text": value }))).await;
    response.expect_ok();
    month.history.add(Setting { person, value, saved });
}
