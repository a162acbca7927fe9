//! Settings that only another release knows.

use std::collections::BTreeMap;
use std::path::Path;

use alphorn_model::release;

/// The file in the data directory with the keys that the server last started with.
pub const USED_SETTINGS_FILE: &str = "used-settings.json";
/// The key that only the simulated next release knows.
const SIMULATED_KEY: &str = "upgrade.next_setting";

/// Keys with the version that last understood them. An unknown key that is among them is no typing error: it belongs to
/// another release, and must neither block an upgrade nor the way back.
pub type UsedSettings = BTreeMap<String, String>;

pub(super) fn read_used_settings(data_dir: &Path) -> UsedSettings {
    // Only the server's user can read it, and it does not exist before the first start.
    let text = std::fs::read(data_dir.join(USED_SETTINGS_FILE)).unwrap_or_default();
    serde_json::from_slice(&text).unwrap_or_default()
}

pub(super) fn is_simulated(key: &str) -> bool {
    release::simulates_next() && key == SIMULATED_KEY
}

/// Describes a setting that has no effect.
pub fn ignored_setting(key: &str, version: &str) -> String {
    format!(
        "the setting `{key}` has no effect: version {version} used it, but {} does not know it",
        release::version()
    )
}
