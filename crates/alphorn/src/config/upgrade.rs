//! The section `[upgrade]`, and settings that only another release knows.

use std::collections::BTreeMap;
use std::path::Path;

use alphorn_model::release;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The file in the data directory with the keys that the server last started with.
pub(crate) const USED_SETTINGS_FILE: &str = "used-settings.json";

/// The key that only the simulated next release knows.
const SIMULATED_KEY: &str = "upgrade.next_setting";

/// Upgrades.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Upgrade {
    /// An upgrade is finalised when all nodes have run the new version for this many days without a crash. Afterwards,
    /// only a restore goes back. With 0, only `alphorn upgrade finalise` does it.
    pub(crate) finalise_after_days: u32,
}

impl Default for Upgrade {
    fn default() -> Self {
        Self { finalise_after_days: 7 }
    }
}

/// Keys with the version that last understood them. An unknown key that is among them is no typing error: it belongs to
/// another release, and must neither block an upgrade nor the way back.
pub(crate) type UsedSettings = BTreeMap<String, String>;

pub(super) fn read_used_settings(data_dir: &Path) -> UsedSettings {
    // Only the server's user can read it, and it does not exist before the first start.
    let text = std::fs::read(data_dir.join(USED_SETTINGS_FILE)).unwrap_or_default();
    serde_json::from_slice(&text).unwrap_or_default()
}

pub(super) fn is_simulated(key: &str) -> bool {
    release::simulates_next() && key == SIMULATED_KEY
}

/// Describes a setting that has no effect.
pub(crate) fn ignored_setting(key: &str, version: &str) -> String {
    format!(
        "the setting `{key}` has no effect: version {version} used it, but {} does not know it",
        release::version()
    )
}
