//! The certificate of TLS listeners: from the administrator's files, obtained with ACME, or issued by a private
//! authority that the server creates.

pub mod acme_certificate;
mod authority;
mod authority_key;
mod constraints;
mod files;
mod formats;
#[cfg(test)]
mod tests;

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use acme_certificate::AcmeCertificate;
use alphorn_config::Config;
use alphorn_host::data_dir::{DataDir, DataDirError};
use alphorn_host::sealing::SealError;
use alphorn_model::{Clock, ServerName, SystemClock};
use authority::Authority;
use files::Files;
use parking_lot::RwLock;
use rustls::crypto::ring;
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use x509_cert::der::Decode as _;

/// Why no certificate can be used.
#[derive(Debug, thiserror::Error)]
pub enum CertificateError {
    /// A file cannot be read or has an unexpected content.
    #[error("{path} contains no valid {what}: {reason}")]
    Unusable {
        /// The file.
        path: PathBuf,
        /// The expected content.
        what: &'static str,
        /// The reason.
        reason: String,
    },
    /// A certificate could not be created.
    #[error("cannot create a certificate: {0}")]
    Make(#[from] rcgen::Error),
    /// The authority's key cannot be encrypted.
    #[error("cannot encrypt the key of the private authority: {0}")]
    Seal(#[from] SealError),
    /// The TLS library rejects the certificate.
    #[error("cannot use the certificate: {0}")]
    Tls(#[from] rustls::Error),
    /// The data directory failed.
    #[error(transparent)]
    Folder(#[from] DataDirError),
}

enum Origin {
    /// The administrator's files.
    Files(Files),
    /// The private authority.
    Authority(Box<Authority>),
}

/// The current certificate. It can be replaced while the server runs.
pub struct Certificates {
    origin: Origin,
    current: RwLock<Current>,
    /// Takes precedence for its names, until it expires.
    acme: RwLock<Option<Arc<AcmeCertificate>>>,
    clock: Arc<dyn Clock>,
}

struct Current {
    certified: Arc<CertifiedKey>,
    modified: Vec<Option<SystemTime>>,
}

impl fmt::Debug for Certificates {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Certificates")
    }
}

impl ResolvesServerCert for Certificates {
    fn resolve(&self, client: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let acme = self.acme().and_then(|acme| acme.for_name(client.server_name()?, self.clock.now_ms()));
        acme.or_else(|| Some(Arc::clone(&self.current.read().certified)))
    }
}

impl Certificates {
    /// Loads or creates the certificate.
    pub fn prepare(
        config: &Config,
        folder: &DataDir,
        name: &ServerName,
        host_name: &str,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, CertificateError> {
        let origin = match config.tls.cert_file.clone() {
            Some(cert) => Origin::Files(Files {
                cert,
                key: config.tls.key_file.clone(),
                password: config.tls.password_file.clone(),
            }),
            None => Origin::Authority(Box::new(Authority::prepare(
                config,
                folder,
                name,
                host_name,
                Arc::clone(&clock),
            )?)),
        };
        let current = RwLock::new(load(&origin)?);
        let acme = config.tls.acme.enabled.then(|| AcmeCertificate::load(folder.root())).flatten();
        Ok(Self { origin, current, acme: RwLock::new(acme.map(Arc::new)), clock })
    }

    /// Loads a certificate and its key from files.
    pub fn from_files(cert: PathBuf, key: PathBuf) -> Result<Self, CertificateError> {
        let origin = Origin::Files(Files::pair(cert, key));
        let current = RwLock::new(load(&origin)?);
        Ok(Self { origin, current, acme: RwLock::new(None), clock: Arc::new(SystemClock) })
    }

    /// The certificate that was obtained with ACME.
    pub fn acme(&self) -> Option<Arc<AcmeCertificate>> {
        self.acme.read().clone()
    }

    /// Uses a certificate that was obtained with ACME for new connections.
    pub(crate) fn set_acme(&self, certificate: AcmeCertificate) {
        *self.acme.write() = Some(Arc::new(certificate));
    }

    /// The certificate of the private authority in PEM format, which devices must trust. `None` with the
    /// administrator's files.
    pub fn authority_pem(&self) -> Option<&str> {
        match &self.origin {
            Origin::Files(_) => None,
            Origin::Authority(authority) => Some(authority.certificate_pem()),
        }
    }

    /// The start and the end of the validity of the certificate for clients, in seconds since 1970.
    pub fn validity_s(&self) -> Option<(u64, u64)> {
        if let Some(acme) = self.acme() {
            return Some(acme.validity_s());
        }
        let certified = Arc::clone(&self.current.read().certified);
        let leaf = x509_cert::Certificate::from_der(certified.cert.first()?).ok()?;
        let validity = leaf.tbs_certificate().validity();
        Some((
            validity.not_before.to_unix_duration().as_secs(),
            validity.not_after.to_unix_duration().as_secs(),
        ))
    }

    /// Reloads changed files, or issues a new certificate before the old one expires. Returns true if the certificate
    /// was replaced.
    pub fn refresh(&self) -> Result<bool, CertificateError> {
        let due = match &self.origin {
            Origin::Files(files) => files.modified() != self.current.read().modified,
            Origin::Authority(authority) => authority.renew_if_due()?,
        };
        if due {
            let new = load(&self.origin)?;
            *self.current.write() = new;
        }
        Ok(due)
    }

    /// Returns the configuration of TLS listeners.
    pub fn tls_config(self: &Arc<Self>) -> Result<rustls::ServerConfig, CertificateError> {
        let resolver: Arc<dyn ResolvesServerCert> = Arc::<Self>::clone(self);
        let builder = rustls::ServerConfig::builder_with_provider(Arc::new(alphorn_egress::tls_provider()))
            .with_safe_default_protocol_versions()?;
        let mut config = builder.with_no_client_auth().with_cert_resolver(resolver);
        config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        config.ticketer = ring::Ticketer::new()?;
        Ok(config)
    }
}

fn load(origin: &Origin) -> Result<Current, CertificateError> {
    let files = match origin {
        Origin::Files(files) => files.clone(),
        Origin::Authority(authority) => {
            let (cert, key) = authority.server_files();
            Files::pair(cert, key)
        }
    };
    let modified = files.modified();
    Ok(Current { certified: Arc::new(files.load()?), modified })
}

/// Checks that the texts of two files contain a certificate and its private key. Binary formats can be in Base64, and
/// `key` is empty if `certificate` contains both.
pub fn check_pair(certificate: &str, key: &str) -> Result<(), CertificateError> {
    let certificate = (Path::new("the certificate file"), certificate.as_bytes());
    files::combine(certificate, Some((Path::new("the key file"), key.as_bytes())), None).map(drop)
}
