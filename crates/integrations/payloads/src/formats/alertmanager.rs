//! The notifications of Prometheus Alertmanager. Grafana sends the same format.

use alphorn_model::json::{items, text_at};
use serde_json::Value;

use super::{Payload, field, string};
use crate::text::Text;

/// The number of alerts that a message shows.
const ALERTS_MAX: usize = 15;

/// An alert of a notification.
#[derive(Debug, Clone, Copy)]
pub struct Alert<'a>(&'a Value);

impl Alert<'_> {
    /// What is equal in all notifications about this problem.
    #[must_use]
    pub fn key(self) -> String {
        let identity = if self.0["labels"].is_object() { &self.0["labels"] } else { &self.0["annotations"] };
        text_at(self.0, "/fingerprint").unwrap_or_else(|| identity.to_string())
    }

    /// What happened.
    #[must_use]
    pub fn title(self) -> String {
        field(self.0, &["/annotations/summary", "/labels/alertname", "/annotations/title"])
    }

    /// Where it happened.
    #[must_use]
    pub fn instance(self) -> String {
        field(self.0, &["/labels/instance"])
    }

    /// The details.
    #[must_use]
    pub fn description(self) -> String {
        field(self.0, &["/annotations/description", "/annotations/message"])
    }

    /// Whether the problem is over.
    #[must_use]
    pub fn is_resolved(self) -> bool {
        is_resolved(self.0)
    }
}

/// Returns the alerts of a notification, or of the list that Prometheus itself sends. `None` for another format.
#[must_use]
pub fn alerts(body: &Value) -> Option<Vec<Alert<'_>>> {
    let alerts = body["alerts"].as_array().or_else(|| body.as_array().filter(|list| !list.is_empty()))?;
    let is_alert = |alert: &Value| alert["labels"].is_object() || alert["annotations"].is_object();
    alerts.iter().all(is_alert).then(|| alerts.iter().map(Alert).collect())
}

fn is_resolved(value: &Value) -> bool {
    string(value, "/status").eq_ignore_ascii_case("resolved")
}

fn symbol(value: &Value) -> Text {
    if is_resolved(value) { "✅ " } else { "🔥 " }.into()
}

fn line(alert: &Value) -> Text {
    let title = Text::from(Alert(alert).title()).link(&field(alert, &["/panelURL", "/generatorURL"]));
    let labels = [Alert(alert).instance(), field(alert, &["/labels/severity"])].map(Text::from);
    let heading = symbol(alert).then(Text::join([title].into_iter().chain(labels), " · "));
    Text::lines([heading, Alert(alert).description().into()])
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
