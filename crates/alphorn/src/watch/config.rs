//! The section `[watch]`.

use std::path::PathBuf;

use alphorn_config::{Check, Config, Secret, Section, is_base_url};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// `alphorn watch`, which runs on another machine: see docs/operate/watcher.md.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct WatchConfig {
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

impl Default for WatchConfig {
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

impl Section for WatchConfig {
    const NAME: &'static str = "watch";

    fn check(check: &mut Check<'_>, config: &Config) {
        check_watch(check, config);
    }
}

fn check_watch(check: &mut Check<'_>, config: &Config) {
    let watch = config.section::<WatchConfig>();
    for (key, urls) in [("watch.nodes", &watch.nodes), ("watch.reference_urls", &watch.reference_urls)] {
        if !urls.iter().all(|url| is_base_url(url)) {
            check.fail(key, "contains an invalid URL", "write it like https://node1.example.org");
        }
    }
    if watch.token.is_some() && watch.recipients.is_empty() {
        check.fail("watch.recipients", "is empty", "name a phone number or an e-mail address");
    }
    if watch.username.is_some() != watch.password.is_some() {
        check.fail("watch.password", "belongs together with `watch.username`", "set both, or neither");
    }
    if let Some(path) = &watch.ca_file {
        check.file("watch.ca_file", path);
    }
    check.positive("watch.interval_seconds", watch.interval_seconds.into());
    check.positive("watch.alert_after_seconds", watch.alert_after_seconds.into());
}
