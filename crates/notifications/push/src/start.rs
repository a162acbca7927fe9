//! Starts to notify push gateways, from one node at a time.

use std::sync::Arc;
use std::time::Duration;

use alphorn_egress::Egress;
use alphorn_host::metrics::label;
use alphorn_host::node::Node;
use anyhow::Context as _;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::registry::Registry;

use crate::alerts::AlertLookup;
use crate::{Settings, Statistics, follow};

/// The name of the lease.
const NAME: &str = "push";
/// The timeout of requests to push gateways.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Starts the follower. `web_push_services` are the hosts that browsers can name.
pub fn start(
    node: &Node,
    web_push_services: &[String],
    alerts: &'static dyn AlertLookup,
) -> anyhow::Result<()> {
    let config = &node.config;
    let egress = Egress::new(config.egress.destinations(), TIMEOUT, node.trusted_authorities.as_deref());
    let egress = Arc::new(egress.context("cannot create the HTTP client for other servers")?);
    let statistics = Arc::<Statistics>::default();
    let settings = Settings {
        alerts,
        queue_bytes_max: config.limits.max_waiting_push_bytes,
        statistics: Arc::clone(&statistics),
        web_push_services: web_push_services.into(),
    };
    node.metrics.collect(move |registry| register(registry, &statistics));
    let cursors = node.position_cursors();
    node.start_on_one_node(NAME, move |engine| {
        follow(engine, Arc::clone(&egress), Arc::clone(&cursors), settings.clone())
    });
    Ok(())
}

fn register(registry: &mut Registry, statistics: &Statistics) {
    let pushes = Family::<Vec<(&str, String)>, Counter>::default();
    for (gateway, counts) in statistics.by_gateway() {
        for (result, count) in [("sent", counts.sent), ("failed", counts.failed), ("dropped", counts.dropped)]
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
}
