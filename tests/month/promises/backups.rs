//! Backups stay current, are rehearsed, reach back far enough, and are deleted on time.

use futures_util::future::LocalBoxFuture;
use serde_json::Value;

use super::retention::file_destruction;
use crate::actors::backups::BackupPlan;
use crate::actors::messages::Message;
use crate::actors::restarts::after_running;
use crate::calendar::{DAY, SECOND, Time};
use crate::disk::files_below;
use crate::hospital::{ADMIN_API, ADMINISTRATOR, items};
use crate::observer::{Clause, JUMP_MAX, Observer, Promise};

const CURRENT: Clause = Clause {
    page: "operate/start-backups.md",
    says: "Backups copy each change within 15 seconds, without an alarm.",
};
const REHEARSED: Clause =
    Clause { page: "operate/start-backups.md", says: "Every day, the server tests a restore." };
const WEEKLY: Clause =
    Clause { page: "reference/backups.md", says: "The server makes a snapshot each week." };
const REACH_BACK: Clause = Clause {
    page: "reference/backups.md",
    says: "Backups are stored for at least eight days less than `--keep-days`.",
};
const DELETED: Clause =
    Clause { page: "reference/backups.md", says: "Backups are stored for at most `--keep-days`." };
const FILES_DELETED: Clause =
    Clause { page: "reference/backups.md", says: "A destroyed file leaves the backups a day later." };

const LAG_MAX: u64 = 15 * SECOND;

/// By default, backups are stored for 27 to 35 days.
pub(super) const SPREAD_DAYS: u64 = 35 - 27;

pub(super) struct Backups;

impl Promise for Backups {
    fn clauses(&self) -> Vec<Clause> {
        vec![CURRENT, REHEARSED, WEEKLY, REACH_BACK, DELETED, FILES_DELETED]
    }

    fn check<'a>(&'a mut self, observer: &'a mut Observer<'_>) -> LocalBoxFuture<'a, ()> {
        Box::pin(async move {
            let plan = &observer.history.all::<BackupPlan>()[0];
            let administrator = observer.hospital.user(ADMINISTRATOR);
            let status = administrator.get(&format!("{ADMIN_API}/backups/status")).await.expect_ok();

            check_status(observer, plan, &status);
            check_objects(observer, plan);
            check_files(observer, plan);
        })
    }
}

fn check_status(observer: &mut Observer<'_>, plan: &BackupPlan, status: &Value) {
    let is_quiet = items(&status["alarms"]).is_empty() && items(&status["errors"]).is_empty();
    let unsettled = observer.hospital.now() - observer.settled_at;
    let is_current = status["lag_ms"].as_u64().unwrap() <= LAG_MAX + unsettled;
    observer.expect(CURRENT, is_quiet && is_current, |_| status.to_string());

    for (clause, field, interval) in
        [(REHEARSED, "last_success_at_ms", DAY), (WEEKLY, "last_snapshot_at_ms", 7 * DAY)]
    {
        let last = status[field].as_u64().unwrap_or(plan.started_at);
        let deadline = after_running(observer.history, last + interval, JUMP_MAX);
        observer.expect(clause, observer.settled_at <= deadline, |observer| {
            format!("the last one was on {}", observer.describe(last))
        });
    }
}

/// Returns the times in the names of the objects in a folder of the target.
fn times(plan: &BackupPlan, folder: &str) -> Vec<Time> {
    let files = files_below(&plan.target.join(folder));
    files.iter().filter_map(|file| file.file_name()?.to_str()?.split_once('-')?.0.parse().ok()).collect()
}

fn check_objects(observer: &mut Observer<'_>, plan: &BackupPlan) {
    let now = observer.settled_at;
    let first_snapshot = times(plan, "snapshots").into_iter().min().unwrap();
    let needed = (now - (plan.keep_days - SPREAD_DAYS) * DAY).max(plan.started_at + JUMP_MAX);
    observer.expect(REACH_BACK, first_snapshot <= needed, |observer| {
        format!("the oldest snapshot is of {}", observer.describe(first_snapshot))
    });

    if now > plan.started_at + plan.keep_days * DAY {
        let oldest = times(plan, "segments").into_iter().fold(first_snapshot, Time::min);
        let deadline = after_running(observer.history, oldest + plan.keep_days * DAY, JUMP_MAX);
        observer.expect(DELETED, now <= deadline, |observer| {
            format!("an object of {} is left", observer.describe(oldest))
        });
    }
}

/// The objects are encrypted, so they are only counted. Each of the hospital's files fits into one.
fn check_files(observer: &mut Observer<'_>, plan: &BackupPlan) {
    let history = observer.history;
    let uploads = Vec::from_iter(history.all::<Message>().iter().filter(|message| message.file.is_some()));
    let may_stay = |message: &&&Message| {
        let overdue = file_destruction(history, message).latest + (plan.keep_days + 1) * DAY;
        observer.settled_at <= after_running(history, overdue, JUMP_MAX)
    };

    let allowed = uploads.iter().filter(may_stay).count();
    let found = files_below(&plan.target.join("files")).len();
    if allowed < uploads.len() {
        observer.expect(FILES_DELETED, found <= allowed, |_| {
            format!("{found} files are left, instead of {allowed}")
        });
    }
}
