//! Metrics of the channels of alerts.

use std::sync::Arc;
use std::time::Duration;

use alphorn_engine::Notifier;
use alphorn_host::metrics::label;
use alphorn_host::node::Node;
use alphorn_model::Fact;
use alphorn_model::fact::AlertProgressFact;
use alphorn_worker::{NextRound, Worker};
use parking_lot::Mutex;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;
use serde::Serialize;

use crate::{Alerts, ChannelList};

/// The metrics are read again after a change, and otherwise rarely.
const CHANGE_DELAY: Duration = Duration::from_secs(5);
const INTERVAL: Duration = Duration::from_secs(60);

type Labels = Vec<(&'static str, String)>;

#[derive(Default)]
struct ChannelMetrics {
    list: Mutex<ChannelList>,
    messages: Family<Labels, Counter>,
}

/// The name of a value in the API.
fn name_of(value: impl Serialize) -> String {
    serde_json::json!(value).as_str().unwrap_or_default().to_owned()
}

impl ChannelMetrics {
    /// Counts the results of messages from now on.
    fn count_messages(&self, notifier: &Notifier) {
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
    fn register(&self, registry: &mut Registry) {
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
        registry.register(
            "alphorn_alert_messages",
            "Results of attempts to send messages of alerts",
            self.messages.clone(),
        );
    }
}

/// Adds the metrics, and keeps them up to date.
pub(crate) fn observe(node: &Node, alerts: Alerts) {
    let metrics = Arc::<ChannelMetrics>::default();
    metrics.count_messages(node.engine.notifier());
    let reported = Arc::clone(&metrics);
    node.metrics.collect(move |registry| reported.register(registry));
    tokio::spawn(async move {
        let round = || async {
            let list = alerts.channel_list().await?;
            *metrics.list.lock() = list;
            Ok(NextRound::Every(INTERVAL))
        };
        Worker::new("metrics of alerts")
            .on(|| alerts.engine.after_next_record(CHANGE_DELAY))
            .run(round)
            .await;
    });
}
