//! `alphorn cluster status`: the replicas of the log, the machines, and whether one of them can fail.

use alphorn_cluster::{MACHINES, Machine, Machines, Stage};
use alphorn_config::Config;
use alphorn_host::checks::{Selection, ServerFindings};
use alphorn_host::cluster::settings;
use alphorn_host::doctor::{Finding, Grade};
use alphorn_host::output::Output;
use alphorn_log::jetstream::{Cluster, Description, Replica};
use alphorn_store::progress::TaskProgress;
use anyhow::Context as _;
use serde_json::{Value, json};

use crate::files::LocalCluster;
use crate::replica;
use crate::{standby_sites, state};

pub(super) async fn status(config: &Config, output: Output) -> anyhow::Result<()> {
    let (log, machines) = match LocalCluster::read(&config.data_dir)? {
        Some(local) => {
            let manager = state::connect(config, &local).await?;
            let machines = manager.machines().await?.map_or(local.machines, |(machines, _)| machines);
            (manager.describe(&machines).await?, Some(machines))
        }
        None => {
            let cluster = Cluster::connect(settings(&config.cluster, "")?).await?;
            (cluster.describe().await?, None)
        }
    };
    let log = log.with_context(|| format!("the cluster {:?} has no log yet", config.cluster.name))?;
    let doubts = doubts(config).await;
    let is_intact = doubts.iter().all(|finding| finding.check != replica::CHECK);
    let mut result = status_json(&log);
    if let (Value::Object(result), Some(machines)) = (&mut result, &machines) {
        result.insert("machines".to_owned(), serde_json::to_value(&machines.list)?);
        result.insert("any_machine_can_fail".to_owned(), (can_lose_one(machines, &log) && is_intact).into());
        result.insert(
            "browsers_can_follow".to_owned(),
            doubts.iter().all(|finding| finding.check == replica::CHECK).into(),
        );
    }
    let progress = TaskProgress::read(&config.data_dir);
    let mut others = standby_sites::list(config).await;
    others.retain(|site| !site.here);
    if let Value::Object(result) = &mut result {
        result.insert("standby_sites".to_owned(), serde_json::to_value(&others)?);
        result.insert("progress".to_owned(), serde_json::to_value(progress)?);
        result.insert("findings".to_owned(), serde_json::to_value(&doubts)?);
    }
    output.print(&result, |_| {
        let others: String =
            others.iter().map(|site| format!("Standby site: {}\n", site.describe())).collect();
        let machines = machines.map_or_else(String::new, |machines| machines_text(&machines, &log));
        let verdict = match (result["any_machine_can_fail"] == true, doubts.is_empty()) {
            (true, true) => "Any one of the three machines can fail.\n",
            (true, false) => "The log is safe, but browsers may not follow. Before any machine can fail without an outage, correct this:\n",
            (false, _) if !is_intact => "A replica is not sound, so no other machine may fail:\n",
            (false, _) => "",
        };
        let machines = machines + verdict + &doubts.iter().map(Finding::to_text).collect::<String>();
        let site = &config.cluster.site;
        let site = if site.is_empty() { String::new() } else { format!("Site {site}\n") };
let progress = progress.map(|progress| format!("The node of this machine is {progress}.\n"));
        site + &status_text(&log) + &machines + &others + &progress.unwrap_or_default()
    })
}

/// Returns the findings of the running node that speak against losing a machine.
async fn doubts(config: &Config) -> Vec<Finding> {
    let selection = Selection::Only(["machines", "failover", replica::CHECK].map(str::to_owned).into());
    let mut findings = ServerFindings::request(config, &selection).await.map_or_else(
        |error| {
            vec![Finding::warning("cluster", format!("browsers and disks were not checked: {error:#}"), "")]
        },
        ServerFindings::into_list,
    );
    findings.retain(|one| {
        one.grade != Grade::Good && ["machines", "cluster", "failover", replica::CHECK].contains(&&*one.check)
    });
    findings
}

fn status_json(log: &Description) -> Value {
    let replicas: Vec<_> = log
        .replicas
        .iter()
        .map(|one| {
            json!({
                "name": one.name, "leads": one.is_leader, "current": one.is_current, "offline": one.is_offline, "lag": one.lag,
            })
        })
        .collect();
    json!({
        "standby": log.standby.as_ref().map(|standby| json!({
            "lag": standby.lag, "heard_s_ago": standby.last_contact.map(|elapsed| elapsed.as_secs()),
        })),
        "ended": log.is_sealed, "server_name": log.server_name, "first": log.first, "last": log.last, "bytes": log.bytes, "replicas": replicas,
    })
}

fn status_text(log: &Description) -> String {
    let mut text = format!(
        "Log of {}: records {} to {}, {} MB\n",
        log.server_name,
        log.first,
        log.last,
        log.bytes.div_ceil(1_000_000)
    );
    if log.is_sealed {
        text.push_str("  The log is sealed, because another site was promoted.\n");
    }
    if let Some(standby) = &log.standby {
        let contact = match standby.last_contact {
            Some(elapsed) => format!("last contact {} s ago", elapsed.as_secs()),
            None => "no contact yet".to_owned(),
        };
        text.push_str(&format!("  Mirrors another site, {} records behind; {contact}\n", standby.lag));
    }
    for one in &log.replicas {
        text.push_str(&format!("  {}: {}\n", one.name, replica_text(one)));
    }
    text
}

