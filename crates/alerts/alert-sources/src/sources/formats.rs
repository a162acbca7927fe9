//! The formats in which sources report problems. Texts that are too long are cut, because a refusal would lose an alert.

use alphorn_alerts::{
    link::short_hash,
    plan::{TEXT_CHARS_MAX, TITLE_CHARS_MAX},
    texts::Texts,
};
use alphorn_model::{
    Refusal,
    alert::Language,
    integration::{Mapping, SourceFormat},
    source_inbox::{MessageState, SourceMessage},
};
use alphorn_payloads::{
    Body,
    monitoring::{self, Report, State},
    notification_text,
    rules::{PROBLEM_KEY_CHARS, TEXT_KEY_PREFIX, without_readings},
};

use super::shorten;
use crate::texts::SourceTexts;

/// Rules read more of a free text than an alert can show.
const FREE_SUBJECT_CHARS_MAX: usize = 600;
const FREE_TEXT_CHARS_MAX: usize = 2_000;

/// After this many characters, even another time makes a free text a different one.
const COMPARED_CHARS_MAX: usize = 12_000;

const SENDER_CHARS_MAX: usize = 254;

/// What a request says about one problem.
#[derive(Debug, Clone)]
pub struct Update {
    /// The message.
    pub message: SourceMessage,
    /// For what only resembles the recovery of a known system: the same as free text, in case that it ends nothing.
    pub as_text: Option<SourceMessage>,
}

/// Returns what the request of a source says. If it does not have the format, it is a free text.
///
/// # Errors
/// If it contains nothing to read.
pub fn parse_updates(
    format: SourceFormat,
    mapping: &Mapping,
    body: &Body,
    language: Language,
) -> Result<Vec<Update>, Refusal> {
    let update = |message| Update { message, as_text: None };
    let of_report = |report| update(reported(report, body, language));
    if matches!(format, SourceFormat::Heartbeat | SourceFormat::Watcher) {
        return Ok(Vec::new());
    }

    if format == SourceFormat::Json
        && let Some(reports) = monitoring::read_mapped(mapping, body)
    {
        let is_only_text = mapping.key.is_empty()
            && mapping.status.is_empty()
            && body.json.is_object()
            && body.json["alerts"].is_null();
        let of_text =
            |report: Report| update(free_text(&report.title, &report.text, body, MessageState::Text));
        return Ok(reports
            .into_iter()
            .map(|report| if is_only_text { of_text(report) } else { of_report(report) })
            .collect());
    }

    let Some(reports) = monitoring::read(format, body) else {
        let message =
            read_free_text(format, body).ok_or_else(|| Refusal::bad_json("the request contains no text"))?;
        return Ok(vec![update(message)]);
    };

    let mut updates: Vec<_> = reports.into_iter().map(of_report).collect();
    if let [only] = updates.as_mut_slice()
        && only.message.state == MessageState::Recovery
        && matches!(format, SourceFormat::Email | SourceFormat::Slack | SourceFormat::Json)
    {
        only.as_text = read_free_text(format, body);
    }
    Ok(updates)
}

/// Returns what the URL of a heartbeat says. Scripts add parameters such as `status=ok` or a time, so those that do not have
/// the format of the source are only a remark in its inbox.
pub(crate) fn parse_heartbeat(
    format: SourceFormat,
    mapping: &Mapping,
    query: &Body,
    language: Language,
) -> Vec<Update> {
    let mut values = query.json.as_object().into_iter().flat_map(|fields| fields.values());
    let has_words = values.any(|value| value.as_str().is_some_and(|text| text.contains(char::is_alphabetic)));
    let unformatted =
        if format == SourceFormat::Email { MessageState::Text } else { MessageState::UnknownFormat };

    let mut updates = parse_updates(format, mapping, query, language).unwrap_or_default();
    updates.retain(|update| has_words || update.message.state != unformatted);
    for update in &mut updates {
        update.as_text = None;
        if update.message.state == unformatted {
            update.message.state = MessageState::Remark;
        }
    }
    updates
}

