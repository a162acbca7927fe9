//! What a node remembers of its readings: each hour of the last day, each day of the last quarter, and its outages. The
//! size is bounded, and it contains only numbers.

use std::collections::BTreeMap;
use std::time::Duration;

use alphorn_model::TimestampMs;
use serde::{Deserialize, Serialize};

use crate::reading::{Counts, Levels, Reading, Storage};
use crate::{DAY_MS, HOUR_MS};

/// How often a node takes a reading.
pub const SAMPLE_INTERVAL: Duration = Duration::from_secs(10);
/// A node without a reading for this long has stopped or is frozen.
const SILENT_AFTER_MS: u64 = 45_000;
/// The period of the objectives. A node that was silent for longer is forgotten.
pub(crate) const WINDOW_MS: u64 = 30 * DAY_MS;

pub(crate) const HOURS: usize = 24;
const DAYS_MAX: usize = 91;
const OUTAGES_MAX: usize = 200;
const NODES_MAX: usize = 32;

/// The start and the end of a time.
pub(crate) type Interval = (TimestampMs, TimestampMs);

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Hour {
    pub(crate) counts: Counts,
    /// The last levels of the hour, but its lowest numbers of nodes and replicas and its highest use of memory.
    pub(crate) levels: Levels,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Day {
    pub(crate) counts: Counts,
    /// The time of the day's last reading of each storage, and the bytes that were used then.
    pub(crate) used: BTreeMap<Storage, (TimestampMs, u64)>,
}

/// The history of one node.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct History {
    pub(crate) node: u32,
    /// Since when its outages are known; 0 before the first reading.
    pub(crate) since_ms: TimestampMs,
    /// The time of the last reading.
    pub(crate) updated_ms: TimestampMs,
    pub(crate) levels: Levels,
    /// By their start.
    pub(crate) hours: BTreeMap<TimestampMs, Hour>,
    /// By their start.
    pub(crate) days: BTreeMap<TimestampMs, Day>,
    /// When the node did not run or could not serve reads, the oldest first.
    pub(crate) outages: Vec<Interval>,
    /// The counts of the last reading of this process.
    #[serde(skip)]
    previous: Option<Counts>,
}

impl History {
    /// Adds a reading. `elapsed` is the time since the previous one of this process, or since its start, by a clock
    /// that cannot be set.
    pub fn add(&mut self, reading: Reading, now_ms: TimestampMs, elapsed: Duration) {
        let elapsed_ms = u64::try_from(elapsed.as_millis()).unwrap_or(u64::MAX);
        if self.since_ms == 0 {
            self.since_ms = now_ms;
        } else if self.previous.is_none() {
            self.add_outage((self.updated_ms, now_ms));
        } else if !reading.is_readable || elapsed_ms > SILENT_AFTER_MS {
            self.add_outage((now_ms.saturating_sub(elapsed_ms), now_ms));
        }
        let mut counts = reading.counts.combine(self.previous.unwrap_or_default(), u64::saturating_sub);
        match self.previous.replace(reading.counts) {
            Some(_) => counts.processor_ms_max = elapsed_ms.saturating_mul(reading.processors),
            // The start of the process says nothing about its load.
            None => counts.processor_ms = 0,
        }
        let hour = period(&mut self.hours, now_ms - now_ms % HOUR_MS, HOURS);
        let lowest = |one: Option<u64>, other: Option<u64>| one.into_iter().chain(other).min();
        hour.counts = hour.counts.combine(counts, u64::saturating_add);
        hour.levels = Levels {
            nodes_up: lowest(hour.levels.nodes_up, reading.levels.nodes_up),
            replicas_current: lowest(hour.levels.replicas_current, reading.levels.replicas_current),
            memory_bytes: hour.levels.memory_bytes.max(reading.levels.memory_bytes),
            ..reading.levels.clone()
        };
        let day = period(&mut self.days, now_ms - now_ms % DAY_MS, DAYS_MAX);
        day.counts = day.counts.combine(counts, u64::saturating_add);
        for (storage, space) in &reading.levels.storages {
            day.used.insert(*storage, (now_ms, space.size.saturating_sub(space.free)));
        }
        (self.levels, self.updated_ms) = (reading.levels, now_ms);
    }

    fn add_outage(&mut self, (start, end): Interval) {
        match self.outages.last_mut() {
            _ if end <= start => {}
            Some(last) if start <= last.1.saturating_add(1000) && start >= last.0 => last.1 = last.1.max(end),
            _ => self.outages.push((start, end)),
        }
        if self.outages.len() > OUTAGES_MAX {
            // The time before it becomes unknown, instead of seeming free of outages.
            self.since_ms = self.outages.remove(0).1;
        }
    }

    pub(crate) fn is_current(&self, now_ms: TimestampMs) -> bool {
        self.since_ms != 0 && now_ms.saturating_sub(self.updated_ms) < SILENT_AFTER_MS
    }

    /// When the node served reads.
    fn readable_intervals(&self) -> Vec<Interval> {
        let mut outages = self.outages.clone();
        outages.sort_unstable();
        let (mut start, mut intervals) = (self.since_ms, Vec::new());
        for (from, to) in outages {
            intervals.push((start, from));
            start = start.max(to);
        }
        intervals.push((start, self.updated_ms));
        intervals
    }
}

/// Returns a period, and drops the most distant one if there are too many. A clock that was wrong for a while therefore
/// costs one period, not all.
fn period<T: Default>(
    periods: &mut BTreeMap<TimestampMs, T>,
    start: TimestampMs,
    count_max: usize,
) -> &mut T {
    if periods.len() >= count_max
        && !periods.contains_key(&start)
        && let Some(distant) = periods.keys().copied().max_by_key(|other| other.abs_diff(start))
    {
        periods.remove(&distant);
    }
    periods.entry(start).or_default()
}

/// The history of this node, and the last ones that it received from the others.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Histories {
    /// The history of this node.
    pub own: History,
    others: BTreeMap<u32, History>,
}

impl Histories {
    /// Sets the number of this node, which changes when a node becomes a single server.
    pub fn set_node(&mut self, node: u32) {
        self.own.node = node;
        self.others.remove(&node);
    }

    /// Stores the history of another node, and forgets nodes that are gone.
    pub fn receive(&mut self, history: History, now_ms: TimestampMs) {
        self.others.retain(|_, other| now_ms.saturating_sub(other.updated_ms) < WINDOW_MS);
        let has_room = self.others.len() < NODES_MAX || self.others.contains_key(&history.node);
        if history.node != self.own.node && history.since_ms != 0 && has_room {
            self.others.insert(history.node, history);
        }
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &History> {
        std::iter::once(&self.own).chain(self.others.values()).filter(|history| history.since_ms != 0)
    }

    /// The share of an interval in which at least one node served reads; `None` if none of it was observed.
    pub(crate) fn readable_share(&self, (start, end): Interval) -> Option<f64> {
        let start = start.max(self.all().map(|history| history.since_ms).min()?);
        let end = end.min(self.own.updated_ms);
        let mut intervals: Vec<_> = self.all().flat_map(History::readable_intervals).collect();
        intervals.sort_unstable();
        let (mut position, mut readable_ms) = (start, 0);
        for (from, to) in intervals {
            let (from, to) = (from.max(position), to.min(end));
            if to > from {
                readable_ms += to - from;
                position = to;
            }
        }
        (end > start).then(|| readable_ms as f64 / (end - start) as f64)
    }
}

#[cfg(test)]
mod tests;
