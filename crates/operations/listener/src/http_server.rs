//! TCP, TLS and HTTP server with connection limits and graceful shutdown.

mod body;
mod connection;
mod connection_slot;
mod headers;
mod parking;
mod stream;
mod turn;

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use alphorn_client_calls::Calls;
use alphorn_config::network::{InvalidNetwork, Network, parse_network};
use alphorn_config::{Config, Limits, ProxyHeader};
use alphorn_engine::budget::Pool;
use alphorn_host::metrics::Metrics;
use axum::Router;
use connection_slot::ConnectionSlot;
use http::HeaderValue;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpSocket};
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;

/// Memory in bytes for incomplete request headers of one network, and of all networks.
const HEADERS_OF_NETWORK_BYTES_MAX: u64 = 4 << 20;
const HEADERS_BYTES_MAX: u64 = 64 << 20;

/// Connections that can wait to be accepted. After a restart, all clients connect at once.
const BACKLOG: u32 = 4_096;

/// A connection of any kind.
pub trait Stream: AsyncRead + AsyncWrite + Unpin + Send + 'static {}

impl<S: AsyncRead + AsyncWrite + Unpin + Send + 'static> Stream for S {}

/// The state that all listeners share.
pub struct HttpServer {
    /// Handles all requests.
    router: Router,
    /// The proxies that can report the address of the client.
    trusted_proxies: Vec<Network>,
    /// The header in which they report it.
    proxy_header: ProxyHeader,
    /// The value of `Strict-Transport-Security`.
    strict_transport: Option<HeaderValue>,
    /// The configured limits.
    limits: Limits,
    /// The metrics.
    metrics: Arc<Metrics>,
    /// True when the server is stopping.
    stopping: watch::Receiver<bool>,
    /// The connections of each network.
    connections: Arc<Pool<IpAddr>>,
    /// The memory for incomplete request headers of each network.
    header_memory: Arc<Pool<IpAddr>>,
    /// The number of open connections, including those of proxies.
    open: watch::Sender<u32>,
    /// The media server, for TURN over TLS.
    calls: OnceLock<Calls>,
}

impl HttpServer {
    /// Creates a server without connections.
    ///
    /// # Errors
    /// If a configured network is invalid.
    pub fn new(
        router: Router,
        config: &Config,
        metrics: Arc<Metrics>,
        stopping: watch::Receiver<bool>,
    ) -> Result<Arc<Self>, InvalidNetwork> {
        let limits = config.limits.clone();
        let trusted_proxies = config.trusted_proxies.iter().map(|text| parse_network(text));
        Ok(Arc::new(Self {
            router,
            trusted_proxies: trusted_proxies.collect::<Result<_, _>>()?,
            proxy_header: config.proxy_header,
            strict_transport: headers::strict_transport(&config.tls),
            connections: Pool::new(limits.max_connections_per_address.into(), limits.max_connections.into()),
            header_memory: Pool::new(HEADERS_OF_NETWORK_BYTES_MAX, HEADERS_BYTES_MAX),
            limits,
            metrics,
            stopping,
            open: watch::Sender::new(0),
            calls: OnceLock::new(),
        }))
    }

    /// Passes TURN connections on listeners with TLS to the media server, if there is one.
    pub fn share_with_calls(&self, calls: Option<Calls>) {
        if let Some(calls) = calls {
            self.calls.get_or_init(|| calls);
        }
    }

    /// Accepts connections until the server stops.
    pub async fn accept(self: Arc<Self>, listener: TcpListener, tls: Option<TlsAcceptor>) {
        let mut stopping = self.stopping.clone();
        loop {
            let accepted = tokio::select! {
                _ = stopping.wait_for(|stopping| *stopping) => return,
                accepted = listener.accept() => accepted,
            };
            match accepted {
                Ok((stream, peer)) => {
                    if stream.set_nodelay(true).is_ok()
                        && let Some(slot) = ConnectionSlot::take(&self, peer.ip())
                    {
                        tokio::spawn(connection::serve(slot, stream, peer, tls.clone()));
                    }
                }
                Err(error) => self.handle_accept_error(&error).await,
            }
        }
    }

    /// Serves a connection that has not arrived at a listener, unless its network has reached the limit.
    pub fn serve(self: &Arc<Self>, stream: impl Stream, peer: SocketAddr, tls: TlsAcceptor) {
        self.serve_boxed(Box::new(stream), peer, tls);
    }

    /// The code of connections is compiled once, and not for each kind of stream.
    fn serve_boxed(self: &Arc<Self>, stream: Box<dyn Stream>, peer: SocketAddr, tls: TlsAcceptor) {
        if let Some(slot) = ConnectionSlot::take(self, peer.ip()) {
            tokio::spawn(connection::serve(slot, stream, peer, Some(tls)));
        }
    }

    /// Handles a failure to accept a connection. If the process has no file descriptors left, an idle connection is
    /// closed.
    async fn handle_accept_error(&self, error: &io::Error) {
        let concerns_one_connection = matches!(
            error.kind(),
            io::ErrorKind::ConnectionAborted
                | io::ErrorKind::ConnectionReset
                | io::ErrorKind::ConnectionRefused
        );
        if concerns_one_connection {
            return;
        }
        if self.connections.revoke_one() {
            tracing::warn!(%error, "no resources for another connection: closing an idle one");
            // Closing the idle connection takes a moment.
            tokio::time::sleep(Duration::from_millis(5)).await;
        } else {
            tracing::error!(%error, "could not accept a connection, retrying in a second");
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }

    /// Waits until all connections are closed, at most for `within`. Returns false on timeout.
    pub async fn drain(&self, within: Duration) -> bool {
        let mut open = self.open.subscribe();
        tokio::time::timeout(within, open.wait_for(|open| *open == 0)).await.is_ok()
    }
}

/// Opens a listening socket.
pub async fn bind(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}
