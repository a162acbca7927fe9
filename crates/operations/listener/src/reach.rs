//! Checks where a URL leads, as a client would see it. Nothing secret is sent, so any certificate is accepted; whether
//! devices trust it is part of the answer.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::body::Body;
use bytes::Bytes;
use http_body_util::{BodyExt as _, Limited};
use hyper::{Request, StatusCode};
use hyper_util::rt::TokioIo;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature};
use rustls::{DigitallySignedStruct, SignatureScheme};
use rustls_pki_types::{CertificateDer, ServerName, UnixTime};
use serde::Serialize;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

const TIMEOUT: Duration = Duration::from_secs(4);
const ANSWER_BYTES_MAX: usize = 64 * 1024;

/// Where a URL leads.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Reach {
    /// To this server.
    Here,
    /// To another server.
    Elsewhere,
    /// Nobody answers at the address.
    NoAnswer,
    /// The host name has no address.
    UnknownHost,
    /// The text is not a URL.
    Invalid,
}

/// The response to a request.
pub struct Answer {
    /// The status.
    pub status: StatusCode,
    /// The body.
    pub body: Vec<u8>,
    /// The time between the first and the last byte of the body.
    pub(crate) body_duration: Duration,
    /// The source port of the connection.
    pub(crate) local_port: u16,
    /// The certificates that the server presented; the first one is its own.
    pub certificates: Vec<CertificateDer<'static>>,
}

impl Answer {
    /// Returns a text of a JSON object.
    pub fn json_text(&self, field: &str) -> Option<String> {
        let body: serde_json::Value = serde_json::from_slice(&self.body).ok()?;
        Some(body.get(field)?.as_str()?.to_owned())
    }
}

/// Requests a path of a server.
pub async fn get(url: &str, path: &str) -> Result<Answer, Reach> {
    send(url, Request::get(path)).await
}

/// Sends the head of a request to a server. A body that the head announces never follows.
pub(crate) async fn send(url: &str, request: http::request::Builder) -> Result<Answer, Reach> {
    let uri: http::Uri = url.trim().parse().map_err(|_| Reach::Invalid)?;
    let (encrypted, port) = match uri.scheme_str() {
        Some("https") => (true, 443),
        Some("http") => (false, 80),
        _ => return Err(Reach::Invalid),
    };
    let host = uri.host().ok_or(Reach::Invalid)?;
    let port = uri.port_u16().unwrap_or(port);
    let body = match request.headers_ref().is_some_and(|headers| headers.contains_key("content-length")) {
        true => Body::from_stream(futures_util::stream::pending::<std::io::Result<Bytes>>()),
        false => Body::empty(),
    };
    let request = request
        .header("host", uri.authority().map_or(host, |authority| authority.as_str()))
        .body(body)
        .map_err(|_| Reach::Invalid)?;
    let stream = connect(host.trim_matches(['[', ']']), port).await?;
    let local_port = stream.local_addr().map_err(|_| Reach::NoAnswer)?.port();
    let talk = async {
        if !encrypted {
            return exchange(stream, local_port, request).await;
        }
        let name = ServerName::try_from(host.trim_matches(['[', ']']).to_owned());
        let config = client_config().map_err(|_| Reach::NoAnswer)?;
        let connector = TlsConnector::from(Arc::new(config));
        let stream = connector.connect(name.map_err(|_| Reach::Invalid)?, stream).await;
        let stream = stream.map_err(|_| Reach::NoAnswer)?;
        let presented = stream.get_ref().1.peer_certificates().unwrap_or_default();
        let certificates = presented.iter().map(|one| one.clone().into_owned()).collect();
        Ok(Answer { certificates, ..exchange(stream, local_port, request).await? })
    };
    tokio::time::timeout(TIMEOUT, talk).await.unwrap_or(Err(Reach::NoAnswer))
}

async fn connect(host: &str, port: u16) -> Result<TcpStream, Reach> {
    // Clients have no last good answer, so this asks the system. Checks run on threads of their own.
    let addresses = tokio::time::timeout(TIMEOUT, tokio::net::lookup_host((host, port))).await;
    let addresses: Vec<SocketAddr> = addresses.ok().and_then(Result::ok).ok_or(Reach::UnknownHost)?.collect();
    if addresses.is_empty() {
        return Err(Reach::UnknownHost);
    }
    match tokio::time::timeout(TIMEOUT, alphorn_egress::connect_to_any(&addresses)).await {
        Ok(Ok(stream)) => Ok(stream),
        _ => Err(Reach::NoAnswer),
    }
}

async fn exchange(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    local_port: u16,
    request: Request<Body>,
) -> Result<Answer, Reach> {
    let (mut sender, connection) =
        hyper::client::conn::http1::handshake(TokioIo::new(stream)).await.map_err(|_| Reach::Elsewhere)?;
    // Dropping the set closes the connection.
    let mut task = tokio::task::JoinSet::new();
    task.spawn(connection);
    let response = sender.send_request(request).await.map_err(|_| Reach::Elsewhere)?;
    let status = response.status();
    let mut frames = Limited::new(response.into_body(), ANSWER_BYTES_MAX);
    let (mut body, mut first_byte) = (Vec::new(), None);
    while let Some(frame) = frames.frame().await {
        body.extend(frame.map_err(|_| Reach::Elsewhere)?.into_data().unwrap_or_default());
        first_byte.get_or_insert_with(Instant::now);
    }
    let body_duration = first_byte.map(|start| start.elapsed()).unwrap_or_default();
    Ok(Answer { status, body, body_duration, local_port, certificates: Vec::new() })
}

fn client_config() -> Result<rustls::ClientConfig, rustls::Error> {
    let provider = Arc::new(alphorn_egress::tls_provider());
    let builder = rustls::ClientConfig::builder_with_provider(Arc::clone(&provider));
    let verifier = Arc::new(AnyCertificate(provider));
    let builder = builder.with_safe_default_protocol_versions()?.dangerous();
    Ok(builder.with_custom_certificate_verifier(verifier).with_no_client_auth())
}

/// Accepts every certificate.
#[derive(Debug)]
struct AnyCertificate(Arc<CryptoProvider>);

impl ServerCertVerifier for AnyCertificate {
    fn verify_server_cert(
        &self,
        _end_entity: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls12_signature(message, cert, dss, &self.0.signature_verification_algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls13_signature(message, cert, dss, &self.0.signature_verification_algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.signature_verification_algorithms.supported_schemes()
    }
}
