//! Device list changes and key counts. Specification: Client-Server API, "Tracking the device list for a user".

use std::collections::{BTreeMap, BTreeSet};

use alphorn_model::Seq;
use serde_json::{Value, json};

use crate::context::{ReadResult, SyncContext};

/// Changes of device lists.
#[derive(Default)]
pub(crate) struct DeviceListChanges {
    /// Users whose keys the client must query again.
    pub(crate) changed: BTreeSet<String>,
    /// Users who no longer share a room with the user.
    pub(crate) left: BTreeSet<String>,
}

impl DeviceListChanges {
    /// Returns the `device_lists` object, or `None` if nothing changed.
    pub(crate) fn to_json(&self) -> Option<Value> {
        let is_empty = self.changed.is_empty() && self.left.is_empty();
        (!is_empty).then(|| json!({ "changed": self.changed, "left": self.left }))
    }
}

/// The keys of a device that others can still use.
pub(crate) struct KeyCounts {
    /// The number of one-time keys by algorithm.
    pub(crate) one_time: BTreeMap<String, u64>,
    /// The algorithms with an unused fallback key.
    pub(crate) unused_fallback: Value,
}

impl SyncContext<'_> {
    /// Returns the device list changes after a record.
    pub(crate) fn device_list_changes(&self, after: Seq) -> ReadResult<DeviceListChanges> {
        let lists = self.reader.device_lists(self.user.as_str(), after, self.applied)?;
        Ok(DeviceListChanges {
            changed: lists.changed.into_iter().collect(),
            left: lists.left.into_iter().collect(),
        })
    }

    /// Returns the remaining keys of the device. The count of `signed_curve25519` is always included, because clients
    /// rely on it.
    pub(crate) fn key_counts(&self) -> ReadResult<KeyCounts> {
        let (user, device) = (self.user.as_str(), self.device);
        let mut one_time: BTreeMap<_, _> =
            self.reader.one_time_key_counts(user, device)?.into_iter().collect();
        one_time.entry("signed_curve25519".to_owned()).or_insert(0);
        let unused_fallback = json!(self.reader.unused_fallback_algorithms(user, device)?);
        Ok(KeyCounts { one_time, unused_fallback })
    }
}
