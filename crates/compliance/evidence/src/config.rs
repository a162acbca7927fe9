//! The section `[security_log]`.

use std::path::PathBuf;

use alphorn_config::{Check, Config, Secret, Section};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The system that collects the audit log and the security log: see docs/records/forward-to-a-siem.md.
#[derive(Clone, Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SecurityLogConfig {
    /// Where the logs are sent: `syslog+tls://siem.example.org:6514`, or an `https` URL that takes JSON Lines. Set the same on
    /// all nodes. Without it, nothing is sent.
    pub(crate) url: Option<Secret>,
    /// The value of the header `Authorization` for an `https` URL, for example `Bearer TOKEN`.
    pub(crate) authorization: Option<Secret>,
    /// PEM file with additional certificate authorities that are trusted for the collector.
    pub(crate) ca_file: Option<PathBuf>,
}

impl Section for SecurityLogConfig {
    const NAME: &'static str = "security_log";

    fn check(check: &mut Check<'_>, config: &Config) {
        security_log(check, config);
    }
}

fn security_log(check: &mut Check<'_>, config: &Config) {
    let security_log = config.section::<SecurityLogConfig>();
    if let Some(Err(why)) = security_log.url.as_ref().map(|url| crate::Collector::new(url.reveal(), None)) {
        check.fail("security_log.url", why, "write it like syslog+tls://siem.example.org:6514, or use https");
    }
    if let Some(path) = &security_log.ca_file {
        check.file("security_log.ca_file", path);
    }
}
