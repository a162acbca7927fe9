//! Short-lived entries that strangers can create, and that therefore are not on the log: requests of devices, and
//! rendezvous sessions. Nodes send them to each other. The highest version wins.

use std::{
    collections::HashMap,
    net::IpAddr,
    sync::{Arc, OnceLock},
    time::Duration,
};

use alphorn_engine::budget::network;
use alphorn_http::rate_limited;
use alphorn_model::{Clock, Refusal, TimestampMs};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

/// An entry has at most 4 kB.
const ENTRIES_MAX: usize = 5_000;
const ENTRIES_PER_NETWORK_MAX: usize = 100;

/// How often, and how long, a request waits for a change that another node has made.
const WAITS_MAX: usize = 10;
const WAIT: Duration = Duration::from_millis(50);

/// A short-lived entry.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SharedEntry {
    pub(crate) key: String,
    pub(crate) version: u64,
    pub(crate) changed_at: TimestampMs,
    pub(crate) expires_at: TimestampMs,
    /// The network that created it.
    network: IpAddr,
    /// `None` if it was removed.
    pub(crate) data: Option<String>,
}

pub(crate) struct SharedEntries {
    entries: Mutex<HashMap<String, SharedEntry>>,
    others: OnceLock<mpsc::Sender<SharedEntry>>,
    clock: Arc<dyn Clock>,
}

/// The site of a network. One customer often has a whole /48 of IPv6.
fn site(network: IpAddr) -> IpAddr {
    match network {
        IpAddr::V6(v6) => IpAddr::V6((u128::from(v6) & (u128::MAX << 80)).into()),
        IpAddr::V4(_) => network,
    }
}

/// If the table is full, drops an entry of the site that has the most: a removed one, or else the oldest. Whoever fills
/// the table therefore displaces their own entries.
fn make_room(entries: &mut HashMap<String, SharedEntry>) {
    if entries.len() < ENTRIES_MAX {
        return;
    }
    let mut counts = HashMap::<IpAddr, usize>::new();
    for entry in entries.values() {
        *counts.entry(site(entry.network)).or_default() += 1;
    }
    let largest = counts.into_iter().max_by_key(|(site, count)| (*count, *site)).map(|(site, _)| site);
    let candidates = entries.values().filter(|entry| Some(site(entry.network)) == largest);
    let dropped = candidates.min_by_key(|entry| (entry.data.is_some(), entry.expires_at));
    if let Some(key) = dropped.map(|entry| entry.key.clone()) {
        entries.remove(&key);
    }
}

impl SharedEntries {
    pub(crate) fn new(clock: Arc<dyn Clock>) -> Self {
        Self { entries: Mutex::default(), others: OnceLock::new(), clock }
    }

    pub(crate) fn replicate_to(&self, others: mpsc::Sender<SharedEntry>) {
        self.others.get_or_init(|| others);
    }

    pub(crate) fn receive(&self, entry: SharedEntry) {
        let (now, mut entries) = (self.clock.now_ms(), self.entries.lock());
        entries.retain(|_, known| known.expires_at > now);
        let is_newer = |known: &SharedEntry| (known.version, &known.data) < (entry.version, &entry.data);
        if !entries.contains_key(&entry.key) {
            make_room(&mut entries);
        }
        if entries.get(&entry.key).is_none_or(is_newer) {
            entries.insert(entry.key.clone(), entry);
        }
    }

    /// Creates an entry, or returns the one that exists.
    pub(crate) fn create(
        &self,
        key: String,
        data: String,
        address: IpAddr,
        expires_at: TimestampMs,
    ) -> Result<SharedEntry, Refusal> {
        let (now, network, mut entries) = (self.clock.now_ms(), network(address), self.entries.lock());
        if let Some(entry) = entries.get(&key).filter(|entry| entry.expires_at > now) {
            return Ok(entry.clone());
        }
        entries.retain(|_, known| known.expires_at > now);
        let own = entries.values().filter(|known| known.network == network && known.data.is_some()).count();
        if own >= ENTRIES_PER_NETWORK_MAX {
            return Err(rate_limited(60_000).0);
        }
        make_room(&mut entries);
        let entry = SharedEntry { key, version: 1, changed_at: now, expires_at, network, data: Some(data) };
        entries.insert(entry.key.clone(), entry.clone());
        self.send(&entry);
        Ok(entry)
    }

    /// Returns an entry. In a cluster, this waits a moment for an entry or a version that has not arrived yet.
    pub(crate) async fn get(&self, key: &str, version_min: u64) -> Option<SharedEntry> {
        let find = || self.entries.lock().get(key).cloned();
        for _ in 0..WAITS_MAX {
            if self.others.get().is_none() || find().is_some_and(|entry| entry.version >= version_min) {
                break;
            }
            tokio::time::sleep(WAIT).await;
        }
        find().filter(|entry| entry.data.is_some() && entry.expires_at > self.clock.now_ms())
    }

    /// Replaces or removes the data of an entry. Returns `None` if it no longer has this version.
    pub(crate) fn replace(&self, key: &str, version: u64, data: Option<String>) -> Option<SharedEntry> {
        let mut entries = self.entries.lock();
        let entry = entries.get_mut(key).filter(|entry| entry.version == version && entry.data.is_some())?;
        (entry.version, entry.changed_at, entry.data) = (version + 1, self.clock.now_ms(), data);
        self.send(entry);
        Some(entry.clone())
    }

    fn send(&self, entry: &SharedEntry) {
        if self.others.get().is_some_and(|others| others.try_send(entry.clone()).is_err()) {
            tracing::debug!("could not send a sign-in request to the other nodes");
        }
    }
}
