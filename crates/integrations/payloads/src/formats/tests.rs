//! Tests of the formats and their markup.

use std::time::{Duration, Instant};

use http::HeaderMap;
use serde_json::{Value, json};

use super::{Payload, notification_text, parse_request};
use crate::markup::Markup;

fn content(header: &'static str, body: &Value, template: &str) -> Value {
    let mut headers = HeaderMap::new();
    headers.insert(header, "issues".parse().unwrap());
    match parse_request(&headers, body.to_string().as_bytes(), template).unwrap().1 {
        Payload::Message(text) | Payload::Group { text, .. } => text.content(false),
        Payload::Fields(fields) => json!(fields),
        Payload::Nothing => Value::Null,
    }
}

#[test]
fn markup_becomes_html_and_html_stays_text() {
    use Markup::{Markdown, Slack};
    for (markup, text, html) in [
        (Slack, "*a _b_* ~c~ `*d*`", "<strong>a <em>b</em></strong> <del>c</del> <code>*d*</code>"),
        (Slack, "*ü* snake_case_name 2 * 3 * 4 :x:", "<strong>ü</strong> snake_case_name 2 * 3 * 4 ❌"),
        (
            Slack,
            "<https://a.example/?b=1&amp;c=\"|d>",
            "<a href=\"https://a.example/?b=1&amp;c=&quot;\">d</a>",
        ),
        (Slack, "https://a.example/_b_.", "<a href=\"https://a.example/_b_\">https://a.example/_b_</a>."),
        (
            Slack,
            "*a* <img src=x> <javascript:b|c>",
            "<strong>a</strong> &lt;img src=x&gt; &lt;javascript:b|c&gt;",
        ),
        (
            Slack,
            "a\n> b\n> c\n```\n<d>\n```",
            "a<blockquote>b<br>c</blockquote><pre><code>&lt;d&gt;</code></pre>",
        ),
        (Markdown, "# a<br>**b** *c* \\_d\\_", "<strong>a</strong><br><strong>b</strong> <em>c</em> _d_"),
        (Markdown, "[a](https://b.example) [c](data:d)", "<a href=\"https://b.example\">a</a> c"),
    ] {
        assert_eq!(markup.parse(text).content(false)["formatted_body"], html, "{text}");
    }
}

#[test]
fn hostile_markup_is_quick_and_fits_into_an_event() {
    let start = Instant::now();
    for part in ["*a ", "<", "[a](", "_*~", "\"", "\u{10ffff}", "```", "> a\n"] {
        for markup in [Markup::Slack, Markup::Markdown] {
            assert!(markup.parse(&part.repeat(100_000)).content(false).to_string().len() < 60_000, "{part}");
        }
    }
    assert!(start.elapsed() < Duration::from_secs(120), "the parser hangs");
}

#[test]
fn cards_and_blocks_are_recognised() {
    let section = json!({ "type": "section", "text": { "type": "mrkdwn", "text": "a" } });
    let attachment = json!({ "color": "danger", "title": "b", "fields": [{ "title": "c", "value": 4 }] });
    let facts = json!({ "type": "FactSet", "facts": [{ "title": "b:", "value": "c" }] });
    let card = json!({ "type": "AdaptiveCard", "body": [{ "type": "Container", "items": [facts] }] });
    for (body, text) in [
        (json!({ "text": "substitute", "blocks": [section], "attachments": [attachment] }), "a\n🔴 b\nc: 4"),
        (
            json!({ "@type": "MessageCard", "summary": "s", "title": "a", "sections": [{ "text": "b" }] }),
            "a\nb",
        ),
        (json!({ "type": "message", "attachments": [{ "content": card }] }), "b: c"),
    ] {
        assert_eq!(content("accept", &body, "")["body"], text);
    }
}

#[test]
fn events_of_trackers_become_sentences() {
    let github = |action| json!({ "action": action, "sender": { "login": "anna" }, "issue": { "number": 7, "title": "*a*" } });
    assert_eq!(content("x-github-event", &github("opened"), "")["body"], "anna opened issue #7 *a*");
    assert_eq!(content("x-github-event", &github("labeled"), ""), Value::Null);
    let gitlab = json!({
        "object_kind": "merge_request", "user": { "username": "anna" }, "project": { "path_with_namespace": "it/app" },
        "object_attributes": { "action": "merge", "iid": 3, "title": "a" },
    });
    assert_eq!(content("x-gitlab-event", &gitlab, "")["body"], "it/app: anna merged merge request !3 a");
    let jira = json!({
        "webhookEvent": "jira:issue_updated", "user": { "displayName": "Anna" },
        "issue": { "key": "IT-1", "self": "https://j.example/rest/api/2/issue/1", "fields": { "summary": "a" } },
        "changelog": { "items": [{ "field": "status", "fromString": "Open", "toString": "Done" }] },
    });
    let expected = "Anna changed IT-1 a (https://j.example/browse/IT-1)\nstatus: Open → Done";
    assert_eq!(content("accept", &jira, "")["body"], expected);
}

#[test]
fn other_json_is_listed_or_fills_a_template() {
    let body = json!({ "a/b": [{ "c": "<!here> *d*" }, 2], "e": true });
    assert_eq!(content("accept", &body, ""), json!([["/a~1b/0/c", "<!here> *d*"], ["/e", "true"]]));
    assert_eq!(content("accept", &body, "{/a~1b/0/c} is {/e}{/f}")["body"], "<!here> *d* is true");
    for (body, template) in [("{}", ""), ("", ""), (r#"{"text":" "}"#, ""), (r#"{"a":1}"#, "b {/c}")] {
        assert!(parse_request(&HeaderMap::new(), body.as_bytes(), template).is_err(), "{body}");
    }
}

#[test]
fn rooms_and_alerts_find_the_text_of_every_slack_message() {
    let rich = json!({ "type": "rich_text_section", "elements": [{ "type": "text", "text": "Pump" }] });
    for body in [
        json!({ "Text": "Pump" }),
        json!([{ "text": "Pump" }]),
        json!({ "text": ["Pump"] }),
        json!({ "text": "Pump", "blocks": [{ "type": "divider" }] }),
        json!({ "blocks": [{ "type": "rich_text", "elements": [rich] }] }),
        json!({ "blocks": r#"[{"type": "section", "text": "Pump"}]"# }),
        json!({ "blocks": [{ "type": "table", "rows": [[{ "type": "raw_text", "text": "Pump" }]] }] }),
        json!({ "attachments": { "Fallback": "Pump" } }),
    ] {
        assert_eq!(content("accept", &body, "")["body"], "Pump", "{body}");
        assert_eq!(notification_text(&body), "Pump", "{body}");
    }
    let attachment = json!({ "color": "danger", "title": "Cellar", "footer": "08:00" });
    let blocks = json!([{ "type": "section", "text": { "type": "mrkdwn", "text": "Since *7*" } }]);
    let body = json!({ "text": "Pump", "blocks": blocks, "attachments": [attachment] });
    assert_eq!(notification_text(&body), "Pump\nSince 7\nCellar");
    let plain = parse_request(&HeaderMap::new(), b"Pump <b>", "").unwrap().1;
    assert!(matches!(plain, Payload::Message(text) if text.body() == "Pump <b>"));
}
