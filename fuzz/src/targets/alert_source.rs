//! The bodies that sources of alerts and the senders of incoming hooks send, in all formats.

use alphorn_alert_sources::sources::{Update, parse_updates};
use alphorn_model::alert::Language;
use alphorn_model::integration::{Mapping, SourceFormat};
use alphorn_payloads::{Body, Payload, parse_request};
use axum::http::{HeaderMap, HeaderValue};

use super::Target;

pub(super) const TARGET: Target = Target {
    name: "alert_source",
    about: "webhooks of Alertmanager, Slack, Teams, GitHub, GitLab and Jira, and other JSON",
    run,
    tokens: &[
        "\"text\"",
        "\"labels\"",
        "\"blocks\"",
        "payload=",
        "<http",
        "|",
        ">",
        "\\n",
        "\\u0007",
        "ü",
        "*",
        "_",
        "`",
        "](",
        "<!here>",
    ],
};

fn run(input: &[u8]) -> String {
    let [title, text, key, status, resolved] = ["/text", "/a/0", "/id", "/status", "ok"].map(str::to_owned);
    let mapping = Mapping { title, text, key, status, resolved };
    let systems = [
        SourceFormat::Zabbix,
        SourceFormat::UptimeKuma,
        SourceFormat::Prtg,
        SourceFormat::Nagios,
        SourceFormat::Email,
    ];
    let counts = [
        SourceFormat::Alertmanager,
        SourceFormat::Slack,
        SourceFormat::Json,
        systems[input.len() % systems.len()],
    ]
    .map(|format| {
        let body = if format == SourceFormat::Email {
            Body::of_mail(input)
        } else {
            Body::read(&HeaderMap::new(), input)
        };
        let updates = parse_updates(format, &mapping, &body, Language::default()).ok()?;
        for Update { signal, .. } in &updates {
            assert_eq!(signal.key.len(), 32);
            assert!(signal.title.chars().count() <= 120 && signal.text.chars().count() <= 600, "{signal:?}");
            assert!(
                !format!("{}{}", signal.title, signal.text.replace('\n', "")).contains(char::is_control),
                "{signal:?}"
            );
        }
        Some(updates.len().min(3))
    });
    let senders =
        [("accept", ""), ("accept", "{/text} {/a/0}"), ("x-github-event", ""), ("x-gitlab-event", "")];
    format!("{counts:?} {:?}", senders.map(|(header, template)| check_hook(header, template, input)))
}

/// Returns the number of tags in the message, up to 3.
fn check_hook(header: &'static str, template: &str, input: &[u8]) -> Option<usize> {
    let mut headers = HeaderMap::new();
    headers.insert(
        header,
        HeaderValue::from_static(if input.len().is_multiple_of(2) { "push" } else { "issues" }),
    );
    let (Payload::Message(text) | Payload::Group { text, .. }) =
        parse_request(&headers, input, template).ok()?.1
    else {
        return None;
    };
    let content = text.content(true);
    assert!(content.to_string().len() < 60_000);
    let html = content["formatted_body"].as_str().unwrap_or_default();
    let tags = [
        "a href=\"http",
        "a href=\"mailto:",
        "a>",
        "blockquote>",
        "br>",
        "code>",
        "del>",
        "em>",
        "pre>",
        "strong>",
    ];
    for tag in html.split('<').skip(1) {
        assert!(tags.iter().any(|known| tag.trim_start_matches('/').starts_with(known)), "{html}");
    }
    assert_eq!(html.matches('"').count(), 2 * html.matches("<a ").count(), "{html}");
    Some(html.matches('<').count().min(3))
}
