//! The former names of metrics. Dashboards that were made for them keep working.

use std::fmt::Write as _;

/// The current name of a metric, and its former one.
const NAMES: [(&str, &str); 9] = [
    ("alphorn_http_requests_total", "alphorn_requests_total"),
    ("alphorn_http_request_duration_seconds", "alphorn_request_seconds"),
    ("alphorn_http_requests_in_flight", "alphorn_requests_running"),
    ("alphorn_http_connections", "alphorn_connections"),
    ("alphorn_http_connections_total", "alphorn_connections_total"),
    ("alphorn_log_append_duration_seconds", "alphorn_log_append_seconds"),
    ("alphorn_log_last_sequence", "alphorn_log_head"),
    ("alphorn_cluster_site_lag_records", "alphorn_cluster_site_lag"),
    ("alphorn_cluster_node_last_sequence", "alphorn_cluster_node_applied"),
];

/// Repeats the renamed metrics of a page under their former names and labels.
pub(super) fn append(page: &mut String) {
    let mut copies = String::new();
    for line in page.lines() {
        let (kind, rest) =
            line.strip_prefix("# ").and_then(|rest| rest.split_once(' ')).unwrap_or(("", line));
        let (name, rest) = rest.split_at(rest.find(['{', ' ']).unwrap_or(rest.len()));
        let Some((former, suffix)) = former_name(name) else { continue };
        // Writing to a string cannot fail.
        let _ = match kind {
            "" => writeln!(copies, "{former}{suffix}{}", with_former_labels(rest)),
            "HELP" => writeln!(copies, "# HELP {former} The former name of {name}."),
            _ => writeln!(copies, "# {kind} {former}{rest}"),
        };
    }
    page.push_str(&copies);
}

/// Also returns the suffix of a histogram's series.
fn former_name(name: &str) -> Option<(&'static str, &str)> {
    NAMES.iter().find_map(|(current, former)| {
        let suffix = name.strip_prefix(current)?;
        matches!(suffix, "" | "_bucket" | "_sum" | "_count").then_some((*former, suffix))
    })
}

/// The bounds of buckets had three decimals. Prometheus 2 compares them as text.
fn with_former_labels(series: &str) -> String {
    let series =
        series.replace("endpoint_group=\"health\"", "class=\"shell\"").replace("endpoint_group=", "class=");
    let bound = series.split_once("le=\"").and_then(|(before, rest)| {
        let (bound, after) = rest.split_once('"')?;
        let bound = bound.parse::<f64>().ok().filter(|bound| bound.is_finite())?;
        Some(format!("{before}le=\"{bound:.3}\"{after}"))
    });
    bound.unwrap_or(series)
}
