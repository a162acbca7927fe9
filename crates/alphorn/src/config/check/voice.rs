//! Validation of `[alerts.voice]`.

use super::{Check, Config, is_base_url};

pub(super) fn check(check: &mut Check<'_>, config: &Config) {
    const SYSTEMS: &str = "alerts.voice.asterisk";
    let voice = &config.alerts.voice;
    if !(1..=100).contains(&voice.max_concurrent_calls) {
        check.fail("alerts.voice.max_concurrent_calls", "is out of range", "use a number from 1 to 100");
    }
    if voice.asterisk.is_empty() {
        return;
    }
    check.positive("alerts.voice.ring_seconds", voice.ring_seconds.into());
    if voice.prefixes.is_empty()
        || !voice.prefixes.iter().all(|prefix| super::channels::is_number_prefix(prefix))
    {
        check.fail(
            "alerts.voice.prefixes",
            "is missing or invalid",
            r#"list the allowed numbers, such as ["+417"]"#,
        );
    }
    if !config.audio_url().is_some_and(is_base_url) {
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
