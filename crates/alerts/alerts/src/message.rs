//! The wording of messages. Every message says everything in plain text, and that of a drill starts with this word.

use alphorn_alert_tables::{Alert, Delivery, Recipient, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::alert::{Channel, DeliveryOutcome, Ending, Notice, Severity};
use alphorn_store::Reader;

use crate::{
    link,
    people::Person,
    schedule::format_utc,
    service::Settings,
    sms::callback,
    texts::{DeliveryTexts, PhoneTexts, Texts},
};

/// A message about an alert.
pub(crate) struct Message {
    /// The first line, and the subject of an e-mail.
    pub(crate) headline: String,
    /// All lines.
    pub(crate) text: String,
}

/// Returns the first line of a message: whether it is a drill, a label, and the title.
pub(crate) fn headline(alert: &Alert, label: &str) -> String {
    let texts = Texts::of(alert.plan.language);
    let line = texts.labelled(label, &alert.plan.title);
    if alert.drill { format!("{} - {line}", texts.drill) } else { line }
}

pub(crate) const fn severity_label(texts: &Texts, severity: Severity) -> &'static str {
    match severity {
        Severity::Information => texts.information,
        Severity::Urgent => texts.urgent,
        Severity::Critical => texts.critical,
    }
}

/// Returns the label and the lines for an alert that is over.
pub(crate) fn closure_lines(texts: &Texts, alert: &Alert) -> (&'static str, Vec<String>) {
    match alert.closure.as_ref().map(|closure| (closure.ending, closure.note.clone())) {
        Some((Ending::Withdrawn, note)) => (texts.withdrawn, vec![texts.withdrawn_text.to_owned(), note]),
        Some((Ending::Ended, note)) => (texts.ended, vec![note]),
        Some((Ending::Expired, _)) | None => (texts.expired, Vec::new()),
    }
}

/// Returns the text of a recipient's answer.
pub(crate) fn answer_text<'a>(alert: &'a Alert, recipient: &Recipient) -> Option<&'a str> {
    alert.plan.answers.get(usize::from(recipient.choice()).checked_sub(1)?).map(String::as_str)
}

/// Writes the message of a delivery.
pub(crate) fn compose(
    reader: &Reader<'_>,
    settings: &Settings,
    alert: &Alert,
    delivery: &Delivery,
) -> Result<Message, ReadError> {
    let (texts, key) = (Texts::of(alert.plan.language), &delivery.key);
    // The duty officer need not be a recipient.
    let recipient = reader.recipient(&alert.id, &key.user)?.unwrap_or_default();
    let person_line = |label: &str, user: Option<&str>| -> Result<String, ReadError> {
        let person = Person::find_optional(reader, user)?;
        Ok(person.map(|person| texts.labelled(label, &person.name)).unwrap_or_default())
    };
    let (label, mut lines) = match key.notice {
        Notice::Alert => {
            let lines = vec![
                alert.plan.text.clone(),
                texts.labelled(texts.sender, &Person::sender_of(reader, alert)?.name),
                person_line(texts.deputy_of, recipient.deputy_of.as_deref())?,
                how_to_answer(settings, alert, delivery),
                callback::reply_prompt(settings, alert, key),
            ];
            (severity_label(texts, alert.plan.severity), lines)
        }
        Notice::Filled => (texts.filled, vec![texts.filled_text.to_owned()]),
        Notice::Hint => {
            let own = DeliveryTexts::of(alert.plan.language);
            let ways =
                [how_to_answer(settings, alert, delivery), callback::reply_prompt(settings, alert, key)];
            (own.hint, [own.hint_text.to_owned()].into_iter().chain(ways).collect())
        }
        Notice::Meeting => {
            let own = DeliveryTexts::of(alert.plan.language);
            let link = meeting_link(reader, settings, alert)?;
            (own.meeting, link.iter().map(|link| texts.labelled(own.join_here, link)).collect())
        }
        Notice::Closure => closure_lines(texts, alert),
        Notice::Shortfall if key.channel == Channel::Voice => {
            (texts.shortfall, vec![texts.shortfall_text.to_owned()])
        }
        Notice::Shortfall => (texts.shortfall, shortfall_lines(settings, alert)),
        Notice::Confirmation => {
            let answer =
                texts.labelled(texts.your_answer, answer_text(alert, &recipient).unwrap_or_default());
            let by = recipient.answer.as_ref().and_then(|answer| answer.by.as_deref());
            (texts.confirmed, vec![answer, person_line(texts.entered_by, by)?])
        }
    };
    // Rooms receive such an alert only after the outage.
    if alert.journaled && key.channel == Channel::Chat {
        lines.insert(0, texts.labelled(texts.journaled, &format_utc(alert.raised_at, "%Y-%m-%d %H:%M UTC")));
    }
    let is_reminder = key.notice == Notice::Alert
        && recipient.attempts.get(&key.channel).is_some_and(|(outcome, _)| *outcome == DeliveryOutcome::Sent);
    let headline = match is_reminder || delivery.in_doubt {
        true => headline(alert, &format!("{label} ({})", texts.repeated)),
        false => headline(alert, label),
    };
    let lines: Vec<String> =
        [headline.clone()].into_iter().chain(lines).filter(|line| !line.is_empty()).collect();
    Ok(Message { headline, text: lines.join(if key.channel == Channel::Email { "\n\n" } else { "\n" }) })
}

/// Chat messages contain no link, because they are stored on the log.
fn how_to_answer(settings: &Settings, alert: &Alert, delivery: &Delivery) -> String {
    let texts = Texts::of(alert.plan.language);
    if delivery.key.channel == Channel::Chat {
        let answers = (1..).zip(&alert.plan.answers).map(|(number, answer)| format!("{number} {answer}\n"));
        return answers.collect::<String>() + texts.reply_with_digit;
    }
    if delivery.key.channel == Channel::Voice {
        let press = PhoneTexts::of(alert.plan.language).press;
        return (1..)
            .zip(&alert.plan.answers)
            .map(|(key, answer)| format!("{answer}: {press} {key}!\n"))
            .collect();
    }
    let token = settings.link_key.token(&alert.id, &delivery.key.user);
    texts.labelled(texts.answer_here, &format!("{}{}/{token}", settings.base_url, link::PATH))
}

fn shortfall_lines(settings: &Settings, alert: &Alert) -> Vec<String> {
    let texts = Texts::of(alert.plan.language);
    let mut lines = vec![texts.labelled(texts.answered, &format!("{}/{}", alert.answered, alert.recipients))];
    if let Some((needed, answer)) = alert.plan.needed.zip(alert.plan.answers.first()) {
        lines.push(texts.labelled(answer, &format!("{}/{needed}", alert.accepted)));
    }
    lines.push(texts.shortfall_text.to_owned());
    if !settings.base_url.is_empty() {
        lines.push(format!("{}/alerts/board/{}", settings.base_url, alert.id));
    }
    lines
}

/// Returns the link of the meeting about an alert.
pub(crate) fn meeting_link(
    reader: &Reader<'_>,
    settings: &Settings,
    alert: &Alert,
) -> Result<Option<String>, ReadError> {
    alert.meeting.as_ref().map_or(Ok(None), |(id, _)| settings.meetings.link(reader, id))
}
