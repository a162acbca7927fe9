//! The formats of incoming requests, and how they are recognised.

pub(crate) mod alertmanager;
mod github;
mod gitlab;
mod jira;
pub mod slack;
mod teams;
mod template;
#[cfg(test)]
mod tests;

use alphorn_model::{ErrorCode, Refusal, json::text_at, text::shorten};
use http::HeaderMap;
use serde_json::Value;

pub use template::show_fields;

use crate::{body::Body, text::Text};

/// The largest body that a webhook of a room accepts from senders that can choose its size.
pub const BODY_BYTES_MAX: usize = 64 << 10;

/// The field of a message that lists the fields of a request in an unknown format.
pub const FIELDS_KEY: &str = "io.alphorn.hook_fields";

/// The length to which titles, comments and other fields are cut.
const FIELD_CHARS_MAX: usize = 500;

/// The number of commits that are shown of a push.
const COMMITS_MAX: usize = 5;

/// The format of a request, as far as it determines the response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Format {
    /// A `MessageCard` of Teams' connectors.
    MessageCard,
    /// An Adaptive Card of Teams' workflows.
    AdaptiveCard,
    /// Any other format.
    Other,
}

/// What a request asks for.
#[derive(Debug)]
pub enum Payload {
    /// A message.
    Message(Text),
    /// The state of a group of alerts, which one message shows.
    Group {
        /// Identifies the group.
        key: String,
        /// Identifies each alert in it, with the time at which it began.
        alerts: Vec<String>,
        /// The message.
        text: Text,
        /// Whether all alerts have ended.
        is_resolved: bool,
    },
    /// JSON in an unknown format, as pointers with their values.
    Fields(Vec<(String, String)>),
    /// A minor event, such as a changed label.
    Nothing,
}

/// Cards often begin with a logo, which would become the title.
fn without_pictures(value: &Value) -> Value {
    match value {
        Value::Object(_) if value["type"] == "Image" => Value::Null,
        Value::Object(fields) => {
            fields.iter().map(|(name, value)| (name.clone(), without_pictures(value))).collect()
        }
        Value::Array(items) => items.iter().map(without_pictures).collect(),
        other => other.clone(),
    }
}

/// Returns what a notification says about a message in the formats of Slack and Teams. It is empty for other JSON.
#[must_use]
pub fn notification_text(body: &Value) -> String {
    card(&without_pictures(body)).map_or_else(|| slack::notification(body), |(_, text)| text).body()
}

impl Format {
    /// Recognises the format of a body.
    #[must_use]
    pub fn of(body: &Value) -> Self {
        card(body).map_or(Self::Other, |(format, _)| format)
    }
}

fn card(body: &Value) -> Option<(Format, Text)> {
    let is_message_card =
        body["@type"] == "MessageCard" || body["type"] == "MessageCard" || body["sections"].is_array();
    let adaptive = teams::adaptive_cards(body).map(|text| (Format::AdaptiveCard, text));
    adaptive.or_else(|| is_message_card.then(|| (Format::MessageCard, teams::message_card(body))))
}

