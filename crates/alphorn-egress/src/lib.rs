//! Layer 1: outgoing requests. Every request of this server to another one is sent by [`Egress`]. The address is
//! resolved once, checked by the filter, and connected to as checked, so that a DNS change in between has no effect.
//! Time and size are limited, and each redirect is checked like a new request. TLS uses the certificates of the
//! operating system and those that the administrator adds.

mod download;
mod exchange;
mod filter;
mod mute;
mod pinned;
mod tcp;
mod url;
mod webhook;

use std::{net::SocketAddr, sync::Arc, time::Duration};

use bytes::Bytes;
use http::{Method, Request, header, request::Builder};
use http_body_util::Full;
use hyper::client::conn::http1::{self, SendRequest};
use hyper_util::rt::TokioIo;
use rustls::{ClientConfig, RootCertStore};
use rustls_pki_types::{CertificateDer, ServerName, pem::PemObject as _};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::TcpStream,
    task::JoinHandle,
};
use tokio_rustls::TlsConnector;

use url::Target;

pub use download::{Download, DownloadStream};
pub use filter::{Destinations, is_public};
pub use mute::{check_unmuted, set_muted, wait_until_unmuted};
pub use url::{origin, resolve_reference};
pub use webhook::{SignedWebhook, format_webhook_secret, hmac_sha256};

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
    destinations: Destinations,
    timeout: Duration,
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
        let mut roots = RootCertStore::empty();
        // Without certificates of the operating system, servers with an added authority can still be reached.
        let (trusted_count, _) =
            roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        tracing::debug!(trusted_count, "loaded the certificates of the operating system");
        for certificate in extra_ca_pem.into_iter().flat_map(CertificateDer::pem_slice_iter) {
            let certificate = certificate.map_err(|error| EgressError::Certificates(error.to_string()))?;
            roots.add(certificate).map_err(|error| EgressError::Certificates(error.to_string()))?;
        }
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let config = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(|error| EgressError::Certificates(error.to_string()))?
            .with_root_certificates(roots)
            .with_no_client_auth();
        Ok(Self { tls: TlsConnector::from(Arc::new(config)), destinations, timeout })
    }

    /// Sends JSON with `POST`. Returns the status and the body of the response.
    ///
    /// # Errors
    /// [`EgressError`] if there is no response.
    pub async fn post_json(&self, url: &str, body: String) -> Result<(u16, Bytes), EgressError> {
        let request = Request::post(url).header(header::CONTENT_TYPE, "application/json");
        let response = self.exchange(request.body(Bytes::from(body)).map_err(invalid_request)?).await?;
        Ok((response.status().as_u16(), response.into_body()))
    }

    async fn connect(&self, target: &Target) -> Result<Connection, EgressError> {
        Connection::open(self.open_stream(target).await?).await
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
        let addresses = self.resolve(&target.host, target.port).await?;
        let stream = TcpStream::connect(&*addresses).await.map_err(connection_error)?;
        if !target.secure {
            return Ok(Box::new(stream));
        }
        let name = ServerName::try_from(target.host.clone())
            .map_err(|_| EgressError::Url("its host is not a valid name"))?;
        Ok(Box::new(self.tls.connect(name, stream).await.map_err(connection_error)?))
    }

    /// Resolves a host to the addresses to which requests are allowed. A server on `localhost` often listens on only one.
    async fn resolve(&self, host: &str, port: u16) -> Result<Vec<SocketAddr>, EgressError> {
        check_unmuted()?;
        let found = tokio::net::lookup_host((host, port)).await.map_err(connection_error)?;
        let (allowed, forbidden): (Vec<_>, Vec<_>) =
            found.partition(|address| self.destinations.include(host, address.ip()));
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
}

impl Connection {
    async fn open<T>(stream: T) -> Result<Self, EgressError>
    where
        T: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        let (sender, connection) = http1::handshake(TokioIo::new(stream)).await.map_err(connection_error)?;
        Ok(Self { sender, task: tokio::spawn(connection) })
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.task.abort();
    }
}
