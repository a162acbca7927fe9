//! The settings of an SFU.

use std::net::SocketAddr;
use std::sync::Arc;

use alphorn_model::{Clock, Entropy};
/// The DTLS certificate and its private key, both in DER.
pub use str0m::config::DtlsCert as Certificate;

use crate::relay::ClusterSettings;
use crate::route::Route;

/// Sends a datagram from any thread. It returns false for those that [`crate::Sfu::poll`] should return instead.
pub type SendDatagram = Arc<dyn Fn(Route, &[u8]) -> bool + Send + Sync>;

/// The settings of an SFU.
#[derive(Clone)]
pub struct Settings {
    /// The certificate of connections.
    pub certificate: Certificate,
    /// The addresses at which clients reach it, by UDP and TCP.
    pub addresses: Vec<SocketAddr>,
    /// The maximum number of participants in one call.
    pub participants_max: usize,
    /// The maximum number of participants of one account, in all calls.
    pub participants_per_owner_max: usize,
    /// The maximum number of participants in all calls.
    pub participants_total_max: usize,
    /// The maximum number of listeners in one call. They do not count as participants for the other limits of calls.
    pub listeners_max: usize,
    /// The maximum number of listeners in all calls.
    pub listeners_total_max: usize,
    /// The number of threads that can work on connections, including the calling one.
    pub threads: usize,
    /// How these threads send.
    pub send: Option<SendDatagram>,
    /// The cluster, if this server is a node of one.
    pub cluster: Option<ClusterSettings>,
    /// The clock for the times at which participants joined.
    pub clock: Arc<dyn Clock>,
    /// The source of random ids and secrets.
    pub entropy: Arc<dyn Entropy>,
}
