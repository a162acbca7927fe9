//! The key of the ACME account. It is derived from the signing key, so that all nodes have the same one.

use anyhow::anyhow;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hkdf::Hkdf;
use p256::SecretKey;
use p256::pkcs8::EncodePrivateKey as _;
use rustls_pki_types::{PrivateKeyDer, PrivatePkcs8KeyDer};
use sha2::{Digest as _, Sha256};
use zeroize::Zeroizing;

/// An ECDSA key on the curve P-256.
pub(super) struct AccountKey(SecretKey);

impl AccountKey {
    /// Derives the key from a secret.
    pub(super) fn derive(secret: &[u8; 32]) -> anyhow::Result<Self> {
        let mut scalar = Zeroizing::new([0; 32]);
        let derived = Hkdf::<Sha256>::new(None, secret).expand(b"alphorn acme account", scalar.as_mut());
        let key = derived.ok().and_then(|()| SecretKey::from_slice(scalar.as_ref()).ok());
        key.map(Self).ok_or_else(|| anyhow!("cannot derive the key of the ACME account"))
    }

    /// The JWK thumbprint of the public key (RFC 7638).
    pub(super) fn thumbprint(&self) -> String {
        // An uncompressed point consists of a tag and two coordinates.
        let point = self.0.public_key().to_sec1_bytes();
        let [x, y] =
            [1..33, 33..65].map(|range| URL_SAFE_NO_PAD.encode(point.get(range).unwrap_or_default()));
        URL_SAFE_NO_PAD.encode(Sha256::digest(format!(r#"{{"crv":"P-256","kty":"EC","x":"{x}","y":"{y}"}}"#)))
    }

    /// The key in the form that the ACME library needs.
    pub(super) fn to_credentials(&self) -> anyhow::Result<(instant_acme::Key, PrivateKeyDer<'static>)> {
        let der = PrivatePkcs8KeyDer::from(self.0.to_pkcs8_der()?.as_bytes().to_vec());
        Ok((instant_acme::Key::from_pkcs8_der(der.clone_key())?, der.into()))
    }
}
