//! The notifications of Prometheus Alertmanager. Grafana sends the same format.

use alphorn_model::json::items;
use serde_json::Value;

use super::{Payload, field, string};
use crate::text::Text;

/// The number of alerts that a message shows.
const ALERTS_MAX: usize = 15;

fn is_resolved(value: &Value) -> bool {
    value["status"] == "resolved"
}

fn symbol(value: &Value) -> Text {
    if is_resolved(value) { "✅ " } else { "🔥 " }.into()
}

fn line(alert: &Value) -> Text {
    let title = Text::from(field(alert, &["/annotations/summary", "/labels/alertname"]))
        .link(&field(alert, &["/panelURL", "/generatorURL"]));
    let labels = ["/labels/instance", "/labels/severity"].map(|pointer| Text::from(field(alert, &[pointer])));
    let heading = symbol(alert).then(Text::join([title].into_iter().chain(labels), " · "));
    Text::lines([heading, field(alert, &["/annotations/description"]).into()])
}

/// Describes a group of alerts, with the firing ones first.
pub(super) fn group(body: &Value) -> Payload {
    let mut alerts: Vec<&Value> = items(body, "alerts").collect();
    alerts.sort_by_key(|alert| (is_resolved(alert), string(alert, "/fingerprint")));
    let truncated = body["truncatedAlerts"].as_u64().unwrap_or(0);
    let firing = alerts.iter().filter(|alert| !is_resolved(alert)).count();
    let state = if is_resolved(body) { "Resolved".to_owned() } else { format!("Firing ({firing})") };
    let name = field(body, &["/commonLabels/alertname", "/groupLabels/alertname", "/receiver"]);
    let heading = symbol(body).then(Text::join([state.into(), name.into()], ": ").bold());
    let more = truncated.saturating_add(alerts.len().saturating_sub(ALERTS_MAX) as u64);
    let lines = alerts.iter().take(ALERTS_MAX).map(|alert| line(alert));
    let lines = lines.chain((more > 0).then(|| format!("and {more} more").into()));
    Payload::Group {
        key: string(body, "/groupKey").to_owned(),
        text: Text::lines([heading, Text::lines(lines).quote()]),
        alerts: alerts.iter().map(|alert| format!("{} {}", alert["labels"], alert["startsAt"])).collect(),
        is_resolved: is_resolved(body),
    }
}