fn reported(
    Report { key, variant, mut title, mut text, state }: Report,
    body: &Body,
    language: Language,
) -> SourceMessage {
    if state == State::NoData {
        title = Texts::of(language).labelled(SourceTexts::of(language).no_data, &title);
    }
    if title.chars().count() > TITLE_CHARS_MAX {
        text = format!("{title}\n{text}");
    }

    let mut key = short_hash(&key, 2 * PROBLEM_KEY_CHARS);
    if !variant.is_empty() {
        key.replace_range(PROBLEM_KEY_CHARS.., &short_hash(&variant, PROBLEM_KEY_CHARS));
    }

    let state = match state {
        State::Problem | State::NoData => MessageState::Problem,
        State::Recovery => MessageState::Recovery,
        State::Remark => MessageState::Remark,
    };
    let sender = line(&body.sender, SENDER_CHARS_MAX);
    SourceMessage {
        sender,
        subject: line(&title, TITLE_CHARS_MAX),
        text: lines(&text, TEXT_CHARS_MAX),
        key,
        state,
    }
}

fn read_free_text(format: SourceFormat, body: &Body) -> Option<SourceMessage> {
    let chat = notification_text(&body.json);
    let is_expected = format == SourceFormat::Email || (format == SourceFormat::Slack && !chat.is_empty());
    let state = if is_expected { MessageState::Text } else { MessageState::UnknownFormat };

    // Any field may be what tells two problems apart.
    let whole = if chat.is_empty() { body.readable_text() } else { chat };
    let (subject, text) = match format {
        SourceFormat::Alertmanager | SourceFormat::Slack | SourceFormat::Json if !whole.is_empty() => {
            let (subject, text) = whole.split_once('\n').unwrap_or((&whole, ""));
            (subject.to_owned(), text.to_owned())
        }
        _ => monitoring::read_text(body)?,
    };
    Some(free_text(&subject, &text, body, state))
}

/// Its key consists of its sender and its wording.
fn free_text(subject: &str, text: &str, body: &Body, state: MessageState) -> SourceMessage {
    let sender = short_hash(&body.sender.to_lowercase(), PROBLEM_KEY_CHARS - TEXT_KEY_PREFIX.len());
    let wording = checksum(&format!("{subject}\n{text}"));

    SourceMessage {
        sender: line(&body.sender, SENDER_CHARS_MAX),
        subject: line(subject, FREE_SUBJECT_CHARS_MAX),
        text: excerpt(text),
        key: format!("{TEXT_KEY_PREFIX}{sender}{wording}"),
        state,
    }
}

/// A long report can mention a failure at its end. With the checksum, it no longer fits the rule for the usual report.
fn excerpt(text: &str) -> String {
    if text.chars().nth(FREE_TEXT_CHARS_MAX).is_none() {
        return lines(text, FREE_TEXT_CHARS_MAX);
    }

    // With a letter in front, it is one word, which no proposal takes for a counter.
    let mark = format!(" [x{}]", checksum(text));
    format!("{}{mark}", lines(text, FREE_TEXT_CHARS_MAX - mark.len()))
}

/// It ignores times and measured values.
fn checksum(text: &str) -> String {
    let end = text.char_indices().nth(COMPARED_CHARS_MAX).map_or(text.len(), |(index, _)| index);
    let (start, rest) = text.split_at(end);

    short_hash(&format!("{}{rest}", without_readings(start)), PROBLEM_KEY_CHARS)
}

fn line(text: &str, chars_max: usize) -> String {
    shorten(&text.replace(char::is_control, " "), chars_max)
}

fn lines(text: &str, chars_max: usize) -> String {
    shorten(&text.replace(|letter: char| letter.is_control() && letter != '\n', " "), chars_max)
}
