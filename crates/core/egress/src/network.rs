//! The organisation's network: its proxy and its root certificates. They are properties of the whole process, so that no client
//! can be forgotten.

use std::sync::{Arc, LazyLock, PoisonError, RwLock};

use rustls_pki_types::{CertificateDer, pem::PemObject as _};

use crate::{EgressError, Proxy};

static NETWORK: RwLock<Network> = RwLock::new(Network { proxy: None, roots: Vec::new() });

/// The certificates of the operating system. Without any, servers with an added authority can still be reached.
pub(crate) static SYSTEM_ROOTS: LazyLock<rustls::RootCertStore> = LazyLock::new(|| {
    let mut roots = rustls::RootCertStore::empty();
    let (trusted_count, _) = roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    tracing::debug!(trusted_count, "loaded the certificates of the operating system");
    roots
});

struct Network {
    proxy: Option<Arc<Proxy>>,
    roots: Vec<CertificateDer<'static>>,
}

/// Sets the proxy and the additional root certificates. Clients that exist already keep their certificates.
pub fn set_network(proxy: Option<Proxy>, roots: Vec<CertificateDer<'static>>) {
    *NETWORK.write().unwrap_or_else(PoisonError::into_inner) = Network { proxy: proxy.map(Arc::new), roots };
}

/// Returns the proxy through which a host is reached.
#[must_use]
pub fn proxy_for(host: &str) -> Option<Arc<Proxy>> {
    NETWORK
        .read()
        .unwrap_or_else(PoisonError::into_inner)
        .proxy
        .clone()
        .filter(|proxy| !proxy.is_exception(host))
}

/// Returns the root certificates that all clients trust in addition to those of the operating system.
#[must_use]
pub fn organisation_roots() -> Vec<CertificateDer<'static>> {
    NETWORK.read().unwrap_or_else(PoisonError::into_inner).roots.clone()
}

/// Parses certificates in PEM format, or one in DER format, as Windows exports it.
///
/// # Errors
/// If one is invalid, or there is none.
pub fn parse_roots(file: &[u8]) -> Result<Vec<CertificateDer<'static>>, EgressError> {
    let invalid = |error: &dyn std::fmt::Display| EgressError::Certificates(error.to_string());
    let file = file.strip_prefix("\u{feff}".as_bytes()).unwrap_or(file);
    let mut roots = CertificateDer::pem_slice_iter(file)
        .collect::<Result<Vec<_>, _>>()
        .map_err(|error| invalid(&error))?;
    if roots.is_empty() {
        roots.push(CertificateDer::from(file.to_vec()));
    }
    for root in &roots {
        rustls::RootCertStore::empty().add(root.clone()).map_err(|_| invalid(&"expected PEM or DER"))?;
    }
    Ok(roots)
}
