//! Metrics for a support bundle.

use super::Filter;
use crate::exposition;

/// Labels whose values the code chooses. Those of all others become hashes.
const LABELS: [&str; 7] = ["endpoint_group", "le", "node", "outcome", "result", "status", "storage"];

/// Converts the text of `/metrics`. The names of metrics and labels are constants of the code.
#[must_use]
pub fn metrics(text: &str, filter: &Filter) -> String {
    let label = |(name, value): &(&str, &str)| match LABELS.contains(name) {
        true => format!("{name}=\"{value}\""),
        false => format!("{name}=\"{}\"", filter.hash(value)),
    };
    let is_name = |name: &str| name.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_');
    let mut result = String::new();
    for series in exposition::parse(text) {
        if series.labels.iter().all(|(name, _)| is_name(name)) {
            let labels: Vec<_> = series.labels.iter().map(label).collect();
            let labels = if labels.is_empty() { String::new() } else { format!("{{{}}}", labels.join(",")) };
            result.push_str(&format!("{}{labels} {}\n", series.name, series.value));
        }
    }
    result
}
