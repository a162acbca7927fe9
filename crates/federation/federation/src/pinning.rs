//! TLS without an authority. A site that has joined with a token is recognised by the fingerprint of its key.
//!
//! The key is derived from the site's first signing key, so all its nodes and standby sites have it, and a restore brings it back. The
//! client asks for a host name that contains the expected fingerprint. So one verifier serves all sites, and an edge can pass a
//! connection on to the right one. See `docs/decisions/0166-sites-join-with-a-token.md`.

use std::fmt;
use std::sync::Arc;

use alphorn_egress::hmac_sha256;
use rcgen::{CertificateParams, KeyPair};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{verify_tls12_signature, verify_tls13_signature};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{ClientHello, ParsedCertificate, ResolvesServerCert};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, DistinguishedName, Error, ServerConfig,
    SignatureScheme,
};
use rustls_pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use sha2::{Digest as _, Sha256};
use zeroize::Zeroizing;

use crate::tls::{SiteTls, TlsError, protocols};

/// The host name with which a site asks an edge for a tunnel. An edge has no lasting key, so any certificate is accepted for it.
pub const TUNNEL_HOST: &str = "tunnel.alphorn.invalid";
const SITE_DOMAIN: &str = ".site.alphorn.invalid";

/// A label of a host name has at most 63 characters, which is too few for all of SHA-256.
const FINGERPRINT_BYTES: usize = 24;

/// An Ed25519 key in PKCS #8 consists of these bytes and its seed. Specification: RFC 8410, section 10.3.
const PKCS8_PREFIX: [u8; 16] = [48, 46, 2, 1, 0, 48, 5, 6, 3, 43, 101, 112, 4, 34, 4, 32];

/// Returns the fingerprint of the key in a certificate.
#[must_use]
pub fn fingerprint(certificate: &CertificateDer<'_>) -> Option<String> {
    let key = ParsedCertificate::try_from(certificate).ok()?.subject_public_key_info();
    Some(hex::encode(Sha256::digest(&key).get(..FINGERPRINT_BYTES)?))
}

/// Returns true if a text has the form of a fingerprint.
#[must_use]
pub fn is_fingerprint(text: &str) -> bool {
    text.len() == 2 * FINGERPRINT_BYTES && text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
}

/// Returns the host name that stands for a key.
pub(crate) fn host_of(fingerprint: &str) -> String {
    format!("{fingerprint}{SITE_DOMAIN}")
}

/// Returns the fingerprint in such a host name.
#[must_use]
pub fn fingerprint_in(host: &str) -> Option<&str> {
    host.strip_suffix(SITE_DOMAIN)
}

/// A key with a certificate that it has signed itself.
#[derive(Debug, Clone)]
pub struct PinnedKey {
    certified: Arc<CertifiedKey>,
    /// The fingerprint by which others recognise it.
    pub fingerprint: String,
}

impl PinnedKey {
    /// Derives the key from a secret.
    ///
    /// # Errors
    /// If the TLS library rejects it.
    pub fn derive(secret: &[u8]) -> Result<Self, TlsError> {
        let seed = Zeroizing::new(hmac_sha256(secret, b"alphorn site key"));
        let encoded = [&PKCS8_PREFIX[..], &seed[..]].concat();

        let invalid = |error: rcgen::Error| Error::General(error.to_string());
        let pair = KeyPair::try_from(encoded.as_slice()).map_err(invalid)?;
        let certificate = CertificateParams::default().self_signed(&pair).map_err(invalid)?.der().clone();

        let fingerprint =
            fingerprint(&certificate).ok_or(Error::InvalidCertificate(CertificateError::BadEncoding))?;
        let private = PrivateKeyDer::Pkcs8(encoded.into());
        let certified = CertifiedKey::from_der(vec![certificate], private, &alphorn_egress::tls_provider())?;
        Ok(Self { certified: Arc::new(certified), fingerprint })
    }

    /// Returns the configuration of a client that presents this key.
    ///
    /// # Errors
    /// If the TLS library rejects it.
    pub fn client_config(&self) -> Result<ClientConfig, TlsError> {
        let builder = ClientConfig::builder_with_provider(alphorn_egress::tls_provider().into());
        let builder = builder.with_safe_default_protocol_versions()?.dangerous();
        let own = Arc::new(SingleCertAndKey::from(Arc::clone(&self.certified)));
        Ok(builder.with_custom_certificate_verifier(Arc::new(PinnedServers)).with_client_cert_resolver(own))
    }

