//! Prints the inbox of a source, its rules, and the preview of a rule.

use alphorn_host::show::{is, items, table, text, timestamp};
use serde_json::Value;

pub(super) fn inbox(result: &Value) -> String {
    let messages = items(result, "messages").map(|entry| {
        let [reason, rule] = ["reason", "rule"].map(|field| text(&entry["verdict"], field));
        [
            text(entry, "id"),
            timestamp(entry, "at"),
            text(entry, "outcome"),
            reason,
            rule,
            text(&entry["message"], "subject"),
        ]
    });
    let mut page = table(["MESSAGE", "TIME", "OUTCOME", "REASON", "RULE", "SUBJECT"], messages.collect());

    let refusals: Vec<_> =
        items(result, "refused").map(|refusal| [timestamp(refusal, "at"), text(refusal, "reason")]).collect();
    if !refusals.is_empty() {
        page.extend(["\n", &table(["REFUSED", "REASON"], refusals)]);
    }
    if is(result, "awaits_upgrade") {
        page.push_str("\nMessages are listed from `alphorn upgrade finalise` on.\n");
    }
    page
}

pub(super) fn rules(result: &Value) -> String {
    items(result, "rules").chain(items(result, "standard_rules")).map(rule).collect::<Vec<_>>().join("\n")
}

pub(super) fn lesson(result: &Value, is_saved: bool) -> String {
    let effects = items(&result["preview"], "effects").map(|effect| {
        let entry = &effect["entry"];
        [
            text(entry, "id"),
            text(effect, "before"),
            text(entry, "outcome"),
            text(&entry["message"], "subject"),
        ]
    });

    format!(
        "{}\n{}Other messages, which it does not affect: {}\n{}\n",
        rule(result),
        table(["MESSAGE", "WITHOUT IT", "WITH IT", "SUBJECT"], effects.collect()),
        text(&result["preview"], "unaffected"),
        if is_saved { "Saved the rule." } else { "Nothing was saved. Add --save to use this rule." }
    )
}

fn rule(status: &Value) -> String {
    let rule = &status["rule"];
    let fields = [
        ("subject", &rule["pattern"]["subject"]),
        ("text", &rule["pattern"]["text"]),
        ("problem subject", &rule["problem"]["subject"]),
        ("problem text", &rule["problem"]["text"]),
        ("sender", &rule["sender"]),
        ("expected, seconds", &rule["expected_seconds"]),
    ];
    let lines = fields
        .iter()
        .filter(|(_, value)| !value.is_null())
        .map(|(name, value)| format!("  {name}: {value}\n"));

    let state = if is(status, "silent") { " (its message is missing)" } else { "" };
    let mut page = format!("Rule {}: {}{state}\n", text(status, "id"), text(rule, "meaning"));
    page.extend(lines);
    page
}
