//! Metrics of the sealed archive. All nodes report the same values, which are 0 without an archive.

use std::sync::Arc;
use std::time::Duration;

use alphorn_archive::Figures;
use alphorn_engine::Engine;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;

use super::Metrics;

const INTERVAL: Duration = Duration::from_secs(5);

/// Reads the figures every few seconds, until the runtime ends.
pub(crate) async fn observe_archive(engine: Engine, metrics: Arc<Metrics>) {
    loop {
        if let Ok(figures) = alphorn_archive::figures(&engine).await {
            *metrics.archive.lock() = figures;
        }
        tokio::time::sleep(INTERVAL).await;
    }
}

/// Registers the current values.
pub(super) fn register(registry: &mut Registry, figures: &Figures) {
    let seconds = |time_ms: Option<u64>| time_ms.unwrap_or(0) / 1_000;
    for (name, help, value) in [
        ("enabled", "1 if a sealed archive is installed", u64::from(figures.is_installed)),
        (
            "messages",
            "Encrypted messages of archived rooms that were compared with the sealed keys",
            figures.messages,
        ),
        ("gaps", "Encrypted messages whose key is not in the archive", figures.gaps),
        (
            "last_gap_timestamp_seconds",
            "When the latest message without a key was sent",
            seconds(figures.last_gap_at_ms),
        ),
        (
            "archiver_seen_timestamp_seconds",
            "The last request of an archiver, to five minutes",
            seconds(figures.archiver_seen_at_ms),
        ),
        (
            "archiver_silent",
            "1 if a class is archived, and no archiver has made a request for 15 minutes",
            u64::from(figures.is_archiver_silent),
        ),
    ] {
        let gauge = ConstGauge::new(i64::try_from(value).unwrap_or(i64::MAX));
        registry.register(format!("alphorn_archive_{name}"), help, gauge);
    }
}
