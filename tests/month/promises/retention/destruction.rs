//! Expired messages and files leave the disk, and nothing else does.

use futures_util::future::LocalBoxFuture;

use super::{
    destruction, expiry, file_destruction, soon_after, unheld_destruction, unheld_file_destruction, watched,
};
use crate::actors::holds::Release;
use crate::actors::messages::{FILE_PREFIX, File, Message, Shortening, TEXT_PREFIX, room};
use crate::actors::restarts::Remains;
use crate::calendar::{DAY, Time};
use crate::disk::Matches;
use crate::history::{History, Span};
use crate::hospital::Hospital;
use crate::observer::{Clause, Observer, Occasion, Promise, after};

const PAGE: &str = "records/set-a-lifetime.md";

const STORED: Clause =
    Clause { page: PAGE, says: "Messages and their files are stored until they expire or are deleted." };
const DESTROYED: Clause =
    Clause { page: PAGE, says: "The server begins to destroy them within ten minutes." };
const NO_REMAINS: Clause =
    Clause { page: PAGE, says: "No file in the data directory has the text of a destroyed message." };
const SAFEGUARD: Clause = Clause {
    page: "records/confirm-a-change.md",
    says: "For 7 days after a class has changed a lifetime, expired messages are only hidden.",
};
const HELD: Clause = Clause {
    page: "records/place-a-hold.md",
    says: "While a hold is in force, expiry and deletion only hide what it covers.",
};
const RELEASED: Clause = Clause {
    page: "records/release-a-hold.md",
    says: "After a release, the server destroys what it had only hidden, unless another hold covers it.",
};
const DOWNLOAD: Clause =
    Clause { page: PAGE, says: "Members can download a file until its message expires or is deleted." };
const NO_DOWNLOAD: Clause = Clause {
    page: "records/place-a-hold.md",
    says: "Afterwards they cannot, so they cannot tell whether it is held.",
};

pub(crate) struct Destruction;

impl Promise for Destruction {
    fn clauses(&self) -> Vec<Clause> {
        vec![STORED, DESTROYED, NO_REMAINS, SAFEGUARD, HELD, RELEASED, DOWNLOAD, NO_DOWNLOAD]
    }

    fn stops(&self, _: &Hospital, history: &History) -> Vec<Time> {
        let releases = history.all::<Release>().iter().map(|release| release.at);
        let changes = releases.chain(history.all::<Shortening>().iter().map(|change| change.at));

        let expiries = watched(history).map(|message| unheld_file_destruction(history, message));
        changes.map(|at| soon_after(history, at)).chain(expiries).map(after).collect()
    }

    fn check<'a>(&'a mut self, observer: &'a mut Observer<'_>) -> LocalBoxFuture<'a, ()> {
        Box::pin(async move {
            let history = observer.history;
            let disk = observer.disk().await;
            let texts = Matches::of(&disk.log, TEXT_PREFIX);
            let files = Matches::of(&disk.uploads, FILE_PREFIX);

            for message in history.all::<Message>() {
                let due = [unheld_destruction(history, message), destruction(history, message)];
                judge(observer, message, &message.text, due, texts.contains(&message.text));

                if let Some(file) = &message.file {
                    let due = [unheld_file_destruction(history, message), file_destruction(history, message)];
                    judge(observer, message, &file.content, due, files.contains(&file.content));
                    check_download(observer, message, file).await;
                }
            }

            if observer.occasion == Occasion::EndOfMonth {
                check_remains(observer);
            }
        })
    }
}

fn judge(
    observer: &mut Observer<'_>,
    message: &Message,
    text: &str,
    [unheld, due]: [Span; 2],
    is_stored: bool,
) {
    let not_early = match observer.settled_at {
        now if now > unheld.earliest => HELD,
        now if now > expiry(observer.history, message).latest => SAFEGUARD,
        _ => STORED,
    };
    let not_late = if due.latest > unheld.latest { RELEASED } else { DESTROYED };
    observer.expect_change([not_early, not_late], &format!("the destruction of `{text}`"), due, !is_stored);
}

/// Downloads a file at the end of the days around its expiry.
async fn check_download(observer: &mut Observer<'_>, message: &Message, file: &File) {
    let history = observer.history;
    let due =
        message.deleted.map_or_else(|| unheld_destruction(history, message), |at| soon_after(history, at));
    if observer.occasion == Occasion::Stop || due.latest.abs_diff(observer.settled_at) > DAY {
        return;
    }

    let member = observer.hospital.user(room(history, message.room).plan.members[0]);
    let response = member.get(&file.download_path()).await;
    let what = format!("the disappearance of `{}`", file.content);
    observer.expect_change([DOWNLOAD, NO_DOWNLOAD], &what, due, response.bytes != file.content);
}

fn check_remains(observer: &mut Observer<'_>) {
    let history = observer.history;
    for Remains { stopped_at, texts } in history.all::<Remains>() {
        for message in
            history.all::<Message>().iter().filter(|one| destruction(history, one).latest < *stopped_at)
        {
            observer.expect(NO_REMAINS, !texts.contains(&message.text), |observer| {
                format!("`{}` was there on {}", message.text, observer.describe(*stopped_at))
            });
        }
    }
}
