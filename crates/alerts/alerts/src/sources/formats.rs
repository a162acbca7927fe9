//! The formats in which sources report problems. Texts that are too long are cut, because a refusal would lose an alert.

use alphorn_model::{
    Refusal,
    integration::{Mapping, Signal, SourceFormat},
    json::text_at,
};
use alphorn_payloads::{Body, alertmanager, notification_text};
use serde_json::Value;

use super::shorten;
use crate::{
    link::short_hash,
    plan::{TEXT_CHARS_MAX, TITLE_CHARS_MAX},
};

/// Most alerts that are read from one request of Alertmanager. Their facts fit into one record.
const UPDATES_MAX: usize = 4_000;

/// What a request says about one problem.
#[derive(Debug, Clone)]
pub struct Update {
    /// The problem.
    pub signal: Signal,
    /// Whether it is over.
    pub is_resolved: bool,
}

impl Update {
    fn new(key: &str, title: &str, text: &str, is_resolved: bool) -> Self {
        let title = shorten(&title.replace(char::is_control, " "), TITLE_CHARS_MAX);
        let text =
            shorten(&text.replace(|letter: char| letter.is_control() && letter != '\n', " "), TEXT_CHARS_MAX);
        Self { signal: Signal { key: short_hash(key, 32), title, text }, is_resolved }
    }

    /// A problem that is only a text, whose first line is its title.
    fn of_text(text: &str) -> Self {
        let (title, rest) = text.split_once('\n').unwrap_or((text, ""));
        let is_title_cut = title.chars().count() > TITLE_CHARS_MAX;
        Self::new(text, title, if is_title_cut { text } else { rest }, false)
    }
}

/// Returns what the request of a source says. If it does not have the format, its text is a problem whose title starts with
/// `unreadable_label`.
///
/// # Errors
/// If it contains nothing to read.
pub fn parse_updates(
    format: SourceFormat,
    mapping: &Mapping,
    body: &Body,
    unreadable_label: &str,
) -> Result<Vec<Update>, Refusal> {
    let message = || Some(notification_text(&body.json)).filter(|text| !text.is_empty());
    let updates = match format {
        SourceFormat::Heartbeat | SourceFormat::Watcher => Some(Vec::new()),
        SourceFormat::Alertmanager => from_alertmanager(&body.json),
        SourceFormat::Json => mapped(mapping, &body.json),
        SourceFormat::Slack => message().map(|text| vec![Update::of_text(&text)]),
    };
    if let Some(updates) = updates {
        return Ok(updates);
    }
    match message().unwrap_or_else(|| body.readable_text()) {
        text if text.is_empty() => Err(Refusal::bad_json("the request contains no text")),
        text => Ok(vec![Update::of_text(&format!("{unreadable_label}{text}"))]),
    }
}

fn from_alertmanager(body: &Value) -> Option<Vec<Update>> {
    let mut alerts = alertmanager::alerts(body)?;
    if alerts.len() > UPDATES_MAX {
        alerts.sort_by_key(|alert| alert.is_resolved());
    }
    let omitted = alerts.len().saturating_sub(UPDATES_MAX) as u64;
    let updates = alerts.into_iter().take(UPDATES_MAX).map(|alert| {
        let text = format!("{}\n{}", alert.instance(), alert.description());
        Update::new(&alert.key(), &alert.title(), &text, alert.is_resolved())
    });
    // With `max_alerts`, Alertmanager only counts the rest. That comes first, so that it is not refused in a flood.
    let truncated = body["truncatedAlerts"].as_u64().or((omitted > 0).then_some(0)).map(|count| {
        let count = count.saturating_add(omitted);
        Update::new(
            &format!("truncated {}", body["groupKey"]),
            &format!("Alertmanager: truncatedAlerts = {count}"),
            "",
            count == 0 || body["status"] == "resolved",
        )
    });
    Some(truncated.into_iter().chain(updates).collect())
}

/// A list is several problems, unless the mapping leads into it.
fn mapped(mapping: &Mapping, body: &Value) -> Option<Vec<Update>> {
    let update = |body: &Value| {
        let title = text_at(body, &mapping.title);
        let key = text_at(body, &mapping.key).or_else(|| title.clone())?;
        let is_resolved = text_at(body, &mapping.status).is_some_and(|status| status == mapping.resolved);
        let text = text_at(body, &mapping.text).unwrap_or_default();
        Some(Update::new(&key, title.as_ref().unwrap_or(&key), &text, is_resolved))
    };
    let list = body.as_array().filter(|list| (1..=UPDATES_MAX).contains(&list.len()));
    update(body).map(|update| vec![update]).or_else(|| list?.iter().map(update).collect())
}
