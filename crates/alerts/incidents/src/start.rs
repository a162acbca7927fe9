//! Adds incidents to the alert service.

use alphorn_alerts::follower::{Trigger, follow};
use alphorn_alerts::part::Part;
use alphorn_alerts::service::{Alerts, Changes, changes};
use alphorn_engine::supervise;
use alphorn_host::node::Node;
use alphorn_http::ApiBuilder;
use alphorn_model::Fact;
use futures_util::future::BoxFuture;
use serde_json::Value;

use crate::{api, incidents::progress, meetings};

struct Incidents {
    facts: Changes,
}

/// Creates the part.
pub fn start(node: &Node) -> Box<dyn Part> {
    Box::new(Incidents { facts: changes(&node.engine, |fact| matches!(fact, Fact::Incident(_))) })
}

impl Part for Incidents {
    fn add_routes(&self, api: ApiBuilder) -> ApiBuilder {
        meetings::add(api::add(api))
    }

    fn describe(&self, document: &mut Value) {
        api::describe(document);
    }

    fn follow<'a>(&'a self, alerts: &'a Alerts) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            supervise("incidents", || follow(alerts, Trigger::On(&self.facts), || progress::process(alerts)))
                .await;
        })
    }
}
