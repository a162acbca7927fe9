//! The section `[upgrade]`.

use alphorn_config::Section;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Upgrades: see docs/operate/upgrade.md.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct UpgradeConfig {
    /// An upgrade is finalised when all nodes have run the new version for this many days without a crash. Afterwards,
    /// only a restore goes back. With 0, only `alphorn upgrade finalise` does it.
    pub(crate) finalise_after_days: u32,
}

impl Default for UpgradeConfig {
    fn default() -> Self {
        Self { finalise_after_days: 7 }
    }
}

impl Section for UpgradeConfig {
    const NAME: &'static str = "upgrade";
}
