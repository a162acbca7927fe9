//! What a node learns from the list of machines: log servers that joined after it was started, and its own address.

use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::time::Duration;

use alphorn_log::jetstream::ClusterHandle;

use crate::files::LocalCluster;

const INTERVAL: Duration = Duration::from_secs(3);

/// Whether this machine has the address with which it joined the cluster. A clone usually has another one.
pub fn has_own_address(data_dir: &Path) -> bool {
    let Ok(Some(cluster)) = LocalCluster::read(data_dir) else { return false };
    cluster.own().is_some_and(|own| TcpListener::bind((own.address, 0)).is_ok())
}

/// Follows the list of machines, which the log server's process stores. Never ends, unless the NATS servers are not managed
/// by Alphorn.
pub async fn follow_log_servers(data_dir: PathBuf, link: ClusterHandle) {
    let mut known = Vec::new();
    loop {
        let addresses = match LocalCluster::read(&data_dir) {
            Ok(Some(cluster)) => cluster.addresses(),
            Ok(None) => return,
            Err(error) => {
                tracing::warn!(error = format!("{error:#}"), "cannot read the machines of the cluster");
                known.clone()
            }
        };
        if addresses != known {
            match link.client().set_server_pool(addresses.as_slice()).await {
                Ok(()) => known = addresses,
                Err(error) => tracing::warn!(%error, "cannot use the log servers that joined"),
            }
        }
        tokio::time::sleep(INTERVAL).await;
    }
}
