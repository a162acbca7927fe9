//! What the NATS server of this machine says about its own data. The other servers call a replica current even if its disk has
//! lost records.

use std::path::Path;
use std::time::Duration;

use alphorn_host::checks::Check;
use alphorn_host::doctor::Finding;
use alphorn_host::node::Node;
use alphorn_host::os;
use alphorn_listener::reach;
use serde_json::Value;

use crate::files::LocalCluster;
use crate::nats_config::MONITORING;

pub(crate) const CHECK: &str = "replica";
const POLL_INTERVAL: Duration = Duration::from_secs(3);
/// With less free space, a restarted server would fail again.
const FREE_BYTES_MIN: u64 = 32 << 20;

async fn ask(path: &str) -> Option<Value> {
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
    let is_managed = LocalCluster::read(&node.config.data_dir).is_ok_and(|local| local.is_some());
    let check = Check::often(CHECK, "runbooks.md#a-replica-is-damaged").local();
    node.checks.add(check, cluster, move |cluster| async move {
        let finding = if !is_managed {
            let remedy = "replace the NATS server whose /jsz?streams=true counts too few messages, and restart this node";
            cluster.damaged_record().map(|seq| Finding::problem(CHECK, format!("one replica of the log lacks record {seq}"), remedy))
        } else if has_stopped_storing().await {
            let remedy = "free space on its disk: Alphorn then restarts the log server by itself";
            let finding = Finding::problem(CHECK, "the log server stores nothing, because a write has failed", remedy);
            Some(finding.about("disk").with_runbook("runbooks.md#alphornstoragefull"))
        } else {
            let missing = ask("/jsz?streams=true").await.and_then(|state| missing_records(&state, &cluster.names().stream()));
            let remedy = format!("check the disk, stop this machine, and run `alphorn cluster replace {}` on another one", cluster.node());
            missing.filter(|count| *count > 0).map(|count| Finding::problem(CHECK, format!("the replica of the log is damaged; missing records: {count}"), remedy))
        };
        Ok(Vec::from_iter(finding))
    });
}
