//! The standby sites as the running node knows them, for `alphorn doctor` and `alphorn cluster status`.

use std::collections::BTreeMap;
use std::time::Duration;

use alphorn_cluster::{Members, NodeStatus, StandbyStatus};
use alphorn_config::Config;
use alphorn_host::control::client;
use alphorn_host::doctor::Finding;
use alphorn_host::node::Node;
use alphorn_log::jetstream::shared_values::SharedValues;
use alphorn_model::{Clock as _, SystemClock, TimestampMs};
use alphorn_worker::{NextRound, Worker};
use anyhow::Context as _;
use axum::{Json, Router, routing::post};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::site::domain;

const CONTROL_PATH: &str = "/_alphorn/local/v1/nodes";
const CHECK: &str = "standby";
/// NATS needs up to half a minute to notice a broken link and to connect again.
const SILENCE_S_MAX: u64 = 60;

/// The shared value with the standby sites that this one has heard, and how often their last contact is stored.
const REMEMBERED: &str = "standby-sites";
const REMEMBER_MS: TimestampMs = 30_000;
const LOOK_INTERVAL: Duration = Duration::from_secs(2);
const READ_TIMEOUT: Duration = Duration::from_secs(3);

/// A site that mirrors the log.
#[derive(Debug, Serialize)]
pub struct StandbySite {
    site: String,
    /// Whether this machine belongs to it.
    pub here: bool,
    /// The number of records that it is known to lack.
    lag: u64,
    /// The seconds since its last known contact with the active site.
    heard_s_ago: Option<u64>,
}

impl StandbySite {
    /// Says how far the site is behind.
    pub(crate) fn describe(&self) -> String {
        match self.heard_s_ago {
            Some(seconds) => {
                format!("{}, {} records behind; last contact {seconds} s ago", self.site, self.lag)
            }
            None => format!("{}, which does not mirror the log yet", self.site),
        }
    }

    /// Returns the finding of `alphorn doctor`.
    pub fn finding(&self) -> Finding {
        let found = match self.here {
            true => format!("this is the standby site {}", self.describe()),
            false => self.describe(),
        };
        if self.heard_s_ago.is_some_and(|seconds| seconds <= SILENCE_S_MAX) {
            return Finding::good(CHECK, found).about(&self.site);
        }
        let mut remedy =
            "check the link between the sites, and run `alphorn cluster status` at both".to_owned();
        if !self.here && self.heard_s_ago.is_none() {
            remedy += "; after a promotion, turn it into the standby site (docs/operate/switch-sites.md)";
        }
        if !self.here {
            remedy += &format!(
                "; if the site is gone for good, run `alphorn cluster remove-standby {}`",
                self.site
            );
        }
        Finding::fault(CHECK, found, remedy).about(&self.site)
    }
}

/// What the active site stores about a standby site, so that a restart does not hide its absence.
#[derive(Serialize, Deserialize)]
struct LastContact {
    /// `None` for a site that was active before a promotion, until it mirrors the log.
    at: Option<TimestampMs>,
    lag: u64,
}

type Remembered = BTreeMap<String, LastContact>;

async fn remembered(values: &SharedValues<'_>) -> anyhow::Result<(Remembered, u64)> {
    let (text, revision) = values.get(REMEMBERED).await?.unwrap_or_else(|| ("{}".to_owned(), 0));
    Ok((serde_json::from_str(&text)?, revision))
}

async fn change(values: &SharedValues<'_>, change: impl FnOnce(&mut Remembered)) -> anyhow::Result<()> {
    let (mut sites, revision) = remembered(values).await?;
    change(&mut sites);
    let stored = values.replace(REMEMBERED, &serde_json::to_string(&sites)?, revision).await?;
    stored.map(drop).context("another machine has changed the standby sites at the same time: try again")
}

fn is_heard(node: &NodeStatus) -> bool {
    node.heard_ms_ago <= SILENCE_S_MAX * 1_000
}

/// Returns true for a node of a standby site that is up.
pub(crate) fn is_mirroring(node: &NodeStatus) -> bool {
    node.standby.is_some() && is_heard(node)
}

/// Stores the standby sites that this node hears, while its own site is the active one.
pub fn remember(node: &Node) {
    let Some(members) = node.members.clone() else { return };
    let engine = node.engine.clone();
    tokio::spawn(async move {
        let stored_at = Mutex::new(BTreeMap::new());
        let round = || async {
            let now = engine.now_ms();
            let nodes = members.nodes();
            let can_write = nodes.iter().any(|node| node.here && node.ready);
            let is_due = |node: &&NodeStatus| {
                stored_at.lock().get(&node.site).is_none_or(|at| now.abs_diff(*at) > REMEMBER_MS)
            };

            for node in nodes.iter().filter(|node| can_write && is_mirroring(node)).filter(is_due) {
                let lag = node.standby.as_ref().map_or(0, |standby| standby.lag);
                let contact = LastContact { at: Some(now.saturating_sub(node.heard_ms_ago)), lag };
                let cluster = members.cluster();
                change(&cluster.shared_values(), |sites| sites.extend([(node.site.clone(), contact)]))
                    .await?;
                stored_at.lock().insert(node.site.clone(), now);
            }
            Ok(NextRound::Every(LOOK_INTERVAL))
        };
        Worker::new("standby sites").run(round).await;
    });
}

/// Expects the site that was active before a promotion back as a standby site, so that its absence is reported.
pub(crate) async fn expect_back(values: &SharedValues<'_>, site: &str) -> anyhow::Result<()> {
    let absent = (site.to_owned(), LastContact { at: None, lag: 0 });
    tokio::time::timeout(READ_TIMEOUT, change(values, |sites| sites.extend([absent]))).await?
}

