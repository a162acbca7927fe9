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
        check_numbers(threshold, officers.len())?;
        let (key, archiver_key) = (PkDecryption::new(), ArchiverKey::generate());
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
            archiver_key: archiver_key.public_key(),
            threshold,
            shares: shares.iter().zip(officers).map(entry).collect(),
        };
        manifest.check()?;
        // Nobody must find out years later that the shares open nothing.
        for subset in shares.windows(usize::from(threshold)) {
            ArchiveKey::combine(&manifest, subset)?;
        }
        let files = shares.iter().zip(officers).map(|(share, officer)| share_file(&manifest, share, officer));
        let shares = files.collect::<Result<_>>()?;
        Ok(Self { manifest, archiver_key, shares })
    }
}

fn share_file(manifest: &Manifest, share: &Share, officer: &Officer) -> Result<ShareFile> {
    let text = share.text(manifest, &officer.name);
    let (ending, content) = match &officer.recipient {
        Some(recipient) => ("age", share::seal(&text, recipient)?),
        None => ("txt", text.as_bytes().to_vec()),
    };
    Ok(ShareFile { name: format!("share-{}.{ending}", share.number()), content: Zeroizing::new(content) })
}

/// The private key of the archive. It cannot be written anywhere, and is erased from memory when it is dropped.
pub struct ArchiveKey(PkDecryption);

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
        let key = <&[u8; 32]>::try_from(secret.as_slice()).ok().map(Curve25519SecretKey::from_slice);
        match key.map(PkDecryption::from_key) {
            Some(key) if key.public_key().to_base64() == manifest.public_key => Ok(Self(key)),
            _ => Err(KeyError::new("the shares do not result in the key of this archive")),
        }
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
        self.0.decrypt(&message).ok().map(Zeroizing::new)
    }
}
