//! Nothing fails that the actors have not broken.

use futures_util::future::LocalBoxFuture;
use serde_json::{Value, json};

use crate::actors::devices::Flood;
use crate::calendar::DAY;
use crate::chats::Chats;
use crate::hospital::{ADMINISTRATOR, items};
use crate::observer::{Clause, JUMP_MAX, Observer, Occasion, Promise};

const NO_ERRORS: Clause =
    Clause { page: "operate/logs.md", says: "The logs of a working server have no errors." };
const NO_FAULTS: Clause = Clause {
    page: "reference/readiness.md",
    says: "No check of a working server fails, and so no worker does.",
};
const NO_FALSE_ALARMS: Clause =
    Clause { page: "reference/readiness.md", says: "Administrators are notified only when a check fails." };
const INTACT: Clause = Clause {
    page: "operate/check-the-database.md",
    says: "The tables agree with the log, and all files are intact.",
};

/// These checks judge the machine on which the test runs.
const OF_THE_MACHINE: [&str; 2] = ["clock", "disk"];

#[derive(Default)]
pub(super) struct Health {
    chats: Chats,
}

impl Promise for Health {
    fn clauses(&self) -> Vec<Clause> {
        vec![NO_ERRORS, NO_FAULTS, NO_FALSE_ALARMS, INTACT]
    }

    fn check<'a>(&'a mut self, observer: &'a mut Observer<'_>) -> LocalBoxFuture<'a, ()> {
        Box::pin(async move {
            let hospital = observer.hospital;
            observer.expect_equal(NO_ERRORS, "errors", hospital.server.log_errors(), Vec::new());

            let list = hospital.user(ADMINISTRATOR).get("/_alphorn/v1/operation/checks").await.expect_ok();
            let mut faults =
                Vec::from_iter(items(&list["findings"]).iter().filter(|finding| is_fault(finding)));
            // A refused request is reported for a day, by a check that can be one jump of the clock behind.
            let floods = observer.history.all::<Flood>();
            if floods.last().is_some_and(|Flood(at)| observer.settled_at < at.latest + DAY + JUMP_MAX) {
                faults.retain(|finding| finding["id"] != "sources/network");
            }
            observer.expect(NO_FAULTS, faults.is_empty(), |_| json!(faults).to_string());

            let messages = self.chats.read(hospital, ADMINISTRATOR).await;
            let mut headlines = Vec::from_iter(messages.iter().map(|message| message.headline.as_str()));
            headlines.retain(|headline| !headline.starts_with("The backup plan was changed"));
            headlines.retain(|headline| !headline.contains(": leavers"));
            observer.expect_equal(NO_FALSE_ALARMS, "messages to the administrator", headlines, Vec::new());

            if observer.occasion == Occasion::EndOfMonth {
                let output = hospital.server.run_async(&["store", "check"]).await;
                observer.expect(INTACT, output.status.success(), |_| format!("{output:?}"));
            }
        })
    }
}

/// The promise about leavers judges their findings. The places that they create have no computer.
fn is_fault(finding: &Value) -> bool {
    let is_of_machine = OF_THE_MACHINE.iter().any(|check| finding["check"] == *check);
    let matters = finding["check"] == "workers" || (finding["nature"] == "fault" && !is_of_machine);
    matters && finding["check"] != "leavers" && finding["check"] != "places" && finding["grade"] != "good"
}
