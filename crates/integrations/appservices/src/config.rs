//! The section `[appservices]`.

use std::path::PathBuf;

use alphorn_config::{Check, Config, Section};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Application services, such as bridges.
#[derive(Clone, Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AppservicesConfig {
    /// Registration files of application services. They are read at the start.
    pub(crate) files: Vec<PathBuf>,
}

impl Section for AppservicesConfig {
    const NAME: &'static str = "appservices";

    fn check(check: &mut Check<'_>, config: &Config) {
        for path in &config.section::<Self>().files {
            check.file("appservices.files", path);
        }
    }
}
