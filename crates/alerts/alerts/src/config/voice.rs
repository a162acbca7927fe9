//! The section `[alerts.voice]`.

use std::path::PathBuf;

use alphorn_alert_channels::phone_numbers::{is_number_prefix, parse_range};
use alphorn_config::{Check, Config, Secret, is_base_url};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::config::AlertsConfig;

/// Phone calls for alerts.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Voice {
    /// Asterisk calls only outside numbers that start with one of these, for example `["+417", "+4144"]`, because people enter
    /// their own numbers.
    pub(crate) prefixes: Vec<String>,
    /// The extensions that Asterisk may call, for example `["4000-4999"]`.
    pub(crate) extensions: Vec<String>,
    /// Most calls within 24 hours. The second half is reserved for critical alerts.
    pub(crate) max_calls_per_day: u32,
    /// Most calls at the same time, from 1 to 100. The second half is reserved for critical alerts.
    pub(crate) max_concurrent_calls: usize,
    /// How long a phone rings.
    pub(crate) ring_seconds: u32,
    /// A program and its arguments. It reads a text from standard input, and writes a WAV file with one channel of 16 bits
    /// to standard output. `{language}` stands for `en`, `de`, `fr` or `it`. If it fails or is late, eSpeak NG stands in.
    pub(crate) speech_command: Vec<String>,
    /// The URL at which Asterisk reaches this node, to fetch speech. By default `public_base_url`, or in a cluster
    /// `cluster.node_url`.
    pub(crate) audio_url: Option<String>,
    /// PEM file with additional certificate authorities that are trusted for Asterisk.
    pub(crate) ca_file: Option<PathBuf>,
    /// Phone systems, in the order of preference.
    pub(crate) asterisk: Vec<Asterisk>,
}

impl Default for Voice {
    fn default() -> Self {
        Self {
            prefixes: Vec::new(),
            extensions: Vec::new(),
            max_calls_per_day: 5_000,
            max_concurrent_calls: 10,
            ring_seconds: 30,
            speech_command: alphorn_alert_channels::voice::ESPEAK.map(String::from).into(),
            audio_url: None,
            ca_file: None,
            asterisk: Vec::new(),
        }
    }
}

/// A phone system.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Asterisk {
    /// The name that officers see.
    pub(crate) name: String,
    /// The URL of its REST interface, for example `https://pbx.example.org:8089/ari`.
    pub(crate) url: String,
    /// A user of `ari.conf`.
    pub(crate) user: String,
    /// The password of that user.
    pub(crate) password: Secret,
    /// What Asterisk dials, for example `PJSIP/{to}@trunk`. `{digits}` is the number without `+`.
    pub(crate) endpoint: String,
    /// The number that people see.
    #[serde(default)]
    pub(crate) caller_id: String,
}

/// The URL at which Asterisk reaches this node, and no other.
pub(crate) fn audio_url(config: &Config) -> Option<&str> {
    let own = if config.cluster.nats.is_empty() { &config.public_base_url } else { &config.cluster.node_url };
    config
        .section::<AlertsConfig>()
        .voice
        .audio_url
        .as_ref()
        .or(own.as_ref())
        .map(|url| url.trim_end_matches('/'))
}

pub(super) fn check_voice(check: &mut Check<'_>, config: &Config) {
    const SYSTEMS: &str = "alerts.voice.asterisk";
    let voice = &config.section::<AlertsConfig>().voice;
    if !(1..=100).contains(&voice.max_concurrent_calls) {
        check.fail("alerts.voice.max_concurrent_calls", "is out of range", "use a number from 1 to 100");
    }
    if voice.asterisk.is_empty() {
        return;
    }
    check.positive("alerts.voice.ring_seconds", voice.ring_seconds.into());
    if voice.extensions.iter().any(|range| parse_range(range).is_none()) {
        check.fail("alerts.voice.extensions", "is invalid", r#"list ranges such as ["4000-4999"]"#);
    }
    if (voice.prefixes.is_empty() && voice.extensions.is_empty())
        || !voice.prefixes.iter().all(|prefix| is_number_prefix(prefix))
    {
        check.fail(
            "alerts.voice.prefixes",
            "is missing or invalid",
            r#"list the allowed numbers, such as ["+417"]"#,
        );
    }
    if !audio_url(config).is_some_and(is_base_url) {
        check.fail(
            "alerts.voice.audio_url",
            "is missing or invalid",
            "write it like https://node1.example.org",
        );
    }
    if let Some(path) = &voice.ca_file {
        check.file("alerts.voice.ca_file", path);
    }
    for (index, system) in voice.asterisk.iter().enumerate() {
        let name = &system.name;
        if voice.asterisk.iter().take(index).any(|other| other.name == *name) {
            check.fail(SYSTEMS, format!("two systems have the name `{name}`"), "rename one of them");
        }
        if !system.url.starts_with("https://") && !system.url.starts_with("http://") {
            check.fail(SYSTEMS, format!("`{name}` has an invalid URL"), "start it with https://");
        }
        if !system.endpoint.contains("{to}") && !system.endpoint.contains("{digits}") {
            check.fail(
                SYSTEMS,
                format!("the endpoint of `{name}` lacks a placeholder"),
                "use {to} or {digits}",
            );
        }
    }
}
