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
fn each_message(body: &Value, convert: impl Fn(&Value) -> Text) -> Text {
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

pub(super) fn is_message(body: &Value) -> bool {
    body["text"].is_string() || body["blocks"].is_array() || body["attachments"].is_array()
}

/// Converts a message for a room. If it has blocks, its text is only a substitute for them.
#[must_use]
pub fn message(body: &Value) -> Text {
    each_message(body, |message| HOOK.message(message))
}

/// Converts a message of an export, and shortens nothing. Mattermost's attachments have Markdown.
#[must_use]
pub fn whole_message(body: &Value, markup: Markup) -> Text {
    each_message(body, |message| Reader { markup, is_whole: true }.message(message))
}

/// Converts a message for a notification: its text comes first, and authors, colours and footers are left out. Footers
/// often contain the time, which would make every repetition look new.
pub(super) fn notification(body: &Value) -> Text {
    let text = each_message(body, |message| {
        let (own, blocks) = (HOOK.own_text(message), HOOK.blocks(message));
        let own = if blocks.body().starts_with(&own.body()) { Text::default() } else { own };
        let attachments = items(message, "attachments").map(|attachment| {
            let title = Text::from(string(attachment, "/title"));
            let text = Text::lines([
                HOOK.mrkdwn(attachment, "/pretext"),
                title,
                HOOK.attachment_content(attachment),
            ]);
            if text.is_blank() { HOOK.mrkdwn(attachment, "/fallback") } else { text }
        });
        Text::lines([own, blocks].into_iter().chain(attachments))
    });
    if text.is_blank() { message(body) } else { text }
}

/// How the texts in a message are read.
#[derive(Clone, Copy)]
struct Reader {
    markup: Markup,
    is_whole: bool,
}

const HOOK: Reader = Reader { markup: Markup::Slack, is_whole: false };

impl Reader {
    fn message(self, message: &Value) -> Text {
        let text = Some(self.blocks(message))
            .filter(|text| !text.is_blank())
            .unwrap_or_else(|| self.own_text(message));
        Text::lines(
            [text].into_iter().chain(items(message, "attachments").map(|value| self.attachment(value))),
        )
    }

    fn parse(self, markup: Markup, text: &str) -> Text {
        if self.is_whole { markup.parse_whole(text) } else { markup.parse(text) }
    }

    fn mrkdwn(self, value: &Value, pointer: &str) -> Text {
        self.parse(self.markup, &value.pointer(pointer).map(text_of).unwrap_or_default())
    }

    fn own_text(self, message: &Value) -> Text {
        if message["mrkdwn"] == false {
            (*text_of(&message["text"])).into()
        } else {
            self.mrkdwn(message, "/text")
        }
    }

    fn attachment_content(self, attachment: &Value) -> Text {
        let fields = items(attachment, "fields").map(|field| {
            let value = match self.is_whole {
                true => self.mrkdwn(field, "/value"),
                false => self.markup.parse(&super::field(field, &["/value"])),
            };
            Text::field(string(field, "/title").into(), value)
        });
        // The text of a forwarded message repeats its rich text, but not its other blocks.
        let text = self.mrkdwn(attachment, "/text");
        let forwarded =
            items(attachment, "message_blocks").flat_map(|entry| items(&entry["message"], "blocks"));
        let forwarded = forwarded.filter(|block| text.is_blank() || block["type"] != "rich_text");
        let forwarded = Text::lines(forwarded.map(|block| self.element(block)));
        Text::lines([text, forwarded, self.blocks(attachment), Text::lines(fields)])
    }

    fn attachment(self, attachment: &Value) -> Text {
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
            self.attachment_content(attachment),
            Text::default().link(string(attachment, "/image_url")),
            Text::join(actions, " · "),
            self.mrkdwn(attachment, "/footer"),
        ]);
        if text.is_blank() {
            text = self.mrkdwn(attachment, "/fallback");
        }
        if !text.is_blank() {
            text = Text::join([symbol.into(), text], " ").quote();
        }
        Text::lines([self.mrkdwn(attachment, "/pretext"), text])
    }

    fn blocks(self, parent: &Value) -> Text {
        Text::lines(items(parent, "blocks").map(|value| self.element(value)))
    }

    /// Converts a block, or an element of one.
    fn element(self, value: &Value) -> Text {
        let children = || items(value, "elements").map(|value| self.element(value));
        let spans = || children().fold(Text::default(), Text::then);
        match string(value, "/type") {
            "mrkdwn" => self.mrkdwn(value, "/text"),
            "markdown" => self.parse(Markup::Markdown, string(value, "/text")),
            "plain_text" => string(value, "/text").into(),
            "header" => self.mrkdwn(value, "/text").bold(),
            "section" => {
                let parts =
                    [&value["text"]].into_iter().chain(items(value, "fields")).chain([&value["accessory"]]);
                Text::lines(parts.map(|value| self.element(value)))
            }
            "context" | "actions" => Text::join(children(), " · "),
            "image" => Text::lines([
                self.mrkdwn(value, "/title"),
                Text::from(string(value, "/alt_text")).link(string(value, "/image_url")),
            ]),
            "video" => Text::lines([
                self.mrkdwn(value, "/title").link(string(value, "/video_url")),
                self.mrkdwn(value, "/description"),
            ]),
            "date" => string(value, "/fallback").into(),
            "button" if value["url"].is_string() => self.element(&value["text"]).link(string(value, "/url")),
            "rich_text" => Text::lines(children()),
            "rich_text_section" => spans(),
            "rich_text_quote" => spans().quote(),
            "rich_text_preformatted" => Text::code_block(spans().plain()),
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
            "table" => Text::lines(items(value, "rows").map(|row| {
                Text::join(row.as_array().into_iter().flatten().map(|value| self.element(value)), " · ")
            })),
            "button" => Text::default(),
            // Slack adds new kinds of blocks, and scripts leave the type out.
            _ if value.is_object() => {
                Text::lines([self.mrkdwn(value, "/text")].into_iter().chain(children()))
            }
            _ => self.mrkdwn(value, ""),
        }
    }
}
