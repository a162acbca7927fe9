//! Divides the list of people into parts, which devices fetch only when they have changed.

use alphorn_model::RawJson;
use sha2::{Digest as _, Sha256};

/// More parts would make a change cheaper, and each request longer.
pub(super) const PARTS: usize = 128;

/// The part of a person, and the digest of their entry. That of a part is the exclusive or of its people's.
#[derive(Clone, Copy)]
pub(super) struct Fingerprint {
    pub(super) part: usize,
    pub(super) digest: u32,
}

impl Fingerprint {
    pub(super) fn of(user_id: &str, profile: &RawJson) -> Self {
        let [part, ..]: [u8; 32] = Sha256::digest(user_id).into();
        let [a, b, c, d, ..]: [u8; 32] =
            Sha256::new_with_prefix(user_id).chain_update(profile.get()).finalize().into();

        Self { part: usize::from(part) % PARTS, digest: u32::from_be_bytes([a, b, c, d]) }
    }
}
