//! What a promise works with: the hospital and the history to read, and a way to judge what it finds.
//!
//! The clock runs on between its jumps, for as long as a busy machine takes. So nothing is compared with a single time. A
//! change is early only if it was seen before its earliest time, and late only if it is missing after the server has done
//! all its work up to its latest time. In between, both states are right.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::rc::Rc;

use futures_util::future::LocalBoxFuture;

use crate::calendar::{HOUR, SECOND, Time};
use crate::disk::Disk;
use crate::history::{History, Span};
use crate::hospital::Hospital;

/// How long the server may take for what the manual promises without a delay.
pub(crate) const AT_ONCE: u64 = 15 * SECOND;

/// The longest jump of a running server's clock. Its periodic work can be late by that much.
pub(crate) const JUMP_MAX: u64 = 3 * HOUR;

/// The observer checks this long before a change may happen.
const LEAD: u64 = 15 * SECOND;

/// One statement of the manual.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Clause {
    /// The page below `docs/`.
    pub(crate) page: &'static str,
    pub(crate) says: &'static str,
}

/// The statements of the manual about one subject.
pub(crate) trait Promise {
    /// The month fails if one of these was never put to the test.
    fn clauses(&self) -> Vec<Clause>;

    /// Returns the times at which to check, in addition to the end of each day. Those that have passed are ignored.
    fn stops(&self, _hospital: &Hospital, _history: &History) -> Vec<Time> {
        Vec::new()
    }

    fn check<'a>(&'a mut self, observer: &'a mut Observer<'_>) -> LocalBoxFuture<'a, ()>;
}

/// Returns the stops just before and just after a change.
pub(crate) const fn around(change: Span) -> [Time; 2] {
    [change.earliest - LEAD, after(change)]
}

/// Returns the stop just after a change.
pub(crate) const fn after(change: Span) -> Time {
    change.latest + 1
}

/// How often a clause was tested, and how it was first broken.
#[derive(Default)]
pub(crate) struct Verdict {
    pub(crate) tests: usize,
    pub(crate) failure: Option<String>,
}

/// Why the observer checks.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Occasion {
    Stop,
    EndOfDay,
    EndOfMonth,
}

/// The observer at one stop of the clock.
pub(crate) struct Observer<'a> {
    pub(crate) hospital: &'a Hospital,
    pub(crate) history: &'a History,
    pub(crate) occasion: Occasion,
    /// The server has done all its work up to this time.
    pub(crate) settled_at: Time,
    pub(crate) verdicts: &'a mut BTreeMap<Clause, Verdict>,
    pub(crate) disk: Option<Rc<Disk>>,
}

impl Observer<'_> {
    pub(crate) fn day(&self) -> u64 {
        self.hospital.calendar.day_of(self.settled_at)
    }

    pub(crate) fn describe(&self, time: Time) -> String {
        self.hospital.calendar.describe(time)
    }

    /// Returns what the server stores. It is read once at each stop.
    pub(crate) async fn disk(&mut self) -> Rc<Disk> {
        if self.disk.is_none() {
            self.disk = Some(Rc::new(Disk::read(&self.hospital.server).await));
        }
        self.disk.clone().unwrap()
    }

    /// Tests a clause. The month goes on after a failure, so that one run shows all broken clauses.
    pub(crate) fn expect(&mut self, clause: Clause, holds: bool, found: impl FnOnce(&Self) -> String) {
        let verdict = self.verdicts.entry(clause).or_default();
        verdict.tests += 1;
        if holds || verdict.failure.is_some() {
            return;
        }

        let when = self.describe(self.settled_at);
        let failure = format!("{when}: docs/{} promises: {}\n  {}", clause.page, clause.says, found(self));
        eprintln!("{failure}");
        self.verdicts.entry(clause).or_default().failure = Some(failure);
    }

    pub(crate) fn expect_equal<T: PartialEq + Debug>(
        &mut self,
        clause: Clause,
        what: &str,
        found: T,
        due: T,
    ) {
        self.expect(clause, found == due, |_| format!("{what}: expected {due:?}, found {found:?}"));
    }

    /// Tests that something happens neither early nor late. Call it after finding out whether it has happened.
    pub(crate) fn expect_change(
        &mut self,
        [not_early, not_late]: [Clause; 2],
        what: &str,
        due: Span,
        has_happened: bool,
    ) {
        if self.hospital.now() < due.earliest {
            self.expect(not_early, !has_happened, |this| {
                format!("{what} has happened, but is due: {}", this.describe(due.earliest))
            });
        } else if self.settled_at > due.latest {
            self.expect(not_late, has_happened, |this| {
                format!("{what} has not happened, but was due: {}", this.describe(due.latest))
            });
        }
    }
}
