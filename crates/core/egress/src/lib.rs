//! Layer 1: outgoing requests. Every request of this server to another one is sent by [`Egress`]. The address is
//! resolved once, checked by the filter, and connected to as checked, so that a DNS change in between has no effect.
//! Time and size are limited, and each redirect is checked like a new request. TLS uses the certificates of the
//! operating system and those that the administrator adds. A proxy receives the checked address instead of the name.

mod download;
mod exchange;
mod filter;
mod mute;
mod network;
mod pinned;
mod proxy;
mod resolver;
mod tcp;
mod url;
mod webhook;

use std::{net::SocketAddr, sync::Arc, time::Duration};

use bytes::Bytes;
use http::{Method, Request, Response, header, request::Builder};
use http_body_util::Full;
use hyper::{
    body::Incoming,
    client::conn::http1::{self, SendRequest},
};
use hyper_util::rt::TokioIo;
use rustls::ClientConfig;
use rustls_pki_types::{CertificateDer, ServerName, pem::PemObject as _};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    task::JoinHandle,
};
use tokio_rustls::TlsConnector;

use url::Target;

pub use download::{Download, DownloadStream};
pub use exchange::retry_after;
pub use filter::{Destinations, is_public};
pub use mute::{check_unmuted, set_muted, wait_until_unmuted};
pub use network::{organisation_roots, parse_roots, proxy_for, set_network};
pub use proxy::Proxy;
pub use resolver::{Resolver, is_stale, keep_addresses_in, keep_resolved, known_addresses, learn_addresses};
pub use tcp::connect_to_any;
pub use url::{host_of, origin, resolve_reference};
pub use webhook::{SignedWebhook, format_webhook_secret, hmac_sha256};

/// Returns the cryptography of all TLS connections, as a client and as a server.
#[must_use]
#[expect(
    deprecated,
    reason = "ring has no post-quantum key exchange, which `docs/reference/encryption.md` admits"
)]
pub fn tls_provider() -> rustls::crypto::CryptoProvider {
    rustls::crypto::ring::default_provider()
}

/// Maximum size of a response in bytes.
const RESPONSE_BYTES_MAX: usize = 1 << 20;

