//! Last-seen address and time of each device, in memory only. Specification: Client-Server API, "Device Management",
//! "Server Administration".

use std::{net::IpAddr, num::NonZeroUsize};

use alphorn_engine::{Requester, budget::network};
use alphorn_model::TimestampMs;
use http::{header, request::Parts};
use lru::LruCache;
use parking_lot::Mutex;

use crate::PeerAddr;

/// The maximum number of devices to remember.
const DEVICES_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(49_999);

/// The maximum length of a stored user agent, in characters.
const USER_AGENT_CHARS_MAX: usize = 200;

/// How often the requests of a device renew its network in the cache.
const NETWORK_RENEWAL_MS: TimestampMs = 60_000;

/// When and from where a device was last seen.
#[derive(Debug, Clone)]
pub struct LastSeen {
    /// The IP address.
    pub address: String,
    /// The time, in milliseconds since the Unix epoch.
    pub at_ms: TimestampMs,
    /// The user agent.
    pub agent: String,
}

/// [`LastSeen`], in a form that a request can update without allocating.
struct Entry {
    address: IpAddr,
    at_ms: TimestampMs,
    agent: String,
}

/// The maximum number of pairs of account and network to remember.
const NETWORKS_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(99_999);

/// The devices that sent requests to this node since its start.
pub struct LastSeenCache {
    devices: Mutex<LruCache<(String, String), Entry>>,
    /// Networks from which accounts were used.
    networks: Mutex<LruCache<(String, IpAddr), ()>>,
}

impl Default for LastSeenCache {
    fn default() -> Self {
        Self {
            devices: Mutex::new(LruCache::new(DEVICES_MAX)),
            networks: Mutex::new(LruCache::new(NETWORKS_MAX)),
        }
    }
}

impl LastSeenCache {
    pub(crate) fn record(&self, requester: &Requester, parts: &Parts, now_ms: TimestampMs) {
        let Some(client_address) = parts.extensions.get::<PeerAddr>() else { return };
        let agent = parts.headers.get(header::USER_AGENT).and_then(|agent| agent.to_str().ok());
        let (address, agent) = (client_address.ip(), agent.unwrap_or_default());
        // The header contains only ASCII.
        let agent = agent.get(..USER_AGENT_CHARS_MAX).unwrap_or(agent);
        let key = (requester.user.to_string(), requester.device.clone());
        let mut devices = self.devices.lock();
        if let Some(known) = devices.get_mut(&key)
            && known.address == address
            && known.agent == agent
            && known.at_ms / NETWORK_RENEWAL_MS == now_ms / NETWORK_RENEWAL_MS
        {
            known.at_ms = now_ms;
            return;
        }
        devices.put(key, Entry { address, at_ms: now_ms, agent: agent.to_owned() });
        drop(devices);
        self.record_network(requester.user.as_str(), address);
    }

    /// Records that the owner of an account used it from an address.
    pub(crate) fn record_network(&self, user: &str, address: IpAddr) {
        self.networks.lock().put((user.to_owned(), network(address)), ());
    }

    /// Returns true if an account was used from the network of this address.
    pub(crate) fn knows_network(&self, user: &str, address: IpAddr) -> bool {
        self.networks.lock().peek(&(user.to_owned(), network(address))).is_some()
    }

    /// Returns when and from where a device was last seen.
    #[must_use]
    pub fn get(&self, user: &str, device: &str) -> Option<LastSeen> {
        let mut devices = self.devices.lock();
        let Entry { address, at_ms, agent } = devices.get(&(user.to_owned(), device.to_owned()))?;
        Some(LastSeen { address: address.to_string(), at_ms: *at_ms, agent: agent.clone() })
    }
}
