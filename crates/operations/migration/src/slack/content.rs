//! What a message says: its text, and what its blocks and attachments add to that.

use std::collections::BTreeSet;

use alphorn_payloads::{Markup, Text, slack};
use serde_json::{Value, json};

use crate::fields::{each, text};

/// Returns the name for a reference such as `@U1` or `#C1`, without the sign.
pub(super) type FindName<'a> = &'a dyn Fn(&str) -> Option<&'a str>;

pub(super) struct Content {
    pub(super) text: String,
    pub(super) card: Text,
    pub(super) has_preview: bool,
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty())
}

pub(super) fn read(entry: &Value, find: FindName<'_>) -> Content {
    let own = text(&entry["text"]);
    let convert = |message: Value| slack::whole_message(&with_names(&message, find), Markup::Slack);
    // Slack's clients write what people type twice, as text and as rich text. Programs can write something else there.
    let labelled = label(own, "@#", find);
    let known: BTreeSet<&str> = words(&labelled).chain(["room"]).collect();
    let is_repetition = |block: &Value| {
        let says = || convert(json!({ "blocks": [block] }));
        block["type"] == "rich_text"
            && !own.trim().is_empty()
            && (entry["client_msg_id"].is_string() || words(says().plain()).all(|word| known.contains(word)))
    };
    let blocks: Vec<&Value> = each(&entry["blocks"]).filter(|block| !is_repetition(block)).collect();
    let blocks = convert(json!({ "blocks": blocks }));
    let is_substitute = !blocks.is_blank() && blocks.plain() == Markup::Slack.parse(&labelled).plain();
    // A preview quotes the page behind a link that the text still has. Forwarded messages exist nowhere else.
    let (previews, attachments): (Vec<&Value>, Vec<&Value>) =
        each(&entry["attachments"]).partition(|attachment| {
            let is_forwarded =
                ["is_share", "is_msg_unfurl", "is_app_unfurl"].iter().any(|flag| attachment[flag] == true);
            attachment["from_url"].is_string() && !is_forwarded && own.contains("http")
        });
    Content {
        text: if is_substitute { String::new() } else { label(own, "#", find) },
        card: Text::lines([blocks, convert(json!({ "attachments": attachments }))]),
        has_preview: !previews.is_empty(),
    }
}

/// Adds names to the references with one of these signs, so that `<#C1>` becomes `<#C1|ward>`.
fn label(text: &str, signs: &str, find: FindName<'_>) -> String {
    let mut parts = text.split('<');
    let mut labelled = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let named = part.split_once('>').and_then(|(reference, rest)| {
            let reference = reference.trim_end_matches('|');
            let name = find(reference).filter(|_| reference.starts_with(|sign| signs.contains(sign)))?;
            Some(format!("{reference}|{}>{rest}", name.replace(['<', '>'], "")))
        });
        labelled.push('<');
        labelled.push_str(named.as_deref().unwrap_or(part));
    }
    labelled
}

/// Puts the names of people and channels where blocks and attachments have only their ids.
fn with_names(value: &Value, find: FindName<'_>) -> Value {
    let named = |sign: char, id: &Value| {
        let name = find(&format!("{sign}{}", text(id))).unwrap_or_else(|| text(id));
        json!({ "type": "text", "text": format!("{sign}{name}") })
    };
    match (value, text(&value["type"])) {
        (_, "user") => named('@', &value["user_id"]),
        (_, "usergroup") => named('@', &value["usergroup_id"]),
        (_, "channel") => named('#', &value["channel_id"]),
        (Value::String(text), _) => label(text, "@#", find).into(),
        (Value::Array(items), _) => items.iter().map(|item| with_names(item, find)).collect(),
        (Value::Object(fields), _) => {
            fields.iter().map(|(key, value)| (key, with_names(value, find))).collect()
        }
        (scalar, _) => scalar.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn says(entry: &Value) -> String {
        let find = |id: &str| {
            [("@U1", "Anna"), ("#C1", "ward")].iter().find(|known| known.0 == id).map(|known| known.1)
        };
        let content = read(entry, &find);
        format!("{} + {}", content.text, content.card.plain())
    }

    #[test]
    fn all_words_arrive_once() {
        let section = |text: &str| json!({ "type": "section", "text": { "type": "mrkdwn", "text": text } });
        let spans = json!([{ "type": "text", "text": "Ask " }, { "type": "user", "user_id": "U1" }]);
        let rich =
            json!({ "type": "rich_text", "elements": [{ "type": "rich_text_section", "elements": spans }] });
        let table = json!({ "type": "table", "rows": [[{ "type": "raw_text", "text": "Monday" }, rich]] });
        let page = json!({ "from_url": "https://a.test", "text": "page" });
        let forwarded =
            json!({ "is_share": true, "from_url": "https://a.test", "author_name": "Ben", "text": "<@U1>?" });
        let forwarded_blocks =
            json!({ "is_share": true, "message_blocks": [{ "message": { "blocks": [table] } }] });
        let fields = json!({ "title": "Fridge", "fields": [{ "title": "Temp", "value": 9 }] });
        for (entry, expected) in [
            (json!({ "text": "Ask <@U1>", "blocks": [rich] }), "Ask <@U1> + "),
            (json!({ "text": "", "blocks": [rich] }), " + Ask @Anna"),
            (json!({ "text": "News", "blocks": [rich] }), "News + Ask @Anna"),
            (json!({ "text": "Ask <@U1>", "blocks": [rich, table] }), "Ask <@U1> + Monday · Ask @Anna"),
            (json!({ "text": "Rota", "blocks": [section("*Rota*")] }), " + Rota"),
            (json!({ "text": "In <#C1|>", "blocks": [section("late")] }), "In <#C1|ward> + late"),
            (
                json!({ "text": "<https://a.test>", "attachments": [page, forwarded] }),
                "<https://a.test> + Ben\nAnna?",
            ),
            (json!({ "attachments": [page, fields] }), " + page\nFridge\nTemp: 9"),
            (json!({ "attachments": [forwarded_blocks] }), " + Monday · Ask @Anna"),
        ] {
            assert_eq!(says(&entry), expected, "{entry}");
        }
    }

    #[test]
    fn long_attachments_are_not_cut() {
        let long = |end: &str| format!("{}{end}", "word ".repeat(5_000));
        let text = says(
            &json!({ "attachments": [{ "text": long("first"), "fields": [{ "value": long("second") }] }] }),
        );
        assert!(text.contains("first") && text.ends_with("second"));
    }
}
