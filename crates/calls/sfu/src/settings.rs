//! The settings of an SFU.

use std::net::SocketAddr;
use std::sync::Arc;

use alphorn_model::{Clock, Entropy};
/// The DTLS certificate and its private key, both in DER.
pub use str0m::config::DtlsCert as Certificate;

use crate::relay::ClusterSettings;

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
    /// The cluster, if this server is a node of one.
    pub cluster: Option<ClusterSettings>,
    /// The clock for the times at which participants joined.
    pub clock: Arc<dyn Clock>,
    /// The source of random ids and secrets.
    pub entropy: Arc<dyn Entropy>,
}