    /// Returns the configuration of a server that presents this key, and admits the clients that `admits` recognises. With an
    /// `authority`, it also serves the sites that have certificates of that.
    ///
    /// # Errors
    /// If the TLS library rejects it.
    pub fn server_config(
        &self,
        admits: impl Fn(&CertificateDer<'_>) -> bool + Send + Sync + 'static,
        authority: Option<Arc<SiteTls>>,
    ) -> Result<ServerConfig, TlsError> {
        let issued = authority.as_deref().map(SiteTls::verifier).transpose()?;
        let mut config = ServerConfig::builder_with_provider(alphorn_egress::tls_provider().into())
            .with_safe_default_protocol_versions()?
            .with_client_cert_verifier(Arc::new(PinnedClients { admits: Box::new(admits), issued }))
            .with_cert_resolver(Arc::new(OwnCertificates { pinned: Arc::clone(&self.certified), authority }));

        // Sessions stay in memory: a ticket would contain the client's certificate, which is too much for slow links.
        config.alpn_protocols = protocols();
        Ok(config)
    }
}

#[derive(Debug)]
struct OwnCertificates {
    pinned: Arc<CertifiedKey>,
    authority: Option<Arc<SiteTls>>,
}

impl ResolvesServerCert for OwnCertificates {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        match &self.authority {
            Some(authority) if hello.server_name().and_then(fingerprint_in).is_none() => {
                Some(authority.certificate())
            }
            _ => Some(Arc::clone(&self.pinned)),
        }
    }
}

/// The methods that both verifiers need to check that the other side has the key of its certificate.
macro_rules! verify_signatures {
    () => {
        fn verify_tls12_signature(
            &self,
            message: &[u8],
            certificate: &CertificateDer<'_>,
            signature: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            let algorithms = alphorn_egress::tls_provider().signature_verification_algorithms;
            verify_tls12_signature(message, certificate, signature, &algorithms)
        }

        fn verify_tls13_signature(
            &self,
            message: &[u8],
            certificate: &CertificateDer<'_>,
            signature: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            let algorithms = alphorn_egress::tls_provider().signature_verification_algorithms;
            verify_tls13_signature(message, certificate, signature, &algorithms)
        }

        fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
            alphorn_egress::tls_provider().signature_verification_algorithms.supported_schemes()
        }
    };
}

#[derive(Debug)]
struct PinnedServers;

impl ServerCertVerifier for PinnedServers {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let host = name.to_str();
        if host == TUNNEL_HOST || fingerprint(certificate).is_some_and(|found| host == host_of(&found)) {
            return Ok(ServerCertVerified::assertion());
        }
        Err(Error::General("another server than the expected site responds there".to_owned()))
    }

    verify_signatures!();
}

type Admission = dyn Fn(&CertificateDer<'_>) -> bool + Send + Sync;

struct PinnedClients {
    admits: Box<Admission>,
    issued: Option<Arc<dyn ClientCertVerifier>>,
}

impl fmt::Debug for PinnedClients {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("PinnedClients")
    }
}

impl ClientCertVerifier for PinnedClients {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.issued.as_ref().map_or(&[], |issued| issued.root_hint_subjects())
    }

    fn verify_client_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        match &self.issued {
            _ if (self.admits)(certificate) => Ok(ClientCertVerified::assertion()),
            Some(issued) => issued.verify_client_cert(certificate, intermediates, now),
            None => Err(Error::InvalidCertificate(CertificateError::ApplicationVerificationFailure)),
        }
    }

    verify_signatures!();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_key_in_the_host_name_is_accepted() {
        let key = PinnedKey::derive(b"one").unwrap();
        let other = PinnedKey::derive(b"other").unwrap();
        assert!(is_fingerprint(&key.fingerprint));
        assert_eq!(PinnedKey::derive(b"one").unwrap().fingerprint, key.fingerprint);

        let accepts = |host: String| {
            let name = ServerName::try_from(host).unwrap();
            let now = UnixTime::since_unix_epoch(std::time::Duration::ZERO);
            PinnedServers.verify_server_cert(&key.certified.cert[0], &[], &name, &[], now).is_ok()
        };
        assert!(accepts(host_of(&key.fingerprint)));
        assert!(!accepts(host_of(&other.fingerprint)));
        assert!(!accepts("clinic.example".to_owned()));
    }
}
