//! The section `[watch]`.

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::sections::Secret;

/// The watcher.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Watch {
    /// The base URLs of all nodes. By default, only `public_base_url` is checked.
    pub(crate) nodes: Vec<String>,
    /// The id of a source with the format `watcher`. Each watcher needs its own.
    pub(crate) source: String,
    /// The token of that source.
    pub(crate) token: Option<Secret>,
    /// The username of an ordinary account, with which the watcher writes and reads during self-drills. Without it, this
    /// watcher judges no drills.
    pub(crate) username: Option<String>,
    /// The password of the account that `username` names.
    pub(crate) password: Option<Secret>,
    /// Phone numbers and e-mail addresses that are always alerted, even if the server has never responded. At least one is
    /// required.
    pub(crate) recipients: Vec<String>,
    /// URLs of other machines at the site of the server. Only if one of them responds does the watcher say that the server
    /// is down. Otherwise, it says that it may itself be cut off.
    pub(crate) reference_urls: Vec<String>,
    /// PEM file with additional certificate authorities that are trusted for nodes and references.
    pub(crate) ca_file: Option<PathBuf>,
    /// The time between two checks.
    pub(crate) interval_seconds: u16,
    /// People are alerted when no node has worked for this time.
    pub(crate) alert_after_seconds: u16,
}

impl Default for Watch {
    fn default() -> Self {
        Self {
            nodes: Vec::new(),
            source: "watcher".to_owned(),
            token: None,
            username: None,
            password: None,
            recipients: Vec::new(),
            reference_urls: Vec::new(),
            ca_file: None,
            interval_seconds: 5,
            alert_after_seconds: 60,
        }
    }
}
