//! The chief holds a weekly round, and a consultation each week with one guest whom she admits and one whom she forgets.

use alphorn_tests::User;
use alphorn_tests::user::{new_transaction_id, room_path};
use rand::RngExt as _;
use rand::rngs::StdRng;
use serde_json::json;

use crate::calendar::{DAY, HOUR, LAST_DAY, MINUTE, ZONE};
use crate::history::Span;
use crate::hospital::{CHIEF, text};
use crate::month::Month;

pub(crate) const API: &str = "/_alphorn/v1/meetings";

pub(crate) const MINUTES: u64 = 45;

pub(crate) struct Meeting {
    pub(crate) title: String,
    /// The secret part of its link.
    pub(crate) code: String,
    /// The days on which it takes place.
    pub(crate) days: Vec<u64>,
    pub(crate) hour: i8,
    pub(crate) created: Span,
    id: String,
    room_id: String,
}

pub(crate) struct Guest {
    pub(crate) user: User,
    pub(crate) arrived: Span,
    pub(crate) is_admitted: bool,
}

pub(crate) fn plan(month: &mut Month, random: &mut StdRng) {
    let weekly = Vec::from_iter((random.random_range(1..=4)..LAST_DAY - 3).step_by(7));
    let hour = random.random_range(8..=16);
    month.at_first(async move |month| {
        let round = create(month, "Round".to_owned(), weekly, hour).await;
        let undated = create(month, "Meeting without a date".to_owned(), Vec::new(), 0).await;
        month.history.add(round);
        month.history.add(undated);
    });

    for day in (random.random_range(1..=3)..=LAST_DAY).step_by(7) {
        let hour = random.random_range(8..=10);
        let start = month.hospital.calendar.at(day, hour, 0);
        month.at(start - HOUR, async move |month| {
            let meeting = create(month, format!("Consultation on day {day}"), vec![day], hour).await;
            // After an outage, it may be over.
            if month.hospital.now() < start + DAY - MINUTE {
                visit(month, &meeting, true).await;
                visit(month, &meeting, false).await;
            }
            month.history.add(meeting);
        });
    }
}

async fn create(month: &Month, title: String, days: Vec<u64>, hour: i8) -> Meeting {
    let hospital = &month.hospital;
    let mut body = json!({ "transaction_id": new_transaction_id(), "title": title });
    if let Some(first) = days.first() {
        let start = hospital.calendar.local(hospital.calendar.at(*first, hour, 0));
        body["schedule"] = json!({ "start": start, "zone": ZONE, "minutes": MINUTES, "recurrence": "once" });
    }
    if let [_, .., last] = days[..] {
        body["schedule"]["recurrence"] = "weekly".into();
        body["schedule"]["until"] = hospital.calendar.date(last).to_string().into();
    }

    let (response, created) = hospital.timed(hospital.user(CHIEF).post(API, body)).await;
    let summary = &response.expect_ok()["meeting"];
    let code = text(&summary["link"]).split_once("/#/meet/").unwrap().1.to_owned();
    Meeting { title, code, days, hour, created, id: text(&summary["id"]), room_id: text(&summary["room_id"]) }
}

async fn visit(month: &mut Month, meeting: &Meeting, is_admitted: bool) {
    let hospital = &month.hospital;
    let secret = format!("{:032}", month.history.all::<Guest>().len());
    let knock = json!({ "code": meeting.code, "name": "Visitor", "transaction_id": secret });
    let (response, arrived) =
        hospital.timed(hospital.server.post(&format!("{API}/links/guests"), knock)).await;
    let user = User::from_login(hospital.server.client(), &response.expect_ok()).unwrap();

    if is_admitted {
        let admission = json!({ "users": [user.user_id] });
        hospital.user(CHIEF).post(&format!("{API}/{}/admit", meeting.id), admission).await.expect_ok();
        user.post(&room_path(&meeting.room_id, "join"), json!({})).await.expect_ok();
    }
    month.history.add(Guest { user, arrived, is_admitted });
}