fn replica_text(replica: &Replica) -> String {
    match (replica.is_leader, replica.is_offline, replica.is_current) {
        (true, _, _) => "leader".to_owned(),
        (_, true, _) => "offline".to_owned(),
        (_, _, true) => "up to date".to_owned(),
        _ => format!("{} records behind", replica.lag),
    }
}

fn replica<'a>(machine: &Machine, log: &'a Description) -> Option<&'a Replica> {
    log.replicas.iter().find(|replica| replica.name == machine.log_server)
}

/// Returns true if the server continues without any one of its machines.
pub(super) fn can_lose_one(machines: &Machines, log: &Description) -> bool {
    let is_complete =
        |machine: &Machine| replica(machine, log).is_some_and(|one| one.is_current && !one.is_offline);
    machines.list.len() >= MACHINES
        && machines.list.iter().all(is_complete)
        && log.incomplete_nodes.is_empty()
}

/// Describes the machines, and says plainly what their number means.
pub(super) fn machines_text(machines: &Machines, log: &Description) -> String {
    let mut text = String::from("Machines:\n");
    let mut failed = None;
    for machine in &machines.list {
        let state = match (machine.stage, replica(machine, log)) {
            (_, replica)
                if log.incomplete_nodes.contains(&machine.node)
                    && replica.is_none_or(|it| !it.is_offline) =>
            {
                "its node has no complete database yet".to_owned()
            }
            (Stage::Waiting, _) if machines.list.len() < MACHINES => {
                "copies the data; its log server waits for a third machine".to_owned()
            }
            (Stage::Waiting, _) => "its log server waits until the others are up to date".to_owned(),
            (Stage::Joining, _) => "its log server is joining the others".to_owned(),
            (Stage::Member, Some(replica)) => {
                if replica.is_offline {
                    failed = Some(machine.node);
                }
                replica_text(replica)
            }
            (Stage::Member, None) => "receives the log".to_owned(),
        };
        text.push_str(&format!(
            "  {}  {} ({}): {state}\n",
            machine.node, machine.address, machine.log_server
        ));
    }
    text + &summary(machines, log, failed)
}

fn summary(machines: &Machines, log: &Description, failed: Option<u32>) -> String {
    let token = "run `alphorn cluster token` for a token with which another machine can join";
    match (machines.list.len(), failed) {
        (1, _) if log.standby.is_some() => {
            format!("This standby site has one machine. To add another, {token}.\n")
        }
        (1, _) => {
            format!("The cluster has one machine. If it fails, the server stops. To add another, {token}.\n")
        }
(_, None) if !log.incomplete_nodes.is_empty() => {
"Only the nodes' databases have the older messages. Until every node has started and copied them, no machine may fail.\n".to_owned()
}
        (2, _) => String::from(
            "The cluster has two machines. The second one has a copy of all messages, but it does not take over by itself: only \
             three machines survive the loss of one. Let the third join with a token for this site that you have not used \
             yet, or run `alphorn cluster token` for a new one.\n",
        ),
        (_, Some(_)) if log.replicas.iter().filter(|replica| !replica.is_offline).count() * 2 <= machines.list.len() => String::from(
            "No majority of the log servers works, so nothing can be written. Replace no machine: start those that are down, and \
             run `alphorn doctor` on the others, whose disks may be full.\n",
        ),
        (_, Some(node)) => format!(
            "Machine {node} does not respond. The server continues, but does not survive the loss of another machine. If \
             machine {node} does not return, run `alphorn cluster replace {node}`.\n"
        ),
        _ if can_lose_one(machines, log) => "All three machines follow the log.\n".to_owned(),
        _ => {
            "The log is being copied to all machines. Until that is done, none of them may fail.\n".to_owned()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log(replicas: &[(&str, bool)]) -> Description {
        let replica = |(index, (name, online)): (usize, &(&str, bool))| Replica {
            name: (*name).to_owned(),
            is_leader: index == 0,
            is_current: *online,
            is_offline: !online,
            lag: 0,
        };
        Description { replicas: replicas.iter().enumerate().map(replica).collect(), ..Description::default() }
    }

    #[test]
    fn status_says_plainly_how_many_machines_are_needed() {
        let mut machines = Machines::first([10, 0, 0, 1].into(), "a".to_owned());
        assert!(machines_text(&machines, &log(&[("a", true)])).contains("If it fails, the server stops"));
        machines.add([10, 0, 0, 2].into(), "b".to_owned(), None).unwrap();
        let text = machines_text(&machines, &log(&[("a", true)]));
        assert!(text.contains("only three machines survive the loss of one"), "{text}");
        machines.add([10, 0, 0, 3].into(), "c".to_owned(), None).unwrap();
        assert!(machines_text(&machines, &log(&[("a", true)])).contains("none of them may fail"));
        machines.set_stage(2, Stage::Member);
        machines.set_stage(3, Stage::Member);
        let text = machines_text(&machines, &log(&[("a", true), ("b", true), ("c", true)]));
        assert!(text.contains("All three machines follow the log"), "{text}");
        let text = machines_text(&machines, &log(&[("a", true), ("b", false), ("c", true)]));
        assert!(text.contains("alphorn cluster replace 2"), "{text}");
        assert!(text.contains("2  10.0.0.2 (b): offline"), "{text}");
    }
}
