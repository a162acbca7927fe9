//! The server's Ed25519 key. Processors with the necessary instructions sign with a faster implementation
//! (`docs/decisions/0069-events-are-signed-with-graviola.md`). Ed25519 is deterministic, so the signatures are the same.

use ruma_signatures::{Ed25519KeyPair, Ed25519KeyPairParseError, KeyPair, Signature};

/// The PKCS#8 format of an Ed25519 private key is this prefix and the 32 bytes of the seed (RFC 8410, section 7).
const PKCS8_PREFIX: [u8; 16] =
    [0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20];

/// A key that signs with the fastest implementation that the processor supports.
pub(super) struct SigningKey {
    portable: Ed25519KeyPair,
    #[cfg(target_arch = "x86_64")]
    accelerated: Option<x86_64::AcceleratedKey>,
}

impl SigningKey {
    pub(super) fn from_seed(version: &str, seed: &[u8; 32]) -> Result<Self, Ed25519KeyPairParseError> {
        let document = zeroize::Zeroizing::new([&PKCS8_PREFIX[..], seed].concat());
        let portable = Ed25519KeyPair::from_der(&document, version.to_owned())?;
        Ok(Self {
            #[cfg(target_arch = "x86_64")]
            accelerated: x86_64::AcceleratedKey::new(seed, &portable),
            portable,
        })
    }

    pub(super) fn public_key(&self) -> [u8; 32] {
        self.portable.public_key()
    }
}

impl KeyPair for SigningKey {
    fn sign(&self, message: &[u8]) -> Signature {
        #[cfg(target_arch = "x86_64")]
        if let Some(key) = &self.accelerated {
            return key.sign(message);
        }
        self.portable.sign(message)
    }
}

impl std::fmt::Debug for SigningKey {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.portable.fmt(formatter)
    }
}

#[cfg(target_arch = "x86_64")]
mod x86_64 {
    use graviola::signing::eddsa::Ed25519SigningKey;
    use ruma_common::{AnyKeyName, OwnedSigningKeyId};
    use ruma_signatures::{Ed25519KeyPair, KeyPair as _, Signature};

    pub(super) struct AcceleratedKey {
        id: OwnedSigningKeyId<AnyKeyName>,
        key: Ed25519SigningKey,
    }

    impl AcceleratedKey {
        /// Returns `None` if the processor lacks an instruction, or if a test signature differs from that of `portable`.
        pub(super) fn new(seed: &[u8; 32], portable: &Ed25519KeyPair) -> Option<Self> {
            // graviola panics without them. Virtual machines often hide some.
            let is_supported = is_x86_feature_detected!("adx")
                && is_x86_feature_detected!("aes")
                && is_x86_feature_detected!("avx")
                && is_x86_feature_detected!("avx2")
                && is_x86_feature_detected!("bmi1")
                && is_x86_feature_detected!("bmi2")
                && is_x86_feature_detected!("pclmulqdq");
            if !is_supported {
                return None;
            }
            let key = Ed25519SigningKey::from_bytes(seed).ok()?;
            let (id, expected) = portable.sign(b"{}").into_parts();
            (key.sign(b"{}")[..] == expected).then_some(Self { id, key })
        }

        pub(super) fn sign(&self, message: &[u8]) -> Signature {
            Signature::new(self.id.clone(), self.key.sign(message).to_vec())
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::{collection::vec, prelude::any, prop_assert_eq, proptest};

    use super::*;

    proptest! {
        #[test]
        fn signatures_do_not_depend_on_the_processor(seed: [u8; 32], message in vec(any::<u8>(), 0..1_500)) {
            let key = SigningKey::from_seed("1", &seed).unwrap();
            prop_assert_eq!(key.sign(&message).into_parts(), key.portable.sign(&message).into_parts());
        }
    }
}
