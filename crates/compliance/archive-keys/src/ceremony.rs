//! Creating the archive's key, splitting it, and putting it together again.

use std::collections::BTreeMap;

use blahaj::Sharks;
use vodozemac::{
    Curve25519SecretKey,
    pk_encryption::{Message, PkDecryption},
};
use zeroize::Zeroizing;

use crate::{
    ArchiverKey, KeyError, Manifest, Result, Share, ShareEntry, manifest::check_numbers, share, take_secret,
};

/// A person who receives a share.
#[derive(Debug, Clone)]
pub struct Officer {
    /// The name.
    pub name: String,
    /// The recipient of age to which the share is encrypted; `None` for a share on paper.
    pub recipient: Option<String>,
}

/// The file for one officer.
pub struct ShareFile {
    /// The name of the file.
    pub name: String,
    /// Its content.
    pub content: Zeroizing<Vec<u8>>,
}

/// The results of a key ceremony. The private key is not among them.
pub struct Ceremony {
    /// What is public.
    pub manifest: Manifest,
    /// The secret of the archiver.
    pub archiver_key: ArchiverKey,
    /// The shares, in the order of the officers.
    pub shares: Vec<ShareFile>,
}

impl Ceremony {
    /// Creates a key, and one share of it for each officer.
    ///
    /// # Errors
    /// If a name or recipient is invalid, or the threshold does not suit the number of officers.
    pub fn hold(officers: &[Officer], threshold: u8, now_ms: u64) -> Result<Self> {
        let archiver_key = ArchiverKey::generate();
        let (manifest, shares) = deal(officers, threshold, archiver_key.public_key(), now_ms)?;
        let shares = share_files(&manifest, &shares, officers)?;
        Ok(Self { manifest, archiver_key, shares })
    }
}

/// Creates a key, and returns its manifest and shares.
pub(crate) fn deal(
    officers: &[Officer],
    threshold: u8,
    archiver_key: String,
    now_ms: u64,
) -> Result<(Manifest, Vec<Share>)> {
    check_numbers(threshold, officers.len())?;
    let key = PkDecryption::new();
    let secret = take_secret(key.secret_key().to_bytes());
    let shares: Vec<Share> = Sharks(threshold)
        .dealer(secret.as_slice())
        .take(officers.len())
        .map(|share| Share::new(&share))
        .collect();
    let entry = |(share, officer): (&Share, &Officer)| ShareEntry {
        number: share.number(),
        officer: officer.name.clone(),
        sha256: share.sha256(),
        proof_key: share.proof_key().public_key().to_base64(),
    };
    let manifest = Manifest {
        created_ms: now_ms,
        public_key: key.public_key().to_base64(),
        archiver_key,
        threshold,
        shares: shares.iter().zip(officers).map(entry).collect(),
        earlier_keys: Vec::new(),
        signatures: Vec::new(),
    };
    manifest.check()?;
    Ok((manifest, shares))
}

/// Returns the file of each officer. It names the fingerprint, so the manifest must be complete.
pub(crate) fn share_files(
    manifest: &Manifest,
    shares: &[Share],
    officers: &[Officer],
) -> Result<Vec<ShareFile>> {
    // Nobody must find out years later that the shares open nothing.
    for subset in shares.windows(usize::from(manifest.threshold)) {
        ArchiveKey::combine(manifest, subset)?;
    }
    shares.iter().zip(officers).map(|(share, officer)| share_file(manifest, share, officer)).collect()
}

fn share_file(manifest: &Manifest, share: &Share, officer: &Officer) -> Result<ShareFile> {
    let text = share.text(manifest, &officer.name);
    let (ending, content) = match &officer.recipient {
        Some(recipient) => ("age", share::seal(&text, recipient)?),
        None => ("txt", text.as_bytes().to_vec()),
    };
    Ok(ShareFile { name: format!("share-{}.{ending}", share.number()), content: Zeroizing::new(content) })
}

/// Returns a private key if it belongs to a public one.
fn private_key(secret: &[u8], public_key: &str) -> Option<PkDecryption> {
    let key = PkDecryption::from_key(Curve25519SecretKey::from_slice(<&[u8; 32]>::try_from(secret).ok()?));
    (key.public_key().to_base64() == public_key).then_some(key)
}

/// The private key of the archive, and the keys that it has replaced. They cannot be written anywhere in clear, and are
/// erased from memory when this is dropped.
pub struct ArchiveKey {
    current: PkDecryption,
    /// In the order of the manifest.
    earlier: Vec<PkDecryption>,
}

impl ArchiveKey {
    /// Computes the key from enough different shares.
    ///
    /// # Errors
    /// If there are too few, or one is not a share of this archive.
    pub fn combine(manifest: &Manifest, shares: &[Share]) -> Result<Self> {
        let mut different = BTreeMap::new();
        for share in shares {
            let parsed = blahaj::Share::try_from(share.bytes()).map_err(KeyError::new)?;
            different.insert(manifest.check_share(share)?.number, parsed);
        }
        let (threshold, found) = (manifest.threshold, different.len());
        let too_few = || KeyError::new(format!("expected {threshold} different shares, found {found}"));
        let secret = Zeroizing::new(Sharks(threshold).recover(different.values()).map_err(|_| too_few())?);
        let current = private_key(&secret, &manifest.public_key)
            .ok_or_else(|| KeyError::new("the shares do not result in the key of this archive"))?;
        let mut key = Self { current, earlier: Vec::new() };
        for earlier in &manifest.earlier_keys {
            let secret = key.open_secret(&earlier.sealed_key).ok();
            let opened = secret.and_then(|secret| private_key(secret.as_slice(), &earlier.public_key));
            key.earlier
                .push(opened.ok_or_else(|| KeyError::new("an earlier key in the manifest is damaged"))?);
        }
        Ok(key)
    }

    /// Encrypts all private keys to the key of another manifest, oldest first.
    pub(crate) fn seal_to(&self, manifest: &Manifest) -> Result<Vec<String>> {
        let keys = self.earlier.iter().chain([&self.current]);
        keys.map(|key| manifest.seal_secret(&take_secret(key.secret_key().to_bytes()))).collect()
    }

    /// Opens the result of [`Manifest::seal_secret`].
    ///
    /// # Errors
    /// If it is damaged, was sealed for another archive, or contains anything but 32 bytes.
    pub fn open_secret(&self, sealed: &str) -> Result<Zeroizing<[u8; 32]>> {
        let open = || {
            let (ephemeral, rest) = sealed.split_once('.')?;
            let (ciphertext, mac) = rest.split_once('.')?;
            <[u8; 32]>::try_from(self.decrypt(ephemeral, ciphertext, mac)?.as_slice()).ok()
        };
        open().map(Zeroizing::new).ok_or_else(|| KeyError::new("the archive's key does not open this secret"))
    }

    pub(crate) fn decrypt(&self, ephemeral: &str, ciphertext: &str, mac: &str) -> Option<Zeroizing<Vec<u8>>> {
        let message = Message::from_base64(ciphertext, mac, ephemeral).ok()?;
        // The code of a message does not cover its ciphertext, but it shows which key is the right one.
        let mut keys = std::iter::once(&self.current).chain(self.earlier.iter().rev());
        keys.find_map(|key| key.decrypt(&message).ok()).map(Zeroizing::new)
    }
}
