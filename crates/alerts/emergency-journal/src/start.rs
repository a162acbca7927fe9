//! Starts the emergency journal.

use std::sync::Arc;

use alphorn_host::identity::SigningKey;
use alphorn_host::node::Node;
use alphorn_host::{cluster, sealing};
use alphorn_log::jetstream::ClusterHandle;
use alphorn_model::SystemEntropy;
use alphorn_worker::supervise;
use anyhow::Context as _;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use zeroize::Zeroizing;

use crate::AlertSender;
use crate::exchange::exchange_journals;
use crate::journal::{Journal, Seal, transfer};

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
/// `connected` receives the connection that a node of a cluster opens for the journal.
///
/// # Errors
/// If the file cannot be read, or the settings of the cluster are invalid.
pub async fn start(
    node: &Node,
    key: &SigningKey,
    connected: impl FnOnce(ClusterHandle),
) -> anyhow::Result<AlertSender> {
    let config = &node.config;
    let (path, engine) = (config.data_dir.join(FILE), node.engine.clone());
    let sender = AlertSender::new(node.cluster.is_none());
    if node.cluster.is_none() && !path.exists() {
        return Ok(sender);
    }
    let key = JournalKey(Zeroizing::new(STANDARD.encode(key.seed.as_slice())));
    let journal = Journal::open(path, Box::new(key), engine.store().clone(), engine.notifier());
    let journal = Arc::new(journal.context("cannot read the alert journal")?);
    engine.set_fallback(Arc::<Journal>::clone(&journal));
    let counted = Arc::clone(&journal);
    node.metrics.collect(move |registry| {
        let entries = prometheus_client::metrics::gauge::ConstGauge::new(
            i64::try_from(counted.len()).unwrap_or(i64::MAX),
        );
        registry.register(
            "alphorn_alert_journal_entries",
            "Records about alerts that are not on the log yet",
            entries,
        );
    });
    if let Some(link) = &node.cluster {
        let link = link
            .with_new_connection(&cluster::settings(&config.cluster, engine.server_name().as_str())?)
            .await?;
        connected(link.clone());
        crate::carry_over::start(node, &link, &journal);
        let (journal, sender) = (Arc::clone(&journal), sender.clone());
        let exchange = move || exchange_journals(link.clone(), Arc::clone(&journal), sender.clone());
        tokio::spawn(supervise("journal exchange", exchange));
    }
    tokio::spawn(async move { supervise("journal transfer", || transfer(&engine, &journal)).await });
    Ok(sender)
}
