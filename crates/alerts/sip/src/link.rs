//! A socket or connection to one address of the phone system, and this side's address on it.

use std::{
    net::{IpAddr, Ipv4Addr, SocketAddr},
    sync::{
        Arc, Weak,
        atomic::{AtomicBool, Ordering},
    },
};

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::{
    account::{SipAccount, SipError},
    flow::Flow,
    message::Message,
    syntax::parameter,
    transport::Port,
};

pub(crate) struct Link {
    pub(crate) flow: Flow,
    pub(crate) local: SocketAddr,
    /// This side's address as the system sees it.
    seen_as: Mutex<SocketAddr>,
    is_retired: AtomicBool,
    _port: Option<Arc<Port>>,
}

impl Drop for Link {
    fn drop(&mut self) {
        self.flow.lost.cancel();
    }
}

impl Link {
    pub(crate) fn new(flow: Flow, local: SocketAddr, port: Option<Arc<Port>>) -> Arc<Self> {
        Arc::new(Self {
            flow,
            local,
            seen_as: Mutex::new(local),
            is_retired: AtomicBool::new(false),
            _port: port,
        })
    }

    pub(crate) fn retire(&self) {
        self.is_retired.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_retired(&self) -> bool {
        self.is_retired.load(Ordering::Relaxed)
    }

    pub(crate) fn is_usable(&self) -> bool {
        !self.is_retired() && !self.flow.lost.is_cancelled()
    }

    /// Learns of a NAT from a response (RFC 3581). The system's own address would be that of a relay in front of it.
    pub(crate) fn observe(&self, response: &Message) {
        let received = parameter(response.via(), "received");
        let Some(ip) = received.and_then(|ip| ip.trim_matches(['[', ']']).parse::<IpAddr>().ok()) else {
            return;
        };
        let port =
            parameter(response.via(), "rport").and_then(|port| port.parse().ok()).filter(|port| *port != 0);

        let is_sound = ip.is_ipv4() == self.local.is_ipv4()
            && !ip.is_unspecified()
            && !ip.is_multicast()
            && ip != Ipv4Addr::BROADCAST
            && (!ip.is_loopback() || self.local.ip().is_loopback())
            && (ip != self.flow.remote.ip() || ip == self.local.ip());
        if is_sound {
            *self.seen_as.lock() = SocketAddr::new(ip, port.unwrap_or(self.local.port()));
        }
    }

    /// Returns the address at which the system reaches this side.
    pub(crate) fn public(&self, account: &SipAccount) -> SocketAddr {
        let seen_as = *self.seen_as.lock();
        let port = if account.local_port == self.local.port() { account.local_port } else { seen_as.port() };
        SocketAddr::new(account.public_ip.unwrap_or(seen_as.ip()), port)
    }
}

#[derive(Default)]
pub(crate) struct Links {
    pub(crate) current: Mutex<Option<Arc<Link>>>,
    pub(crate) resolved_at: Mutex<Option<Instant>>,
    pub(crate) ports: Mutex<Vec<Weak<Port>>>,
    /// Locked during an attempt. Those who have waited for it share its failure.
    pub(crate) failure: tokio::sync::Mutex<Option<(Instant, SipError)>>,
}
