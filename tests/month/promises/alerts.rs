//! Alerts escalate and end on time, and reach exactly those whom they should.
//!
//! Each wait counts from the time at which the previous step was taken. So the observer takes that time from the board,
//! once [`steps`] has found it right, and calculates everything else: the next step, the recipients and their messages.

mod endings;
mod messages;
mod steps;

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::LocalBoxFuture;
use serde_json::Value;

use super::rotas::doctor_on_call;
use crate::actors::alerts::{Alert, AllClear, Answer, Audience, Deputy};
use crate::actors::restarts::{Outage, after_running};
use crate::calendar::{Calendar, DAY, Time};
use crate::chats::Chats;
use crate::history::{History, Span};
use crate::hospital::{DUTY_OFFICER, Hospital, NURSES, Name, items, text};
use crate::observer::{AT_ONCE, Clause, Observer, Occasion, Promise, around};

/// For this long, the observer watches for anything that follows the end of an alert.
const AFTERMATH: u64 = 2 * DAY;

/// What the server says about an alert.
struct Board {
    steps_at: Vec<Time>,
    reported_at: Option<Time>,
    ending: Option<String>,
}

impl Board {
    fn parse(board: &Value) -> Self {
        let closure = &board["alert"]["closure"];
        Self {
            steps_at: items(&board["steps_at"]).iter().map(|time| time.as_u64().unwrap()).collect(),
            reported_at: board["reported_at"].as_u64(),
            ending: closure.is_object().then(|| text(&closure["ending"])),
        }
    }
}

/// An alert, with all that has happened to it.
#[derive(Clone, Copy)]
struct Course<'a> {
    alert: &'a Alert,
    board: &'a Board,
    history: &'a History,
    calendar: &'a Calendar,
}

impl<'a> Course<'a> {
    fn answers(self) -> impl Iterator<Item = &'a Answer> {
        self.history.all::<Answer>().iter().filter(move |answer| answer.path == self.alert.path)
    }

    fn answered(self, person: Name) -> Span {
        let answer = self.answers().find(|answer| answer.person == person && answer.was_counted);
        answer.map_or(Span::NEVER, |answer| answer.at)
    }

    fn all_clear(self) -> Span {
        let all_clear = self.history.all::<AllClear>().iter().find(|one| one.path == self.alert.path);
        all_clear.map_or(Span::NEVER, |one| one.at)
    }

    fn expiry(self) -> Span {
        self.alert.raised.plus(self.alert.plan.lifetime)
    }

    /// Allows the server the time to act on something, once it runs.
    fn acted_on(self, due: Span) -> Span {
        Span { latest: after_running(self.history, due.latest, AT_ONCE), ..due }
    }

    /// Returns when the wait after each step so far ends.
    fn ends_of_waits(self) -> Vec<Time> {
        self.board.steps_at.iter().zip(&self.alert.plan.steps).map(|(at, step)| at + step.wait).collect()
    }

    /// Returns the recipients after a number of steps.
    fn recipients(self, steps: usize) -> BTreeSet<Name> {
        let mut recipients = BTreeSet::new();
        for (&at, step) in self.board.steps_at.iter().zip(&self.alert.plan.steps).take(steps) {
            let is_missing = |person| recipients.contains(person) && self.answered(person).latest > at;
            let deputies = self.history.all::<Deputy>().iter().filter(|deputy| is_missing(deputy.of));

            let added = match step.audience {
                Audience::DoctorOnCall => vec![doctor_on_call(self.calendar, self.history, at)],
                Audience::Deputies => deputies.map(|deputy| deputy.person).collect(),
                Audience::Ward => NURSES.to_vec(),
            };
            recipients.extend(added);
        }
        recipients
    }

    /// Returns when enough of the recipients of a number of steps had answered.
    fn satisfied(self, steps: usize) -> Span {
        let mut answers =
            Vec::from_iter(self.recipients(steps).into_iter().map(|person| self.answered(person)));
        answers.sort_by_key(|answer| answer.latest);

        let needed = self.alert.plan.needed.unwrap_or(answers.len());
        answers.get(needed - 1).copied().unwrap_or(Span::NEVER)
    }

    /// Returns the times at which the server may have to do something by itself.
    fn timers(self) -> Vec<Span> {
        self.ends_of_waits().into_iter().map(Span::exactly).chain([self.expiry()]).collect()
    }
}

#[derive(Default)]
pub(super) struct Alerts {
    /// The last board of each alert, by its path.
    boards: BTreeMap<String, Board>,
    chats: Chats,
}

impl Promise for Alerts {
    fn clauses(&self) -> Vec<Clause> {
        [steps::CLAUSES, endings::CLAUSES, messages::CLAUSES].concat()
    }

    fn stops(&self, hospital: &Hospital, history: &History) -> Vec<Time> {
        let mut stops = Vec::from_iter(history.all::<Answer>().iter().map(|answer| answer.at.latest));
        stops.extend(history.all::<AllClear>().iter().map(|all_clear| all_clear.at.latest));
        stops.extend(history.all::<Outage>().iter().map(|outage| outage.end));

        for alert in history.all::<Alert>() {
            stops.push(alert.raised.latest);
            if let Some(board) = self.boards.get(&alert.path).filter(|board| board.ending.is_none()) {
                let course = Course { alert, board, history, calendar: &hospital.calendar };
                stops.extend(course.timers().into_iter().flat_map(|timer| around(course.acted_on(timer))));
            }
        }
        stops
    }

    fn check<'a>(&'a mut self, observer: &'a mut Observer<'_>) -> LocalBoxFuture<'a, ()> {
        Box::pin(async move {
            for alert in observer.history.all::<Alert>() {
                let is_over = self.boards.get(&alert.path).is_some_and(|board| board.ending.is_some());
                let is_recent = observer.settled_at < alert.raised.latest + AFTERMATH;
                if !is_over || (is_recent && observer.occasion != Occasion::Stop) {
                    self.check_alert(observer, alert).await;
                }
            }
        })
    }
}

impl Alerts {
    async fn check_alert(&mut self, observer: &mut Observer<'_>, alert: &Alert) {
        let (hospital, history) = (observer.hospital, observer.history);
        let board = Board::parse(&hospital.user(DUTY_OFFICER).get(&alert.path).await.expect_ok());
        let course = Course { alert, board: &board, history, calendar: &hospital.calendar };

        steps::check(observer, course);
        endings::check(observer, course);
        messages::check(observer, course, &mut self.chats).await;
        self.boards.insert(alert.path.clone(), board);
    }
}
