//! Judges an upgrade by the releases of all nodes.

use alphorn_admin::{UpgradeNode, UpgradeRestart, UpgradeStage, UpgradeStatus};
use alphorn_cluster::NodeRelease;
use alphorn_model::release;

/// The reason that `--force` overrides.
pub(crate) const LACKS_REHEARSAL: &str = "the present backup was not rehearsed successfully within 48 hours";

/// What a node has read.
pub(super) struct Observation {
    pub(super) own: u32,
    pub(super) is_cluster: bool,
    pub(super) feature_level: u32,
    pub(super) has_backup_plan: bool,
    pub(super) lacks_rehearsal: bool,
    pub(super) turn: Option<u32>,
    pub(super) finalise_after_ms: Option<u64>,
    pub(super) nodes: Vec<NodeRelease>,
    /// Why nodes that are down may be missing.
    pub(super) failure: Option<String>,
}

pub(super) fn summarise(observation: Observation) -> UpgradeStatus {
    let Observation {
        own,
        is_cluster,
        feature_level,
        lacks_rehearsal,
        turn,
        finalise_after_ms,
        nodes,
        failure,
        ..
    } = observation;
    let (version, highest_level) = (release::version(), release::highest_level());
    let restarts = || nodes.iter().filter_map(|node| node.restart.as_ref());
    // Builds between two releases have the same version.
    let is_other = |node: &NodeRelease| node.version != version || node.highest_level != highest_level;
    let is_mixed = nodes.iter().any(|node| !node.version.is_empty() && is_other(node));
    let stage = if restarts().any(|restart| restart.is_overdue) {
        UpgradeStage::Overdue
    } else if is_mixed || turn.is_some() || restarts().next().is_some() {
        UpgradeStage::Rolling
    } else if feature_level < highest_level {
        UpgradeStage::Reversible
    } else {
        UpgradeStage::Settled
    };
    let quiet_ms = nodes.iter().map(|node| node.quiet_ms).min().unwrap_or(0);
    let counts = stage == UpgradeStage::Reversible && nodes.iter().all(|node| node.is_current);
    let mut obstacles: Vec<_> = failure.into_iter().chain(nodes.iter().filter_map(obstacle)).collect();
    obstacles.extend(lacks_rehearsal.then(|| LACKS_REHEARSAL.to_owned()));
    UpgradeStatus {
        stage,
        feature_level,
        version: version.to_owned(),
        highest_level,
        is_cluster,
        turn,
        finalises_in_ms: finalise_after_ms.filter(|_| counts).map(|after| after.saturating_sub(quiet_ms)),
        obstacles,
        has_backup_plan: observation.has_backup_plan,
        lacks_rehearsal,
        nodes: nodes.into_iter().map(|node| describe(node, own)).collect(),
    }
}

/// Why a node prevents the finalisation.
fn obstacle(node: &NodeRelease) -> Option<String> {
    let NodeRelease { node: number, version, .. } = node;
    if !node.is_current {
        return Some(format!("node {number} is not ready"));
    }
    if node.highest_level < release::highest_level() {
        return Some(format!("node {number} runs the older version {version}"));
    }
    if node.has_same_log == Some(false) {
        return Some(format!("the log of node {number} differs from this node's"));
    }
    let restart = node.restart.as_ref().filter(|restart| restart.version != *version);
    restart.map(|_| format!("node {number} has another version installed than it runs"))
}

/// The obstacles that remain if the administrator uses `--force`, or does not.
pub(crate) fn obstacles_to_finalising(status: &UpgradeStatus, force: bool) -> Vec<String> {
    status.obstacles.iter().filter(|obstacle| !force || *obstacle != LACKS_REHEARSAL).cloned().collect()
}

fn describe(node: NodeRelease, own: u32) -> UpgradeNode {
    UpgradeNode {
        node: node.node,
        here: node.node == own,
        version: node.version,
        highest_level: node.highest_level,
        is_current: node.is_current,
        has_same_log: node.has_same_log,
        restart: node.restart.map(|restart| UpgradeRestart {
            version: restart.version,
            reason: restart.reason,
            is_overdue: restart.is_overdue,
        }),
    }
}
