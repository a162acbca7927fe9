//! Metrics of the channels of alerts and of push gateways.

use std::sync::Arc;
use std::time::Duration;

use alphorn_alerts::{Alerts, ChannelList};
use alphorn_engine::Notifier;
use alphorn_model::{Fact, fact::AlertProgressFact};
use parking_lot::Mutex;
use prometheus_client::metrics::{counter::Counter, family::Family, gauge::Gauge};
use prometheus_client::registry::Registry;
use serde::Serialize;

use super::Metrics;

const INTERVAL: Duration = Duration::from_secs(5);

type Labels = Vec<(&'static str, String)>;

#[derive(Default)]
pub(crate) struct ChannelMetrics {
    /// The results of the notifications that this node has sent.
    pub(crate) push: Arc<alphorn_push::Statistics>,
    list: Mutex<ChannelList>,
    messages: Family<Labels, Counter>,
}

/// Reads the state of the channels every few seconds, until the runtime ends.
pub(crate) async fn observe_channels(alerts: Alerts, metrics: Arc<Metrics>) {
    loop {
        if let Ok(list) = alerts.channel_list().await {
            *metrics.channels.list.lock() = list;
        }
        tokio::time::sleep(INTERVAL).await;
    }
}

/// The name of a value in the API.
fn name_of(value: impl Serialize) -> String {
    serde_json::json!(value).as_str().unwrap_or_default().to_owned()
}

/// Label values are written as they are.
fn label(text: &str) -> String {
    text.replace(['"', '\\', '\n'], "_")
}

impl ChannelMetrics {
    /// Counts the results of messages from now on.
    pub(crate) fn count_messages(&self, notifier: &Notifier) {
        let messages = self.messages.clone();
        notifier.add_record_hook(move |record| {
            for fact in &record.facts {
                if let Fact::AlertProgress(AlertProgressFact::AttemptEnded(key, outcome)) = fact {
                    messages
                        .get_or_create(&vec![
                            ("channel", name_of(key.channel)),
                            ("outcome", name_of(outcome)),
                        ])
                        .inc();
                }
            }
        });
    }

    /// Registers the current values.
    pub(super) fn register(&self, registry: &mut Registry) {
        let mut gauge = |name: &str, help: &str| {
            let family = Family::<Labels, Gauge>::default();
            registry.register(format!("alphorn_{name}"), help, family.clone());
            move |labels: &Labels, value: u32| {
                family.get_or_create(labels).set(value.into());
            }
        };
        let up = gauge("alert_provider_up", "Whether a mail server, SMS gateway or phone system works");
        let waiting = gauge("alert_messages_waiting", "Messages of alerts that wait to be sent");
        let budget =
            gauge("alert_budget_remaining", "Messages that the daily budget of a channel still allows");
        let refused = gauge(
            "alert_sources_refused",
            "Sources of alerts of which a request was refused within 24 hours",
        );
        let people = gauge(
            "push_gateway_people_waiting",
            "People whose notifications wait for a push gateway that fails",
        );
        let list = self.list.lock();
        for status in list.channels.iter().filter(|status| !status.providers.is_empty()) {
            let channel = ("channel", name_of(status.channel));
            waiting(&vec![channel.clone()], status.waiting);
            budget(&vec![channel.clone()], status.budget.saturating_sub(status.sent));
            for provider in &status.providers {
                up(
                    &vec![channel.clone(), ("provider", label(&provider.name))],
                    provider.error.is_none().into(),
                );
            }
        }
        refused(&Vec::new(), u32::try_from(list.refused_sources.len()).unwrap_or(u32::MAX));
        list.failing_gateways
            .iter()
            .for_each(|gateway| people(&vec![("gateway", label(&gateway.name))], gateway.people));
        let pushes = Family::<Labels, Counter>::default();
        for (gateway, counts) in self.push.by_gateway() {
            for (result, count) in
                [("sent", counts.sent), ("failed", counts.failed), ("dropped", counts.dropped)]
            {
                pushes
                    .get_or_create(&vec![("gateway", label(&gateway)), ("result", result.to_owned())])
                    .inc_by(count);
            }
        }
        registry.register(
            "alphorn_push_gateway_notifications",
            "Results of notifications to push gateways",
            pushes,
        );
        registry.register(
            "alphorn_alert_messages",
            "Results of attempts to send messages of alerts",
            self.messages.clone(),
        );
    }
}
