//! This server as a node of a cluster: the settings of the package `alphorn-cluster`, and the signing key that all nodes
//! share.

use std::path::Path;
use std::time::{Duration, Instant};

use alphorn_config::{Config, Secret};
use alphorn_log::jetstream::{Cluster, Connection, Keys, Settings};
use alphorn_model::Entropy;
use alphorn_store::maintenance;
use anyhow::Context as _;
use zeroize::Zeroizing;

use crate::data_dir::DataDir;
use crate::sealing::SealError;
use crate::{identity, sealing};

/// Distinguishes the key that encrypts the signing key from others that are derived from the same secret.
const PURPOSE: &str = "alphorn cluster signing key";
/// How long a node that joins waits for the cluster's log.
const JOIN_TIMEOUT: Duration = Duration::from_secs(30);
/// For this long after a restart, the other log servers may still report a stopped one as up to date.
pub const SETTLING_TIME: Duration = Duration::from_secs(4);

/// Whether this server is a node of a cluster.
pub fn is_node(config: &Config) -> bool {
    !config.cluster.nats.is_empty()
}

/// The number of this node. A single server is node 1.
pub fn number(config: &Config) -> u32 {
    if is_node(config) { config.cluster.node } else { 1 }
}

/// Converts the configuration to the settings of the log.
pub fn settings(cluster: &alphorn_config::Cluster, server_name: &str) -> anyhow::Result<Settings> {
    let keys = Keys::derive(secret(cluster)?, &cluster.name);
    Ok(Settings {
        connection: Connection {
            addresses: cluster.nats.clone(),
            user: cluster.user.clone(),
            password: cluster.password.as_ref().map(|password| password.reveal().to_owned()),
            credentials: cluster.credentials_file.clone(),
            authority: cluster.ca_file.clone(),
            certificate: cluster.cert_file.clone().zip(cluster.key_file.clone()),
            discover: cluster.discover,
        },
        cluster: cluster.name.clone(),
        site: cluster.site.clone(),
        server_name: server_name.to_owned(),
        node: cluster.node,
        epoch: 1,
        authenticated: false,
        keys: keys.context("cannot derive a key from cluster.secret")?,
    })
}

/// The secret that all nodes share.
pub fn secret(cluster: &alphorn_config::Cluster) -> anyhow::Result<&str> {
    cluster.secret.as_ref().map(Secret::reveal).context("cluster.secret is missing")
}

/// Checks that a database belongs to the configured cluster, or to no cluster if none is configured. Otherwise its new
/// records would not be in the log.
pub(crate) fn check_store(database: &Path, config: &Config) -> anyhow::Result<()> {
    if !database.exists() {
        return Ok(());
    }
    let found = maintenance::cluster_at(database)
        .and_then(|cluster| Ok((cluster, maintenance::last_record_at(database)?)));
    // Opening the database reports better why it cannot be read.
    let Ok((cluster, records)) = found else { return Ok(()) };
    match (cluster, is_node(config)) {
        (Some(name), false) => anyhow::bail!(
            "the data directory belongs to a node of the cluster {name:?}, but `cluster.nats` is not configured. To turn \
             the node into a standalone server, first run `alphorn cluster leave` with the cluster's configuration, or \
             `alphorn cluster leave --without-files` if the cluster does not exist any more"
        ),
        (Some(name), true) if name != config.cluster.name => anyhow::bail!(
            "the data directory belongs to a node of the cluster {name:?}, but `cluster.name` is {:?}",
            config.cluster.name
        ),
        (None, true) if records > 0 => anyhow::bail!(
            "the data directory belongs to a standalone server. `alphorn cluster create` turns it into a cluster (`alphorn \
             cluster init` with NATS servers of your own); a node \
             that joins a cluster needs a new data directory"
        ),
        _ => Ok(()),
    }
}

/// Encrypts the signing key of a server.
pub fn seal(secret: &str, name: &str, key: &str, entropy: &dyn Entropy) -> anyhow::Result<String> {
    sealing::seal(secret, PURPOSE, name, key, entropy).context("cannot encrypt the signing key")
}

/// Decrypts the signing key of a server.
pub(crate) fn unseal(secret: &str, name: &str, sealed: &str) -> anyhow::Result<Zeroizing<String>> {
    sealing::unseal(secret, PURPOSE, name, sealed).map_err(|error| match error {
        SealError::OtherSecret => {
            anyhow::anyhow!("cluster.secret differs from the one with which this cluster was created")
        }
        other => anyhow::anyhow!("cannot decrypt the cluster's signing key: {other}"),
    })
}

/// Writes the cluster's server name and signing key to a new data directory. One that has a key does not change.
pub async fn join(folder: &DataDir, config: &Config) -> anyhow::Result<()> {
    if identity::has_key(folder)? {
        return Ok(());
    }
    let configured_name = config.server_name.clone().unwrap_or_default();
    let cluster = Cluster::connect(settings(&config.cluster, &configured_name)?).await?;
    let start = Instant::now();
    let log = loop {
        match cluster.describe().await {
            // NATS servers that have just started have not elected a leader yet.
            Err(why) if start.elapsed() < JOIN_TIMEOUT => {
                tracing::warn!(%why, "waiting for NATS");
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
            log => break log?,
        }
    };
    let log = log.with_context(|| {
        let name = &config.cluster.name;
        format!("the cluster {name:?} has no log: run `alphorn cluster init` on the first node")
    })?;
    anyhow::ensure!(
        configured_name.is_empty() || configured_name == log.server_name,
        "`server_name` is `{configured_name}`, but the cluster's server name is `{}`",
        log.server_name
    );
    let sealed = log
        .sealed_key
        .context("the cluster's log has no signing key: it was not created by `alphorn cluster init`")?;
    let key = unseal(secret(&config.cluster)?, &log.server_name, &sealed)?;
    identity::adopt(folder, &log.server_name, &key)?;
    tracing::info!(server_name = log.server_name, "joined the cluster");
    Ok(())
}

#[cfg(test)]
mod tests {
    use alphorn_model::SystemEntropy;

    use super::*;

    #[test]
    fn a_signing_key_is_bound_to_its_secret_and_server_name() {
        let sealed =
            seal("a secret of some length", "bank.example", "ed25519 a_x AAAA", &SystemEntropy).unwrap();
        assert!(!sealed.contains("AAAA"));
        let open = |secret: &str, name: &str| unseal(secret, name, &sealed).map(|key| key.to_string());
        assert_eq!(open("a secret of some length", "bank.example").unwrap(), "ed25519 a_x AAAA");
        assert!(open("another secret of some", "bank.example").is_err());
        assert!(open("a secret of some length", "bunk.example").is_err());
        assert!(unseal("a secret of some length", "bank.example", "v1.AA").is_err());
    }
}
