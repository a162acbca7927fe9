//! What this node says about its site in greetings, and the proof of its history.

use std::net::SocketAddr;

use alphorn_cluster::Members;
use alphorn_egress::hmac_sha256;
use alphorn_model::Seq;
use serde_json::json;
use subtle::ConstantTimeEq as _;
use tokio::sync::watch;
use zeroize::Zeroizing;

use crate::site_memory::{History, Statement};

pub(crate) struct Witness {
    secret: Zeroizing<[u8; 32]>,
    pub(crate) members: Option<Members>,
    /// Where this node listens for sites.
    pub(crate) addresses: Vec<String>,
    pub(crate) statement: watch::Sender<Option<Statement>>,
}

impl Witness {
    pub(crate) fn new(seed: &[u8], members: Option<Members>, mut addresses: Vec<String>) -> Self {
        addresses
            .retain(|address| address.parse::<SocketAddr>().is_ok_and(|address| !address.ip().is_loopback()));
        members.iter().for_each(|members| members.announce_site_addresses(addresses.clone()));

        let secret = Zeroizing::new(hmac_sha256(seed, b"alphorn history"));
        Self { secret, members, addresses, statement: watch::Sender::new(None) }
    }

    pub(crate) fn is_standby(&self) -> bool {
        self.members.as_ref().is_some_and(Members::is_standby)
    }

    pub(crate) fn proof(&self, epochs: &[(u32, Seq)], site: Option<&str>) -> String {
        hex::encode(hmac_sha256(&*self.secret, json!([epochs, site]).to_string().as_bytes()))
    }

    pub(crate) fn is_genuine(&self, history: &History) -> bool {
        self.proof(&history.epochs, history.site.as_deref()).as_bytes().ct_eq(history.proof.as_bytes()).into()
    }
}
