//! Starts the moves of accounts between sites.

use alphorn_engine::budget::Rate;
use alphorn_federation::config::FederationConfig;
use alphorn_host::node::Node;
use alphorn_http::App;
use alphorn_model::{DAY_MS, ServerName};
use axum::Router;

use crate::{Moves, Options};

/// A preview reads all rooms of an account. Clients repeat a request while it waits for a confirmation in the browser.
pub const RATES: [(&str, Rate); 4] = [
    ("account move", Rate { per_second: 1.0, burst: 30.0 }),
    ("move preview", Rate { per_second: 1.0 / 30.0, burst: 10.0 }),
    ("move handover", Rate { per_second: 5.0, burst: 500.0 }),
    ("move join", Rate { per_second: 1.0, burst: 100.0 }),
];

/// Starts the background task if federation is enabled, and returns the routes.
pub fn start(node: &Node, app: &App) -> Router<App> {
    let Some(federation) = app.federation() else { return Router::new() };
    let section = node.config.section::<FederationConfig>();
    let site_urls = section
        .sites
        .iter()
        .filter_map(|(name, entry)| Some((ServerName::parse(name).ok()?, entry.origins().next()?)));
    let options = Options {
        is_allowed: section.account_moves,
        leave_after_ms: u64::from(section.account_move_days) * DAY_MS,
        site_urls: site_urls.collect(),
    };
    let moves = Moves::new(app.clone(), federation.clone(), options);
    let routes = moves.routes();
    node.start_on_one_node("account-moves", move |_| moves.clone().run());
    routes
}
