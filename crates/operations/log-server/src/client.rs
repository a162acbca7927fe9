//! Requests to another machine of the cluster. It is recognised by the authority that issued its certificate.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::Request;
use hyper_util::rt::TokioIo;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature};
use rustls::{CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};
use rustls_pki_types::{CertificateDer, ServerName, UnixTime};
use serde::Serialize;
use serde::de::DeserializeOwned;
use sha2::{Digest as _, Sha256};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use crate::MACHINE_PORT;
use crate::token::Fingerprint;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(4);
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(30);
const RESPONSE_BYTES_MAX: usize = 1 << 20;

/// Why another machine did not do what was requested.
#[derive(Debug, Clone, thiserror::Error)]
pub(crate) enum RequestError {
    /// There is no connection.
    #[error(
        "no log server responds at {0} ({1}): check the address, whether `alphorn-log` runs there, and whether the firewall \
         lets port {MACHINE_PORT} pass"
    )]
    Unreachable(SocketAddr, String),
    /// The certificate is not from the expected authority.
    #[error("{0} belongs to another cluster than the token, or somebody intercepts the connection")]
    OtherCluster(SocketAddr),
    /// The certificate is not valid at this machine's time.
    #[error(
        "the clocks of this machine and {0} differ by days: set them, for example with systemd-timesyncd"
    )]
    Clock(SocketAddr),
    /// The machine refuses.
    #[error("{0}")]
    Refused(String),
    /// The response is not as expected.
    #[error("{0} responds in an unexpected way; does it run the same version of Alphorn? ({1})")]
    Unexpected(SocketAddr, String),
}

/// An error response.
#[derive(Debug, Serialize, serde::Deserialize)]
pub(super) struct ErrorBody {
    pub(super) error: String,
}

/// Sends a request to another machine. `bearer` proves that this machine belongs to the cluster.
pub(crate) async fn post<T: DeserializeOwned>(
    address: IpAddr,
    authority: Fingerprint,
    bearer: Option<&str>,
    path: &str,
    body: &(impl Serialize + Sync),
) -> Result<T, RequestError> {
    let at = SocketAddr::new(address, MACHINE_PORT);
    let unreachable = |error: &dyn std::fmt::Display| RequestError::Unreachable(at, error.to_string());
    let stream = tokio::time::timeout(CONNECT_TIMEOUT, TcpStream::connect(at)).await;
    let stream = stream.map_err(|_| unreachable(&"no response"))?.map_err(|error| unreachable(&error))?;
    post_on(stream, address, authority, bearer, path, body).await
}

/// Like [`post`], on a connection that is open already.
pub(crate) async fn post_on<T: DeserializeOwned>(
    stream: TcpStream,
    address: IpAddr,
    authority: Fingerprint,
    bearer: Option<&str>,
    path: &str,
    body: &(impl Serialize + Sync),
) -> Result<T, RequestError> {
    let at = SocketAddr::new(address, MACHINE_PORT);
    let unexpected = |error: &dyn std::fmt::Display| RequestError::Unexpected(at, error.to_string());
    let unreachable = |error: &dyn std::fmt::Display| RequestError::Unreachable(at, error.to_string());
    let connector = TlsConnector::from(Arc::new(tls_config(authority).map_err(|error| unexpected(&error))?));
    let stream =
        tokio::time::timeout(CONNECT_TIMEOUT, connector.connect(ServerName::from(address), stream)).await;
    let stream = stream.map_err(|_| unreachable(&"no response"))?.map_err(|error| tls_error(at, &error))?;
    let content = serde_json::to_vec(body).map_err(|error| unexpected(&error))?;
    let mut request =
        Request::post(path).header("host", at.to_string()).header("content-type", "application/json");
    if let Some(bearer) = bearer {
        request = request.header("authorization", format!("Bearer {bearer}"));
    }
    let request = request.body(Full::new(Bytes::from(content))).map_err(|error| unexpected(&error))?;
    let exchange = async {
        let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
        let connection = tokio::spawn(connection);
        let response = sender.send_request(request).await?;
        let status = response.status();
        let body = Limited::new(response.into_body(), RESPONSE_BYTES_MAX).collect().await;
        connection.abort();
        Ok::<_, hyper::Error>((status, body))
    };
    let response = tokio::time::timeout(RESPONSE_TIMEOUT, exchange).await;
    let (status, body) =
        response.map_err(|_| unreachable(&"no response"))?.map_err(|error| unexpected(&error))?;
    let body = body.map_err(|error| unexpected(&error))?.to_bytes();
    if !status.is_success() {
        let refusal = serde_json::from_slice::<ErrorBody>(&body);
        return Err(
            refusal.map_or_else(|_| unexpected(&status), |refusal| RequestError::Refused(refusal.error))
        );
    }
    serde_json::from_slice(&body).map_err(|error| unexpected(&error))
}

fn tls_error(at: SocketAddr, error: &std::io::Error) -> RequestError {
    match error.get_ref().and_then(|error| error.downcast_ref::<Error>()) {
        Some(Error::InvalidCertificate(
            CertificateError::Expired
            | CertificateError::ExpiredContext { .. }
            | CertificateError::NotValidYet
            | CertificateError::NotValidYetContext { .. },
        )) => RequestError::Clock(at),
        Some(Error::InvalidCertificate(_)) => RequestError::OtherCluster(at),
        _ => RequestError::Unreachable(at, error.to_string()),
    }
}

fn tls_config(authority: Fingerprint) -> Result<rustls::ClientConfig, Error> {
    let provider = Arc::new(alphorn_egress::tls_provider());
    let builder = rustls::ClientConfig::builder_with_provider(Arc::clone(&provider));
    let verifier = Arc::new(AuthorityVerifier { authority, provider });
    let builder = builder.with_safe_default_protocol_versions()?.dangerous();
    Ok(builder.with_custom_certificate_verifier(verifier).with_no_client_auth())
}

/// Accepts certificates of one authority, of which only the fingerprint is known. The server presents its certificate.
#[derive(Debug)]
struct AuthorityVerifier {
    authority: Fingerprint,
    provider: Arc<CryptoProvider>,
}

impl ServerCertVerifier for AuthorityVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let unknown = || Error::InvalidCertificate(CertificateError::UnknownIssuer);
        let is_authority =
            |one: &&CertificateDer<'_>| Fingerprint::from(Sha256::digest(one)) == self.authority;
        let authority = intermediates.iter().find(is_authority).ok_or_else(unknown)?;
        let mut roots = RootCertStore::empty();
        roots.add(authority.clone().into_owned())?;
        let verifier =
            WebPkiServerVerifier::builder_with_provider(Arc::new(roots), Arc::clone(&self.provider));
        let verifier = verifier.build().map_err(|_| unknown())?;
        verifier.verify_server_cert(end_entity, &[], server_name, ocsp_response, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, cert, dss, &self.provider.signature_verification_algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, cert, dss, &self.provider.signature_verification_algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}
