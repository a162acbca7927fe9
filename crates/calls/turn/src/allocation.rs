//! The relayed address of one client, and the peers with which it exchanges packets.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Instant;

use crate::message::TransactionId;

/// The addresses of all allocations. No machine has them: one is the dummy address of RFC 7600, and the other is in the
/// discard prefix of RFC 6666.
pub(crate) const RELAY_V4: IpAddr = IpAddr::V4(Ipv4Addr::new(192, 0, 0, 8));
pub(crate) const RELAY_V6: IpAddr = IpAddr::V6(Ipv6Addr::new(0x100, 0, 0, 0, 0, 0, 0, 1));

const PEERS_MAX: usize = 64;

/// Returns whether an address stands for a client of the TURN server.
#[must_use]
pub fn is_relayed(address: SocketAddr) -> bool {
    [RELAY_V4, RELAY_V6].contains(&address.ip())
}

/// How the server reaches a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ClientAddress {
    /// With datagrams.
    Udp(SocketAddr),
    /// Through the TCP or TLS connection from this address.
    Stream(SocketAddr),
}

impl ClientAddress {
    pub(crate) const fn socket(self) -> SocketAddr {
        let (Self::Udp(address) | Self::Stream(address)) = self;
        address
    }
}

/// A sender from which the client accepts packets. Unlike a permission of RFC 8656 it includes the port, because all
/// clients share one relayed IP address.
pub(crate) struct Peer {
    pub(crate) address: SocketAddr,
    pub(crate) channel: Option<u16>,
}

pub(crate) struct Allocation {
    pub(crate) relayed: SocketAddr,
    /// The pseudonym of the account.
    pub(crate) account: String,
    /// The session in a call with which it ends.
    pub(crate) session: Option<u64>,
    /// The request that created the allocation, which the client repeats if the response is lost.
    pub(crate) transaction: TransactionId,
    pub(crate) created_at: Instant,
    pub(crate) expires_at: Instant,
    pub(crate) peers: Vec<Peer>,
}

impl Allocation {
    /// Accepts packets from an address. `None` if there are too many peers.
    pub(crate) fn permit(&mut self, address: SocketAddr) -> Option<&mut Peer> {
        if self.peer(address).is_none() && self.peers.len() < PEERS_MAX {
            self.peers.push(Peer { address, channel: None });
        }
        self.peers.iter_mut().find(|peer| peer.address == address)
    }

    pub(crate) fn peer(&self, address: SocketAddr) -> Option<&Peer> {
        self.peers.iter().find(|peer| peer.address == address)
    }

    pub(crate) fn peer_of_channel(&self, channel: u16) -> Option<SocketAddr> {
        self.peers.iter().find(|peer| peer.channel == Some(channel)).map(|peer| peer.address)
    }
}
