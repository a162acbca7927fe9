//! Compaction removes superseded settings after a day, and nothing else.

use futures_util::future::LocalBoxFuture;

use super::retention::{put_off, release};
use crate::actors::holds::{Hold, Subject};
use crate::actors::restarts::after_running;
use crate::actors::settings::{Setting, VALUE_PREFIX, path};
use crate::calendar::{DAY, HOUR};
use crate::disk::Matches;
use crate::history::{History, Span};
use crate::observer::{Clause, JUMP_MAX, Observer, Promise};

const PAGE: &str = "reference/compaction.md";

const STAYS: Clause =
    Clause { page: PAGE, says: "A record stays for a day, and for as long as it has an effect." };
const HELD: Clause = Clause { page: PAGE, says: "Everything that a legal hold covers stays." };
const REMOVED: Clause = Clause {
    page: PAGE,
    says: "Every six hours, the server removes older records that have no effect any more.",
};

const INTERVAL: u64 = 6 * HOUR;

pub(super) struct Compaction;

impl Promise for Compaction {
    fn clauses(&self) -> Vec<Clause> {
        vec![STAYS, HELD, REMOVED]
    }

    fn check<'a>(&'a mut self, observer: &'a mut Observer<'_>) -> LocalBoxFuture<'a, ()> {
        Box::pin(async move {
            let (hospital, history) = (observer.hospital, observer.history);
            let values = Matches::of(&observer.disk().await.log, VALUE_PREFIX);
            let settings = history.all::<Setting>();

            for (index, setting) in settings.iter().enumerate() {
                let successor = settings[index + 1..].iter().find(|next| next.person == setting.person);
                let obsolete = setting.saved.plus(DAY).max(successor.map_or(Span::NEVER, |next| next.saved));

                let not_early = if observer.settled_at > obsolete.earliest { HELD } else { STAYS };
                let due = removal(history, setting, obsolete);
                let what = format!("the removal of `{}`", setting.value);
                observer.expect_change([not_early, REMOVED], &what, due, !values.contains(&setting.value));

                if successor.is_none() {
                    let current = hospital.user(setting.person).get(&path(setting.person)).await.expect_ok();
                    observer.expect_equal(
                        STAYS,
                        "the setting",
                        current["text"].as_str(),
                        Some(&setting.value),
                    );
                }
            }
        })
    }
}

fn removal(history: &History, setting: &Setting, obsolete: Span) -> Span {
    let in_next_round =
        |from: Span| Span { latest: after_running(history, from.latest, INTERVAL + JUMP_MAX), ..from };
    let holds = history.all::<Hold>().iter().filter(|hold| hold.subject == Subject::Person(setting.person));

    holds.fold(in_next_round(obsolete), |due, hold| {
        let held = put_off(due, hold, in_next_round(release(history, hold)));
        // A hold may preserve a person's settings from outside its period, but need not.
        if hold.period.contains(setting.saved.latest) { held } else { Span { latest: held.latest, ..due } }
    })
}
