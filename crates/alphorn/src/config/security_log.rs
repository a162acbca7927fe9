//! The section `[security_log]`.

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::sections::Secret;

/// The system that collects the audit log and the security log.
#[derive(Clone, Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct SecurityLog {
    /// Where the logs are sent: `syslog+tls://siem.example.org:6514`, or an `https` URL that takes JSON Lines. Set the same on
    /// all nodes. Without it, nothing is sent.
    pub(crate) url: Option<Secret>,
    /// The value of the header `Authorization` for an `https` URL, for example `Bearer TOKEN`.
    pub(crate) authorization: Option<Secret>,
    /// PEM file with additional certificate authorities that are trusted for the collector.
    pub(crate) ca_file: Option<PathBuf>,
}
