//! The bodies that sources of alerts and the senders of incoming hooks send, in all formats.

use alphorn_alert_sources::sources::{Update, parse_updates};
use alphorn_model::alert::Language;
use alphorn_model::integration::{Mapping, SourceFormat};
use alphorn_model::source_inbox::SourceMessage;
use alphorn_payloads::rules::{History, KnownProblem, Rule, check_rule, judge, propose_ending};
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
        for Update { message, .. } in &updates {
            check_message(message);
        }
        Some(updates.len().min(3))
    });
    let senders =
        [("accept", ""), ("accept", "{/text} {/a/0}"), ("x-github-event", ""), ("x-gitlab-event", "")];
    format!("{counts:?} {:?}", senders.map(|(header, template)| check_hook(header, template, input)))
}

/// Also uses the message as an example for a rule, and as a pattern.
fn check_message(message: &SourceMessage) {
    let SourceMessage { key, subject, text, .. } = message;
    assert_eq!(key.len(), 32);
    assert!(subject.chars().count() <= 600 && text.chars().count() <= 2_000, "{message:?}");
    assert!(!format!("{subject}{}", text.replace('\n', "")).contains(char::is_control), "{message:?}");

    let mut rule =
        propose_ending(message, &SourceMessage { subject: format!("{subject} failed"), ..message.clone() });
    rule.pattern.text.clone_from(text);
    let rules = Vec::from_iter(check_rule(&rule).map(|()| Rule::new("rule", &rule)));

    let problems = vec![KnownProblem::new(key, text, subject, 1), KnownProblem::new("other", text, text, 1)];
    drop(judge(message, &rules, &History { problems, now: 0, has_mapping: true }));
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
