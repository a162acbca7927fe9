//! At the end of the month, the backups restore the latest state, and an earlier second.

use alphorn_tests::alerts::ALERTS;
use alphorn_tests::{Server, User};
use futures_util::future::LocalBoxFuture;
use serde_json::{Value, json};

use super::backups::SPREAD_DAYS;
use super::retention::lifetimes::timeline;
use super::retention::{destruction, file_destruction};
use crate::actors::alerts::Alert;
use crate::actors::backups::BackupPlan;
use crate::actors::messages::{FILE_PREFIX, Message, Room, TEXT_PREFIX};
use crate::calendar::{DAY, Time, timestamp};
use crate::disk::{Disk, Matches};
use crate::hospital::{self, DUTY_OFFICER, advance_to, items, run};
use crate::observer::{Clause, Observer, Occasion, Promise};

const LATEST: Clause = Clause {
    page: "operate/restore.md",
    says: "A restore brings the whole server back to its latest state.",
};
const ANY_SECOND: Clause =
    Clause { page: "operate/restore.md", says: "It also brings it back to a second of your choice." };

pub(super) struct Restore;

impl Promise for Restore {
    fn clauses(&self) -> Vec<Clause> {
        vec![LATEST, ANY_SECOND]
    }

    fn check<'a>(&'a mut self, observer: &'a mut Observer<'_>) -> LocalBoxFuture<'a, ()> {
        Box::pin(async move {
            if observer.occasion == Occasion::EndOfMonth {
                observer.hospital.run("backup status --wait").await;
                check_latest(observer).await;
                check_earlier(observer).await;
            }
        })
    }
}

async fn restore(observer: &Observer<'_>, at: &str) -> Server {
    let sheet = observer.history.all::<BackupPlan>()[0].recovery_sheet.to_str().unwrap();
    let copy = hospital::builder().prepare().unwrap();
    advance_to(&copy, observer.hospital.now()).await;
    run(&copy, &["restore", "--key", sheet, "--at", at, "--with-files"]).await;
    copy
}

async fn check_latest(observer: &mut Observer<'_>) {
    let (hospital, history) = (observer.hospital, observer.history);
    let mut copy = restore(observer, "latest").await;
    check_contents(observer, LATEST, &copy, observer.settled_at).await;
    copy.launch().await.unwrap();
    let on_both =
        |name| [hospital.user(name).with_client(copy.client().clone()), hospital.user(name).clone()];

    for room in history.all::<Room>() {
        let [restored, original] = on_both(room.plan.members[0]);
        let what = format!("the timeline of {}", room.plan.name);
        observer.expect_equal(LATEST, &what, events(&restored, room).await, events(&original, room).await);
    }

    let [restored, original] = on_both(DUTY_OFFICER);
    for alert in history.all::<Alert>() {
        observer.expect_equal(
            LATEST,
            &alert.title,
            board(&restored, alert).await,
            board(&original, alert).await,
        );
    }

    let rotas = format!("{ALERTS}/rotas");
    let [restored, original] = [restored.get(&rotas).await, original.get(&rotas).await];
    observer.expect_equal(LATEST, "the rotas", restored.expect_ok(), original.expect_ok());
}

async fn events(member: &User, room: &Room) -> Vec<Value> {
    items(&timeline(member, room).await)
        .iter()
        .map(|event| json!([event["event_id"], event["content"]]))
        .collect()
}

async fn board(officer: &User, alert: &Alert) -> Value {
    let board = officer.get(&alert.path).await.expect_ok();
    json!([board["alert"], board["steps_at"], board["reported_at"], board["answer_counts"]])
}

/// Restores the second between two messages, on the first day that the backups have to reach.
async fn check_earlier(observer: &mut Observer<'_>) {
    let history = observer.history;
    let reach = observer.settled_at - (history.all::<BackupPlan>()[0].keep_days - SPREAD_DAYS) * DAY;
    let last = history.all::<Message>().iter().find(|message| message.sent.earliest > reach).unwrap();

    let copy = restore(observer, &timestamp(last.sent.latest).to_string()).await;
    check_contents(observer, ANY_SECOND, &copy, last.sent.latest).await;
}

/// Checks that a restored server stores what the original did at a time.
async fn check_contents(observer: &mut Observer<'_>, clause: Clause, copy: &Server, time: Time) {
    let history = observer.history;
    let disk = Disk::read(copy).await;
    let texts = Matches::of(&disk.log, TEXT_PREFIX);
    let files = Matches::of(&disk.uploads, FILE_PREFIX);

    for message in history.all::<Message>() {
        let text = (&message.text, &texts, destruction(history, message));
        let file =
            message.file.as_ref().map(|file| (&file.content, &files, file_destruction(history, message)));

        for (content, restored, destroyed) in [text].into_iter().chain(file) {
            let what = format!("whether `{content}` is restored");
            if message.sent.latest <= time && time < destroyed.earliest {
                observer.expect_equal(clause, &what, restored.contains(content), true);
            } else if time < message.sent.earliest || destroyed.latest < time {
                observer.expect_equal(clause, &what, restored.contains(content), false);
            }
        }
    }
}
