//! `alphorn upgrade check`: whether this machine can change to the version of this program now. `alphorn doctor` shows
//! what an upgrade has left undone.

use alphorn_admin::{UpgradeStage, UpgradeStatus};
use alphorn_config::used_settings::ignored_setting;
use alphorn_config::{Config, Loaded};
use alphorn_host::backend::DATABASE;
use alphorn_host::doctor::{Finding, Grade, machine};
use alphorn_host::{cluster, os};
use alphorn_log::jetstream::{Cluster, Replica};
use alphorn_model::{feature_level, release};
use alphorn_store::maintenance;

use crate::request::Request;
use crate::status::LACKS_REHEARSAL;

/// A rebuild needs this much space in addition to the size of the database, which its write-ahead log can reach.
const REBUILD_RESERVE_BYTES: u64 = 256 << 20;
/// While people write, a healthy replica is often a few records behind.
const REPLICA_LAG_MAX: u64 = 1_000;
const REHEARSAL_REMEDY: &str =
    "run `alphorn backup rehearse` on the rehearsal machine: see docs/operate/backup-keys.md";

/// The findings of `alphorn upgrade check`.
pub(crate) async fn check(loaded: &Loaded) -> anyhow::Result<Vec<Finding>> {
    let config = &loaded.config;
    let status = match Request::Status.send::<UpgradeStatus>(&config.data_dir).await {
        Ok(status) => status.ok_or_else(|| "the server is not running".to_owned()),
        Err(error) => Err(format!("{error:#}")),
    };
    let level = match &status {
        Ok(status) => status.feature_level,
        Err(_) => maintenance::feature_level_at(&config.data_dir.join(DATABASE))?,
    };
    let mut findings = vec![check_level(level)];
    if loaded.ignored.is_empty() {
        findings.push(Finding::good("settings", format!("version {} knows all of them", release::version())));
    }
    findings.extend(ignored_settings(loaded));
    findings.extend(check_disk(config));
    let status = match status {
        Ok(status) => status,
        Err(reason) => {
            let found = format!("nodes and backups were not checked: {reason}");
            findings.push(Finding::warning("versions", found, "see `alphorn doctor`"));
            return Ok(findings);
        }
    };
    findings.extend(check_versions(&status));
    if status.is_cluster {
        findings.push(check_digests(&status));
        findings.push(check_replicas(config).await);
    }
    findings.extend(check_backup(config, &status));
    Ok(findings)
}

/// The findings of `alphorn doctor`.
pub async fn leftovers(config: &Config) -> Vec<Finding> {
    let mut findings = Vec::new();
    let Ok(Some(status)) = Request::Status.send::<UpgradeStatus>(&config.data_dir).await else {
        return findings;
    };
    for node in &status.nodes {
        if let Some(restart) = node.restart.as_ref().filter(|restart| restart.is_overdue) {
            let (number, version, reason) = (node.node, &node.version, &restart.reason);
            let found =
                format!("node {number} was not restarted, and still runs version {version}: {reason}");
            let remedy = "remove the cause, and run `alphorn upgrade restart` on that machine";
            findings.push(Finding::problem("upgrade", found, remedy));
        }
    }
    if status.stage != UpgradeStage::Overdue && status.version != release::version() {
        let found = format!("version {} is installed, but {} runs", release::version(), status.version);
        let remedy =
            "run `alphorn upgrade restart`, unless `alphorn upgrade status` shows that it waits for its turn";
        findings.push(Finding::warning("upgrade", found, remedy));
    }
    findings
}

/// Returns why the running server must not be restarted with this program.
pub(crate) fn obstacle_to_restart(config: &Config, status: &UpgradeStatus, force: bool) -> Option<String> {
    let mut findings = vec![check_level(status.feature_level)];
    if status.version != release::version() && !force {
        findings.extend(check_disk(config));
        // The way back is never refused because of a backup.
        findings.extend(
            check_backup(config, status).filter(|_| release::is_newer(release::version(), &status.version)),
        );
    }
    findings.into_iter().find(|finding| finding.grade == Grade::Problem).map(|finding| finding.found)
}

fn check_level(level: u32) -> Finding {
    let (version, highest) = (release::version(), release::highest_level());
    if level > highest {
        return Finding::problem("level", feature_level::too_high(level), "see docs/operate/upgrade.md");
    }
    Finding::good(
        "level",
        format!("the log has feature level {level}; version {version} supports up to {highest}"),
    )
}