/// Forgets a standby site. Returns false if it was not known.
pub(crate) async fn forget(config: &Config, values: &SharedValues<'_>, site: &str) -> anyhow::Result<bool> {
    let is_up =
        nodes(config).await.unwrap_or_default().iter().any(|node| node.site == site && is_heard(node));
    anyhow::ensure!(
        !is_up,
        "the site {} has responded within the last minute: stop its machines first",
        domain(site)
    );

    let mut was_known = false;
    change(values, |sites| was_known = sites.remove(site).is_some()).await?;
    Ok(was_known)
}

/// Returns the nodes of all sites. A standby site that is silent counts as one node until somebody removes it.
async fn all_nodes(members: &Members) -> Vec<NodeStatus> {
    let mut nodes = members.nodes();
    let cluster = members.cluster();
    let values = cluster.shared_values();
    let stored =
        tokio::time::timeout(READ_TIMEOUT, remembered(&values)).await.ok().filter(|_| members.is_active());
    let Some(Ok((sites, _))) = stored else { return nodes };

    nodes.retain(|node| node.standby.is_none() || is_heard(node) || sites.contains_key(&node.site));
    // The nodes of a site that was replaced still announce themselves, but it is no spare.
    nodes.retain(|node| node.standby.is_some() || node.here || !sites.contains_key(&node.site));

    for (site, LastContact { at, lag }) in sites {
        if nodes.iter().all(|node| node.site != site) {
            let standby = Some(StandbyStatus { lag, heard_s_ago: at.map(|_| 0) });
            let heard_ms_ago = SystemClock.now_ms().saturating_sub(at.unwrap_or_default());
            nodes.push(NodeStatus { site, standby, heard_ms_ago, ..NodeStatus::default() });
        }
    }
    nodes
}

/// The request with which commands learn the nodes of all sites.
pub fn control_routes(members: Option<Members>) -> Router {
    let nodes = move || async move {
        let Some(members) = members else { return Json(Vec::new()) };
        Json(all_nodes(&members).await)
    };
    Router::new().route(CONTROL_PATH, post(nodes))
}

/// Asks the node of this machine. The result is empty if it does not run.
pub async fn list(config: &Config) -> Vec<StandbySite> {
    from_nodes(nodes(config).await.unwrap_or_default())
}

/// Returns the nodes of all sites, if that of this machine runs.
pub(crate) async fn nodes(config: &Config) -> Option<Vec<NodeStatus>> {
    let stream = client::connect(&config.data_dir).await.ok()??;
    serde_json::from_value(client::post(stream, CONTROL_PATH, Vec::new()).await.ok()?).ok()
}

/// The newest announcement of a site describes it.
fn from_nodes(mut nodes: Vec<NodeStatus>) -> Vec<StandbySite> {
    let own = nodes.iter().find(|node| node.here).map(|node| node.site.clone());
    let active = nodes.iter().filter(|node| node.standby.is_none()).map(|node| (node.epoch, node.applied));
    let (epoch, written) = active.max().unwrap_or_default();
    nodes.sort_by_key(|node| std::cmp::Reverse(node.heard_ms_ago));
    let newest: BTreeMap<_, _> = nodes.into_iter().map(|node| (node.site.clone(), node)).collect();
    let site = |node: NodeStatus| {
        let standby = node.standby?;
        // A mirror that has not received anything yet does not know how long the log is, and reports no lag.
        let unseen = if node.applied == 0 && node.epoch == epoch { written } else { 0 };
        Some(StandbySite {
            site: domain(&node.site).to_owned(),
            here: own.as_ref() == Some(&node.site),
            lag: standby.lag.max(unseen),
            heard_s_ago: standby.heard_s_ago.map(|seconds| seconds + node.heard_ms_ago / 1000),
        })
    };
    newest.into_values().filter_map(site).collect()
}

#[cfg(test)]
mod tests {
    use alphorn_host::doctor::Grade;

    use super::*;

    fn node(site: &str, heard_ms_ago: u64, lag: Option<u64>) -> NodeStatus {
        NodeStatus {
            site_addresses: Vec::new(),
            node: 1,
            url: None,
            ready: lag.is_none(),
            here: heard_ms_ago == 0,
            applied: 0,
            version: String::new(),
            heard_ms_ago,
            site: site.to_owned(),
            epoch: 1,
            standby: lag.map(|lag| StandbyStatus { lag, heard_s_ago: Some(1) }),
        }
    }

    #[test]
    fn a_site_whose_nodes_are_silent_is_a_warning() {
        let sites = from_nodes(vec![node("", 0, None), node("seeburg", 90_000, Some(0))]);
        assert_eq!(sites[0].describe(), "seeburg, 0 records behind; last contact 91 s ago");
        assert_eq!((sites[0].here, sites[0].finding().grade), (false, Grade::Warning));
    }

    #[test]
    fn a_site_that_has_received_nothing_lacks_the_whole_log() {
        let active = NodeStatus { applied: 40, ..node("", 0, None) };
        let sites = from_nodes(vec![active, node("seeburg", 1_000, Some(0))]);
        assert!(sites[0].describe().starts_with("seeburg, 40 records behind"), "{sites:?}");
    }

    #[test]
    fn old_announcements_do_not_describe_a_site() {
        let nodes = vec![node("", 0, Some(3)), node("", 90_000, None), node("seeburg", 90_000, Some(0))];
        let sites = from_nodes([nodes, vec![node("seeburg", 1_000, None)]].concat());
        assert_eq!(sites.len(), 1, "{sites:?}");
        let finding = sites[0].finding();
        assert_eq!(finding.grade, Grade::Good);
        assert!(finding.found.starts_with("this is the standby site first, 3 records"), "{finding:?}");
    }
}