/// Parses a request to an incoming hook. Its format is recognised, unless the hook has a template.
///
/// # Errors
/// If it is too large for its format, or contains nothing to show.
pub fn parse_request(headers: &HeaderMap, body: &[u8], template: &str) -> Result<(Format, Payload), Refusal> {
    let request = Body::read(headers, body);
    let (is_large, body) = (request.size_bytes > BODY_BYTES_MAX, &request.json);
    let (github_event, is_gitlab) = (headers.get("x-github-event"), headers.contains_key("x-gitlab-event"));
    let is_jira = body["webhookEvent"].is_string();
    let is_group = body["alerts"].is_array() && body["groupKey"].is_string();
    // These senders cannot be told to send less, and do not retry. The largest outage would be the one that is not reported.
    if is_large && !(github_event.is_some() || is_gitlab || is_jira || is_group) {
        return Err(Refusal::new(ErrorCode::TooLarge, format!("the body exceeds {BODY_BYTES_MAX} bytes")));
    }
    let event = |text: Option<Text>| text.map_or(Payload::Nothing, Payload::Message);
    let (format, payload) = if !template.is_empty() {
        (Format::Other, Payload::Message(template::fill(template, body)?))
    } else if let Some(name) = github_event {
        (Format::Other, event(github::describe(name.to_str().unwrap_or_default(), body)))
    } else if is_gitlab {
        (Format::Other, event(gitlab::describe(body)))
    } else if is_jira {
        (Format::Other, Payload::Message(jira::describe(body)))
    } else if is_group {
        (Format::Other, alertmanager::group(body))
    } else if let Some((format, text)) = card(body) {
        (format, Payload::Message(text))
    } else if let Some(text) = Some(slack::message(body)).filter(|text| !text.is_blank()) {
        (Format::Other, Payload::Message(text))
    } else if (body.is_object() || body.is_array()) && !slack::is_message(body) {
        (Format::Other, Payload::Fields(template::fields(body)))
    } else {
        (Format::Other, Payload::Message(request.readable_text().into()))
    };
    match &payload {
        Payload::Message(text) if text.is_blank() => Err(Refusal::bad_json("the request contains no text")),
        Payload::Fields(fields) if fields.is_empty() => Err(Refusal::bad_json("the request has no fields")),
        _ => Ok((format, payload)),
    }
}

/// Returns the string at a pointer, or an empty one.
fn string<'a>(value: &'a Value, pointer: &str) -> &'a str {
    value.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}

/// Returns the first of these fields that is not blank, shortened.
fn field(value: &Value, pointers: &[&str]) -> String {
    let text = pointers.iter().find_map(|pointer| text_at(value, pointer));
    shorten(&text.unwrap_or_default(), FIELD_CHARS_MAX)
}

/// Returns a sentence such as "anna opened issue #7 Title", in which the last part is a link.
fn sentence(actor: &str, verb: &str, subject: &str, url: &str) -> Text {
    Text::join([actor.into(), verb.into(), Text::from(subject.trim()).link(url)], " ")
}

/// Describes a push. GitHub and GitLab use the same fields for it.
fn push(actor: &str, body: &Value) -> Text {
    let reference = field(body, &["/ref"]);
    let (kind, name) = match reference.strip_prefix("refs/tags/") {
        Some(tag) => ("tag", tag),
        None => ("branch", reference.strip_prefix("refs/heads/").unwrap_or(&reference)),
    };
    let commits = body["commits"].as_array().map(Vec::as_slice).unwrap_or_default();
    let count = body["total_commits_count"].as_u64().unwrap_or(commits.len() as u64);
    let pushed = if body["forced"] == true { "force-pushed" } else { "pushed" };
    let verb = match count {
        _ if string(body, "/after").starts_with("0000000000") => format!("deleted {kind}"),
        0 => format!("{pushed} {kind}"),
        1 => format!("{pushed} 1 commit to"),
        _ => format!("{pushed} {count} commits to"),
    };
    let lines = commits.iter().rev().take(COMMITS_MAX).rev().map(|commit| {
        let id: String = string(commit, "/id").chars().take(7).collect();
        let summary = shorten(string(commit, "/message").lines().next().unwrap_or_default(), 100);
        Text::join([Text::from(id).tag("code").link(string(commit, "/url")), summary.into()], " ")
    });
    Text::lines([sentence(actor, &verb, name, string(body, "/compare")), Text::lines(lines).quote()])
}

/// Returns the symbol for the result of a build or deployment, or `None` while it runs.
fn result_symbol(result: &str) -> Option<&'static str> {
    match result {
        "success" => Some("✅"),
        "failure" | "failed" | "error" | "timed_out" | "startup_failure" => Some("❌"),
        "cancelled" | "canceled" | "action_required" => Some("⚠️"),
        _ => None,
    }
}
