//! The values of one node at one time. They are read from its metrics, so that the page and Prometheus cannot disagree.

use std::collections::BTreeMap;

use alphorn_model::TimestampMs;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::exposition::{self, Series};

/// Events, either since the start of the process or within a period.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Counts {
    pub(crate) writes: u64,
    pub(crate) writes_on_time: u64,
    pub(crate) deliveries: u64,
    pub(crate) deliveries_on_time: u64,
    pub(crate) requests: u64,
    pub(crate) requests_failed: u64,
    /// Processor time that was used.
    pub(crate) processor_ms: u64,
    /// Processor time that was available.
    pub(crate) processor_ms_max: u64,
}

impl Counts {
    /// Combines each count with that of `other`.
    pub(crate) fn combine(self, other: Self, combine: fn(u64, u64) -> u64) -> Self {
        Self {
            writes: combine(self.writes, other.writes),
            writes_on_time: combine(self.writes_on_time, other.writes_on_time),
            deliveries: combine(self.deliveries, other.deliveries),
            deliveries_on_time: combine(self.deliveries_on_time, other.deliveries_on_time),
            requests: combine(self.requests, other.requests),
            requests_failed: combine(self.requests_failed, other.requests_failed),
            processor_ms: combine(self.processor_ms, other.processor_ms),
            processor_ms_max: combine(self.processor_ms_max, other.processor_ms_max),
        }
    }
}

/// Something that can be full.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Storage {
    /// The disk with the data directory.
    Data,
    /// The space that the log server of the machine may use.
    Log,
}

impl Storage {
    /// The value of the label `storage`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Data => "data",
            Self::Log => "log",
        }
    }
}

/// The space of a storage, in bytes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Space {
    pub(crate) free: u64,
    pub(crate) size: u64,
    /// The part of the free space that only messages can use.
    pub(crate) reserve: u64,
}

/// Values that rise and fall. `None` stands for a value that was not measured.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Levels {
    pub(crate) is_cluster: bool,
    pub(crate) nodes: Option<u64>,
    pub(crate) nodes_up: Option<u64>,
    pub(crate) replicas: Option<u64>,
    pub(crate) replicas_current: Option<u64>,
    pub(crate) storages: BTreeMap<Storage, Space>,
    pub(crate) memory_bytes: Option<u64>,
    pub(crate) memory_bytes_max: Option<u64>,
    /// The age of the newest data that a backup contains.
    pub(crate) backup_age_s: Option<u64>,
    pub(crate) is_backup_continuous: bool,
    pub(crate) certificate_left_s: Option<u64>,
    pub(crate) certificate_lifetime_s: Option<u64>,
}

/// The values of one node at one time.
#[derive(Debug, Clone, Default)]
pub struct Reading {
    pub(crate) counts: Counts,
    pub(crate) levels: Levels,
    pub(crate) is_readable: bool,
    pub(crate) processors: u64,
}

impl Reading {
    /// Reads the text of `/metrics`.
    #[must_use]
    pub fn from_metrics(text: &str, now_ms: TimestampMs) -> Self {
        let metrics = Metrics(exposition::parse(text));
        Self {
            counts: metrics.counts(),
            levels: metrics.levels(now_ms / 1000),
            is_readable: metrics.get("alphorn_readable") == Some(1),
            processors: metrics.get("alphorn_machine_processors").unwrap_or(1),
        }
    }
}

struct Metrics<'a>(Vec<Series<'a>>);

impl Metrics<'_> {
    fn sum(&self, name: &str, is_wanted: impl Fn(&Series<'_>) -> bool) -> Option<f64> {
        let found = self.0.iter().filter(|series| series.name == name && is_wanted(series));
        found.map(|series| series.value).reduce(|sum, value| sum + value)
    }

    fn get(&self, name: &str) -> Option<u64> {
        self.sum(name, |_| true).map(|sum| sum as u64)
    }

    fn with_label(&self, name: &str, label: &str, value: &str) -> Option<u64> {
        self.sum(name, |series| series.label(label) == Some(value)).map(|sum| sum as u64)
    }

    fn counts(&self) -> Counts {
        const WRITES: &str = "alphorn_objective_writes_total";
        const DELIVERIES: &str = "alphorn_objective_deliveries_total";
        let requests = |only_failed: bool| {
            let is_wanted = |series: &Series<'_>| {
                let has_failed = matches!(series.label("status"), Some("500" | "503"));
                series.label("endpoint_group") != Some("health") && (has_failed || !only_failed)
            };
            self.sum("alphorn_http_requests_total", is_wanted).unwrap_or(0.0) as u64
        };
        Counts {
            writes: self.get(WRITES).unwrap_or(0),
            writes_on_time: self.with_label(WRITES, "result", "on_time").unwrap_or(0),
            deliveries: self.get(DELIVERIES).unwrap_or(0),
            deliveries_on_time: self.with_label(DELIVERIES, "result", "on_time").unwrap_or(0),
            requests: requests(false),
            requests_failed: requests(true),
            processor_ms: (self.sum("process_cpu_seconds_total", |_| true).unwrap_or(0.0) * 1000.0) as u64,
            processor_ms_max: 0,
        }
    }

    fn space(&self, storage: Storage) -> Option<(Storage, Space)> {
        let get = |name| self.with_label(name, "storage", storage.name());
        let space = Space {
            free: get("alphorn_storage_free_bytes")?,
            size: get("alphorn_storage_size_bytes")?,
            reserve: get("alphorn_storage_reserve_bytes")?,
        };
        Some((storage, space))
    }

    fn levels(&self, now_s: u64) -> Levels {
        // A time of 0 stands for "never".
        let time = |name| self.get(name).filter(|time| *time > 0);
        let continuous = time("alphorn_backup_last_segment_timestamp_seconds")
            .filter(|_| self.get("alphorn_backup_enabled") == Some(1))
            .and_then(|_| self.get("alphorn_backup_lag_seconds"));
        let copy = time("alphorn_last_backup_timestamp_seconds").map(|time| now_s.saturating_sub(time));
        let expiry = time("alphorn_certificate_expiry_timestamp_seconds");
        let start = self.get("alphorn_certificate_start_timestamp_seconds");
        let nodes = self.get("alphorn_cluster_nodes");
        let single = nodes.is_none().then_some(1);
        Levels {
            is_cluster: nodes.is_some(),
            nodes: nodes.or(single),
            nodes_up: self.get("alphorn_cluster_nodes_up").or(self.get("alphorn_writable")),
            replicas: self.get("alphorn_cluster_replicas").or(single),
            replicas_current: self.get("alphorn_cluster_replicas_current").or(single),
            storages: [Storage::Data, Storage::Log].into_iter().filter_map(|one| self.space(one)).collect(),
            memory_bytes: self.get("process_resident_memory_bytes"),
            memory_bytes_max: self.get("alphorn_machine_memory_bytes"),
            backup_age_s: continuous.or(copy),
            is_backup_continuous: continuous.is_some(),
            certificate_left_s: expiry.map(|expiry| expiry.saturating_sub(now_s)),
            certificate_lifetime_s: expiry.zip(start).map(|(expiry, start)| expiry.saturating_sub(start)),
        }
    }
}
