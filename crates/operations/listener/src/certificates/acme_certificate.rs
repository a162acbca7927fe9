//! A certificate that was obtained with ACME, and the file that stores it.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use alphorn_host::data_dir::{ACME_FILE, read_text};
use alphorn_model::TimestampMs;
use anyhow::Context as _;
use rustls::sign::CertifiedKey;
use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use x509_cert::der::Decode as _;
use x509_cert::ext::pkix::SubjectAltName;
use x509_cert::ext::pkix::name::GeneralName;
use zeroize::Zeroizing;

/// A certificate with its private key.
pub struct AcmeCertificate {
    certified: Arc<CertifiedKey>,
    directory_url: String,
    names: BTreeSet<String>,
    not_before_ms: TimestampMs,
    not_after_ms: TimestampMs,
}

impl AcmeCertificate {
    /// Returns the content of [`ACME_FILE`].
    pub fn format(directory_url: &str, pem: &str) -> Zeroizing<String> {
        Zeroizing::new(format!("{directory_url}\n{pem}"))
    }

    /// Parses the content of [`ACME_FILE`], and checks that key and certificate belong together.
    pub fn parse(text: &str) -> anyhow::Result<Self> {
        let (directory_url, pem) = text.split_once('\n').context("it is incomplete")?;
        let chain = CertificateDer::pem_slice_iter(pem.as_bytes()).collect::<Result<Vec<_>, _>>()?;
        let leaf = x509_cert::Certificate::from_der(chain.first().context("it contains no certificate")?)?;
        let leaf = leaf.tbs_certificate();
        let (_, names) = leaf.get_extension::<SubjectAltName>()?.context("it contains no names")?;
        let names = names.0.iter().filter_map(|name| match name {
            GeneralName::DnsName(name) => Some(name.to_string().to_ascii_lowercase()),
            _ => None,
        });
        let key = PrivateKeyDer::from_pem_slice(pem.as_bytes())?;
        Ok(Self {
            certified: Arc::new(CertifiedKey::from_der(chain, key, &alphorn_egress::tls_provider())?),
            directory_url: directory_url.to_owned(),
            names: names.collect(),
            not_before_ms: leaf.validity().not_before.to_unix_duration().as_secs() * 1000,
            not_after_ms: leaf.validity().not_after.to_unix_duration().as_secs() * 1000,
        })
    }

    /// Loads the stored certificate. A damaged one is ignored, so that the server starts and orders another one.
    pub fn load(data_dir: &Path) -> Option<Self> {
        let text = read_text(&data_dir.join(ACME_FILE)).transpose()?.map(Zeroizing::new);
        let loaded = text.map_err(anyhow::Error::from).and_then(|text| Self::parse(&text));
        loaded.inspect_err(|error| tracing::warn!(%error, "ignoring the unusable file {ACME_FILE}")).ok()
    }

    /// Returns true if this authority issued it for all these names.
    pub fn matches(&self, directory_url: &str, names: &BTreeSet<String>) -> bool {
        self.directory_url == directory_url && names.is_subset(&self.names)
    }

    /// The start and the end of its validity, in seconds since 1970.
    pub const fn validity_s(&self) -> (u64, u64) {
        (self.not_before_ms / 1000, self.not_after_ms / 1000)
    }

    /// When half of its lifetime has passed. The other half bridges outages of the internet or the authority.
    pub(crate) fn renewal_time_ms(&self) -> TimestampMs {
        self.not_before_ms.midpoint(self.not_after_ms)
    }

    /// Returns the certificate if it has not expired, and is valid for the name that a client requests.
    pub(super) fn for_name(&self, name: &str, now_ms: TimestampMs) -> Option<Arc<CertifiedKey>> {
        let is_valid = now_ms < self.not_after_ms && self.names.contains(&name.to_ascii_lowercase());
        is_valid.then(|| Arc::clone(&self.certified))
    }
}
