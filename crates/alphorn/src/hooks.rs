//! Webhooks of rooms and slash commands, as configured.

use std::time::Duration;

use alphorn_cluster::Members;
use alphorn_egress::{Destinations, Egress};
use alphorn_engine::supervise;
use alphorn_hooks::{Hooks, Settings, run_outgoing, run_typed_commands};
use alphorn_http::App;
use alphorn_log::jetstream::leases::Leases;
use anyhow::Context as _;
use axum::Router;

use crate::background::start_on_one_node;
use crate::config::Config;

/// The timeout of requests to outgoing hooks and commands.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The name of the lease for outgoing hooks.
const LEASE: &str = "hooks";

/// Starts the followers of hooks, and returns their routes.
pub(crate) fn start(config: &Config, app: &App, members: Option<&Members>) -> anyhow::Result<Router<App>> {
    let (config, engine) = (&config.hooks, app.engine());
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
    let leases = members.map(|members| Leases::new(members.cluster()));
    start_on_one_node(LEASE, engine, leases.as_ref(), move |_| run_outgoing(outgoing.clone()));
    Ok(alphorn_hooks::routes(hooks))
}
