//! Metrics of backups. All nodes report the same values, which are 0 without a plan.

use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;

use crate::Status;

/// Registers the current values.
pub(super) fn register(registry: &mut Registry, status: &Status) {
    let seconds = |ms: Option<u64>| i64::try_from(ms.unwrap_or(0) / 1_000).unwrap_or(i64::MAX);
    let expects_lock = status.plan.as_ref().is_some_and(|plan| plan.object_lock);
    for (name, help, value) in [
        ("backup_enabled", "1 if there is a plan of continuous backups", status.plan.is_some().into()),
        (
            "backup_last_segment_timestamp_seconds",
            "When the last segment was written",
            seconds(status.last_segment_at_ms),
        ),
        (
            "backup_lag_seconds",
            "Age of the oldest change that the backup lacks",
            seconds(Some(status.lag_ms)),
        ),
        (
            "backup_last_rehearsal_timestamp_seconds",
            "When the last successful rehearsal ended; 0 if there is none",
            seconds(status.last_success_at_ms),
        ),
        ("backup_lock_expected", "1 if the bucket claims Object Lock", expects_lock.into()),
        (
            "backup_lock_verified",
            "1 if a locked object could not be deleted",
            (status.lock_verified == Some(true)).into(),
        ),
        (
            "muted",
            "1 after a restore, until an operator unmutes the server",
            status.muted_restore_ms.is_some().into(),
        ),
    ] {
        registry.register(format!("alphorn_{name}"), help, ConstGauge::new(value));
    }
}
