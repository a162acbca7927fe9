//! Starts the media server for calls, if it is enabled, and connects it with those of the other nodes.

use alphorn_engine::budget::Rate;
use std::sync::Arc;
use std::time::Duration;

use alphorn_cluster::{CallContact, CallLoad, Members};
use alphorn_config::Config;
use alphorn_host::cluster;
use alphorn_host::identity::SigningKey;
use alphorn_host::node::Node;
use alphorn_model::{Aggregate, Fact, SystemEntropy, fact::AccountFact};
use alphorn_sfu::NodeContact;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hkdf::Hkdf;
use sha2::Sha256;

use crate::config::CallsConfig;
use crate::{CallSettings, Calls, ClusterNode, ringing};

/// The rate limits of the endpoints.
pub const RATES: [(&str, Rate); 2] = [
    ("call", Rate { per_second: 0.2, burst: 20.0 }),
    (ringing::api::RING_ROOM, Rate { per_second: 1.0 / 60.0, burst: 3.0 }),
];

/// How often the other nodes learn about the load of this one.
const LOAD_INTERVAL: Duration = Duration::from_secs(2);

/// Starts the media server. Returns `None` if calls are disabled or not possible. The server then runs without them.
pub fn start(node: &Node, key: &SigningKey) -> Option<Calls> {
    // Clients can also use another media server.
    ringing::follower::start(node);

    let (config, clock) = (&node.config, node.engine.clock());
    if !config.section::<CallsConfig>().enabled {
        return None;
    }
    // The secret is derived from the signing key, which all nodes of a cluster share. So each node accepts the tokens
    // of the others.
    let mut secret = [0; 32];
    let derived = Hkdf::<Sha256>::new(None, key.seed.as_ref()).expand(b"alphorn call tokens", &mut secret);
    derived.ok()?;
    let settings = CallSettings {
        listen: config.section::<CallsConfig>().listen.parse().ok()?,
        addresses: config.section::<CallsConfig>().addresses.clone(),
        tls_address: tls_address(config),
        participants_max: usize::try_from(config.section::<CallsConfig>().max_participants)
            .unwrap_or(usize::MAX),
        secret,
        cluster: cluster_node(config),
        clock,
        entropy: Arc::new(SystemEntropy),
    };
    match Calls::start(&settings) {
        Ok(calls) => {
            let counted = calls.clone();
            node.metrics.collect(move |registry| crate::metrics::register(registry, &counted.statistics()));
            revoke_ended_accounts(node, calls.clone());
            if let Some(members) = node.members.clone() {
                tokio::spawn(connect_nodes(calls.clone(), members));
            }
            Some(calls)
        }
        Err(error) => {
            tracing::warn!(%error, "calls are not available; see `calls.listen` in the configuration");
            None
        }
    }
}

fn revoke_ended_accounts(node: &Node, calls: Calls) {
    node.engine.notifier().add_record_hook(move |record| {
        let ends = |fact: &Fact| {
            matches!(
                fact,
                Fact::Account(AccountFact::Deactivated { .. } | AccountFact::LockChanged { locked: true })
            )
        };
        if let Aggregate::User(user) = &record.aggregate
            && record.facts.iter().any(ends)
        {
            calls.revoke(user);
        }
    });
}

/// Returns the host name and port for TURN over TLS. They must lead to this very node, and not to a load balancer.
fn tls_address(config: &Config) -> Option<String> {
    if let Some(address) = &config.section::<CallsConfig>().tls_address {
        return Some(address.clone());
    }
    let url = if cluster::is_node(config) { &config.cluster.node_url } else { &config.public_base_url };
    let url = url.as_ref()?.parse::<http::Uri>().ok()?;
    let has_tls = url.scheme_str() == Some("https") && config.listeners.iter().any(|listener| listener.tls);
    Some(format!("{}:{}", url.host().filter(|_| has_tls)?, url.port_u16().unwrap_or(443)))
}

/// Returns what the media server has to know about the cluster. `None` for a single server.
fn cluster_node(config: &Config) -> Option<ClusterNode> {
    let cluster = &config.cluster;
    let secret = cluster::secret(cluster).ok().filter(|_| cluster::is_node(config))?;
    let mut derived = [0; 32];
    let key = Hkdf::<Sha256>::new(Some(cluster.name.as_bytes()), secret.as_bytes());
    key.expand(b"alphorn cluster calls", &mut derived).ok()?;
    Some(ClusterNode { number: cluster.node, secret: derived })
}

/// Exchanges the addresses of media servers with the other nodes, until the server stops.
pub async fn connect_nodes(calls: Calls, members: Members) {
    let (mut own, mut others) = (calls.contact(), members.other_calls());
    loop {
        let contact = own.borrow_and_update().clone().map(|contact| CallContact {
            run: URL_SAFE_NO_PAD.encode(contact.run),
            addresses: contact.addresses,
            turn_urls: calls.turn_urls(),
            load: load(&calls),
        });
        members.announce_calls(contact);
        let nodes = others.borrow_and_update().iter().filter_map(read_contact).collect();
        let urls = others.borrow().iter().map(|(node, contact)| (*node, contact.turn_urls.clone())).collect();
        calls.set_turn_urls_of_nodes(urls);
        calls.set_nodes(nodes).await;
        tokio::select! {
            Ok(()) = own.changed() => {}
            Ok(()) = others.changed() => {}
            () = tokio::time::sleep(LOAD_INTERVAL) => {}
        }
    }
}

/// Returns the load of this node.
pub fn load(calls: &Calls) -> CallLoad {
    let sfu = calls.statistics().sfu;
    CallLoad {
        calls: sfu.calls,
        participants: sfu.participants,
        participants_max: calls.participants_max(),
        connected_nodes: sfu.nodes,
    }
}

fn read_contact((node, contact): &(u32, CallContact)) -> Option<NodeContact> {
    let run = URL_SAFE_NO_PAD.decode(&contact.run).ok()?.try_into().ok()?;
    Some(NodeContact { node: *node, run, addresses: contact.addresses.clone() })
}
