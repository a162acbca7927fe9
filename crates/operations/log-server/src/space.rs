//! How much room the log servers have for files. The node tells the others the size of its own server, and warns in time.

use std::path::Path;
use std::time::Duration;

use alphorn_cluster::{FileSpace, Members, SharedMedia, file_share_of};
use alphorn_host::backend::DATABASE;
use alphorn_host::checks::Check;
use alphorn_host::doctor::Finding;
use alphorn_host::node::Node;
use alphorn_maintenance::files::{FileStore, size_text};
use alphorn_store::maintenance;

use crate::files::LocalCluster;
use crate::nats_config::file_store_bytes_max;
use crate::replica::ask;

const CHECK: &str = "file space";
const RUNBOOK: &str = "operate/runbooks/disk-is-full.md#the-space-for-files-is-used-up";
const REMEDY: &str =
    "enlarge the disks of all machines, delete files, or move them to an S3 store: `alphorn files move`";
const POLL_INTERVAL: Duration = Duration::from_secs(10);
/// The log server has just served the node's start, so it answers at once or not at all.
const FIRST_ANSWER_TIMEOUT: Duration = Duration::from_secs(2);
const WARNING_PERCENT: u64 = 80;
/// The rest is too small for large files.
const FULL_PERCENT: u64 = 95;

/// Announces the size of this machine's log server, and adds the check.
pub async fn start(node: &Node) {
    let Some(members) = node.members.clone() else { return };

    if LocalCluster::read(&node.config.data_dir).is_ok_and(|local| local.is_some()) {
        drop(tokio::time::timeout(FIRST_ANSWER_TIMEOUT, announce(&members)).await);
        let members = members.clone();
        tokio::spawn(async move {
            loop {
                tokio::time::sleep(POLL_INTERVAL).await;
                announce(&members).await;
            }
        });
    }

    let cluster = members.cluster();
    let shared = SharedMedia::new(cluster.client().clone(), cluster.names().clone(), Some(members));
    let context = (shared, node.media.storage().clone());
    node.checks.add(Check::often(CHECK, RUNBOOK), &context, |(shared, storage)| async move {
        if storage.has_bucket() {
            return Ok(Vec::new());
        }

        // Other checks report log servers that do not respond.
        let space = tokio::time::timeout(FIRST_ANSWER_TIMEOUT, shared.space()).await;
        Ok(Vec::from_iter(space.ok().and_then(Result::ok).flatten().map(finding)))
    });
}

async fn announce(members: &Members) {
    // A server that has disabled JetStream reports zero.
    let capacity = ask("/jsz").await.and_then(|state| state["config"]["max_storage"].as_u64());
    if let Some(bytes) = capacity.filter(|bytes| *bytes > 0) {
        members.announce_log_capacity(bytes);
    }
}

fn finding(FileSpace { used_bytes, bytes_max }: FileSpace) -> Finding {
    let found =
        format!("files and recent records take {} of {}", size_text(used_bytes), size_text(bytes_max));

    match used_bytes / (bytes_max / 100).max(1) {
        FULL_PERCENT.. => Finding::problem(CHECK, format!("uploads are refused: {found}"), REMEDY),
        WARNING_PERCENT.. => Finding::fault(CHECK, format!("uploads will soon be refused: {found}"), REMEDY),
        _ => Finding::good(CHECK, found),
    }
}

/// Refuses to create a cluster whose log server could not take the files of this server.
pub(crate) fn check_files_fit(data_dir: &Path) -> anyhow::Result<()> {
    let database = data_dir.join(DATABASE);
    if !database.exists() || FileStore::at(&database)?.is_all_in_bucket() {
        return Ok(());
    }

    let bytes =
        maintenance::read_at(&database, |reader| reader.media_total(""))?.map_or(0, |total| total.bytes);
    let folder = crate::files::path(data_dir, "log");
    let bytes_max =
        file_share_of(file_store_bytes_max(data_dir, if folder.exists() { &folder } else { data_dir }));
    anyhow::ensure!(
        bytes <= bytes_max,
        "the uploaded files take {}, but a log server on this disk has room for {}: {REMEDY}",
        size_text(bytes),
        size_text(bytes_max)
    );

    Ok(())
}
