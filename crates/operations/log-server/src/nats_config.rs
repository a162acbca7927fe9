//! The configuration of this machine's log server. NATS accepts JSON, which needs no special quoting.

mod links;

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use alphorn_cluster::Stage;
use alphorn_config::Config;
use alphorn_host::data_dir::write_file;
use alphorn_host::os;
use anyhow::Context as _;
use serde_json::{Value, json};

use crate::files::{Credentials, LocalCluster, NODE_USER, OPERATOR_USER, path};
use crate::site::domain;
use crate::{CLIENT_PORT, ROUTE_PORT, loading, marks, tls_files};

const ROUTE_USER: &str = "routes";
/// Without authentication, so only for this machine.
pub(super) const MONITORING: &str = "127.0.0.1:8222";
const RECORD_BYTES_MAX: u32 = 8 << 20;
const MEMORY_BYTES_MAX: u32 = 64 << 20;

/// The path of the configuration.
pub(super) fn file(data_dir: &Path) -> PathBuf {
    path(data_dir, "nats.json")
}

/// Writes the configuration.
pub(super) fn write(config: &Config, cluster: &LocalCluster) -> anyhow::Result<()> {
    let mut content = configuration(&config.data_dir, cluster)?;
    links::add(&mut content, cluster, &config.cluster.name)?;
    Ok(write_file(&file(&config.data_dir), &serde_json::to_vec_pretty(&content)?, 0o600)?)
}

/// The path of the configuration for [`write_companion`].
pub(super) fn companion_file(data_dir: &Path) -> PathBuf {
    path(data_dir, "companion.json")
}

/// Writes the configuration of a server without data. NATS elects no leader before it is connected to another server, even
/// if the first log server of a cluster needs no other vote.
pub(super) fn write_companion(data_dir: &Path, cluster: &LocalCluster) -> anyhow::Result<()> {
    const ANY_PORT: &str = "127.0.0.1:-1";
    let mut config = configuration(data_dir, cluster)?;
    if let Some(settings) = config.as_object_mut() {
        settings.remove("jetstream");
        settings.remove("http");
        settings.insert("server_name".to_owned(), format!("companion-{}", cluster.node).into());
        settings.insert("listen".to_owned(), ANY_PORT.into());
    }
    for (setting, value) in [("/accounts/ALPHORN/jetstream", "disabled"), ("/cluster/listen", ANY_PORT)] {
        if let Some(setting) = config.pointer_mut(setting) {
            *setting = value.into();
        }
    }
    Ok(write_file(&companion_file(data_dir), &serde_json::to_vec_pretty(&config)?, 0o600)?)
}

fn configuration(data_dir: &Path, cluster: &LocalCluster) -> anyhow::Result<Value> {
    let own = cluster.own().context("this machine does not belong to the cluster any more")?;
    let Credentials { node_password, operator_password, route_password, .. } = &cluster.credentials;
    let store = marks::folder(data_dir, &own.log_server);
    let tls = json!({
        "cert_file": tls_files::certificate(data_dir),
        "key_file": tls_files::key(data_dir),
        "ca_file": path(data_dir, "authority.pem"),
    });
    let site = cluster.site_name();
    // Both ends of a leaf connection need different names.
    let name = if site.is_empty() { "alphorn".to_owned() } else { format!("alphorn-{site}") };
    let client = |user, password| json!({ "user": user, "password": password, "allowed_connection_types": ["STANDARD"] });
    Ok(json!({
        "server_name": own.log_server,
        "listen": SocketAddr::new(own.address, CLIENT_PORT).to_string(),
        "http": MONITORING,
        "max_payload": RECORD_BYTES_MAX,
        "jetstream": {
            "domain": domain(site),
            "store_dir": store,
            // A write of a node is acknowledged after it was flushed. No node runs during loading.
            "sync_interval": if loading::is_active(data_dir) { "2m" } else { "always" },
            "max_file_store": file_store_bytes_max(data_dir, &store),
            "max_memory_store": MEMORY_BYTES_MAX,
        },
        "accounts": {
            "ALPHORN": { "jetstream": "enabled", "users": [client(NODE_USER, node_password)] },
            "SYS": { "users": [client(OPERATOR_USER, operator_password)] },
        },
        "system_account": "SYS",
        "tls": tls,
        "cluster": {
            "name": name,
            "listen": SocketAddr::new(own.address, ROUTE_PORT).to_string(),
            "authorization": { "user": ROUTE_USER, "password": route_password },
            "routes": routes(cluster, route_password),
            "tls": tls,
        },
    }))
}

