//! What the NATS server of this machine says about its own data. The other servers call a replica current even if its disk has
//! lost records.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use alphorn_host::checks::Check;
use alphorn_host::doctor::Finding;
use alphorn_host::node::Node;
use alphorn_host::os;
use alphorn_listener::reach;
use alphorn_model::Refusal;
use serde_json::Value;
use tokio::sync::Mutex;

use crate::files::LocalCluster;
use crate::nats_config::MONITORING;
use crate::{marks, scrub::Scrub};

pub(crate) const CHECK: &str = "replica";
const POLL_INTERVAL: Duration = Duration::from_secs(3);
/// With less free space, a restarted server would fail again.
const FREE_BYTES_MIN: u64 = 32 << 20;

pub(crate) async fn ask(path: &str) -> Option<Value> {
    serde_json::from_slice(&Box::pin(reach::get(&format!("http://{MONITORING}"), path)).await.ok()?.body).ok()
}

/// After a write has failed, NATS keeps running, but stops a stream or all of JetStream until it is restarted.
async fn has_stopped_storing() -> bool {
    let error = ask("/healthz")
        .await
        .and_then(|health| Some(health["error"].as_str()?.to_lowercase()))
        .unwrap_or_default();
    ["write error", "no space", "not enabled"].iter().any(|words| error.contains(words))
        || ask("/jsz").await.is_some_and(|state| state["disabled"] == true)
}

/// Resolves when a restart would bring the server back. `folder` has its data.
pub(crate) async fn until_restart_helps(folder: &Path) {
    // While it starts, it can look the same for a moment.
    let mut rounds = 0;
    while rounds < 3 {
        tokio::time::sleep(POLL_INTERVAL).await;
        let has_space = os::disk_space(folder).is_some_and(|(free, _)| free >= FREE_BYTES_MIN);
        rounds = if has_space && has_stopped_storing().await { rounds + 1 } else { 0 };
    }
}

/// Counts the records that the replica of a stream lacks between its first and its last one.
fn missing_records(state: &Value, stream: &str) -> Option<u64> {
    let mut streams = state["account_details"]
        .as_array()?
        .iter()
        .filter_map(|account| account["stream_detail"].as_array())
        .flatten();
    let state = &streams.find(|one| one["name"] == stream)?["state"];
    let [first, last, count] = ["first_seq", "last_seq", "messages"].map(|field| state[field].as_u64());
    Some((last? + 1).saturating_sub(first?.max(1) + count?))
}

/// Adds the check of this machine's replica.
pub fn add_check(node: &Node) {
    let Some(cluster) = &node.cluster else { return };
    let check = Check::often(CHECK, "operate/runbooks/replication.md#a-replica-is-damaged").local();
    let data_dir = &node.config.data_dir;
    let local = LocalCluster::read(data_dir).ok().flatten();
    let Some(own) = local.as_ref().and_then(LocalCluster::own) else {
        return node.checks.add(check, cluster, |cluster| async move {
            let remedy = "replace the NATS server whose disk has failed, and restart this node";
            let found =
                cluster.damaged_record().map(|seq| format!("one replica of the log lacks record {seq}"));
            Ok(Vec::from_iter(found.map(|found| Finding::problem(CHECK, found, remedy))))
        });
    };
    let (stream, folder) = (cluster.names().stream(), marks::folder(data_dir, &own.log_server));
    let scrubs = Mutex::new([stream.clone(), cluster.names().media_stream()].map(Scrub::new));
    node.checks.add(check, &Arc::new(Replica { node: own.node, stream, folder, scrubs }), examine);
}

struct Replica {
    node: u32,
    stream: String,
    folder: PathBuf,
    scrubs: Mutex<[Scrub; 2]>,
}

async fn examine(replica: Arc<Replica>) -> Result<Vec<Finding>, Refusal> {
    if has_stopped_storing().await {
        let remedy = "free space on its disk: Alphorn then restarts the log server by itself";
        let finding =
            Finding::problem(CHECK, "the log server stores nothing, because a write has failed", remedy);
        return Ok(vec![
            finding.about("disk").with_runbook("operate/runbooks/disk-is-full.md#alphornstoragefull"),
        ]);
    }
    let missing = ask("/jsz?streams=true")
        .await
        .and_then(|state| missing_records(&state, &replica.stream))
        .unwrap_or(0);
    let remedy = format!(
        "check the disk, stop this machine, and run `alphorn cluster replace {}` on another one",
        replica.node
    );
    let step = move || {
        replica
            .scrubs
            .blocking_lock()
            .iter_mut()
            .map(|scrub| scrub.step(&replica.folder))
            .sum::<std::io::Result<usize>>()
    };
    let damaged = os::on_own_thread("scrub", step).await.ok_or_else(|| Refusal::internal())?;
    let damaged = damaged.map_err(|error| Refusal::caused_by(&error))?;
    let found = format!("the replica is damaged; missing records: {missing}, unreadable blocks: {damaged}");
    Ok(Vec::from_iter((missing > 0 || damaged > 0).then(|| Finding::problem(CHECK, found, remedy))))
}
