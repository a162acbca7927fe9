//! Mutual TLS between sites: both sides present a certificate of the sites' private authority.

use std::{
    path::{Path, PathBuf},
    sync::Arc,
};

use alphorn_model::ServerName;
use parking_lot::RwLock;
use rustls::{
    ClientConfig, RootCertStore, SignatureScheme,
    client::{ResolvesClientCert, verify_server_name},
    server::{ParsedCertificate, WebPkiClientVerifier},
    sign::CertifiedKey,
};
use rustls_pki_types::{CertificateDer, PrivateKeyDer, UnixTime, pem::PemObject as _};

use crate::settings::bare_host;

/// The protocols that connections between servers offer.
pub(crate) fn protocols() -> Vec<Vec<u8>> {
    vec![b"h2".to_vec(), b"http/1.1".to_vec()]
}

/// The verified certificate of the other side of a connection. The HTTP server adds it to the request's extensions.
#[derive(Debug, Clone)]
pub struct ClientCertificate(pub Arc<CertificateDer<'static>>);

/// Returns true if a certificate is valid for the host of a server name.
pub(crate) fn names_server(certificate: &CertificateDer<'_>, server: &ServerName) -> bool {
    let name = rustls_pki_types::ServerName::try_from(bare_host(server)).ok();
    let parsed = ParsedCertificate::try_from(certificate).ok();
    parsed.zip(name).is_some_and(|(parsed, name)| verify_server_name(&parsed, &name).is_ok())
}

/// Why mutual TLS cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// A file cannot be read or has an unexpected content.
    #[error("cannot use {0}: {1}")]
    File(PathBuf, String),
    /// The TLS library rejects the settings.
    #[error("cannot set up TLS between sites: {0}")]
    Library(#[from] rustls::Error),
}

fn unusable(path: &Path, reason: impl ToString) -> TlsError {
    TlsError::File(path.to_owned(), reason.to_string())
}

/// The authority of the sites, and the certificate of this one.
#[derive(Debug)]
pub struct SiteTls {
    roots: Arc<RootCertStore>,
    server: alphorn_model::OwnedServerName,
    files: [PathBuf; 2],
    current: RwLock<Arc<CertifiedKey>>,
}

impl SiteTls {
    /// Reads the files.
    ///
    /// # Errors
    /// If one is invalid, or the certificate is not for this server.
    pub fn load(server: &ServerName, ca: &Path, cert: &Path, key: &Path) -> Result<Arc<Self>, TlsError> {
        let mut roots = RootCertStore::empty();
        for certificate in read_certificates(ca)? {
            roots.add(certificate).map_err(|error| unusable(ca, error))?;
        }
        Ok(Arc::new(Self {
            roots: Arc::new(roots),
            server: server.to_owned(),
            files: [cert.to_owned(), key.to_owned()],
            current: RwLock::new(read_identity(server, cert, key)?),
        }))
    }

    /// Reads the certificate and its key again. New connections use them.
    pub(crate) fn reload(&self) -> Result<(), TlsError> {
        let [cert, key] = &self.files;
        let identity = read_identity(&self.server, cert, key)?;
        *self.current.write() = identity;
        Ok(())
    }

    /// Checks that other sites accept the certificate at a time.
    pub(crate) fn check_own_certificate(&self, at_ms: u64) -> Result<(), TlsError> {
        let (identity, verifier) = (Arc::clone(&self.current.read()), self.verifier()?);
        let Some((own, others)) = identity.cert.split_first() else { return Ok(()) };
        let time = UnixTime::since_unix_epoch(std::time::Duration::from_millis(at_ms));
        verifier
            .verify_client_cert(own, others, time)
            .map(drop)
            .map_err(|error| unusable(&self.files[0], error))
    }

    pub(crate) fn verifier(
        &self,
    ) -> Result<Arc<dyn rustls::server::danger::ClientCertVerifier>, rustls::Error> {
        WebPkiClientVerifier::builder_with_provider(
            Arc::clone(&self.roots),
            alphorn_egress::tls_provider().into(),
        )
        .build()
        .map_err(|error| rustls::Error::General(error.to_string()))
    }

    pub(crate) fn certificate(&self) -> Arc<CertifiedKey> {
        Arc::clone(&self.current.read())
    }

    pub(crate) fn client_config(self: &Arc<Self>) -> Result<ClientConfig, TlsError> {
        let mut config = ClientConfig::builder_with_provider(alphorn_egress::tls_provider().into())
            .with_safe_default_protocol_versions()?
            .with_root_certificates(Arc::clone(&self.roots))
            .with_client_cert_resolver(Arc::<Self>::clone(self));
        config.alpn_protocols = protocols();
        Ok(config)
    }
}

impl ResolvesClientCert for SiteTls {
    fn resolve(&self, _: &[&[u8]], _: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        Some(Arc::clone(&self.current.read()))
    }

    fn has_certs(&self) -> bool {
        true
    }
}

fn read_certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let all = CertificateDer::pem_file_iter(path).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let all = all.map_err(|error| unusable(path, error))?;
    if all.is_empty() { Err(unusable(path, "it contains no certificate")) } else { Ok(all) }
}

fn read_identity(server: &ServerName, cert: &Path, key: &Path) -> Result<Arc<CertifiedKey>, TlsError> {
    let chain = read_certificates(cert)?;
    if !chain.first().is_some_and(|own| names_server(own, server)) {
        return Err(unusable(cert, format!("the certificate is not for {}", server.host())));
    }
    let private = PrivateKeyDer::from_pem_file(key).map_err(|error| unusable(key, error))?;
    let identity = CertifiedKey::from_der(chain, private, &alphorn_egress::tls_provider());
    identity.map(Arc::new).map_err(|error| unusable(key, error))
}
