//! Opens connections to other servers, with failover between their addresses.

use std::{
    error::Error,
    net::{Ipv4Addr, SocketAddr},
    sync::Arc,
    time::Duration,
};

use alphorn_egress::Resolver;
use alphorn_egress::{Destinations, Proxy, proxy_for};
use bytes::Bytes;
use futures_util::{StreamExt as _, future::join_all, stream::FuturesUnordered};
use http::{HeaderValue, Request, Response, header};
use http_body_util::Full;
use hyper::{
    body::Incoming,
    client::conn::{http1, http2},
};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use rustls::ClientConfig;
use tokio::net::TcpStream;
use tokio_rustls::{TlsConnector, client::TlsStream};

use crate::dns;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// How long an address may take before the next one is tried in parallel.
const NEXT_ADDRESS_DELAY: Duration = Duration::from_millis(500);

/// A line that is cut does not close connections. Only an unanswered ping shows it.
const PING_INTERVAL: Duration = Duration::from_secs(15);
const PING_TIMEOUT: Duration = Duration::from_secs(10);

/// All of these durations are this many times longer on a slow link.
pub(crate) const SLOW_LINK_FACTOR: u32 = 10;

const HEADERS_BYTES_MAX: u32 = 64 * 1024;
const STREAM_WINDOW_BYTES: u32 = 1 << 20;

/// Where the requests for a server go.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Route {
    /// Hosts and ports, the preferred ones first.
    pub(crate) targets: Vec<(String, u16)>,
    /// The host for which the certificate must be valid.
    pub(crate) certificate_name: String,
    /// The value of the header `Host`.
    pub(crate) authority: String,
}

/// An address of a server.
struct Endpoint {
    /// It is unspecified if the proxy looks the server up.
    address: SocketAddr,
    /// The proxy, and the name or address to which it connects.
    tunnel: Option<(Arc<Proxy>, String)>,
}

/// Opens connections with one kind of trust.
pub(crate) struct Connector {
    tls: TlsConnector,
    destinations: Destinations,
    resolver: Resolver,
}

impl Connector {
    pub(crate) fn new(mut tls: ClientConfig, destinations: Destinations) -> Self {
        tls.alpn_protocols = crate::tls::protocols();
        Self { tls: Arc::new(tls).into(), destinations, resolver: Resolver::default() }
    }

    /// Connects to the first address of a route that completes a handshake. `avoided` are tried last, in their order.
    pub(crate) async fn connect(
        &self,
        route: &Route,
        avoided: &[SocketAddr],
        is_slow: bool,
    ) -> Result<Connection, String> {
        alphorn_egress::check_unmuted().map_err(|error| error.to_string())?;
        let factor = if is_slow { SLOW_LINK_FACTOR } else { 1 };
        let connect = async {
            let mut errors = Vec::new();
            let mut addresses = self.resolve(route, &mut errors).await;
            addresses.sort_by_key(|endpoint| avoided.iter().position(|address| *address == endpoint.address));
            let (mut addresses, mut attempts) = (addresses.into_iter(), FuturesUnordered::new());
            loop {
                attempts.extend(addresses.next().map(|endpoint| self.handshake(endpoint, route)));
                match tokio::time::timeout(NEXT_ADDRESS_DELAY * factor, attempts.next()).await {
                    Ok(Some(Ok((stream, address)))) => {
                        return Connection::start(stream, address, factor).await.map_err(describe);
                    }
                    Ok(Some(Err(error))) => errors.push(error),
                    Ok(None) => return Err(errors.join("; ")),
                    Err(_) => {}
                }
            }
        };
        let outcome = tokio::time::timeout(CONNECT_TIMEOUT * factor, Box::pin(connect)).await;
        outcome.unwrap_or_else(|_| Err("the connection timed out".to_owned()))
    }

    /// Returns the addresses that the filter allows. They are used as checked, so a change in DNS has no effect.
    async fn resolve(&self, route: &Route, errors: &mut Vec<String>) -> Vec<Endpoint> {
        let is_left_to_proxy = |host: &str| {
            proxy_for(host).is_some_and(|proxy| self.destinations.trusts(host) || proxy.resolves(host))
        };
        let lookups = route.targets.iter().map(|(host, port)| async move {
            match is_left_to_proxy(host) {
                true => Ok(Vec::new()),
                false => dns::addresses(host, *port, &self.resolver, self.destinations.trusts(host)).await,
            }
        });
        let mut allowed = Vec::new();
        for ((host, port), found) in route.targets.iter().zip(join_all(lookups).await) {
            let tunnel = |to: String| proxy_for(host).map(|proxy| (proxy, to));
            if is_left_to_proxy(host) {
                allowed.push(Endpoint {
                    address: (Ipv4Addr::UNSPECIFIED, *port).into(),
                    tunnel: tunnel(host.clone()),
                });
            }
            for address in found.map_err(|error| errors.push(error)).unwrap_or_default() {
                if self.destinations.include(host, address.ip()) {
                    allowed.push(Endpoint { address, tunnel: tunnel(address.ip().to_string()) });
                } else {
                    errors.push(alphorn_egress::EgressError::Forbidden(address.ip()).to_string());
                }
            }
        }
        allowed
    }