/// The log servers that have joined, and this one. A new server derives from their number how many it needs for a
/// majority, so that it can never decide without the existing ones.
fn routes(cluster: &LocalCluster, password: &str) -> Vec<String> {
    let joined = |stage: Stage, node: u32| stage == Stage::Member || node == cluster.node;
    let machines = cluster.machines.list.iter().filter(|one| joined(one.stage, one.node));
    // A machine with a new disk has the address of the one that it replaces.
    let addresses: BTreeSet<_> = machines.map(|one| SocketAddr::new(one.address, ROUTE_PORT)).collect();
    addresses.iter().map(|address| format!("nats://{ROUTE_USER}:{password}@{address}")).collect()
}

/// Refused writes are easier to recover from than a full disk. The node's database needs as much space as the log.
pub(crate) fn file_store_bytes_max(data_dir: &Path, store: &Path) -> u64 {
    let device = |folder: &Path| std::fs::metadata(folder).map(|metadata| metadata.dev()).ok();
    let tenths = if device(data_dir) == device(store) { 4 } else { 9 };
    os::disk_space(store).map_or(u64::MAX >> 1, |(_, total)| total / 10 * tenths)
}

#[cfg(test)]
mod tests {
    use alphorn_cluster::Machines;

    use super::*;

    #[test]
    fn new_server_needs_the_existing_ones_for_a_majority() {
        let folder = tempfile::tempdir().unwrap();
        let mut machines = Machines::first([10, 0, 0, 1].into(), "a".to_owned());
        machines.add([10, 0, 0, 2].into(), "b".to_owned(), None).unwrap();
        machines.add([10, 0, 0, 3].into(), "c".to_owned(), None).unwrap();
        machines.set_stage(2, Stage::Joining);
        let cluster = LocalCluster {
            node: 2,
            credentials: Credentials::new().unwrap(),
            machines,
            site: None,
            dialled: crate::files::Dialled::new(),
        };
        let config = configuration(folder.path(), &cluster).unwrap();
        let routes = config["cluster"]["routes"].as_array().unwrap();
        assert_eq!(routes.len(), 2, "{routes:?}");
        assert!(routes[0].as_str().unwrap().ends_with("@10.0.0.1:6222"));
        assert!(config["http"].as_str().unwrap().starts_with("127.0.0.1:"));
    }

    #[test]
    fn no_node_starts_before_the_log_is_flushed_and_the_cluster_exists() {
        let folder = tempfile::tempdir().unwrap();
        let (data_dir, name) = (folder.path(), marks::create(folder.path()).unwrap());
        let machines = Machines::first([10, 0, 0, 1].into(), name.clone());
        let cluster = LocalCluster {
            node: 1,
            credentials: Credentials::new().unwrap(),
            machines,
            site: None,
            dialled: crate::files::Dialled::new(),
        };
        let flushes = || configuration(data_dir, &cluster).unwrap()["jetstream"]["sync_interval"] == "always";
        LocalCluster::begin(data_dir).unwrap();
        loading::begin(data_dir).unwrap();
        assert!(!flushes() && loading::ensure_finished(data_dir).is_err());
        loading::finish(data_dir, &name).unwrap();
        assert!(flushes() && loading::ensure_finished(data_dir).is_err());
        LocalCluster::finish(data_dir).unwrap();
        assert!(flushes() && loading::ensure_finished(data_dir).is_ok());
    }
}
