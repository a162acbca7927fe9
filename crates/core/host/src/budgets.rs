//! Converts the configured limits to the engine's budgets.

use std::path::PathBuf;
use std::sync::Arc;

use alphorn_config::{Limits, Rate};
use alphorn_engine::budget;
use alphorn_engine::budget::{WriteBudget, WriteRates};
use alphorn_model::Clock;

use crate::os;

/// Converts a configured rate.
pub(crate) fn rate(rate: Rate) -> budget::Rate {
    budget::Rate { per_second: rate.per_second, burst: f64::from(rate.burst) }
}

/// Creates the write budget. A part of the disk with `data_dir` is reserved for messages.
pub(crate) fn writes(limits: &Limits, data_dir: PathBuf, clock: Arc<dyn Clock>) -> WriteBudget {
    let reserve = limits.disk_reserve_bytes;
    let has_room = move |bytes: u64| {
        // If the free space is unknown, only writing shows when the disk is full.
        os::disk_space(&data_dir)
            .is_none_or(|(free, total)| free.saturating_sub(bytes) > reserve.min(total / 10))
    };
    let budget = WriteBudget::default()
        .with_account_data_bytes_max(limits.max_account_data_bytes)
        .with_reserve(Arc::new(has_room));
    if !limits.rate_limits {
        return budget;
    }
    let rates = WriteRates {
        user: rate(limits.written_bytes),
        network: rate(limits.written_bytes_per_network),
        unauthenticated: rate(limits.written_bytes_of_strangers),
        account_data: rate(limits.account_data_bytes),
        to_device: rate(limits.to_device_bytes),
    };
    budget.with_rates(rates, clock)
}
