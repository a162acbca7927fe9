//! Replacing the archive's key. Enough officers of the old key sign the new manifest, which contains the old private key,
//! encrypted to the new one. So nothing that was sealed has to change.

use std::collections::BTreeMap;

use serde_json::json;

use crate::{
    ArchiveKey, EarlierKey, KeyError, Manifest, Officer, Result, Share, ShareEntry, ShareFile,
    ShareSignature,
    ceremony::{deal, share_files},
    is_signed, signed_bytes,
};

const PURPOSE: &str = "alphorn archive key replacement";

/// Most replacements of one archive's key. The manifest has to fit into a request of the archiver.
const EARLIER_KEYS_MAX: usize = 100;

/// The results of a ceremony that replaces the key. The archiver keeps its own key.
pub struct Replacement {
    /// What is public.
    pub manifest: Manifest,
    /// The shares, in the order of the new officers.
    pub shares: Vec<ShareFile>,
}

impl Replacement {
    /// Creates a new key that also opens everything that the old one does, and one share of it for each officer.
    ///
    /// # Errors
    /// If the old shares are too few or damaged, a name or recipient is invalid, or the threshold does not suit the number
    /// of officers.
    pub fn hold(
        (old, old_shares): (&Manifest, &[Share]),
        officers: &[Officer],
        threshold: u8,
        now_ms: u64,
    ) -> Result<Self> {
        let old_key = ArchiveKey::combine(old, old_shares)?;
        let (mut manifest, shares) = deal(officers, threshold, old.archiver_key.clone(), now_ms)?;
        let replaced = EarlierKey {
            fingerprint: old.fingerprint(),
            public_key: old.public_key.clone(),
            replaced_ms: now_ms,
            sealed_key: String::new(),
        };
        let keys = old.earlier_keys.iter().cloned().chain([replaced]).zip(old_key.seal_to(&manifest)?);
        manifest.earlier_keys = keys.map(|(key, sealed_key)| EarlierKey { sealed_key, ..key }).collect();
        let message = signed_bytes(PURPOSE, manifest.signed_text().as_bytes());
        let signers: BTreeMap<u8, &Share> = old_shares.iter().map(|share| (share.number(), share)).collect();
        for (number, share) in signers {
            manifest
                .signatures
                .push(ShareSignature { number, signature: share.proof_key().sign(&message).to_base64() });
        }
        old.check_successor(&manifest)?;
        Ok(Self { shares: share_files(&manifest, &shares, officers)?, manifest })
    }
}

impl Manifest {
    /// Canonical JSON of everything but the signatures.
    fn signed_text(&self) -> String {
        let mut unsigned = json!(Self { signatures: Vec::new(), ..self.clone() });
        unsigned.sort_all_objects();
        unsigned.to_string()
    }

    /// Returns true if this manifest says that it has replaced the one with a fingerprint, directly or not.
    #[must_use]
    pub fn has_replaced(&self, fingerprint: &str) -> bool {
        self.earlier_keys.iter().any(|key| key.fingerprint == fingerprint)
    }

    /// Returns the officers of this key who have agreed that another manifest replaces it.
    ///
    /// # Errors
    /// If they are too few, or the other manifest is invalid or does not directly follow this one.
    pub fn check_successor(&self, new: &Self) -> Result<Vec<&ShareEntry>> {
        new.check()?;
        if new.earlier_keys.len() > EARLIER_KEYS_MAX {
            return Err(KeyError::new(format!("a key can be replaced at most {EARLIER_KEYS_MAX} times")));
        }
        let fingerprint = self.fingerprint();
        let previous = new.earlier_keys.last().map_or("none", |key| key.fingerprint.as_str());
        if previous != fingerprint || new.archiver_key != self.archiver_key {
            return Err(KeyError::new(format!(
                "expected a manifest that replaces the key {fingerprint}, found one that replaces {previous}"
            )));
        }
        let text = new.signed_text();
        let has_signed = |entry: &&ShareEntry| {
            let signed = new.signatures.iter().find(|signed| signed.number == entry.number);
            signed.is_some_and(|signed| {
                is_signed(&entry.proof_key, PURPOSE, text.as_bytes(), &signed.signature)
            })
        };
        let signers: Vec<&ShareEntry> = self.shares.iter().filter(has_signed).collect();
        if signers.len() < usize::from(self.threshold) {
            return Err(KeyError::new(format!(
                "expected the signatures of {} officers of the key {fingerprint}, found {}",
                self.threshold,
                signers.len()
            )));
        }
        Ok(signers)
    }
}
