//! Takes the connections that arrive through an edge. They have limits of their own, so that a flood takes nothing from the people
//! inside. An address that the edge claims never counts as a private one.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use alphorn_client_calls::Calls;
use alphorn_config::Config;
use alphorn_engine::budget::{Rate, Subject};
use alphorn_host::node::Node;
use alphorn_http::{RateLimits, middleware};
use alphorn_listener::http_server::HttpServer;
use axum::Router;
use axum::response::IntoResponse as _;
use futures_util::future::Either;
use http::{Request, StatusCode};
use hyper::body::Incoming;
use hyper_util::rt::TokioIo;
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;

use crate::protocol::{CLIENT_HEADER, FOR_SITES};

const CONNECTION: &str = "connection through an edge";
const REQUEST: &str = "request through an edge";
/// For all edges together. The bursts let 3,000 devices return at once.
const RATES: [(&str, Rate); 2] = [
    (CONNECTION, Rate { per_second: 200.0, burst: 6_000.0 }),
    (REQUEST, Rate { per_second: 500.0, burst: 10_000.0 }),
];

/// The first byte of the addresses that stand for those which cannot be on the Internet. That block is reserved.
const SUBSTITUTE_BLOCK: u8 = 240;

/// What the listeners of a node have.
pub struct Entrance {
    /// Handles all requests.
    pub router: Router,
    /// The TLS for clients.
    pub client_tls: TlsAcceptor,
    /// The TLS for other sites, if there are any.
    pub site_tls: Option<TlsAcceptor>,
    /// The media server, for TURN over TLS.
    pub calls: Option<Calls>,
    /// True when the server is stopping.
    pub stopping: watch::Receiver<bool>,
}

/// An entrance that is ready for connections.
pub(crate) struct Gate {
    clients: (Arc<HttpServer>, TlsAcceptor),
    /// Sites have to prove their key, so their requests need no limit, and no flood of clients displaces them.
    sites: Option<(Arc<HttpServer>, TlsAcceptor)>,
    limits: Arc<RateLimits>,
}

impl Gate {
    pub(crate) fn new(node: &Node, entrance: &Entrance) -> anyhow::Result<Self> {
        let has_limits = node.config.limits.rate_limits;
        let limits = Arc::new(RateLimits::new(node.engine.clock(), RATES.into_iter().filter(|_| has_limits)));

        let counted = Arc::clone(&limits);
        let limited = middleware::wrap(entrance.router.clone(), move |request, next| {
            let refusal = match counted.check_amount(REQUEST, &Subject::Server, 1.0, 1.0) {
                _ if request.uri().path() == "/metrics" => StatusCode::NOT_FOUND.into_response(),
                Err(refusal) => refusal.into_response(),
                Ok(()) => return Either::Left(next.run(request)),
            };
            Either::Right(std::future::ready(refusal))
        });

        let config = Config { trusted_proxies: Vec::new(), ..node.config.clone() };
        let server =
            |router| HttpServer::new(router, &config, Arc::clone(&node.metrics), entrance.stopping.clone());
        let clients = server(limited)?;
        clients.share_with_calls(entrance.calls.clone());

        let sites = Some(server(entrance.router.clone())?).zip(entrance.site_tls.clone());
        Ok(Self { clients: (clients, entrance.client_tls.clone()), sites, limits })
    }

    /// Serves the stream of a `CONNECT` as a connection, and returns the status of the response.
    pub(crate) fn admit(&self, request: Request<Incoming>) -> StatusCode {
        let claimed =
            request.headers().get(CLIENT_HEADER).and_then(|value| value.to_str().ok()?.parse().ok());
        let listener = if request.uri() == FOR_SITES { self.sites.as_ref() } else { Some(&self.clients) };
        let Some((claimed, (server, tls))) = claimed.zip(listener.cloned()) else {
            return StatusCode::BAD_REQUEST;
        };
        if self.limits.check_amount(CONNECTION, &Subject::Server, 1.0, 1.0).is_err() {
            return StatusCode::TOO_MANY_REQUESTS;
        }

        tokio::spawn(async move {
            if let Ok(stream) = hyper::upgrade::on(request).await {
                server.serve(TokioIo::new(stream), outside(claimed), tls);
            }
        });
        StatusCode::OK
    }
}

/// Returns the address if it is on the Internet, and otherwise one that has rate limits of its own, but belongs to no network.
fn outside(claimed: SocketAddr) -> SocketAddr {
    if alphorn_egress::is_public(claimed.ip().to_canonical()) {
        return claimed;
    }
    let mut hasher = DefaultHasher::new();
    claimed.ip().hash(&mut hasher);
    let [second, third, fourth, ..] = hasher.finish().to_le_bytes();
    (Ipv4Addr::new(SUBSTITUTE_BLOCK, second, third, fourth), claimed.port()).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edge_cannot_claim_an_address_inside() {
        let seen = |claimed: &str| outside(claimed.parse().unwrap()).to_string();
        assert_eq!(seen("93.184.216.34:5"), "93.184.216.34:5");
        for claimed in ["127.0.0.1:5", "10.0.0.7:5", "[::ffff:10.0.0.7]:5", "[fd00::1]:5"] {
            assert!(seen(claimed).starts_with("240."), "{claimed}");
        }
        assert_ne!(seen("10.0.0.7:5"), seen("10.0.0.8:5"));
    }
}
