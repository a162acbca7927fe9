//! Starts the emergency journal, with which alerts are sent while the log accepts no records.

use std::sync::Arc;

use alphorn_cluster::exchange_journals;
use alphorn_engine::{AlertSender, Seal, supervise};
use alphorn_model::SystemEntropy;
use anyhow::Context as _;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use zeroize::Zeroizing;

use crate::backend::Backend;
use crate::config::Config;
use crate::data_dir::DataDir;
use crate::identity::SigningKey;
use crate::log_server::node_connection::follow_log_servers;
use crate::metrics::Metrics;
use crate::{cluster, sealing};

/// The name of the file in the data directory.
const FILE: &str = "alerts.journal";

/// Distinguishes its key from others that are derived from the signing key.
const PURPOSE: &str = "alphorn emergency journal";

struct JournalKey(Zeroizing<String>);

impl Seal for JournalKey {
    fn seal(&self, text: &str) -> Option<String> {
        sealing::seal(&self.0, PURPOSE, "", text, &SystemEntropy).ok()
    }

    fn unseal(&self, line: &str) -> Option<String> {
        sealing::unseal(&self.0, PURPOSE, "", line).ok().map(|text| text.to_string())
    }
}

/// Opens the journal and starts its tasks. A single server has one only if it has left a cluster with it.
pub(crate) async fn start(
    config: &Config,
    folder: &DataDir,
    key: &SigningKey,
    backend: &Backend,
    metrics: &Metrics,
) -> anyhow::Result<AlertSender> {
    let (path, engine) = (folder.path(FILE), backend.engine.clone());
    let sender = AlertSender::new(backend.cluster.is_none());
    if backend.cluster.is_none() && !path.exists() {
        return Ok(sender);
    }
    let key = JournalKey(Zeroizing::new(STANDARD.encode(key.seed.as_slice())));
    let journal = engine.open_journal(path, Box::new(key)).context("cannot read the emergency journal")?;
    metrics.set_journal(Arc::clone(&journal));
    if let Some(link) = &backend.cluster {
        let link = link
            .with_new_connection(&cluster::settings(&config.cluster, engine.server_name().as_str())?)
            .await?;
        tokio::spawn(follow_log_servers(config.data_dir.clone(), link.clone()));
        let (journal, sender) = (Arc::clone(&journal), sender.clone());
        let exchange = move || exchange_journals(link.clone(), Arc::clone(&journal), sender.clone());
        tokio::spawn(supervise("journal exchange", exchange));
    }
    tokio::spawn(async move { supervise("journal transfer", || engine.transfer_journal(&journal)).await });
    Ok(sender)
}
