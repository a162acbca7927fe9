//! Whether browsers could follow if a machine failed.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

use alphorn_cluster::{Machines, NodeStatus};
use alphorn_config::Config;
use alphorn_host::doctor::Finding;
use alphorn_listener::doctor::certificate::refusal_at;
use futures_util::future::join_all;

use crate::files::LocalCluster;
use crate::standby_sites;

const CHECK: &str = "cluster";
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(4);

/// Returns what would keep browsers from reaching the remaining machines.
pub async fn check(config: &Config) -> Vec<Finding> {
    let (mut findings, machines) =
        (Vec::new(), LocalCluster::read(&config.data_dir).ok().flatten().map(|local| local.machines));
    if let Some((url, machines)) = config.public_base_url.as_deref().zip(machines) {
        let found =
            tokio::time::timeout(LOOKUP_TIMEOUT, tokio::net::lookup_host((alphorn_egress::host_of(url), 0)))
                .await;
        let addresses = found.into_iter().flatten().flatten().map(|address| address.ip()).collect();
        findings.extend(check_public_address(url, &addresses, &machines));
    }
    let nodes = standby_sites::nodes(config).await.unwrap_or_default();
    findings.extend(
        join_all(
            nodes
                .iter()
                .filter(|node| node.ready || standby_sites::is_mirroring(node))
                .map(|node| check_node(config, node)),
        )
        .await
        .into_iter()
        .flatten(),
    );
    findings
}

/// An address that is no machine's is taken for that of a load balancer.
fn check_public_address(url: &str, addresses: &BTreeSet<IpAddr>, machines: &Machines) -> Option<Finding> {
    let node_at = |address: &IpAddr| {
        machines.list.iter().find(|machine| machine.address == *address).map(|machine| machine.node)
    };
    let found = match Vec::from_iter(addresses.iter().filter_map(node_at))[..] {
        [node] => {
            format!("{url} leads only to machine {node}, so links and new devices fail while it is down")
        }
        _ if addresses.is_empty() => {
            format!("{url} cannot be looked up here, so it may not lead to all machines")
        }
        _ => return None,
    };
    Some(
        Finding::warning(
            CHECK,
            found,
            "use a name that leads to all machines, in DNS or through a load balancer",
        )
        .about("address"),
    )
}

async fn check_node(config: &Config, NodeStatus { node, url, .. }: &NodeStatus) -> Option<Finding> {
    let url = url.as_ref()?;
    let found =
        format!("open pages cannot change to node {node} at {url}: {}", refusal_at(config, url).await?);
    let remedy =
        "set its `cluster.node_url` to a host name that devices reach, and that its certificate covers";
    Some(Finding::warning(CHECK, found, remedy).about(format_args!("failover-{node}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_public_address_of_one_machine_is_reported() {
        let machine = |node: u32| serde_json::json!({ "node": node, "address": format!("10.0.0.{node}"), "log_server": "", "stage": "member" });
        let mut machines = Machines::first(IpAddr::from([10, 0, 0, 1]), String::new());
        machines.list.push(serde_json::from_value(machine(2)).unwrap());
        let found = |last: &[u8]| {
            check_public_address(
                "URL",
                &last.iter().map(|last| [10, 0, 0, *last].into()).collect(),
                &machines,
            )
            .map(|one| one.found)
        };
        assert!(found(&[2]).unwrap().contains("only to machine 2"));
        assert!(found(&[]).unwrap().contains("cannot be looked up"));
        assert_eq!([found(&[1, 2]), found(&[99])], [None, None]);
    }
}
