//! Who gets which messages about an alert. What has arrived by chat, e-mail and SMS must be exactly what is due.

use super::Course;
use crate::chats::Chats;
use crate::hospital::{DUTY_OFFICER, Hospital, Name, mail_address, medical_staff, phone_number};
use crate::observer::{Clause, Observer, Occasion};

const REMINDERS: Clause = Clause {
    page: "alerts/write-a-template.md",
    says: "Each step reaches, on its channels, the people whom it adds and those who have not answered, and nobody else.",
};
const REPORT: Clause = Clause {
    page: "alerts/write-a-template.md",
    says: "The duty officer gets one message about missing answers.",
};
const STOOD_DOWN: Clause = Clause {
    page: "alerts/write-a-template.md",
    says: "Once enough people accept, the others learn that they are not needed.",
};
const EXPIRY: Clause =
    Clause { page: "reference/alerts.md", says: "The expiry of an alert is announced, only by chat." };
const ALL_CLEAR: Clause = Clause {
    page: "alerts/update-and-end.md",
    says: "The all-clear goes to each person on every channel on which the alert has reached them.",
};

pub(super) const CLAUSES: &[Clause] = &[REMINDERS, REPORT, STOOD_DOWN, EXPIRY, ALL_CLEAR];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Channel {
    Chat,
    Email,
    Sms,
}

type Deliveries = Vec<(Name, Channel)>;

/// The first line of a message that has arrived.
struct Arrival {
    person: Name,
    channel: Channel,
    headline: String,
}

pub(super) async fn check(observer: &mut Observer<'_>, course: Course<'_>, chats: &mut Chats) {
    let Course { alert, board, .. } = course;
    let recipients = course.recipients(board.steps_at.len());
    let mut readers = medical_staff();
    if observer.occasion == Occasion::Stop {
        readers.retain(|person| recipients.contains(person) || *person == DUTY_OFFICER);
    }
    let arrivals = arrivals(observer.hospital, chats, &readers, &alert.title).await;

    // If a timer has come due since the server settled, its messages can still be under way.
    let now = observer.hospital.now();
    if course.timers().iter().any(|timer| timer.latest >= observer.settled_at && timer.earliest <= now) {
        return;
    }

    let by_chat = |person| (person, Channel::Chat);
    let report = board.reported_at.map(|_| by_chat(DUTY_OFFICER)).into_iter().collect();
    let expiry = recipients
        .iter()
        .copied()
        .filter(|_| board.ending.as_deref() == Some("expired"))
        .map(by_chat)
        .collect();

    // For two kinds of message, the manual does not say which channels they use in addition to chat.
    for (clause, label, is_only_chat, mut due) in [
        (REMINDERS, "CRITICAL", false, reminders(course)),
        (REPORT, "ANSWERS MISSING", true, report),
        (STOOD_DOWN, "NO LONGER NEEDED", true, stood_down(course).into_iter().map(by_chat).collect()),
        (EXPIRY, "EXPIRED", false, expiry),
        (ALL_CLEAR, "ENDED", false, all_clears(course)),
    ] {
        let counts = |one: &&Arrival| {
            one.headline.starts_with(label) && (!is_only_chat || one.channel == Channel::Chat)
        };
        let mut found: Deliveries =
            arrivals.iter().filter(counts).map(|one| (one.person, one.channel)).collect();
        found.sort_unstable();
        due.sort_unstable();

        if !found.is_empty() || !due.is_empty() {
            observer.expect_equal(clause, &format!("`{label}: {}`", alert.title), found, due);
        }
    }
}

fn reminders(course: Course<'_>) -> Deliveries {
    let mut due = Vec::new();
    for (index, (&at, step)) in course.board.steps_at.iter().zip(&course.alert.plan.steps).enumerate() {
        let channels = [(Channel::Chat, true), (Channel::Email, step.email), (Channel::Sms, step.sms)];
        for person in
            course.recipients(index + 1).into_iter().filter(|person| course.answered(person).latest > at)
        {
            due.extend(
                channels.iter().filter(|(_, is_used)| *is_used).map(|(channel, _)| (person, *channel)),
            );
        }
    }
    due
}

fn stood_down(course: Course<'_>) -> Vec<Name> {
    let steps = course.board.steps_at.len();
    let satisfied = course.satisfied(steps);
    course
        .recipients(steps)
        .into_iter()
        .filter(|person| course.answered(person).earliest > satisfied.latest)
        .collect()
}

fn all_clears(course: Course<'_>) -> Deliveries {
    if course.board.ending.as_deref() != Some("ended") {
        return Vec::new();
    }

    let mut due = reminders(course);
    due.sort_unstable();
    due.dedup();
    due
}

/// Returns all e-mails and text messages about an alert, and the chat messages of some readers.
async fn arrivals(hospital: &Hospital, chats: &mut Chats, readers: &[Name], title: &str) -> Vec<Arrival> {
    let mut arrivals = Vec::new();
    for &person in readers {
        let messages = chats.read(hospital, person).await.iter().filter(|one| one.headline.ends_with(title));
        arrivals.extend(messages.map(|one| Arrival {
            person,
            channel: Channel::Chat,
            headline: one.headline.clone(),
        }));
    }

    let staff = medical_staff();
    for sms in hospital.sms.messages(title) {
        let person = staff.iter().find(|person| phone_number(person) == sms.to).unwrap();
        arrivals.push(Arrival { person, channel: Channel::Sms, headline: sms.text });
    }

    for mail in hospital.mail.mails() {
        let subject = mail.text.lines().find_map(|line| line.strip_prefix("Subject: ")).unwrap();
        if subject.ends_with(title) {
            let person =
                staff.iter().find(|person| mail.recipient.contains(&format!("<{}>", mail_address(person))));
            arrivals.push(Arrival {
                person: person.unwrap(),
                channel: Channel::Email,
                headline: subject.to_owned(),
            });
        }
    }
    arrivals
}
