//! The cards of Microsoft Teams. Pictures become links, and controls other than links are left out.

use alphorn_model::json::items;
use serde_json::Value;

use super::{field, string};
use crate::{markup::Markup, text::Text};

fn markdown(value: &Value, pointer: &str) -> Text {
    Markup::Markdown.parse(string(value, pointer))
}

fn facts(parent: &Value) -> Text {
    Text::lines(items(parent, "facts").map(|fact| {
        let name = field(fact, &["/name", "/title"]);
        Text::field(
            Markup::Markdown.parse(name.trim_end_matches(':')),
            Markup::Markdown.parse(&field(fact, &["/value"])),
        )
    }))
}

fn links(parent: &Value) -> Text {
    let links = items(parent, "potentialAction").filter_map(|action| {
        let url =
            ["/targets/0/uri", "/target/0"].iter().find_map(|pointer| action.pointer(pointer)?.as_str())?;
        Some(Text::from(string(action, "/name")).link(url))
    });
    Text::join(links, " · ")
}

/// Converts a `MessageCard`.
pub(super) fn message_card(card: &Value) -> Text {
    let sections = items(card, "sections").map(|section| {
        Text::lines([
            markdown(section, "/title").bold(),
            markdown(section, "/activityTitle").bold(),
            markdown(section, "/activitySubtitle"),
            markdown(section, "/activityText"),
            markdown(section, "/text"),
            facts(section),
            links(section),
        ])
    });
    let text = Text::lines([
        markdown(card, "/title").bold(),
        markdown(card, "/text"),
        Text::lines(sections),
        links(card),
    ]);
    if text.is_blank() { markdown(card, "/summary") } else { text }
}

/// Converts an Adaptive Card, or those that are attached to a message. `None` if there is none.
pub(super) fn adaptive_cards(body: &Value) -> Option<Text> {
    let attached = items(body, "attachments").map(|attachment| &attachment["content"]);
    let mut cards =
        [body].into_iter().chain(attached).filter(|card| card["type"] == "AdaptiveCard").peekable();
    cards.peek()?;
    Some(Text::lines([markdown(body, "/text")].into_iter().chain(cards.map(element))))
}

fn element(value: &Value) -> Text {
    let children = |name| items(value, name).map(element);
    if let Some(text) = value.as_str() {
        return text.into();
    }
    match string(value, "/type") {
        _ if value["isVisible"] == false => Text::default(),
        "TextBlock" | "TextRun" => {
            let text = if value["type"] == "TextRun" {
                string(value, "/text").into()
            } else {
                markdown(value, "/text")
            };
            let is_bold =
                string(value, "/weight").eq_ignore_ascii_case("bolder") || value["style"] == "heading";
            if is_bold { text.bold() } else { text }
        }
        "RichTextBlock" => children("inlines").fold(Text::default(), Text::then),
        "CodeBlock" => Text::code_block(string(value, "/codeSnippet")),
        "FactSet" => facts(value),
        "Image" if value["altText"].is_string() => {
            Text::from(string(value, "/altText")).link(string(value, "/url"))
        }
        "Action.OpenUrl" => Text::from(string(value, "/title")).link(string(value, "/url")),
        _ => Text::lines([
            Text::lines(children("body").chain(children("items")).chain(children("rows"))),
            Text::join(children("columns").chain(children("cells")).chain(children("actions")), " · "),
        ]),
    }
}
