//! A certificate with which this server proves its identity to a provider, instead of a secret. RFC 7523, section 2.2.

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use ring::{
    digest::{self, SHA1_FOR_LEGACY_USE_ONLY, SHA256},
    rand::SystemRandom,
    signature::{RSA_PKCS1_SHA256, RsaKeyPair},
};
use rustls_pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject as _};
use serde_json::json;

pub(crate) const ASSERTION_TYPE: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";

const LIFETIME_SECONDS: u64 = 300;

/// A certificate with its key.
pub struct ClientCertificate {
    key: RsaKeyPair,
    /// The encoded header of assertions. Entra ID and AD FS find the certificate by its hashes.
    header: String,
}

impl ClientCertificate {
    /// Parses a file with a certificate and its RSA key.
    ///
    /// # Errors
    /// What the file lacks.
    pub fn from_pem(pem: &[u8]) -> Result<Self, &'static str> {
        let certificate =
            CertificateDer::from_pem_slice(pem).map_err(|_| "the file contains no certificate")?;
        let key = match PrivateKeyDer::from_pem_slice(pem) {
            Ok(PrivateKeyDer::Pkcs8(key)) => RsaKeyPair::from_pkcs8(key.secret_pkcs8_der()).ok(),
            Ok(PrivateKeyDer::Pkcs1(key)) => RsaKeyPair::from_der(key.secret_pkcs1_der()).ok(),
            _ => None,
        };
        let hash = |algorithm| URL_SAFE_NO_PAD.encode(digest::digest(algorithm, &certificate));
        let header = json!({ "alg": "RS256", "typ": "JWT", "x5t": hash(&SHA1_FOR_LEGACY_USE_ONLY), "x5t#S256": hash(&SHA256) });
        Ok(Self {
            key: key.ok_or("the file contains no unencrypted RSA key of 2,048 to 4,096 bits")?,
            header: URL_SAFE_NO_PAD.encode(header.to_string()),
        })
    }

    /// Returns an assertion for one request to a token endpoint.
    pub(crate) fn assertion(&self, client_id: &str, endpoint: &str, id: &str, now_s: u64) -> Option<String> {
        let claims = json!({
            "iss": client_id, "sub": client_id, "aud": endpoint, "jti": id,
            "iat": now_s, "nbf": now_s, "exp": now_s + LIFETIME_SECONDS,
        });
        let signed = format!("{}.{}", self.header, URL_SAFE_NO_PAD.encode(claims.to_string()));
        let mut signature = vec![0; self.key.public().modulus_len()];
        self.key.sign(&RSA_PKCS1_SHA256, &SystemRandom::new(), signed.as_bytes(), &mut signature).ok()?;
        Some(format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature)))
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use ring::signature::{RSA_PKCS1_2048_8192_SHA256, UnparsedPublicKey};
    use serde_json::Value;

    use super::*;

    fn made_by_openssl(key: &str) -> Vec<u8> {
        let arguments = ["req", "-x509", "-nodes", "-subj", "/CN=chat", "-keyout", "-", "-newkey", key];
        Command::new("openssl").args(arguments).output().unwrap().stdout
    }

    #[test]
    fn an_assertion_names_the_certificate_and_is_signed_with_its_key() {
        let pem = made_by_openssl("rsa:2048");
        let certificate = ClientCertificate::from_pem(&pem).unwrap();
        let assertion = certificate.assertion("chat", "https://login.test/token", "once", 1_000).unwrap();
        let (signed, signature) = assertion.rsplit_once('.').unwrap();
        UnparsedPublicKey::new(&RSA_PKCS1_2048_8192_SHA256, certificate.key.public())
            .verify(signed.as_bytes(), &URL_SAFE_NO_PAD.decode(signature).unwrap())
            .unwrap();
        let parts: Vec<Value> = signed
            .split('.')
            .map(|part| serde_json::from_slice(&URL_SAFE_NO_PAD.decode(part).unwrap()).unwrap())
            .collect();
        let hash = digest::digest(&SHA256, &CertificateDer::from_pem_slice(&pem).unwrap());
        assert_eq!(parts[0]["x5t#S256"], URL_SAFE_NO_PAD.encode(hash));
        assert_eq!((&parts[1]["aud"], &parts[1]["exp"]), (&json!("https://login.test/token"), &json!(1_300)));
    }

    #[test]
    fn a_key_of_another_kind_is_refused_with_the_cause() {
        assert!(ClientCertificate::from_pem(&made_by_openssl("ed25519")).err().unwrap().contains("RSA"));
    }
}
