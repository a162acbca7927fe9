//! Records managers can export what a hold covers, and nothing else.

use futures_util::future::LocalBoxFuture;

use super::{covers, destruction, file_destruction, release};
use crate::actors::holds::Hold;
use crate::actors::messages::{Message, TEXT_PREFIX};
use crate::disk::Matches;
use crate::hospital::{COMPLIANCE_API, RECORDS_MANAGERS};
use crate::observer::{Clause, Observer, Promise};

const EXPORTED: Clause = Clause {
    page: "records/export-a-hold.md",
    says: "An export contains the events that a hold covers, including deleted and expired ones.",
};
const NOTHING_ELSE: Clause = Clause {
    page: "records/place-a-hold.md",
    says: "A hold covers only its period, its rooms, and the rooms of its people.",
};
const FILES: Clause =
    Clause { page: "records/export-a-hold.md", says: "Records managers can download the files of a hold." };

/// The oldest files of each hold, which expire first, are downloaded each day.
const DOWNLOADS: usize = 3;

pub(crate) struct Holds;

impl Promise for Holds {
    fn clauses(&self) -> Vec<Clause> {
        vec![EXPORTED, NOTHING_ELSE, FILES]
    }

    fn check<'a>(&'a mut self, observer: &'a mut Observer<'_>) -> LocalBoxFuture<'a, ()> {
        Box::pin(async move {
            let history = observer.history;
            for hold in history.all::<Hold>() {
                if release(history, hold).earliest > observer.settled_at {
                    check_export(observer, hold).await;
                }
            }
        })
    }
}

async fn check_export(observer: &mut Observer<'_>, hold: &Hold) {
    let history = observer.history;
    let manager = observer.hospital.user(RECORDS_MANAGERS[1]);
    let path = format!("{COMPLIANCE_API}/holds/{}", hold.id);
    let texts = Matches::of(&manager.get(&format!("{path}/export")).await.bytes, TEXT_PREFIX);

    let mut files = Vec::new();
    for message in history.all::<Message>() {
        let what = format!("whether the export of {} has `{}`", hold.id, message.text);
        if !covers(history, hold, message) {
            observer.expect_equal(NOTHING_ELSE, &what, texts.contains(&message.text), false);
            continue;
        }

        if destruction(history, message).earliest > hold.placed.latest {
            observer.expect_equal(EXPORTED, &what, texts.contains(&message.text), true);
        }
        if file_destruction(history, message).earliest > hold.placed.latest {
            files.extend(&message.file);
        }
    }

    for file in files.into_iter().take(DOWNLOADS) {
        let response = manager.get(&format!("{path}/files/{}", file.media_id)).await;
        observer.expect(FILES, response.bytes == file.content, |_| response.summary());
    }
}
