//! Meetings keep their local time, and their links and guests end on time.

use futures_util::future::LocalBoxFuture;
use serde_json::json;

use crate::actors::meetings::{API, Guest, MINUTES, Meeting};
use crate::actors::restarts::after_running;
use crate::calendar::{Calendar, DAY, HOUR, MINUTE, Time};
use crate::history::{History, Span};
use crate::hospital::Hospital;
use crate::observer::{AT_ONCE, Clause, Observer, Promise, around};

const PAGE: &str = "calls/plan-a-meeting.md";

const DATES: Clause = Clause { page: PAGE, says: "A weekly meeting repeats at its local time." };
const LINK_WORKS: Clause = Clause {
    page: PAGE,
    says: "A link works until 24 hours after the last date, or for 30 days without a date.",
};
const LINK_EXPIRES: Clause = Clause { page: PAGE, says: "Then the link expires." };
const GUEST_STAYS: Clause =
    Clause { page: "reference/limits.md", says: "A guest can wait for two hours, and stay for 12 hours." };
const GUEST_ENDS: Clause = Clause { page: "reference/limits.md", says: "Then the guest's account ends." };

pub(super) struct Meetings;

fn starts(calendar: &Calendar, meeting: &Meeting) -> Vec<Time> {
    meeting.days.iter().map(|day| calendar.at(*day, meeting.hour, 0)).collect()
}

fn link_expiry(calendar: &Calendar, meeting: &Meeting) -> Span {
    match starts(calendar, meeting).last() {
        Some(start) => Span::exactly(start + MINUTES * MINUTE + DAY),
        None => meeting.created.plus(30 * DAY),
    }
}

fn end_of_visit(history: &History, guest: &Guest) -> Span {
    let end = guest.arrived.plus(if guest.is_admitted { 12 * HOUR } else { 2 * HOUR });
    Span { latest: after_running(history, end.latest, AT_ONCE), ..end }
}

impl Promise for Meetings {
    fn clauses(&self) -> Vec<Clause> {
        vec![DATES, LINK_WORKS, LINK_EXPIRES, GUEST_STAYS, GUEST_ENDS]
    }

    fn stops(&self, hospital: &Hospital, history: &History) -> Vec<Time> {
        let links = history.all::<Meeting>().iter().map(|meeting| link_expiry(&hospital.calendar, meeting));
        let guests = history.all::<Guest>().iter().map(|guest| end_of_visit(history, guest));
        links.chain(guests).flat_map(around).collect()
    }

    fn check<'a>(&'a mut self, observer: &'a mut Observer<'_>) -> LocalBoxFuture<'a, ()> {
        Box::pin(async move {
            let history = observer.history;
            for meeting in history.all::<Meeting>() {
                check_link(observer, meeting).await;
            }

            for guest in history.all::<Guest>() {
                let has_ended = guest.user.get("/_matrix/client/v3/account/whoami").await.status == 401;
                let what = format!("the end of {}", guest.user.user_id);
                observer.expect_change(
                    [GUEST_STAYS, GUEST_ENDS],
                    &what,
                    end_of_visit(history, guest),
                    has_ended,
                );
            }
        })
    }
}

async fn check_link(observer: &mut Observer<'_>, meeting: &Meeting) {
    let hospital = observer.hospital;
    let path = format!("{API}/links/describe");
    let (response, read) = hospital.timed(hospital.server.post(&path, json!({ "code": meeting.code }))).await;
    let info = response.expect_ok();

    let what = format!("the expiry of the link of `{}`", meeting.title);
    let due = link_expiry(&hospital.calendar, meeting);
    observer.expect_change([LINK_WORKS, LINK_EXPIRES], &what, due, info["door"] != "open");

    let next = starts(&hospital.calendar, meeting)
        .into_iter()
        .find(|start| start + MINUTES * MINUTE >= read.earliest);
    if let Some(next) = next.filter(|start| *start > read.latest) {
        let found = info["next"]["start"].as_u64().map(|start| observer.describe(start));
        let due = Some(observer.describe(next));
        observer.expect_equal(DATES, &format!("the next `{}`", meeting.title), found, due);
    }
}
