//! The bodies that sources of alerts send, in all formats.

use alphorn_alerts::sources::{Update, parse_updates};
use alphorn_model::integration::{Mapping, SourceFormat};

use super::Target;

pub(super) const TARGET: Target = Target {
    name: "alert_source",
    about: "webhooks of Alertmanager, messages for Slack, and JSON with a mapping",
    run,
    tokens: &["\"text\"", "\"labels\"", "\"blocks\"", "payload=", "<http", "|", ">", "\\n", "\\u0007", "ü"],
};

fn run(input: &[u8]) -> String {
    let [title, text, key, status, resolved] = ["/text", "/a/0", "/id", "/status", "ok"].map(str::to_owned);
    let mapping = Mapping { title, text, key, status, resolved };
    let counts = [SourceFormat::Alertmanager, SourceFormat::Slack, SourceFormat::Json].map(|format| {
        let updates = parse_updates(format, &mapping, input).ok()?;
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
    format!("{counts:?}")
}
