//! Connections to a server that is known by its certificate alone, such as one with a self-signed certificate.

use std::{sync::Arc, time::Duration};

use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, SignatureScheme,
    client::WebPkiServerVerifier,
    client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
    crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature},
};
use rustls_pki_types::{CertificateDer, ServerName, UnixTime, pem::PemObject as _};
use tokio_rustls::TlsConnector;

use crate::{Destinations, Egress, EgressError};

#[derive(Debug)]
struct PinnedCertificate {
    certificates: Vec<CertificateDer<'static>>,
    /// Judges all other certificates.
    authorities: Option<Arc<WebPkiServerVerifier>>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for PinnedCertificate {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if self.certificates.iter().any(|pinned| pinned.as_ref() == certificate.as_ref()) {
            Ok(ServerCertVerified::assertion())
        } else if let Some(authorities) = &self.authorities {
            authorities.verify_server_cert(certificate, intermediates, name, ocsp, now)
        } else {
            Err(CertificateError::UnknownIssuer.into())
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

impl Egress {
    /// Like [`Self::tls_config`], but a server may also present one of the additional certificates itself, whatever its name and expiry.
    ///
    /// # Errors
    /// When no authority is trusted at all.
    pub fn tls_config_with_pins(&self) -> Result<Arc<ClientConfig>, EgressError> {
        if self.extra_certificates.is_empty() {
            return Ok(self.tls_config());
        }

        let mut roots = crate::network::SYSTEM_ROOTS.clone();
        roots.add_parsable_certificates(crate::organisation_roots());
        roots.add_parsable_certificates(self.extra_certificates.clone());
        let provider = Arc::new(crate::tls_provider());
        let algorithms = provider.signature_verification_algorithms;
        let authorities = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider)
            .build()
            .map_err(|error| EgressError::Certificates(error.to_string()))?;

        let verifier = PinnedCertificate {
            certificates: self.extra_certificates.clone(),
            authorities: Some(authorities),
            algorithms,
        };
        let mut config = ClientConfig::clone(self.tls.config());
        config.dangerous().set_certificate_verifier(Arc::new(verifier));
        Ok(Arc::new(config))
    }

    /// Creates a client that trusts only the server that has the key of one certificate, whatever its name and expiry.
    ///
    /// # Errors
    /// When the certificate is invalid.
    pub fn pinned(destinations: Destinations, timeout: Duration, pem: &[u8]) -> Result<Self, EgressError> {
        let certificate = CertificateDer::from_pem_slice(pem)
            .map_err(|error| EgressError::Certificates(error.to_string()))?;
        let provider = Arc::new(crate::tls_provider());
        let verifier = PinnedCertificate {
            certificates: vec![certificate],
            authorities: None,
            algorithms: provider.signature_verification_algorithms,
        };
        let config = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(|error| EgressError::Certificates(error.to_string()))?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier))
            .with_no_client_auth();
        Ok(Self {
            tls: TlsConnector::from(Arc::new(config)),
            extra_certificates: Vec::new(),
            destinations,
            timeout,
            resolver: crate::Resolver::default(),
            ignores_mute: false,
        })
    }
}
