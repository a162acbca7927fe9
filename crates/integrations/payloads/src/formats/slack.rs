//! Messages in Slack's format: text, blocks and attachments. Pictures become links, and controls are left out.

use std::borrow::Cow;

use alphorn_model::json::items;
use serde_json::Value;

use super::string;
use crate::{
    markup::{Markup, emoji},
    relaxed_json,
    text::Text,
};

/// The fields that are lists, although tools also send a single item, or JSON in a string.
const LISTS: [&str; 4] = ["attachments", "blocks", "fields", "elements"];

/// Returns a message with the small letters and the lists that Slack documents. Mattermost demands neither.
fn normalise(value: &Value, can_parse: bool) -> Value {
    let field = |(name, value): (&String, &Value)| {
        let name = name.to_lowercase();
        let is_list = LISTS.contains(&name.as_str());
        let parsed = value.as_str().filter(|_| is_list && can_parse).and_then(relaxed_json::parse);
        let value = parsed.map_or_else(|| normalise(value, can_parse), |parsed| normalise(&parsed, false));
        (name, if is_list && value.is_object() { vec![value].into() } else { value })
    };
    match value {
        Value::Object(fields) => Value::Object(fields.iter().map(field).collect()),
        Value::Array(items) => items.iter().map(|item| normalise(item, can_parse)).collect(),
        scalar => scalar.clone(),
    }
}

/// Applies `convert` to a message, or to each of a list.
fn each_message(body: &Value, convert: fn(&Value) -> Text) -> Text {
    match normalise(body, true) {
        Value::Array(messages) => Text::lines(messages.iter().map(convert)),
        message => convert(&message),
    }
}

/// Returns a field as text, whatever its type. PowerShell sends the output of a command as a list of lines.
fn text_of(value: &Value) -> Cow<'_, str> {
    match value {
        Value::String(text) => text.into(),
        Value::Array(lines) => lines.iter().map(text_of).collect::<Vec<_>>().join("\n").into(),
        Value::Object(fields) => {
            fields.get("text").or_else(|| fields.get("value")).map(text_of).unwrap_or_default()
        }
        Value::Null => "".into(),
        scalar => scalar.to_string().into(),
    }
}

fn mrkdwn(value: &Value, pointer: &str) -> Text {
    Markup::Slack.parse(&value.pointer(pointer).map(text_of).unwrap_or_default())
}

fn own_text(message: &Value) -> Text {
    if message["mrkdwn"] == false { (*text_of(&message["text"])).into() } else { mrkdwn(message, "/text") }
}

pub(super) fn is_message(body: &Value) -> bool {
    body["text"].is_string() || body["blocks"].is_array() || body["attachments"].is_array()
}

/// Converts a message for a room. If it has blocks, its text is only a substitute for them.
#[must_use]
pub fn message(body: &Value) -> Text {
    each_message(body, |message| {
        let text = Some(blocks(message)).filter(|text| !text.is_blank()).unwrap_or_else(|| own_text(message));
        Text::lines([text].into_iter().chain(items(message, "attachments").map(attachment)))
    })
}

/// Converts a message for a notification: its text comes first, and authors, colours and footers are left out. Footers
/// often contain the time, which would make every repetition look new.
pub(super) fn notification(body: &Value) -> Text {
    let text = each_message(body, |message| {
        let (own, blocks) = (own_text(message), blocks(message));
        let own = if blocks.body().starts_with(&own.body()) { Text::default() } else { own };
        let attachments = items(message, "attachments").map(|attachment| {
            let title = Text::from(string(attachment, "/title"));
            let text = Text::lines([mrkdwn(attachment, "/pretext"), title, attachment_content(attachment)]);
            if text.is_blank() { mrkdwn(attachment, "/fallback") } else { text }
        });
        Text::lines([own, blocks].into_iter().chain(attachments))
    });
    if text.is_blank() { message(body) } else { text }
}

fn attachment_content(attachment: &Value) -> Text {
    let fields = items(attachment, "fields").map(|field| {
        Text::field(string(field, "/title").into(), Markup::Slack.parse(&super::field(field, &["/value"])))
    });
    Text::lines([mrkdwn(attachment, "/text"), blocks(attachment), Text::lines(fields)])
}

fn attachment(attachment: &Value) -> Text {
    let symbol = match string(attachment, "/color") {
        "good" => "🟢",
        "warning" => "🟡",
        "danger" => "🔴",
        _ => "",
    };
    let actions = items(attachment, "actions").filter(|action| action["url"].is_string());
    let actions = actions.map(|action| Text::from(string(action, "/text")).link(string(action, "/url")));
    let mut text = Text::lines([
        string(attachment, "/author_name").into(),
        Text::from(string(attachment, "/title")).link(string(attachment, "/title_link")).bold(),
        attachment_content(attachment),
        Text::default().link(string(attachment, "/image_url")),
        Text::join(actions, " · "),
        mrkdwn(attachment, "/footer"),
    ]);
    if text.is_blank() {
        text = mrkdwn(attachment, "/fallback");
    }
    if !text.is_blank() {
        text = Text::join([symbol.into(), text], " ").quote();
    }
    Text::lines([mrkdwn(attachment, "/pretext"), text])
}

fn blocks(parent: &Value) -> Text {
    Text::lines(items(parent, "blocks").map(element))
}

/// Converts a block, or an element of one.
fn element(value: &Value) -> Text {
    let children = || items(value, "elements").map(element);
    let spans = || children().fold(Text::default(), Text::then);
    match string(value, "/type") {
        "mrkdwn" => mrkdwn(value, "/text"),
        "markdown" => Markup::Markdown.parse(string(value, "/text")),
        "plain_text" => string(value, "/text").into(),
        "header" => mrkdwn(value, "/text").bold(),
        "section" => {
            let parts =
                [&value["text"]].into_iter().chain(items(value, "fields")).chain([&value["accessory"]]);
            Text::lines(parts.map(element))
        }
        "context" | "actions" => Text::join(children(), " · "),
        "image" => Text::from(string(value, "/alt_text")).link(string(value, "/image_url")),
        "button" if value["url"].is_string() => element(&value["text"]).link(string(value, "/url")),
        "rich_text" => Text::lines(children()),
        "rich_text_section" => spans(),
        "rich_text_quote" => spans().quote(),
        "rich_text_preformatted" => Text::code_block(&spans().body()),
        "rich_text_list" => Text::lines(children().map(|item| Text::from("• ").then(item))),
        "text" => [("code", "code"), ("bold", "strong"), ("italic", "em"), ("strike", "del")]
            .into_iter()
            .filter(|(style, _)| value["style"][*style] == true)
            .fold(Text::from(string(value, "/text")), |text, (_, tag)| text.tag(tag)),
        "link" => Text::from(string(value, "/text")).link(string(value, "/url")),
        "emoji" => {
            let name = format!(":{}:", string(value, "/name"));
            emoji(&name).map_or_else(|| name.as_str().into(), |(emoji, _)| emoji)
        }
        "broadcast" => Text::room_mention(),
        "table" => Text::lines(
            items(value, "rows")
                .map(|row| Text::join(row.as_array().into_iter().flatten().map(element), " · ")),
        ),
        "button" => Text::default(),
        // Slack adds new kinds of blocks, and scripts leave the type out.
        _ if value.is_object() => Text::lines([mrkdwn(value, "/text")].into_iter().chain(children())),
        _ => mrkdwn(value, ""),
    }
}