    async fn handshake(
        &self,
        Endpoint { address, tunnel }: Endpoint,
        route: &Route,
    ) -> Result<(TlsStream<TcpStream>, SocketAddr), String> {
        let name = route.certificate_name.clone().try_into().map_err(describe)?;
        let stream = match tunnel {
            Some((proxy, host)) => proxy
                .tunnel(&host, address.port())
                .await
                .map_err(|error| format!("cannot connect to {host}: {error}"))?,
            None => TcpStream::connect(address)
                .await
                .map_err(|error| format!("cannot connect to {address}: {error}"))?,
        };
        stream.set_nodelay(true).map_err(describe)?;
        let stream = self.tls.connect(name, stream).await;
        Ok((stream.map_err(|error| format!("the TLS handshake with {address} failed: {error}"))?, address))
    }
}

/// Returns the message of an error with those of its causes.
pub(crate) fn describe(error: impl Error) -> String {
    let causes = std::iter::successors(error.source(), |cause| (*cause).source());
    causes.fold(error.to_string(), |text, cause| format!("{text}: {cause}"))
}

enum Sender {
    Http1(http1::SendRequest<Full<Bytes>>),
    Http2(http2::SendRequest<Full<Bytes>>),
}

/// An open connection. It ends when this value and all of its responses are dropped.
pub(crate) struct Connection {
    sender: Sender,
    pub(crate) address: SocketAddr,
}

impl Connection {
    async fn start(stream: TlsStream<TcpStream>, address: SocketAddr, factor: u32) -> hyper::Result<Self> {
        if stream.get_ref().1.alpn_protocol() != Some(b"h2") {
            // HTTP/1.1 has no pings. If only the other side was reset, a request would wait for its whole timeout.
            let keepalive = socket2::TcpKeepalive::new().with_time(PING_INTERVAL * factor);
            let _only_slower = socket2::SockRef::from(stream.get_ref().0).set_tcp_keepalive(&keepalive);
            let (sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
            tokio::spawn(connection);
            return Ok(Self { sender: Sender::Http1(sender), address });
        }
        let mut builder = http2::Builder::new(TokioExecutor::new());
        builder.timer(TokioTimer::new()).max_header_list_size(HEADERS_BYTES_MAX);
        builder.initial_stream_window_size(STREAM_WINDOW_BYTES);
        builder.keep_alive_interval(PING_INTERVAL * factor).keep_alive_timeout(PING_TIMEOUT * factor);
        let (sender, connection) = builder.handshake(TokioIo::new(stream)).await?;
        tokio::spawn(connection);
        Ok(Self { sender: Sender::Http2(sender), address })
    }

    /// Returns another handle, if the connection carries several requests at a time.
    pub(crate) fn share(&self) -> Option<Self> {
        let Sender::Http2(sender) = &self.sender else { return None };
        Some(Self { sender: Sender::Http2(sender.clone()), address: self.address })
    }

    pub(crate) fn is_closed(&self) -> bool {
        match &self.sender {
            Sender::Http1(sender) => sender.is_closed(),
            Sender::Http2(sender) => sender.is_closed(),
        }
    }

    /// Waits until the connection can take a request.
    pub(crate) async fn ready(&mut self) -> hyper::Result<()> {
        match &mut self.sender {
            Sender::Http1(sender) => sender.ready().await,
            Sender::Http2(sender) => sender.ready().await,
        }
    }

    /// Sends a request with an absolute URL.
    pub(crate) async fn send(&mut self, request: Request<Bytes>) -> hyper::Result<Response<Incoming>> {
        let mut request = request.map(Full::new);
        request.headers_mut().insert(header::USER_AGENT, HeaderValue::from_static("Alphorn"));
        self.ready().await?;
        match &mut self.sender {
            Sender::Http2(sender) => sender.send_request(request).await,
            Sender::Http1(sender) => {
                let uri = std::mem::take(request.uri_mut()).into_parts();
                let host = uri.authority.and_then(|host| HeaderValue::from_str(host.as_str()).ok());
                request.headers_mut().extend(host.map(|host| (header::HOST, host)));
                *request.uri_mut() = uri.path_and_query.map(Into::into).unwrap_or_default();
                sender.send_request(request).await
            }
        }
    }
}
