//! The groups of alerts that Alertmanager and Grafana send.

use serde_json::{Value, json};

use super::message::Message;
use super::report::{REPORTS_MAX, Report, State};
use crate::formats::alertmanager::{Alert, alerts};
use crate::pattern::{Pattern, group};

fn report(alert: Alert<'_>) -> Report {
    let state = match (alert.is_resolved(), alert.lacks_data()) {
        (true, _) => State::Recovery,
        (false, true) => State::NoData,
        (false, false) => State::Problem,
    };
    Report::new(&alert.key(), &alert.title(), &alert.details(), state)
        .with_variant(if state == State::NoData { "no data" } else { "" })
}

pub(super) fn from_json(body: &Value) -> Option<Vec<Report>> {
    let mut alerts = alerts(body)?;
    if alerts.len() > REPORTS_MAX {
        alerts.sort_by_key(|alert| alert.is_resolved());
    }
    let omitted = alerts.len().saturating_sub(REPORTS_MAX) as u64;
    // With `max_alerts`, Alertmanager only counts the rest. That comes first, so that it is not refused in a flood.
    let truncated = body["truncatedAlerts"].as_u64().or((omitted > 0).then_some(0)).map(|count| {
        let count = count.saturating_add(omitted);
        let state = if count == 0 || body["status"] == "resolved" { State::Recovery } else { State::Problem };
        Report::new(
            &format!("truncated {}", body["groupKey"]),
            &format!("Alertmanager: truncatedAlerts = {count}"),
            "",
            state,
        )
    });
    Some(truncated.into_iter().chain(alerts.into_iter().take(REPORTS_MAX).map(report)).collect())
}

/// Reads the default templates for chats and e-mails.
pub(super) fn from_text(message: &Message) -> Option<Vec<Report>> {
    static TITLE: Pattern =
        Pattern::new(r"^\[(?<status>FIRING|RESOLVED)(:\d+)?(, RESOLVED:\d+)?\](?<group>[^(]*)");
    let (headline, found) = (message.headline(), TITLE.find(message.headline())?);
    let alerts = listed_alerts(message, group(&found, "status"));
    if !alerts.is_empty() {
        return Some(alerts.iter().map(|alert| report(Alert(alert))).collect());
    }
    // The labels in parentheses change with the members of a group, which is resolved only when all of them are.
    let (state, text) = match group(&found, "status") {
        "RESOLVED" => (State::Recovery, String::new()),
        _ if headline.contains("DatasourceNoData") || headline.contains("DatasourceError") => {
            (State::NoData, message.link.clone())
        }
        _ => (State::Problem, message.details(headline)),
    };
    Some(vec![
        Report::new(&format!("group {}", group(&found, "group")), headline, &text, state)
            .with_variant(headline),
    ])
}

fn listed_alerts<'a>(message: &'a Message, mut status: &'a str) -> Vec<Value> {
    static HEADING: Pattern = Pattern::new(r"^\W*(\d+\W+)?(Alerts )?(?<status>Firing|Resolved)\W*$");
    let (mut alerts, mut section, mut value) = (Vec::<Value>::new(), "", "");
    for line in &message.lines {
        if let Some(found) = HEADING.find(line) {
            (status, section) = (group(&found, "status"), "");
        } else if let Some(text) = line.strip_prefix("Value: ") {
            value = text;
        } else if line.trim_end_matches(':') == "Labels" {
            alerts.push(json!({ "status": status, "valueString": std::mem::take(&mut value) }));
            section = "labels";
        } else if line.trim_end_matches(':') == "Annotations" {
            section = "annotations";
        } else if let Some(alert) = alerts.last_mut().filter(|_| !section.is_empty()) {
            if let Some(link) = line.strip_prefix("Source: ") {
                alert["generatorURL"] = link.into();
            } else if let Some((name, text)) = line.split_once(" = ") {
                alert[section][name.trim_start_matches(['-', '•', ' '])] = text.into();
            }
        }
    }
    alerts.retain(|alert| alert["labels"].is_object());
    alerts
}
