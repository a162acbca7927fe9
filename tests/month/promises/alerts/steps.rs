//! When steps are taken, and when the duty officer is notified.

use super::Course;
use crate::actors::restarts::Outage;
use crate::calendar::Time;
use crate::history::Span;
use crate::observer::{Clause, Observer};

const PAGE: &str = "alerts/write-a-template.md";

const NOT_EARLY: Clause = Clause { page: PAGE, says: "People have the whole wait of a step to answer." };
const NOT_LATE: Clause =
    Clause { page: PAGE, says: "If answers are missing after the wait, the next step follows." };
const OFFICER: Clause =
    Clause { page: PAGE, says: "If answers are missing after the last step, the duty officer is notified." };
const NOT_NEEDED: Clause = Clause { page: PAGE, says: "No step follows once enough people have answered." };
const NOT_AFTER_END: Clause =
    Clause { page: "alerts/update-and-end.md", says: "No step follows the end of an alert." };
const AFTER_OUTAGE: Clause = Clause {
    page: "reference/alerts-during-failures.md",
    says: "After an outage, an alert takes one step, and the waiting times count from then.",
};
const EXPIRED_IN_OUTAGE: Clause = Clause {
    page: "reference/alerts-during-failures.md",
    says: "If an alert has expired during an outage, its duty officer is notified.",
};

pub(super) const CLAUSES: &[Clause] =
    &[NOT_EARLY, NOT_LATE, OFFICER, NOT_NEEDED, NOT_AFTER_END, AFTER_OUTAGE, EXPIRED_IN_OUTAGE];

pub(super) fn check(observer: &mut Observer<'_>, course: Course<'_>) {
    let Course { alert, board, .. } = course;
    let is_immediate = board.steps_at.first().is_some_and(|at| alert.raised.contains(*at));
    observer
        .expect(NOT_LATE, is_immediate, |_| format!("{}: the first step was not taken at once", alert.title));

    for (index, due) in course.ends_of_waits().into_iter().enumerate() {
        check_wait(observer, course, index + 1, due);
    }
    check_expiry_in_outage(observer, course);
}

/// Checks what follows a number of steps.
fn check_wait(observer: &mut Observer<'_>, course: Course<'_>, steps: usize, due: Time) {
    let Course { alert, board, .. } = course;
    let is_last = steps == alert.plan.steps.len();
    let what = match is_last {
        true => format!("{}: the report to the duty officer", alert.title),
        false => format!("{}: step {}", alert.title, steps + 1),
    };

    // An alert that expires before its last step may be reported then.
    let report = board.reported_at.filter(|at| *at < course.expiry().earliest || (is_last && *at >= due));
    let taken = board.steps_at.get(steps).copied().or(report.filter(|_| steps == board.steps_at.len()));
    let satisfied = course.satisfied(steps);
    let end = course.all_clear().min(course.expiry());
    let deadline = course.acted_on(Span::exactly(due)).latest;
    let found = |observer: &Observer<'_>| {
        let instead = if is_last || taken != report { "" } else { " (only a report to the duty officer)" };
        let taken = taken.map_or_else(|| "never".to_owned(), |at| observer.describe(at) + instead);
        format!("{what} was due: {}, and came: {taken}", observer.describe(due))
    };

    if let Some(at) = taken {
        observer.expect(NOT_EARLY, at >= due, found);
    }
    if satisfied.latest < due {
        observer.expect(NOT_NEEDED, taken.is_none(), found);
    }
    if end.latest < due {
        observer.expect(NOT_AFTER_END, taken.is_none(), found);
    }

    if observer.settled_at > deadline && satisfied.min(end).earliest > deadline {
        let was_down = outage_at(course, due).is_some();
        let clause = if was_down {
            AFTER_OUTAGE
        } else if is_last {
            OFFICER
        } else {
            NOT_LATE
        };

        // A report to the duty officer is no substitute for a step.
        let is_done = if is_last { taken.is_some() } else { board.steps_at.len() > steps };
        observer.expect(clause, is_done, found);
    }
}

fn check_expiry_in_outage(observer: &mut Observer<'_>, course: Course<'_>) {
    let Course { alert, board, .. } = course;
    let expiry = course.expiry();
    let Some(outage) = outage_at(course, expiry.earliest) else { return };

    let was_waiting = course.satisfied(board.steps_at.len()).min(course.all_clear()).earliest > outage.start;
    if was_waiting && observer.settled_at > course.acted_on(expiry).latest {
        let has_late_step = board.steps_at.iter().any(|at| *at > expiry.latest);
        observer.expect(NOT_AFTER_END, !has_late_step, |_| {
            format!("{} took a step after its expiry", alert.title)
        });
        observer.expect(EXPIRED_IN_OUTAGE, board.reported_at.is_some(), |_| {
            format!("{} was not reported", alert.title)
        });
    }
}

fn outage_at(course: Course<'_>, time: Time) -> Option<&Outage> {
    course.history.all::<Outage>().iter().find(|outage| (outage.start..outage.end).contains(&time))
}
