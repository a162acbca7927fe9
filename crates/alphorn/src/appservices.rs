//! Starts application services: reads their files, and sends their transactions from one node at a time.

use std::sync::Arc;
use std::time::Duration;

use alphorn_appservices::{REQUEST_TIMEOUT, Registration, RegistrationFiles, Registry, send_transactions};
use alphorn_egress::{Destinations, Egress};
use alphorn_engine::Engine;
use alphorn_http::{App, AppServices};
use alphorn_log::jetstream::{ClusterHandle, leases::Leases};
use anyhow::Context as _;
use axum::Router;

use crate::config::Config;
use crate::{background, cluster, cursors, outgoing};

/// The name of the lease, and of the folder with the cursors of a single server.
const NAME: &str = "appservices";

/// How long the start waits until the files are registered. A node without a majority must start, too.
const REGISTRATION_WAIT: Duration = Duration::from_secs(5);

/// The application services of a running server.
pub(crate) struct Appservices {
    pub(crate) registry: Arc<Registry>,
    files: RegistrationFiles,
}

impl Appservices {
    pub(crate) async fn start(
        config: &Config,
        engine: &Engine,
        cluster: Option<&ClusterHandle>,
    ) -> anyhow::Result<Self> {
        let files = read_files(config)?;
        let cursors = cursors::open(config, cluster, NAME);
        // Only administrators choose these URLs, and bridges usually run in the same network.
        let egress = Egress::new(
            Destinations::All,
            REQUEST_TIMEOUT,
            outgoing::trusted_authorities(config)?.as_deref(),
        )
        .context("cannot create the HTTP client for application services")?;
        let registry = Registry::new(engine.clone(), egress, cursors);
        let registration = tokio::spawn(files.clone().register(engine.clone()));
        if tokio::time::timeout(REGISTRATION_WAIT, registration).await.is_err() {
            tracing::warn!(
                "the files of application services are registered when the log takes writes again"
            );
        }
        let (leases, sender) = (cluster.cloned().map(Leases::new), Arc::clone(&registry));
        background::start_on_one_node(NAME, engine, leases.as_ref(), move |_| {
            send_transactions(Arc::clone(&sender))
        });
        Ok(Self { registry, files })
    }

    pub(crate) fn for_endpoints(&self) -> AppServices {
        AppServices::new(self.registry.clone())
    }

    pub(crate) fn routes(self) -> Router<App> {
        alphorn_appservices::routes(self.registry, self.files)
    }
}

fn read_files(config: &Config) -> anyhow::Result<RegistrationFiles> {
    let mut registrations = Vec::new();
    for path in &config.appservices.files {
        let text =
            std::fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()))?;
        let parsed = Registration::parse(&text);
        registrations.push(parsed.with_context(|| format!("invalid registration in {}", path.display()))?);
    }
    RegistrationFiles::new(cluster::number(config), registrations)
        .context("two of `appservices.files` have the same `id` or `as_token`")
}
