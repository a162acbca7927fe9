//! The formats in which sources report problems. Texts that are too long are cut, because a refusal would lose an alert.

use alphorn_model::{
    Refusal,
    integration::{Mapping, Signal, SourceFormat},
    json::{self, items, text_at},
};
use serde_json::Value;

use super::shorten;
use crate::{
    link::short_hash,
    plan::{TEXT_CHARS_MAX, TITLE_CHARS_MAX, check_range},
};

/// Most alerts in one request of Alertmanager. Their facts fit into one record.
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
}

/// Parses the body of a request from a source.
///
/// # Errors
/// If it does not have the format.
pub fn parse_updates(format: SourceFormat, mapping: &Mapping, body: &[u8]) -> Result<Vec<Update>, Refusal> {
    match format {
        SourceFormat::Heartbeat | SourceFormat::Watcher => Ok(Vec::new()),
        SourceFormat::Alertmanager => alertmanager(&json::parse(body)?),
        SourceFormat::Json => Ok(vec![mapped(mapping, &json::parse(body)?)?]),
        SourceFormat::Slack => {
            let field = form_urlencoded::parse(body).find(|(name, _)| name == "payload");
            let field = field.filter(|_| !body.trim_ascii_start().starts_with(b"{"));
            Ok(vec![slack(&json::parse(field.as_ref().map_or(body, |(_, value)| value.as_bytes()))?)?])
        }
    }
}

fn texts_at(value: &Value, pointers: &[&str]) -> Vec<String> {
    pointers.iter().filter_map(|pointer| text_at(value, pointer)).collect()
}

fn alertmanager(body: &Value) -> Result<Vec<Update>, Refusal> {
    let alerts =
        body["alerts"].as_array().filter(|alerts| alerts.iter().all(|alert| alert["labels"].is_object()));
    let alerts = alerts.ok_or_else(|| Refusal::bad_json("expected `alerts`, each with `labels`"))?;
    check_range("the number of alerts", alerts.len(), 0..=UPDATES_MAX)?;
    let update = |alert: &Value| {
        let key = text_at(alert, "/fingerprint").unwrap_or_else(|| alert["labels"].to_string());
        let title = text_at(alert, "/annotations/summary").or_else(|| text_at(alert, "/labels/alertname"));
        let text = texts_at(alert, &["/labels/instance", "/annotations/description"]).join("\n");
        Update::new(&key, &title.unwrap_or_default(), &text, alert["status"] == "resolved")
    };
    // With `max_alerts`, Alertmanager only counts the rest. That comes first, so that it is not refused in a flood.
    let truncated = body["truncatedAlerts"].as_u64().map(|count| {
        Update::new(
            &format!("truncated {}", body["groupKey"]),
            &format!("Alertmanager: truncatedAlerts = {count}"),
            "",
            count == 0 || body["status"] == "resolved",
        )
    });
    Ok(truncated.into_iter().chain(alerts.iter().map(update)).collect())
}

fn mapped(mapping: &Mapping, body: &Value) -> Result<Update, Refusal> {
    let title = text_at(body, &mapping.title);
    let key = text_at(body, &mapping.key).or_else(|| title.clone());
    let key = key.ok_or_else(|| Refusal::bad_json(format!("expected a title at `{}`", mapping.title)))?;
    let is_resolved = text_at(body, &mapping.status).is_some_and(|status| status == mapping.resolved);
    Ok(Update::new(
        &key,
        title.as_ref().unwrap_or(&key),
        &text_at(body, &mapping.text).unwrap_or_default(),
        is_resolved,
    ))
}

fn slack(body: &Value) -> Result<Update, Refusal> {
    let mut parts = Vec::new();
    for message in [body].into_iter().chain(items(body, "attachments")) {
        let mut own = texts_at(message, &["/pretext", "/title", "/text"]);
        own.extend(items(message, "fields").map(|field| texts_at(field, &["/title", "/value"]).join(": ")));
        for block in items(message, "blocks") {
            let texts =
                [&block["text"]].into_iter().chain(items(block, "fields")).chain(items(block, "elements"));
            own.extend(texts.filter_map(|text| text_at(text, "/text")));
        }
        parts.extend(if own.is_empty() { texts_at(message, &["/fallback"]) } else { own });
    }
    parts.dedup();
    let all = without_markup(&parts.join("\n"));
    let all = all.trim();
    if all.is_empty() {
        return Err(Refusal::bad_json("expected a text in `text`, `blocks` or `attachments`"));
    }
    let (title, rest) = all.split_once('\n').unwrap_or((all, ""));
    let is_title_cut = title.chars().count() > TITLE_CHARS_MAX;
    Ok(Update::new(all, title, if is_title_cut { all } else { rest }, false))
}

/// Turns the links and entities of Slack into plain text.
fn without_markup(text: &str) -> String {
    let mut parts = text.split('<');
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match part.split_once('>').filter(|(link, _)| link.starts_with("http")) {
            Some((link, rest)) => match link.split_once('|') {
                Some((url, label)) => plain.extend([label, " (", url, ")", rest]),
                None => plain.extend([link, rest]),
            },
            None => plain.extend(["<", part]),
        }
    }
    plain.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&")
}
