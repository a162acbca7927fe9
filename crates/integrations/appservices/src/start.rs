//! Starts application services: reads their files, and sends their transactions from one node at a time.

use std::sync::Arc;
use std::time::Duration;

use alphorn_config::Config;
use alphorn_egress::{Destinations, Egress};
use alphorn_engine::budget::Rate;
use alphorn_host::node::Node;
use alphorn_host::{checks::Check, cluster};
use alphorn_http::{App, AppServices};
use anyhow::Context as _;
use axum::Router;

use crate::config::AppservicesConfig;
use crate::{REQUEST_TIMEOUT, Registration, RegistrationFiles, Registry, send_transactions};

/// The rate limits of the endpoints.
pub const RATES: [(&str, Rate); 2] = [
    ("appservice query", Rate { per_second: 1.0, burst: 30.0 }),
    ("room bridges", Rate { per_second: 5.0, burst: 200.0 }),
];

/// The name of the lease, and of the folder with the cursors of a single server.
const NAME: &str = "appservices";
/// How long the start waits until the files are registered. A node without a majority must start, too.
const REGISTRATION_WAIT: Duration = Duration::from_secs(5);

/// The application services of a running server.
pub struct Appservices {
    registry: Arc<Registry>,
    files: RegistrationFiles,
}

impl Appservices {
    /// Registers the files, and starts to send transactions.
    pub async fn start(node: &Node) -> anyhow::Result<Self> {
        let (config, engine) = (&node.config, &node.engine);
        let files = read_files(config)?;
        let cursors = node.cursors(NAME);
        // Only administrators choose these URLs, and bridges usually run in the same network.
        let egress = Egress::new(Destinations::All, REQUEST_TIMEOUT, node.trusted_authorities.as_deref())
            .context("cannot create the HTTP client for application services")?;
        let registry = Registry::new(engine.clone(), egress, cursors);
        let registration = tokio::spawn(files.clone().register(engine.clone()));
        if tokio::time::timeout(REGISTRATION_WAIT, registration).await.is_err() {
            tracing::warn!(
                "the files of application services are registered when the log takes writes again"
            );
        }
        let (sender, counted) = (Arc::clone(&registry), Arc::downgrade(&registry));
        node.metrics.collect(move |metrics| {
            if let Some(registry) = counted.upgrade() {
                crate::metrics::register(metrics, registry.statistics());
            }
        });
        node.checks.add(
            Check::rarely("bridges", "operate/runbooks/connected-systems.md#alphornbridgefails"),
            &registry,
            crate::doctor::check,
        );
        node.start_on_one_node(NAME, move |_| send_transactions(Arc::clone(&sender)));
        Ok(Self { registry, files })
    }

    /// Returns what endpoints ask about application services.
    pub fn for_endpoints(&self) -> AppServices {
        AppServices::new(self.registry.clone())
    }

    /// Returns the routes.
    pub fn routes(&self) -> Router<App> {
        crate::routes(Arc::clone(&self.registry), self.files.clone())
    }
}

fn read_files(config: &Config) -> anyhow::Result<RegistrationFiles> {
    let mut registrations = Vec::new();
    for path in &config.section::<AppservicesConfig>().files {
        let text =
            std::fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()))?;
        let parsed = Registration::parse(&text);
        registrations.push(parsed.with_context(|| format!("invalid registration in {}", path.display()))?);
    }
    RegistrationFiles::new(cluster::number(config), registrations)
        .context("two of `appservices.files` have the same `id` or `as_token`")
}
