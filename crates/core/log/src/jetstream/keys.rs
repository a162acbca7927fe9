//! Keys that are derived from the cluster's secret. Everybody who reaches the broker can write there, so nodes ignore
//! data that is not authenticated with these keys. See `docs/decisions/0018`.

use std::{fmt, sync::Arc};

use hkdf::Hkdf;
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::Sha256;
use zeroize::Zeroizing;

/// Length of an authentication tag in bytes, which is too long to be guessed.
pub(super) const TAG_BYTES: usize = 16;

/// An authentication tag.
pub(super) type Tag = [u8; TAG_BYTES];

/// A key for one purpose.
#[derive(Clone)]
pub(super) struct Authenticator(Hmac<Sha256>);

impl Authenticator {
    fn derive(secret: &str, cluster: &str, purpose: &str) -> Option<Self> {
        let mut key = Zeroizing::new([0_u8; 32]);
        let salt = cluster.as_bytes();
        Hkdf::<Sha256>::new(Some(salt), secret.as_bytes()).expand(purpose.as_bytes(), key.as_mut()).ok()?;
        Hmac::new_from_slice(key.as_ref()).ok().map(Self)
    }

    fn compute_mac(&self, parts: &[&[u8]]) -> Hmac<Sha256> {
        let mut mac = self.0.clone();
        for part in parts {
            // The lengths are included, so that different lists of parts never have the same input.
            mac.update(&(part.len() as u64).to_be_bytes());
            mac.update(part);
        }
        mac
    }

    /// Computes the tag of these parts.
    pub(super) fn tag(&self, parts: &[&[u8]]) -> Tag {
        let mut tag = Tag::default();
        let full = self.compute_mac(parts).finalize().into_bytes();
        tag.iter_mut().zip(full).for_each(|(target, source)| *target = source);
        tag
    }

    /// Verifies the tag of these parts.
    pub(super) fn verifies(&self, parts: &[&[u8]], tag: &[u8]) -> bool {
        tag.len() == TAG_BYTES && self.compute_mac(parts).verify_truncated_left(tag).is_ok()
    }
}

struct Inner {
    records: Authenticator,
    messages: Authenticator,
    values: Authenticator,
}

/// The keys of a cluster. Cheap to clone.
#[derive(Clone)]
pub struct Keys(Arc<Inner>);

impl fmt::Debug for Keys {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Keys")
    }
}

impl Keys {
    /// Derives the keys of a cluster from its name and secret; `None` if they cannot be derived.
    #[must_use]
    pub fn derive(secret: &str, cluster: &str) -> Option<Self> {
        let key = |purpose| Authenticator::derive(secret, cluster, purpose);
        Some(Self(Arc::new(Inner {
            records: key("alphorn cluster records")?,
            messages: key("alphorn cluster messages")?,
            values: key("alphorn cluster values")?,
        })))
    }

    /// The key for records on the log.
    pub(super) fn records(&self) -> &Authenticator {
        &self.0.records
    }

    /// The key for messages that are not stored on the log.
    pub(super) fn messages(&self) -> &Authenticator {
        &self.0.messages
    }

    /// The key for values in the broker's key-value store: leases and cursors.
    pub(super) fn values(&self) -> &Authenticator {
        &self.0.values
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tags_are_valid_only_for_their_parts_purpose_and_cluster() {
        let keys = Keys::derive("a secret of some length", "bank").unwrap();
        let tag = keys.records().tag(&[b"ab", b"c"]);
        assert!(keys.records().verifies(&[b"ab", b"c"], &tag));
        assert!(!keys.records().verifies(&[b"a", b"bc"], &tag));
        assert!(!keys.records().verifies(&[b"ab", b"c"], &tag[..8]), "a truncated tag");
        assert!(!keys.messages().verifies(&[b"ab", b"c"], &tag));
        for (secret, cluster) in [("a secret of some length", "bunk"), ("another secret of some", "bank")] {
            let other = Keys::derive(secret, cluster).unwrap();
            assert!(!other.records().verifies(&[b"ab", b"c"], &tag));
        }
    }
}
