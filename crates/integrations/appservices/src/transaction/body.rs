//! The contents of a transaction. Each part appears under its stable and its unstable names, because bridges read only
//! some of them. Specification: Application Service API, "Pushing events"; MSC2409, MSC3202, MSC4203.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_model::{RawJson, Seq};
use alphorn_store::{Reader, StoreError};
use serde::{Serialize, Serializer, ser::SerializeMap as _};
use serde_json::{Value, json};

/// A transaction is full with this many entries or bytes. Some parts appear twice, and bridges refuse more than 1 MiB.
const ENTRIES_MAX: usize = 100;
const BYTES_MAX: usize = 128 << 10;

/// A user id and a device id.
type Device = (String, String);
type ByDevice<T> = BTreeMap<String, BTreeMap<String, T>>;

#[derive(Default)]
pub(crate) struct Transaction {
    events: Vec<RawJson>,
    ephemeral: Vec<Value>,
    to_device: Vec<RawJson>,
    /// True for users whose devices changed, false for those who no longer share a room.
    device_lists: BTreeMap<String, bool>,
    one_time_keys: ByDevice<BTreeMap<String, u64>>,
    fallback_keys: ByDevice<Vec<String>>,
    bytes: usize,
    /// The devices whose keys are counted.
    pub(super) counted_devices: BTreeSet<Device>,
    /// The last record with a to-device message, by recipient.
    pub(crate) inboxes: BTreeMap<Device, Seq>,
    /// Invited users that the service has not created.
    pub(crate) unknown_users: BTreeSet<String>,
}

impl Transaction {
    pub(crate) fn len(&self) -> usize {
        let keys = self.device_lists.len() + self.counted_devices.len();
        self.events.len() + self.ephemeral.len() + self.to_device.len() + keys
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub(crate) const fn events_count(&self) -> usize {
        self.events.len()
    }

    pub(crate) fn is_full(&self) -> bool {
        self.len() >= ENTRIES_MAX || self.bytes >= BYTES_MAX
    }

    pub(super) fn add_event(&mut self, event: RawJson) {
        self.bytes += event.get().len();
        self.events.push(event);
    }

    pub(crate) fn add_ephemeral(&mut self, event: Value) {
        self.bytes += event.to_string().len();
        self.ephemeral.push(event);
    }

    pub(super) fn add_to_device(&mut self, event: RawJson) {
        self.bytes += event.get().len();
        self.to_device.push(event);
    }

    pub(super) fn set_device_list(&mut self, user: &str, has_changed: bool) {
        self.device_lists.insert(user.to_owned(), has_changed);
    }

    pub(super) fn count_keys(&mut self, reader: &Reader<'_>) -> Result<(), StoreError> {
        for (user, device) in &self.counted_devices {
            let mut counts: BTreeMap<_, _> = reader.one_time_key_counts(user, device)?.into_iter().collect();
            counts.entry("signed_curve25519".to_owned()).or_insert(0);
            self.one_time_keys.entry(user.clone()).or_default().insert(device.clone(), counts);
            let unused = reader.unused_fallback_algorithms(user, device)?;
            self.fallback_keys.entry(user.clone()).or_default().insert(device.clone(), unused);
        }
        Ok(())
    }
}

impl Serialize for Transaction {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("events", &self.events)?;
        if !self.ephemeral.is_empty() {
            map.serialize_entry("ephemeral", &self.ephemeral)?;
            map.serialize_entry("de.sorunome.msc2409.ephemeral", &self.ephemeral)?;
        }
        if !self.to_device.is_empty() {
            map.serialize_entry("to_device", &self.to_device)?;
            map.serialize_entry("de.sorunome.msc2409.to_device", &self.to_device)?;
        }
        if !self.device_lists.is_empty() {
            let users = |has_changed: bool| -> Vec<_> {
                self.device_lists
                    .iter()
                    .filter(|entry| *entry.1 == has_changed)
                    .map(|(user, _)| user)
                    .collect()
            };
            let lists = json!({ "changed": users(true), "left": users(false) });
            map.serialize_entry("device_lists", &lists)?;
            map.serialize_entry("org.matrix.msc3202.device_lists", &lists)?;
        }
        if !self.counted_devices.is_empty() {
            map.serialize_entry("device_one_time_keys_count", &self.one_time_keys)?;
            map.serialize_entry("org.matrix.msc3202.device_one_time_keys_count", &self.one_time_keys)?;
            map.serialize_entry("org.matrix.msc3202.device_one_time_key_counts", &self.one_time_keys)?;
            map.serialize_entry("device_unused_fallback_key_types", &self.fallback_keys)?;
            map.serialize_entry("org.matrix.msc3202.device_unused_fallback_key_types", &self.fallback_keys)?;
        }
        map.end()
    }
}
