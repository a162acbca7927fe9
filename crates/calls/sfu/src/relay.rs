//! The connections between the nodes of a cluster, over which they forward each other's calls. Everything is encrypted and
//! authenticated with keys that are derived from the cluster's secret and random numbers of both nodes. See
//! `docs/decisions/0036`.

mod cipher;
mod link;
mod losses;
mod message;
mod stream;

use std::net::SocketAddr;

pub(crate) use link::{Link, LinkEvent};
pub(crate) use message::{Demand, KeyframeDemand, Kind, RelayedData, RelayedParticipant};

/// The first byte of datagrams between nodes. STUN, DTLS, RTP and RTCP begin with smaller numbers (RFC 7983).
const VERSION: u8 = 0xc1;

/// The length of [`NodeContact::run`] in bytes.
pub(crate) const RUN_BYTES: usize = 16;

/// This server as a node of a cluster.
#[derive(Clone)]
pub struct ClusterSettings {
    /// The number of this node.
    pub node: u32,
    /// The secret for calls, which all nodes share.
    pub secret: [u8; 32],
    /// The UDP addresses at which other nodes reach this one.
    pub addresses: Vec<SocketAddr>,
}

/// How other nodes reach an SFU. They have to learn it from a trustworthy source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeContact {
    /// The number of the node.
    pub node: u32,
    /// A random number, which is new after each start, so that old datagrams are useless.
    pub run: [u8; RUN_BYTES],
    /// The UDP addresses of the node.
    pub addresses: Vec<SocketAddr>,
}

/// Returns the number of the node that claims to have sent a datagram. `None` if the datagram is not from a node.
pub(crate) fn sender(datagram: &[u8]) -> Option<u32> {
    let (&[VERSION, a, b, c, d], _) = datagram.split_first_chunk()? else { return None };
    Some(u32::from_be_bytes([a, b, c, d]))
}
