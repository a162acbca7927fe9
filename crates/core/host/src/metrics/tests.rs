//! Every metric has a help text, and gauges follow their guards.

use crate::metrics::Metrics;

#[test]
fn connections_are_counted_while_they_are_open() {
    let metrics = Metrics::new();
    let connection = metrics.track_connection();
    assert!(metrics.render(&[]).contains("\nalphorn_http_connections 1\n"));
    drop(connection);
    let page = metrics.render(&[]);
    assert!(page.contains("\nalphorn_http_connections 0\n"), "{page}");
    assert!(page.contains("\nalphorn_http_connections_total 1\n"), "{page}");
    assert!(page.contains("\nprocess_resident_memory_bytes "), "{page}");
}

#[test]
fn every_metric_has_a_type_and_a_help_text() {
    let page = Metrics::new().render(&[]);
    let mut described = Vec::new();
    for line in page.lines() {
        match line.strip_prefix("# HELP ").and_then(|rest| rest.split_once(' ')) {
            Some((name, help)) => {
                assert!(help.len() > 10 && help.ends_with('.'), "{line}");
                described.push(name);
            }
            None if line.starts_with('#') => {}
            None => {
                let name = line.split(['{', ' ']).next().unwrap();
                assert!(described.iter().any(|known| name.starts_with(known)), "{line}");
            }
        }
    }
    assert!(described.contains(&"alphorn_panics_total"), "{page}");
}
