//! The checks of what the monitor measures: writes, the certificate, and the machines of a cluster.

use std::sync::Arc;
use std::time::Duration;

use alphorn_cluster::{MACHINES, Members};
use alphorn_host::checks::Check;
use alphorn_host::doctor::{Finding, Nature};
use alphorn_host::node::Node;
use alphorn_host::premises::{Premises, ServiceKind};
use alphorn_model::{Clock as _, Refusal, SystemClock};

use crate::metrics::{ClusterState, NodeState};
use crate::monitor::Monitor;

const DAY_S: u64 = 86_400;
const MACHINE_GONE: &str = "operate/runbooks/machine-is-gone.md";
/// Longer than a restart or a self-drill takes.
const CLUSTER_PATIENCE: Duration = Duration::from_secs(120);
const REPLICAS_TIMEOUT: Duration = Duration::from_secs(3);

/// Adds the checks.
pub fn add(node: &Node, monitor: &Arc<Monitor>) {
    crate::overload::watch(node);
    let context = (Arc::clone(monitor), node.members.clone());
    node.checks.add(
        Check::often("node", "operate/runbooks/messages-wait.md").local(),
        &context,
        |(monitor, members)| async move {
            let state = monitor.state().await;
            let certificate =
                state.certificate_s.and_then(|validity| expiry(validity, SystemClock.now_ms() / 1000));
            Ok([writes(&state), certificate, members.as_ref().and_then(clock)]
                .into_iter()
                .flatten()
                .collect())
        },
    );
    let check = Check { patience: CLUSTER_PATIENCE, ..Check::often("machines", MACHINE_GONE) };
    node.checks.add(check, &context, |(monitor, members)| async move {
        let Some((members, cluster)) = members.zip(monitor.state().await.cluster) else {
            return Ok(vec![Finding::good(
                "machines",
                "one: if it fails, Alphorn stops until the backup is restored",
            )]);
        };
        Ok(vec![machines(&members, cluster).await])
    });
    if let Some(host) = node.config.public_base_url.as_deref().map(alphorn_egress::host_of) {
        node.checks.add(Check::rarely("public name", ""), &(node.engine.clone(), host), public_name);
    }
}

fn writes(state: &NodeState) -> Option<Finding> {
    if state.cluster.is_some_and(|cluster| cluster.is_fenced) {
        let finding = Finding::problem("node", "it is fenced, and serves nobody", "its log says why");
        return Some(finding.with_runbook("operate/runbooks/replication.md#alphornnodefenced"));
    }
    let is_standby = state.cluster.is_some_and(|cluster| cluster.is_standby);
    (!state.is_writable && !is_standby)
        .then(|| Finding::problem("node", "it accepts no messages", "its address /ready says why"))
}

fn clock(members: &Members) -> Option<Finding> {
    let found = match members.clock_error()? {
        (seconds, true) => {
            format!("it is wrong by {seconds} s, so Alphorn uses the time of the other machines")
        }
        (seconds, false) => {
            format!("it differs by {seconds} s from that of another machine, and no majority decides")
        }
    };
    let remedy = "set the clocks, and give all machines a time server in the house";
    let runbook = "operate/runbooks/clock-is-wrong.md";
    Some(Finding::fault("clock", found, remedy).about("cluster").with_runbook(runbook))
}

/// ACME renews after half of the lifetime, which can be only a few days.
fn expiry((start_s, end_s): (u64, u64), now_s: u64) -> Option<Finding> {
    let (left_s, lifetime_s) = (end_s.saturating_sub(now_s), end_s.saturating_sub(start_s));
    let found = match left_s {
        _ if now_s < start_s => "the certificate is not valid yet, or the clock is wrong".to_owned(),
        0 => "the certificate has expired".to_owned(),
        _ if left_s > (14 * DAY_S).min(lifetime_s / 4) => return None,
        _ => format!("the certificate expires in {} hours", left_s / 3_600),
    };
    let remedy = "renew it: browsers refuse an expired certificate, and allow no exception";
    let finding =
        if left_s < 7 * DAY_S { Finding::problem } else { Finding::fault }("certificate", found, remedy);
    let runbook = "operate/runbooks/nobody-can-sign-in.md#alphorncertificateexpires";
    Some(finding.about("expiry").with_runbook(runbook))
}

async fn machines(
    members: &Members,
    ClusterState { nodes, nodes_up, replicas, is_standby, .. }: ClusterState,
) -> Finding {
    const CHECK: &str = "machines";
    let problem = |found: String| {
        Finding::problem(CHECK, found, "let no other machine fail; `alphorn cluster status` says which it is")
    };
    let Some(replicas) = replicas else {
        let remedy = "start the other machines. If two are lost for good, run `alphorn cluster leave --alone` on the last";
        return Finding::problem(CHECK, "the log has no majority, so nothing can be written", remedy);
    };
    if nodes_up < nodes || replicas.current < replicas.all {
        return problem(format!(
            "{nodes_up} of {nodes} nodes work, and {} of {} replicas of the log are complete",
            replicas.current, replicas.all
        ));
    }
    if replicas.all < MACHINES || nodes < 2 {
        let found = "the cluster has too few machines to survive the loss of one";
        let finding = Finding::warning(CHECK, found, "run `alphorn cluster token`, and let another one join");
        return finding.of_nature(if is_standby { Nature::Note } else { Nature::Gap });
    }
    match tokio::time::timeout(REPLICAS_TIMEOUT, alphorn_cluster::incomplete_streams(&members.cluster()))
        .await
    {
        Ok(Some(streams)) if streams.is_empty() => {
            Finding::good(CHECK, format!("all {nodes} nodes work, and all replicas follow the log"))
        }
        Ok(Some(streams)) => problem(format!("a replica is missing of {}", streams.join(", "))),
        _ => problem("the log servers do not say whether the files are replicated".to_owned()),
    }
}

async fn public_name((engine, host): (alphorn_engine::Engine, String)) -> Result<Vec<Finding>, Refusal> {
    alphorn_egress::learn_addresses(std::slice::from_ref(&host)).await;
    let service = engine.read(Premises::read).await?.locate(ServiceKind::Name, &host, &host);
    let verb = service.inside.map_or("may not lead", |inside| if inside { "leads" } else { "does not lead" });
    let remedy = "let a name server in the house hold this name, with the server's inside address";
    let finding =
        Finding::good_if(service.is_inside(), "address", format!("{host} {verb} to this server"), remedy);
    Ok(vec![finding.without_internet(vec![service])])
}

#[cfg(test)]
mod tests {
    use alphorn_host::doctor::Grade;

    use super::*;

    #[test]
    fn a_certificate_is_reported_only_after_its_renewal_is_overdue() {
        let grade = |lifetime: u64, left: u64| {
            expiry((0, lifetime * DAY_S), (lifetime - left) * DAY_S).map(|one| one.grade)
        };
        assert_eq!(
            [grade(90, 15), grade(90, 13), grade(90, 1)],
            [None, Some(Grade::Warning), Some(Grade::Problem)]
        );
        assert_eq!([grade(6, 3), grade(6, 1)], [None, Some(Grade::Problem)]);
    }
}
