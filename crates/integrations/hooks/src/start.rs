//! Webhooks of rooms and slash commands, as configured.

use alphorn_engine::budget::Rate;
use std::time::Duration;

use alphorn_egress::{Destinations, Egress};
use alphorn_host::node::Node;
use alphorn_http::App;
use alphorn_worker::supervise;
use anyhow::Context as _;
use axum::Router;

use crate::config::HooksConfig;
use crate::{Hooks, Settings, run_outgoing, run_typed_commands};

/// The rate limits of the endpoints.
pub const RATES: [(&str, Rate); 7] = [
    ("hook", Rate { per_second: 1.0, burst: 60.0 }),
    ("hook setup by moderator", Rate { per_second: 100.0 / 86_400.0, burst: 100.0 }),
    ("unknown hook", Rate { per_second: 1.0, burst: 60.0 }),
    ("hook setup", Rate { per_second: 0.1, burst: 100.0 }),
    ("hook query", Rate { per_second: 10.0, burst: 300.0 }),
    ("command", Rate { per_second: 0.2, burst: 20.0 }),
    // As in Slack, a service can respond five times to one call.
    ("command response", Rate { per_second: 1.0 / 3_600.0, burst: 5.0 }),
];

/// The timeout of requests to outgoing hooks and commands.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The name of the lease for outgoing hooks.
const LEASE: &str = "hooks";

/// Starts the followers of hooks, and returns their routes.
pub fn start(node: &Node, app: &App) -> anyhow::Result<Router<App>> {
    let (config, engine) = (node.config.section::<HooksConfig>(), app.engine());
    let authorities = config.ca_file.as_ref().map(std::fs::read).transpose();
    let authorities = authorities.context("cannot read hooks.ca_file")?;
    // Users choose these URLs, so private addresses need the consent of the operator.
    let destinations = Destinations::Public { internal_hosts: config.internal_hosts.clone() };
    let base_url = app.config().public_base_url.clone();
    let settings = Settings {
        base_url: base_url.unwrap_or_else(|| format!("https://{}", engine.server_name())),
        incoming: config.incoming,
        outgoing: config.outgoing,
        egress: Egress::new(destinations, TIMEOUT, authorities.as_deref())?,
    };
    let hooks = Hooks::new(app.clone(), settings);
    let (typed, outgoing) = (hooks.clone(), hooks.clone());
    tokio::spawn(async move { supervise("typed commands", || run_typed_commands(typed.clone())).await });
    node.start_on_one_node(LEASE, move |_| run_outgoing(outgoing.clone()));
    Ok(crate::routes(hooks))
}
