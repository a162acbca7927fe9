//! Obtains and renews the server's certificate with ACME (RFC 8555). See decision 0037.

mod account_key;
pub mod challenges;
mod order;

use std::collections::BTreeSet;
use std::panic::AssertUnwindSafe;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use account_key::AccountKey;
use alphorn_config::{Config, domain_of};
use alphorn_egress::{Destinations, Egress};
use alphorn_host::data_dir::{ACME_FILE, make_private_folder, write_file};
use alphorn_host::metrics::Metrics;
use alphorn_model::{Clock, Entropy as _, SystemClock, SystemEntropy};
use anyhow::Context as _;
use axum::Router;
use challenges::Listener;
use futures_util::FutureExt as _;
use tokio::signal::unix::Signal;
use tokio::sync::watch;

use crate::certificates::Certificates;
use crate::certificates::acme_certificate::AcmeCertificate;
use crate::http_server::HttpServer;

/// The file in the data directory that says why the last attempt failed, for `alphorn doctor`. Empty after a success.
pub(crate) const ERROR_FILE: &str = "tls/acme.error";
const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);
const ORDER_TIMEOUT: Duration = Duration::from_secs(180);
/// The pause after the first failure, and its growth. Let's Encrypt allows five failed validations per hour.
const RETRY_DELAY_MIN: Duration = Duration::from_secs(60);
const RETRY_DELAY_FACTOR: u32 = 4;
/// The longest pause. Timers do not advance while a virtual machine is suspended.
const DELAY_MAX: Duration = Duration::from_secs(60 * 60);

/// Requests certificates for this server.
pub struct AcmeClient {
    directory_url: String,
    names: BTreeSet<String>,
    key: AccountKey,
    egress: Arc<Egress>,
    data_dir: PathBuf,
    clock: Arc<dyn Clock>,
}

impl AcmeClient {
    /// Creates a client whose account key is derived from `secret`.
    pub fn new(config: &Config, secret: &[u8; 32], clock: Arc<dyn Clock>) -> anyhow::Result<Self> {
        let acme = &config.tls.acme;
        let urls = config.public_base_url.iter().chain(&config.cluster.node_url);
        let extra_names = acme.extra_names.iter().map(|name| name.to_ascii_lowercase());
        let root = acme.trusted_ca_file.as_ref().map(std::fs::read).transpose();
        let root = root.context("cannot read tls.acme.trusted_ca_file")?;
        Ok(Self {
            directory_url: acme.directory_url.clone(),
            names: urls.filter_map(|url| domain_of(url)).chain(extra_names).collect(),
            key: AccountKey::derive(secret)?,
            // The administrator chooses the authority, which may be in the organisation's own network.
            egress: Arc::new(Egress::new(Destinations::All, REQUEST_TIMEOUT, root.as_deref())?),
            data_dir: config.data_dir.clone(),
            clock,
        })
    }

    /// The route that answers challenges, for a web server that owns port 80 and forwards them.
    pub fn routes(&self) -> Router {
        challenges::routes(self.key.thumbprint())
    }

    /// Returns the listener for `tls.acme.listen`, which ends when `stopping` is true.
    pub fn listener(
        &self,
        config: &Config,
        metrics: Arc<Metrics>,
        stopping: watch::Receiver<bool>,
    ) -> anyhow::Result<Listener> {
        let routes =
            challenges::with_redirect(self.routes(), config.public_base_url.as_deref().unwrap_or_default());
        Ok(Listener::new(
            config.tls.acme.listen.parse()?,
            HttpServer::new(routes, config, metrics, stopping)?,
        ))
    }

    /// Renews the certificate whenever it is due. `reload` ends the pause after a failure. Never returns.
    pub async fn renew_regularly(
        self,
        certificates: Arc<Certificates>,
        mut listener: Listener,
        mut reload: Signal,
    ) {
        let mut retry_delay = RETRY_DELAY_MIN;
        loop {
            if let Err(error) = listener.open().await {
                tracing::warn!(
                    "{error:#}; the program on port 80 must forward /.well-known/acme-challenge/ to Alphorn"
                );
            }
            let current =
                certificates.acme().filter(|current| current.matches(&self.directory_url, &self.names));
            let due_ms = current.map_or(0, |current| current.renewal_time_ms());
            let mut delay = Duration::from_millis(due_ms.saturating_sub(self.clock.now_ms()));
            if !delay.is_zero() {
                retry_delay = RETRY_DELAY_MIN;
                self.record_error("");
            } else if let Err(error) = self.obtain().await.map(|new| certificates.set_acme(new)) {
                let error = format!("{error:#}");
                tracing::error!(error, retry_in = ?retry_delay, "could not obtain a certificate with ACME");
                self.record_error(&error);
                delay = retry_delay;
                retry_delay = (retry_delay * RETRY_DELAY_FACTOR).min(DELAY_MAX);
            }
            alphorn_worker::clock::timeout(delay.min(DELAY_MAX), reload.recv()).await;
        }
    }

    /// Orders a certificate, and stores it in the data directory.
    async fn obtain(&self) -> anyhow::Result<AcmeCertificate> {
        let order = order::order(Arc::clone(&self.egress), &self.directory_url, &self.key, &self.names);
        // The library panics if the authority sends an invalid URL.
        let order = AssertUnwindSafe(Box::pin(order)).catch_unwind();
        let pem = tokio::time::timeout(ORDER_TIMEOUT, order).await;
        let pem = pem.context("the certificate authority did not complete the order in time")?;
        let pem = pem.ok().context("the certificate authority sent an invalid response")??;
        let text = AcmeCertificate::format(&self.directory_url, &pem);
        let certificate = AcmeCertificate::parse(&text).context("the new certificate is unusable")?;
        // Without these checks, the next order would follow immediately.
        anyhow::ensure!(
            certificate.matches(&self.directory_url, &self.names),
            "the new certificate lacks a requested name"
        );
        anyhow::ensure!(
            certificate.renewal_time_ms() > self.clock.now_ms(),
            "the new certificate is already due for renewal: check the clock of this machine"
        );
        make_private_folder(&self.data_dir.join("tls"))?;
        write_file(&self.data_dir.join(ACME_FILE), text.as_bytes(), 0o600)?;
        tracing::info!(names = ?self.names, "obtained a certificate with ACME");
        Ok(certificate)
    }

    fn record_error(&self, text: &str) {
        if let Err(error) = write_file(&self.data_dir.join(ERROR_FILE), text.as_bytes(), 0o600) {
            tracing::warn!(%error, "could not record the state of ACME for `alphorn doctor`");
        }
    }
}

/// Obtains the first certificate of a server that has not started yet. Blocks the thread.
pub fn obtain_first(config: &Config) -> anyhow::Result<()> {
    // The server has no signing key yet, and a failed setup must not leave one.
    let mut secret = [0; 32];
    SystemEntropy.fill(&mut secret);
    let client = AcmeClient::new(config, &secret, Arc::new(SystemClock))?;
    let (_stop, stopping) = watch::channel(false);
    // The listener ends with the runtime.
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
        client.listener(config, Arc::new(Metrics::new()), stopping)?.open().await?;
        client.obtain().await.map(drop)
    })
}
