//! The notifications of Prometheus Alertmanager. Grafana sends the same format.

use alphorn_model::json::{items, text_at, text_of};
use alphorn_model::text::shorten;
use serde_json::Value;

use super::{Payload, field, string};
use crate::text::Text;

/// The number of alerts that a message shows.
const ALERTS_MAX: usize = 15;

/// An alert of a notification.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Alert<'a>(pub(crate) &'a Value);

impl Alert<'_> {
    /// What is equal in all notifications about this problem.
    #[must_use]
    pub(crate) fn key(self) -> String {
        let identity = if self.0["labels"].is_object() { &self.0["labels"] } else { &self.0["annotations"] };
        text_at(self.0, "/fingerprint").unwrap_or_else(|| identity.to_string())
    }

    /// What happened.
    #[must_use]
    pub(crate) fn title(self) -> String {
        if self.lacks_data() {
            return field(self.0, &["/labels/rulename", "/labels/alertname"]);
        }
        field(self.0, &["/annotations/summary", "/labels/alertname", "/annotations/title"])
    }

    /// Where it happened.
    #[must_use]
    pub(crate) fn instance(self) -> String {
        field(
            self.0,
            &["/labels/instance", "/labels/host", "/labels/hostname", "/labels/device", "/labels/sensor"],
        )
    }

    /// The details.
    #[must_use]
    pub(crate) fn description(self) -> String {
        if self.lacks_data() {
            return field(self.0, &["/annotations/Error"]);
        }
        field(self.0, &["/annotations/description", "/annotations/message"])
    }

    /// Whether Grafana could not evaluate the rule. It then sends the rule's summary, which may be false.
    pub(crate) fn lacks_data(self) -> bool {
        ["DatasourceNoData", "DatasourceError"].contains(&string(self.0, "/labels/alertname"))
            || ["NoData", "Error"].contains(&string(self.0, "/annotations/grafana_state_reason"))
    }

    /// Why Grafana has resolved it without a good measurement, such as `MissingSeries` or `Paused`.
    pub(crate) fn unmeasured_end(self) -> Option<String> {
        let is_about_data = string(self.0, "/labels/alertname").starts_with("Datasource");
        text_at(self.0, "/annotations/grafana_state_reason").filter(|_| self.is_resolved() && !is_about_data)
    }

    /// Where it happened, the measured values, the other labels, the description, and a link.
    pub(crate) fn details(self) -> String {
        const OMITTED: [&str; 5] = ["alertname", "rulename", "datasource_uid", "ref_id", "grafana_folder"];
        let instance = self.instance();
        let pairs = |name: &str| {
            let fields = self.0[name].as_object().into_iter().flatten();
            let fields = fields.filter(|(name, value)| {
                !OMITTED.contains(&name.as_str()) && !name.starts_with("__") && **value != *instance
            });
            fields
                .filter_map(|(name, value)| Some(format!("{name}={}", text_of(value)?)))
                .collect::<Vec<_>>()
                .join(", ")
        };
        let values = Some(pairs("values"))
            .filter(|text| !text.is_empty())
            .unwrap_or_else(|| field(self.0, &["/annotations/value", "/valueString"]));
        let link = field(self.0, &["/annotations/runbook_url", "/panelURL", "/generatorURL"]);
        let lines = [
            self.instance(),
            if self.lacks_data() { String::new() } else { values },
            shorten(&pairs("labels"), 250),
            self.description(),
            link,
        ];
        lines.into_iter().filter(|line| !line.is_empty()).collect::<Vec<_>>().join("\n")
    }

    /// Whether the problem is over.
    #[must_use]
    pub(crate) fn is_resolved(self) -> bool {
        is_resolved(self.0)
    }
}

/// Returns the alerts of a notification, or of the list that Prometheus itself sends. `None` for another format.
#[must_use]
pub(crate) fn alerts(body: &Value) -> Option<Vec<Alert<'_>>> {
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
    let title = Text::from(if Alert(alert).lacks_data() { "No data: " } else { "" })
        .then(Alert(alert).title())
        .link(&field(alert, &["/panelURL", "/generatorURL"]));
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
