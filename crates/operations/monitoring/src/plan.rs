//! When each storage is full, from its own growth.

use alphorn_model::TimestampMs;
use schemars::JsonSchema;
use serde::Serialize;

use crate::DAY_MS;
use crate::history::{Histories, History};
use crate::reading::{Space, Storage};

/// Use differs between working days and weekends, so less than a week says nothing.
const DAYS_MIN: usize = 8;
/// No date is given beyond ten years.
const HORIZON_DAYS: f64 = 3_650.0;
/// A node that was silent for this long is not planned any more.
const PLANNED_MS: u64 = 7 * DAY_MS;

/// What is expected of a storage.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Outlook {
    /// Nothing can be said yet.
    TooLittleHistory {
        /// The number of days with a measurement that are necessary.
        days_needed: usize,
    },
    /// At most the reserve is left.
    Full,
    /// At its usual growth, it is full within ten years.
    FullAt {
        /// When it is full.
        at_ms: TimestampMs,
    },
    /// At its usual growth, it is not full within ten years.
    Lasts,
}

/// The plan for one storage of one node.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct StoragePlan {
    /// The number of the node.
    pub node: u32,
    /// The storage.
    pub storage: Storage,
    /// When it was last measured.
    pub measured_at_ms: TimestampMs,
    /// Whether the node still reports its measurements.
    pub is_current: bool,
    /// The free space in bytes, including the reserve.
    pub free_bytes: u64,
    /// The size in bytes.
    pub size_bytes: u64,
    /// The number of days with a measurement, including the last one.
    pub days_measured: usize,
    /// The usual growth in bytes per day; null if there is too little history.
    pub bytes_per_day: Option<i64>,
    /// What is expected.
    pub outlook: Outlook,
    /// When it is full if it grows as in the last week, provided that this is considerably earlier.
    pub recent_full_at_ms: Option<TimestampMs>,
}

/// Returns the plans of all nodes, ordered by node.
#[must_use]
pub fn plan(histories: &Histories, now_ms: TimestampMs) -> Vec<StoragePlan> {
    let newest_ms = histories.own.updated_ms;
    let nodes = histories.all().filter(|history| newest_ms.saturating_sub(history.updated_ms) < PLANNED_MS);
    let mut plans = Vec::new();
    for history in nodes {
        let storages = history.levels.storages.iter();
        plans.extend(storages.map(|(storage, space)| plan_storage(history, *storage, *space, now_ms)));
    }
    plans.sort_by_key(|plan| (plan.node, plan.storage));
    plans
}

fn plan_storage(history: &History, storage: Storage, space: Space, now_ms: TimestampMs) -> StoragePlan {
    let at_ms = history.updated_ms;
    let points = history.days.values().filter_map(|day| day.used.get(&storage).copied());
    let points: Vec<_> =
        points.filter(|(time, _)| (..100 * DAY_MS).contains(&at_ms.wrapping_sub(*time))).collect();
    let usual = (points.len() >= DAYS_MIN).then(|| growth(&points)).flatten();
    let last_week = points.len().checked_sub(DAYS_MIN).and_then(|start| growth(points.get(start..)?));
    let left = space.free.saturating_sub(space.reserve);
    let full_at = |bytes_per_day: f64| {
        let days = left as f64 / bytes_per_day;
        (bytes_per_day > 0.0 && days <= HORIZON_DAYS).then(|| at_ms + (days * DAY_MS as f64) as u64)
    };
    let outlook = match usual {
        _ if left == 0 => Outlook::Full,
        None => Outlook::TooLittleHistory { days_needed: DAYS_MIN },
        Some(usual) => full_at(usual).map_or(Outlook::Lasts, |at_ms| Outlook::FullAt { at_ms }),
    };
    let faster = last_week.filter(|recent| left > 0 && usual.is_some_and(|usual| *recent > 1.5 * usual));
    StoragePlan {
        node: history.node,
        storage,
        measured_at_ms: at_ms,
        is_current: history.is_current(now_ms),
        free_bytes: space.free,
        size_bytes: space.size,
        days_measured: points.len(),
        bytes_per_day: usual.map(|usual| usual.round() as i64),
        outlook,
        recent_full_at_ms: faster.and_then(full_at),
    }
}

/// The growth in bytes per day: the median over all weeks. Weeks make weekends count, and the median ignores a single
/// import or deletion as soon as there are three weeks.
fn growth(points: &[(TimestampMs, u64)]) -> Option<f64> {
    let weeks = points.iter().zip(points.iter().skip(DAYS_MIN - 1));
    let mut rates: Vec<f64> = weeks
        .filter(|((start, _), (end, _))| end > start)
        .map(|((start, before), (end, after))| {
            (*after as f64 - *before as f64) * DAY_MS as f64 / (end - start) as f64
        })
        .collect();
    rates.sort_by(f64::total_cmp);
    rates.get(rates.len() / 2).copied()
}

#[cfg(test)]
mod tests;
