//! The state of an upgrade. The command line of the neighbouring releases reads these types, too: new fields need a
//! default, and there can be no new stages.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// How far an upgrade is.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum UpgradeStage {
    /// No upgrade is in progress.
    #[default]
    Settled,
    /// The nodes run different versions, or wait for their turn to restart.
    Rolling,
    /// A node did not restart, and still runs the version that was replaced.
    Overdue,
    /// All nodes run the new version, and can return to the previous one without a loss.
    Reversible,
}

/// The state of an upgrade, as one node sees it.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct UpgradeStatus {
    /// How far it is.
    pub stage: UpgradeStage,
    /// The feature level of the log. Versions that do not support it cannot be used any more.
    pub feature_level: u32,
    /// The version of Alphorn on this node.
    pub version: String,
    /// The highest feature level of that version.
    pub highest_level: u32,
    /// Whether the server is a cluster.
    pub is_cluster: bool,
    /// All nodes, including those that are down.
    pub nodes: Vec<UpgradeNode>,
    /// The node that may restart now.
    pub turn: Option<u32>,
    /// The quiet time until the upgrade is finalised automatically, in milliseconds.
    pub finalises_in_ms: Option<u64>,
    /// Why the upgrade cannot be finalised now.
    pub obstacles: Vec<String>,
    /// Whether continuous backups are planned.
    pub has_backup_plan: bool,
    /// Whether they are planned, but none was rehearsed successfully within 48 hours.
    pub lacks_rehearsal: bool,
}

/// A node during an upgrade.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct UpgradeNode {
    /// The number of the node.
    pub node: u32,
    /// Whether this is the node that responds.
    pub here: bool,
    /// The version that runs, or that ran last. Empty if the node was never seen.
    pub version: String,
    /// The highest feature level of that version.
    pub highest_level: u32,
    /// Whether the node is up and follows the log.
    pub is_current: bool,
    /// Whether its log has the same digest as that of the responding node, if that could be compared.
    pub has_same_log: Option<bool>,
    /// The restart that it waits for.
    pub restart: Option<UpgradeRestart>,
}

/// A restart that has not happened yet.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct UpgradeRestart {
    /// The installed version. Empty if it is unknown.
    pub version: String,
    /// What the restart waits for, or why it did not happen.
    pub reason: String,
    /// Whether it needs an administrator.
    pub is_overdue: bool,
}
