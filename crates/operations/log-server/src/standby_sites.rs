//! The standby sites as the running node knows them, for `alphorn doctor` and `alphorn cluster status`.

use std::collections::BTreeMap;

use alphorn_cluster::{Members, NodeStatus};
use alphorn_config::Config;
use alphorn_host::control::client;
use alphorn_host::doctor::Finding;
use axum::{Json, Router, routing::post};
use serde::Serialize;

use crate::site::domain;

const CONTROL_PATH: &str = "/_alphorn/local/v1/nodes";
const CHECK: &str = "standby";
/// NATS needs up to half a minute to notice a broken link and to connect again.
const SILENCE_S_MAX: u64 = 60;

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
        let contact = match self.heard_s_ago {
            Some(seconds) => format!("last contact {seconds} s ago"),
            None => "no contact yet".to_owned(),
        };
        format!("{}, {} records behind; {contact}", self.site, self.lag)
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
        let remedy = "check the link between the sites, and run `alphorn cluster status` at both";
        Finding::fault(CHECK, found, remedy).about(&self.site)
    }
}

/// The request with which commands learn the nodes of all sites.
pub fn control_routes(members: Option<Members>) -> Router {
    let nodes = move || std::future::ready(Json(members.as_ref().map(Members::nodes).unwrap_or_default()));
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
    nodes.sort_by_key(|node| std::cmp::Reverse(node.heard_ms_ago));
    let newest: BTreeMap<_, _> = nodes.into_iter().map(|node| (node.site.clone(), node)).collect();
    let site = |node: NodeStatus| {
        let standby = node.standby?;
        Some(StandbySite {
            site: domain(&node.site).to_owned(),
            here: own.as_ref() == Some(&node.site),
            lag: standby.lag,
            heard_s_ago: standby.heard_s_ago.map(|seconds| seconds + node.heard_ms_ago / 1000),
        })
    };
    newest.into_values().filter_map(site).collect()
}

#[cfg(test)]
mod tests {
    use alphorn_cluster::StandbyStatus;
    use alphorn_host::doctor::Grade;

    use super::*;

    fn node(site: &str, heard_ms_ago: u64, lag: Option<u64>) -> NodeStatus {
        NodeStatus {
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
    fn old_announcements_do_not_describe_a_site() {
        let nodes = vec![node("", 0, Some(3)), node("", 90_000, None), node("seeburg", 90_000, Some(0))];
        let sites = from_nodes([nodes, vec![node("seeburg", 1_000, None)]].concat());
        assert_eq!(sites.len(), 1, "{sites:?}");
        let finding = sites[0].finding();
        assert_eq!(finding.grade, Grade::Good);
        assert!(finding.found.starts_with("this is the standby site first, 3 records"), "{finding:?}");
    }
}