/// Why a request failed.
#[derive(Debug, thiserror::Error)]
pub enum EgressError {
    /// The URL is invalid.
    #[error("invalid URL: {0}")]
    Url(&'static str),
    /// The address filter blocks this destination.
    #[error("requests to {0} are not allowed; see `egress.allow_private_addresses`")]
    Forbidden(std::net::IpAddr),
    /// The server was restored, and opens no connections yet.
    #[error("this server was restored and is mute: see `alphorn backup unmute`")]
    Muted,
    /// A certificate is invalid.
    #[error("invalid certificate: {0}")]
    Certificates(String),
    /// The proxy cannot be used.
    #[error("the proxy {0}")]
    Proxy(String),
    /// The request took too long.
    #[error("the request timed out")]
    TimedOut,
    /// The server could not be reached, or closed the connection.
    #[error("connection failed: {0}")]
    Connection(String),
    /// The server responded with something else than what was requested.
    #[error("unexpected response: {0}")]
    Response(&'static str),
}

/// A connection with or without TLS.
pub trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> Stream for T {}

/// Sends requests to other servers.
pub struct Egress {
    tls: TlsConnector,
    extra_certificates: Vec<CertificateDer<'static>>,
    destinations: Destinations,
    timeout: Duration,
    resolver: Resolver,
    ignores_mute: bool,
}

impl Egress {
    /// Creates the client. `extra_ca_pem` contains additional trusted certificate authorities.
    ///
    /// # Errors
    /// When one of the additional certificates is invalid.
    pub fn new(
        destinations: Destinations,
        timeout: Duration,
        extra_ca_pem: Option<&[u8]>,
    ) -> Result<Self, EgressError> {
        let mut roots = network::SYSTEM_ROOTS.clone();
        roots.add_parsable_certificates(organisation_roots());
        let mut extra_certificates = Vec::new();
        for certificate in extra_ca_pem.into_iter().flat_map(CertificateDer::pem_slice_iter) {
            let certificate = certificate.map_err(|error| EgressError::Certificates(error.to_string()))?;
            extra_certificates.push(certificate.clone());
            roots.add(certificate).map_err(|error| EgressError::Certificates(error.to_string()))?;
        }
        let provider = Arc::new(tls_provider());
        let config = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(|error| EgressError::Certificates(error.to_string()))?
            .with_root_certificates(roots)
            .with_no_client_auth();
        Ok(Self {
            tls: TlsConnector::from(Arc::new(config)),
            extra_certificates,
            destinations,
            timeout,
            resolver: Resolver::default(),
            ignores_mute: false,
        })
    }

    /// Lets requests leave while the server is mute. Only for reading what a restored server needs.
    pub const fn ignore_mute(&mut self) {
        self.ignores_mute = true;
    }

    fn check_unmuted(&self) -> Result<(), EgressError> {
        if self.ignores_mute { Ok(()) } else { check_unmuted() }
    }

    async fn connect(&self, target: &Target) -> Result<Connection, EgressError> {
        // Proxies usually open tunnels only to the port of HTTPS.
        let Some(proxy) = proxy_for(&target.host).filter(|_| !target.secure) else {
            return Connection::open(self.open_stream(target).await?, None).await;
        };
        let authority = proxy::authority(&self.host_for(&proxy, target).await?, target.port);
        Connection::open(proxy.connect().await?, Some((proxy, authority))).await
    }

    /// Returns the name of a target if all of its addresses are allowed, and otherwise one address that is.
    async fn host_for(
        &self,
        proxy: &Proxy,
        Target { host, port, .. }: &Target,
    ) -> Result<String, EgressError> {
        self.check_unmuted()?;
        if self.destinations.trusts(host) || proxy.resolves(host) {
            return Ok(host.clone());
        }
        match self
            .resolve(host, *port)
            .await
            .map(|addresses| addresses.into_iter().min_by_key(SocketAddr::is_ipv6))
        {
            Ok(Some(address)) => Ok(address.ip().to_string()),
            Err(error @ EgressError::Forbidden(_)) => Err(error),
            _ => Err(EgressError::Url(
                "its host cannot be looked up here, and is not in `egress.proxy_resolves`",
            )),
        }
    }

    /// Connects to the host of an `http` or `https` URL, for a WebSocket. The caller limits what it reads.
    ///
    /// # Errors
    /// [`EgressError`] if there is no connection.
    pub async fn open(&self, url: &str) -> Result<Box<dyn Stream>, EgressError> {
        let target = Target::parse(url)?;
        tokio::time::timeout(self.timeout, self.open_stream(&target))
            .await
            .unwrap_or(Err(EgressError::TimedOut))
    }

    async fn open_stream(&self, target: &Target) -> Result<Box<dyn Stream>, EgressError> {
        let stream = match proxy_for(&target.host) {
            Some(proxy) => proxy.tunnel(&self.host_for(&proxy, target).await?, target.port).await?,
            None => connect_to_any(&self.resolve(&target.host, target.port).await?)
                .await
                .map_err(connection_error)?,
        };
        if !target.secure {
            return Ok(Box::new(stream));
        }
        let name = ServerName::try_from(target.host.clone())
            .map_err(|_| EgressError::Url("its host is not a valid name"))?;
        Ok(Box::new(self.tls.connect(name, stream).await.map_err(connection_error)?))
    }

    /// Resolves a host to the addresses to which requests are allowed. A server on `localhost` often listens on only one.
    ///
    /// # Errors
    /// If there is none.
    pub async fn resolve(&self, host: &str, port: u16) -> Result<Vec<SocketAddr>, EgressError> {
        self.check_unmuted()?;
        let found = self
            .resolver
            .resolve(host, port, self.destinations.trusts(host))
            .await
            .map_err(connection_error)?;
        let (allowed, forbidden): (Vec<_>, Vec<_>) =
            found.into_iter().partition(|address| self.destinations.include(host, address.ip()));
        match (allowed.is_empty(), forbidden.first()) {
            (false, _) => Ok(allowed),
            (true, Some(address)) => Err(EgressError::Forbidden(address.ip())),
            (true, None) => Err(EgressError::Url("its host has no address")),
        }
    }
}

fn connection_error(error: impl std::fmt::Display) -> EgressError {
    EgressError::Connection(error.to_string())
}

fn invalid_request(_: http::Error) -> EgressError {
    EgressError::Url("it is not valid in a request")
}

/// The beginning of a request, with the headers that all requests have.
fn request(method: Method, target: &Target) -> Builder {
    Request::builder()
        .method(method)
        .uri(&target.path)
        .header(header::HOST, &target.authority)
        .header(header::USER_AGENT, "Alphorn")
        .header(header::CONNECTION, "close")
}

/// A connection for one request. It is closed when this value is dropped.
struct Connection {
    sender: SendRequest<Full<Bytes>>,
    task: JoinHandle<hyper::Result<()>>,
    /// The proxy at its other end, and the host and port to which that forwards.
    forwarding: Option<(Arc<Proxy>, String)>,
}

impl Connection {
    async fn open<T>(stream: T, forwarding: Option<(Arc<Proxy>, String)>) -> Result<Self, EgressError>
    where
        T: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        let (sender, connection) = http1::handshake(TokioIo::new(stream)).await.map_err(connection_error)?;
        Ok(Self { sender, task: tokio::spawn(connection), forwarding })
    }

    async fn send(&mut self, mut request: Request<Full<Bytes>>) -> Result<Response<Incoming>, EgressError> {
        if let Some((proxy, authority)) = &self.forwarding {
            let url = format!("http://{authority}{}", request.uri());
            *request.uri_mut() = url.parse().map_err(|_| EgressError::Url("it is not valid in a request"))?;
            request
                .headers_mut()
                .extend(proxy.authorization.clone().map(|value| (header::PROXY_AUTHORIZATION, value)));
        }
        match self.sender.send_request(request).await.map_err(connection_error)? {
            response if self.forwarding.is_some() && response.status() == 407 => Err(proxy::refusal(407)),
            response => Ok(response),
        }
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.task.abort();
    }
}
