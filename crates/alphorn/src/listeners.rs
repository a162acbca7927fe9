//! Opens the listeners for clients and for other sites, and the tunnels to edges.

use std::net::SocketAddr;
use std::sync::Arc;

use alphorn_edge::Entrance;
use alphorn_federation::config::site_listeners;
use alphorn_host::node::Node;
use alphorn_listener::http_server::{self, HttpServer};
use anyhow::Context as _;
use axum::Router;
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;

use crate::features::Features;

/// Binds all addresses before it accepts a connection, so that the server either starts completely or not at all. Returns the
/// addresses for clients, each with whether it has TLS.
pub(crate) async fn open(
    node: &Node,
    features: &Features,
    router: Router,
    stopping: watch::Receiver<bool>,
) -> anyhow::Result<(Arc<HttpServer>, Vec<(SocketAddr, bool)>)> {
    let config = &node.config;
    let server = HttpServer::new(router.clone(), config, Arc::clone(&node.metrics), stopping.clone())?;
    server.share_with_calls(features.calls.clone());
    let client_tls = TlsAcceptor::from(Arc::new(node.tls.clone()));
    let site_tls = features.federation.acceptor(config)?;

    let mut bound = Vec::new();
    let mut addresses = Vec::new();
    for listener in &config.listeners {
        let address: SocketAddr = listener.address.parse()?;
        let socket = http_server::bind(address).await.with_context(|| {
            format!("cannot listen on {address}: another program may be using it; see `listeners` in the configuration")
        })?;
        addresses.push((socket.local_addr()?, listener.tls));
        bound.push((socket, listener.tls.then(|| client_tls.clone())));
    }
    for address in site_listeners(config).into_iter().filter(|_| site_tls.is_some()) {
        let socket = http_server::bind(address.parse()?).await.with_context(|| {
            format!("cannot listen on {address}: see `federation.site_listeners` in the configuration")
        })?;
        bound.push((socket, site_tls.clone()));
    }

    for (socket, tls) in bound {
        tokio::spawn(Arc::clone(&server).accept(socket, tls));
    }
    let entrance = Entrance { router, client_tls, site_tls, calls: features.calls.clone(), stopping };
    alphorn_edge::start(node, &features.federation.key, &entrance)?;
    Ok((server, addresses))
}
