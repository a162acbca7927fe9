//! The ways on which packets reach a client.

use std::net::SocketAddr;

use str0m::net::Protocol;

/// A remote address and its protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Route {
    /// Datagrams.
    Udp(SocketAddr),
    /// The TCP connection that a client has opened from this address (RFC 6544).
    Tcp(SocketAddr),
}

impl Route {
    pub(crate) fn new(protocol: Protocol, address: SocketAddr) -> Self {
        if protocol == Protocol::Udp { Self::Udp(address) } else { Self::Tcp(address) }
    }

    pub(crate) const fn parts(self) -> (Protocol, SocketAddr) {
        match self {
            Self::Udp(address) => (Protocol::Udp, address),
            Self::Tcp(address) => (Protocol::Tcp, address),
        }
    }
}
