//! Messages in Slack's format: text, blocks and attachments. Pictures become links, and controls are left out.

use alphorn_model::json::items;
use serde_json::Value;

use super::string;
use crate::{
    markup::{Markup, emoji},
    text::Text,
};

fn mrkdwn(value: &Value, pointer: &str) -> Text {
    Markup::Slack.parse(string(value, pointer))
}

/// Converts a message. If it has blocks, its text is only a substitute for them.
pub(crate) fn message(body: &Value) -> Text {
    let mut text = blocks(body);
    if text.is_blank() {
        text = if body["mrkdwn"] == false { string(body, "/text").into() } else { mrkdwn(body, "/text") };
    }
    Text::lines([text].into_iter().chain(items(body, "attachments").map(attachment)))
}

fn attachment(attachment: &Value) -> Text {
    let symbol = match string(attachment, "/color") {
        "good" => "🟢",
        "warning" => "🟡",
        "danger" => "🔴",
        _ => "",
    };
    let fields = items(attachment, "fields").map(|field| {
        Text::field(string(field, "/title").into(), Markup::Slack.parse(&super::field(field, &["/value"])))
    });
    let actions = items(attachment, "actions").filter(|action| action["url"].is_string());
    let actions = actions.map(|action| Text::from(string(action, "/text")).link(string(action, "/url")));
    let mut text = Text::lines([
        string(attachment, "/author_name").into(),
        Text::from(string(attachment, "/title")).link(string(attachment, "/title_link")).bold(),
        mrkdwn(attachment, "/text"),
        blocks(attachment),
        Text::lines(fields),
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
        "header" => mrkdwn(value, "/text/text").bold(),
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
        _ => Text::default(),
    }
}
