//! When an alert is over, and until when answers count.

use super::Course;
use crate::observer::{Clause, Observer};

const STAYS_OPEN: Clause = Clause {
    page: "openapi/alerts-api.openapi.json",
    says: "An alert stays open for its lifetime, unless somebody ends it.",
};
const EXPIRES: Clause =
    Clause { page: "openapi/alerts-api.openapi.json", says: "After its lifetime, an alert ends by itself." };
const ENDED: Clause = Clause { page: "alerts/update-and-end.md", says: "The all-clear ends an alert." };
const ANSWER_COUNTS: Clause =
    Clause { page: "alerts/answer.md", says: "An answer before the end of the alert counts." };
const LATE_ANSWER: Clause = Clause {
    page: "alerts/update-and-end.md",
    says: "After the end of an alert, no more answers are accepted.",
};

pub(super) const CLAUSES: &[Clause] = &[STAYS_OPEN, EXPIRES, ENDED, ANSWER_COUNTS, LATE_ANSWER];

pub(super) fn check(observer: &mut Observer<'_>, course: Course<'_>) {
    let Course { alert, board, .. } = course;
    let ending = board.ending.as_deref();

    if course.all_clear().latest < course.expiry().earliest {
        observer.expect_equal(ENDED, &alert.title, ending, Some("ended"));
    } else {
        let what = format!("the expiry of {}", alert.title);
        observer.expect_change(
            [STAYS_OPEN, EXPIRES],
            &what,
            course.acted_on(course.expiry()),
            ending.is_some(),
        );
    }

    let end = course.all_clear().min(course.expiry());
    for answer in course.answers() {
        let what = format!("whether the answer of {} to {} was accepted", answer.person, alert.title);
        if answer.at.latest < end.earliest {
            observer.expect_equal(ANSWER_COUNTS, &what, answer.was_counted, true);
        } else if answer.at.earliest > end.latest {
            observer.expect_equal(LATE_ANSWER, &what, answer.was_counted, false);
        }
    }
}
