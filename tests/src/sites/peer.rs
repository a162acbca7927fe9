//! A client that signs requests like another server. It shares no code with the server under test.

use std::error::Error;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use base64::{Engine as _, engine::general_purpose::STANDARD_NO_PAD};
use bytes::Bytes;
use ed25519_dalek::{Signer as _, SigningKey};
use http::{Method, Request, header};
use http_body_util::{BodyExt as _, Full};
use hyper::client::conn::http1::handshake;
use hyper_util::rt::TokioIo;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject as _};
use rustls::{ClientConfig, RootCertStore};
use serde_json::{Value, json};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use super::KEY_ID;
use crate::Response;
use crate::failure::fail;

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);

type Outcome<T> = Result<T, Box<dyn Error + Send + Sync>>;

/// Sends signed requests to one server. Tests change the fields to forge requests.
#[derive(Clone, Debug)]
pub struct Peer {
    /// The server that it claims to be.
    pub origin: String,
    /// The key with which it signs, as [`KEY_ID`].
    pub key: SigningKey,
    /// The server for which it signs.
    pub destination: String,
    /// Where it connects.
    pub address: SocketAddr,
    /// The expected name in the server's certificate, and its own certificate; `None` for plain HTTP.
    pub tls: Option<(String, Arc<ClientConfig>)>,
}

pub(super) fn tls_config([ca, cert, key]: &[PathBuf; 3]) -> Outcome<Arc<ClientConfig>> {
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_file(ca)?)?;
    let config = ClientConfig::builder_with_provider(alphorn_egress::tls_provider().into())
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_client_auth_cert(
            vec![CertificateDer::from_pem_file(cert)?],
            PrivateKeyDer::from_pem_file(key)?,
        )?;
    Ok(Arc::new(config))
}

impl Peer {
    /// Sends a signed `GET` request.
    pub async fn get(&self, path: &str) -> Response {
        self.send(Method::GET, path, None, String::new()).await
    }

    /// Sends a signed `PUT` request.
    pub async fn put(&self, path: &str, body: Value) -> Response {
        self.send(Method::PUT, path, Some(&body), body.to_string()).await
    }

    /// Sends a signed `POST` request.
    pub async fn post(&self, path: &str, body: Value) -> Response {
        self.send(Method::POST, path, Some(&body), body.to_string()).await
    }

    /// Returns the signature of an object in unpadded base64.
    #[must_use]
    pub fn signature(&self, mut object: Value) -> String {
        object.sort_all_objects();
        STANDARD_NO_PAD.encode(self.key.sign(object.to_string().as_bytes()).to_bytes())
    }

    /// Sends `text` as the body of a request whose signature covers `content`.
    pub async fn send(&self, method: Method, path: &str, content: Option<&Value>, text: String) -> Response {
        let Self { origin, destination, .. } = self;
        let mut signed =
            json!({ "method": method.as_str(), "uri": path, "origin": origin, "destination": destination });
        if let Some(content) = content {
            signed["content"] = content.clone();
        }
        let signature = self.signature(signed);
        let authorization = format!(
            r#"X-Matrix origin="{origin}",destination="{destination}",key="{KEY_ID}",sig="{signature}""#
        );
        let request = Request::builder().method(&method).uri(path).header(header::HOST, destination);
        let request = request.header(header::AUTHORIZATION, authorization);
        let send = async {
            let request = request.body(Full::from(text))?;
            let stream = TcpStream::connect(self.address).await?;
            let Some((name, config)) = self.tls.clone() else { return exchange(stream, request).await };
            exchange(TlsConnector::from(config).connect(name.try_into()?, stream).await?, request).await
        };
        match tokio::time::timeout(RESPONSE_TIMEOUT, Box::pin(send)).await {
            Ok(Ok(response)) => response,
            Ok(Err(error)) => fail(&format!("{method} {path}: {error}")),
            Err(_) => fail(&format!("{method} {path}: no response within {RESPONSE_TIMEOUT:?}")),
        }
    }
}

async fn exchange<S>(stream: S, request: Request<Full<Bytes>>) -> Outcome<Response>
where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let request_line = format!("{} {}", request.method(), request.uri());
    let (mut sender, connection) = handshake(TokioIo::new(stream)).await?;
    tokio::spawn(connection);
    let (head, body) = sender.send_request(request).await?.into_parts();
    let bytes = body.collect().await?.to_bytes();
    Ok(Response { request_line, status: head.status, headers: head.headers, bytes })
}
