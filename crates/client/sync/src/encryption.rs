//! Device list changes and key counts. Specification: Client-Server API, "Tracking the device list for a user".

use std::collections::BTreeMap;

use alphorn_model::Seq;
use alphorn_store::DeviceLists;
use serde_json::{Value, json};

use crate::{
    contacts::ContactChange,
    context::{ReadResult, SyncContext},
};

/// The keys of a device that others can still use.
pub(crate) struct KeyCounts {
    /// The number of one-time keys by algorithm.
    pub(crate) one_time: BTreeMap<String, u64>,
    /// The algorithms with an unused fallback key.
    pub(crate) unused_fallback: Value,
}

impl SyncContext<'_> {
    /// Returns the device list changes after a record.
    pub(crate) fn device_list_changes(&self, after: Seq) -> ReadResult<DeviceLists> {
        let viewer = self.user.as_str();
        let up_to = self.reader.last_device_list_change()?;
        let Some(feeds) = self.attempt.feeds.filter(|_| up_to > after) else {
            return Ok(self.reader.device_lists(viewer, after, self.applied)?);
        };

        let changes = feeds.device_lists.changes(after, up_to, |after| {
            let changes = self.reader.all_device_list_changes(after)?.into_iter();
            changes.map(|(user, seq)| ContactChange::read(self.reader, user, seq, ())).collect()
        })?;
        let rooms = self.reader.joined_rooms(viewer)?;
        let contacts = changes.newest_first().filter(|change| change.is_in_any(&rooms));
        let changed = contacts.map(|change| change.user.clone()).collect();
        Ok(self.reader.complete_device_lists(viewer, after, self.applied, changed)?)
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