/// Reports settings that only another release knows.
pub fn ignored_settings(loaded: &Loaded) -> Vec<Finding> {
    let remedy =
        "CHANGELOG.md says when it was added, or what replaces it; remove it when you stay with this version";
    let finding = |(key, version): (&String, &String)| {
        Finding::warning("settings", ignored_setting(key, version), remedy)
    };
    loaded.ignored.iter().map(finding).collect()
}

fn check_disk(config: &Config) -> Option<Finding> {
    let (free, _) = os::disk_space(&config.data_dir)?;
    let needed = std::fs::metadata(config.data_dir.join(DATABASE)).ok()?.len() + REBUILD_RESERVE_BYTES;
    let found =
        format!("rebuilding the tables can need {} MiB, and {} MiB are free", needed >> 20, free >> 20);
    Some(match free < needed {
        true => Finding::problem("disk", found, "enlarge the disk, or delete old files"),
        false => Finding::good("disk", found),
    })
}

fn check_versions(status: &UpgradeStatus) -> Vec<Finding> {
    let finding = |node: &alphorn_admin::UpgradeNode| {
        let found = format!("node {} runs version {}", node.node, node.version);
        if !node.is_current {
            let remedy = format!(
                "start it; if it was removed permanently, run `alphorn upgrade forget {}`",
                node.node
            );
            Finding::problem("versions", format!("node {} is not ready", node.node), remedy)
        } else if node.version == status.version || node.version == release::version() {
            Finding::good("versions", found)
        } else {
            Finding::warning("versions", found, "bring all nodes to one version before you install a third")
        }
    };
    status.nodes.iter().map(finding).collect()
}

fn check_digests(status: &UpgradeStatus) -> Finding {
    let others = || status.nodes.iter().filter(|node| !node.here);
    if let Some(node) = others().find(|node| node.has_same_log == Some(false)) {
        let found = format!("the log of node {} differs from this node's", node.node);
        return Finding::problem("digests", found, "do not upgrade; run `alphorn store check` on both");
    }
    match others().find(|node| node.has_same_log.is_none()) {
        Some(node) => {
            let found = format!("the log of node {} could not be compared", node.node);
            Finding::warning("digests", found, "repeat the check when all nodes have run for a minute")
        }
        None => Finding::good("digests", "all nodes have the same log"),
    }
}

fn keeps_up(replica: &Replica) -> bool {
    !replica.is_offline && (replica.is_current || (1..REPLICA_LAG_MAX).contains(&replica.lag))
}

async fn check_replicas(config: &Config) -> Finding {
    let described = async {
        let cluster = Cluster::connect(cluster::settings(&config.cluster, "")?).await?;
        anyhow::Ok(cluster.describe().await?.unwrap_or_default())
    };
    let remedy = "see `alphorn cluster status`";
    let replicas = match Box::pin(described).await {
        Ok(log) => log.replicas,
        Err(error) => return Finding::problem("replicas", format!("{error:#}"), remedy),
    };
    if let Some(replica) = replicas.iter().find(|replica| !keeps_up(replica)) {
        return Finding::problem(
            "replicas",
            format!("the log server {} is not up to date", replica.name),
            remedy,
        );
    }
    if replicas.len() < alphorn_cluster::MACHINES {
        let found = "the log has less than three replicas, so writes pause while its log server restarts";
        return Finding::warning("replicas", found, "choose a quiet time");
    }
    Finding::good("replicas", "all log servers are up to date")
}

fn check_backup(config: &Config, status: &UpgradeStatus) -> Option<Finding> {
    // It blocks on a runtime of its own.
    let target =
        std::thread::scope(|scope| scope.spawn(|| alphorn_backup::doctor::check_target(config)).join());
    if let Ok(Some(problem)) = target {
        return Some(problem);
    }
    if status.lacks_rehearsal {
        return Some(Finding::problem("backup", LACKS_REHEARSAL, REHEARSAL_REMEDY));
    }
    if status.has_backup_plan {
        return Some(Finding::good("backup", "one was rehearsed successfully within 48 hours"));
    }
    machine::last_copy(config)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replica_may_be_a_few_records_behind() {
        let check = |is_offline, lag| {
            keeps_up(&Replica { name: "b".to_owned(), is_leader: false, is_current: false, is_offline, lag })
        };
        assert_eq!([3, 5_000, 0].map(|lag| check(false, lag)), [true, false, false]);
        assert!(!check(true, 3));
    }
}
