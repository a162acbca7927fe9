//! The section `[calls]`.

use std::net::{IpAddr, SocketAddr};

use alphorn_config::{Check, Config, Section};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

fn calls(check: &mut Check<'_>, config: &Config) {
    if config.section::<CallsConfig>().listen.parse::<SocketAddr>().is_err() {
        check.fail(
            "calls.listen",
            format!("`{}` is not a valid address", config.section::<CallsConfig>().listen),
            "use an IP address and a port, for example [::]:3478",
        );
    }
    if let Some(address) = &config.section::<CallsConfig>().tls_address {
        let parsed = address.parse::<http::uri::Authority>();
        if address.contains('@') || !parsed.is_ok_and(|it| !it.host().is_empty() && it.port_u16() > Some(0)) {
            check.fail(
                "calls.tls_address",
                format!("`{address}` is not a valid address"),
                "use a host name and a port, for example turn.example.org:443",
            );
        }
    }
    check.positive("calls.max_participants", config.section::<CallsConfig>().max_participants.into());
}

/// Voice and video calls: see docs/calls/index.md.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CallsConfig {
    /// Offer calls to Element Call and other clients of LiveKit's protocol. They need `public_base_url`.
    pub enabled: bool,
    /// The address for audio, video, STUN and TURN, by UDP and TCP. Firewalls should let clients reach it. If the UDP
    /// port is in use, the server starts without calls.
    pub listen: String,
    /// The IP addresses at which clients reach that port, if a firewall translates addresses. If the list is empty, clients
    /// try the addresses of this machine.
    pub addresses: Vec<IpAddr>,
    /// Host name and port for TURN over TLS, for example `turn.example.org:443`. If a listener uses TLS, the default is
    /// taken from `public_base_url`, or in a cluster from `cluster.node_url`.
    pub(crate) tls_address: Option<String>,
    /// Maximum number of participants in one call. All calls of this server together can have four times as many. A town hall can have
    /// ten times as many listeners in addition.
    pub(crate) max_participants: u32,
}

impl Default for CallsConfig {
    fn default() -> Self {
        Self {
            enabled: true,
            listen: "[::]:3478".to_owned(),
            addresses: Vec::new(),
            tls_address: None,
            max_participants: 50,
        }
    }
}

impl Section for CallsConfig {
    const NAME: &'static str = "calls";

    fn check(check: &mut Check<'_>, config: &Config) {
        calls(check, config);
    }
}
