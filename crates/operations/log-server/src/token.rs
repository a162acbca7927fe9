//! Tokens with which machines join a cluster. A token contains the fingerprint of the authority of the log servers, so
//! that the joining machine recognises the cluster, and a secret by which the cluster recognises the machine.
//!
//! Each token is a file that contains what it permits. Its name is a hash of the secret. Deleting a file succeeds only
//! once, and so does joining with its token.

use std::fmt;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use alphorn_host::data_dir::{make_private_folder, read_text, write_file};
use alphorn_model::{Clock as _, Entropy as _, SystemClock, SystemEntropy, TimestampMs};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject as _;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::files::path;

const FOLDER: &str = "tokens";
const VALIDITY_MS: u64 = 60 * 60 * 1000;
const SECRET_BYTES: usize = 16;

/// The SHA-256 hash of a certificate.
pub type Fingerprint = [u8; 32];

/// Returns the fingerprint of a certificate in PEM format.
pub(crate) fn fingerprint(pem: &str) -> anyhow::Result<Fingerprint> {
    Ok(Sha256::digest(CertificateDer::from_pem_slice(pem.as_bytes())?).into())
}

/// A token.
#[derive(Clone, PartialEq, Eq)]
pub struct Token {
    /// The fingerprint of the cluster's certificate authority.
    pub authority: Fingerprint,
    secret: [u8; SECRET_BYTES],
}

impl fmt::Display for Token {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&URL_SAFE_NO_PAD.encode([&self.authority[..], &self.secret].concat()))
    }
}

/// Never shows the secret.
impl fmt::Debug for Token {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Token(..)")
    }
}

impl FromStr for Token {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        const EXPECTED: &str = "the token is incomplete: copy all of it";
        let bytes = URL_SAFE_NO_PAD.decode(text.trim()).map_err(|_| EXPECTED)?;
        let (authority, secret) = bytes.split_at_checked(32).ok_or(EXPECTED)?;
        let authority = authority.try_into().map_err(|_| EXPECTED)?;
        Ok(Self { authority, secret: secret.try_into().map_err(|_| EXPECTED)? })
    }
}

/// What a token permits.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Permission {
    expires_at_ms: TimestampMs,
    /// The machine that the joining one replaces.
    pub(super) replaces: Option<u32>,
    /// The name of the standby site whose first machine the joining one becomes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) standby: Option<String>,
    /// The address at which that machine waits for this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) dial: Option<IpAddr>,
}

fn file(data_dir: &Path, secret: &str) -> PathBuf {
    let hash = hex::encode(Sha256::digest(secret));
    path(data_dir, FOLDER).join(hash)
}

impl Token {
    /// Creates a token that permits one machine to join, optionally in place of another one.
    pub fn create(data_dir: &Path, authority: Fingerprint, replaces: Option<u32>) -> anyhow::Result<Self> {
        Self::store(data_dir, authority, replaces, None, None)
    }

    /// Creates a token that permits one machine to start a standby site.
    pub(crate) fn create_for_standby(
        data_dir: &Path,
        authority: Fingerprint,
        site: &str,
        dial: Option<IpAddr>,
    ) -> anyhow::Result<Self> {
        Self::store(data_dir, authority, None, Some(site.to_owned()), dial)
    }

    fn store(
        data_dir: &Path,
        authority: Fingerprint,
        replaces: Option<u32>,
        standby: Option<String>,
        dial: Option<IpAddr>,
    ) -> anyhow::Result<Self> {
        let mut secret = [0; SECRET_BYTES];
        SystemEntropy.fill(&mut secret);
        let token = Self { authority, secret };
        let folder = path(data_dir, FOLDER);
        make_private_folder(&folder)?;
        delete_expired(&folder)?;
        let permission =
            Permission { expires_at_ms: SystemClock.now_ms() + VALIDITY_MS, replaces, standby, dial };
        write_file(&file(data_dir, &token.secret()), &serde_json::to_vec(&permission)?, 0o600)?;
        Ok(token)
    }

    /// The part that only the cluster and the joining machine know.
    pub fn secret(&self) -> String {
        URL_SAFE_NO_PAD.encode(self.secret)
    }
}

fn delete_expired(folder: &Path) -> std::io::Result<()> {
    for entry in std::fs::read_dir(folder)? {
        let path = entry?.path();
        if !read(&path).is_some_and(|permission| is_valid(&permission)) {
            std::fs::remove_file(path)?;
        }
    }
    Ok(())
}

fn read(file: &Path) -> Option<Permission> {
    serde_json::from_str(&read_text(file).ok()??).ok()
}

fn is_valid(permission: &Permission) -> bool {
    SystemClock.now_ms() < permission.expires_at_ms
}

/// Returns what a secret permits; `None` if it is wrong, was used, or has expired.
pub(super) fn permission(data_dir: &Path, secret: &str) -> Option<Permission> {
    read(&file(data_dir, secret)).filter(is_valid)
}

/// Returns the addresses of the machines that have a token, and wait for this one.
pub(super) fn waiting_machines(data_dir: &Path) -> Vec<IpAddr> {
    let files = std::fs::read_dir(path(data_dir, FOLDER)).into_iter().flatten().flatten();
    files.filter_map(|file| read(&file.path()).filter(is_valid)?.dial).collect()
}

/// Uses a secret. Returns false if somebody else was faster.
pub(super) fn redeem(data_dir: &Path, secret: &str) -> bool {
    std::fs::remove_file(file(data_dir, secret)).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_works_once() {
        let data = tempfile::tempdir().unwrap();
        let token = Token::create(data.path(), [7; 32], Some(2)).unwrap();
        assert_eq!(token.to_string().parse::<Token>(), Ok(token.clone()));
        let secret = token.secret();
        assert_eq!(permission(data.path(), &secret).unwrap().replaces, Some(2));
        assert!(redeem(data.path(), &secret));
        assert!(!redeem(data.path(), &secret));
        assert_eq!(permission(data.path(), &secret), None);
        assert_eq!(permission(data.path(), ""), None);
    }

    #[test]
    fn expired_tokens_are_deleted() {
        let data = tempfile::tempdir().unwrap();
        let old = Token::create(data.path(), [7; 32], None).unwrap();
        let expired = Permission { expires_at_ms: 1, replaces: None, standby: None, dial: None };
        std::fs::write(file(data.path(), &old.secret()), serde_json::to_vec(&expired).unwrap()).unwrap();
        assert_eq!(permission(data.path(), &old.secret()), None);
        Token::create(data.path(), [7; 32], None).unwrap();
        assert_eq!(std::fs::read_dir(path(data.path(), FOLDER)).unwrap().count(), 1);
    }

    #[test]
    fn incomplete_tokens_are_recognised() {
        let data = tempfile::tempdir().unwrap();
        let text = Token::create(data.path(), [7; 32], None).unwrap().to_string();
        for wrong in ["", "abc", &text[1..], &text[..60], "!"] {
            assert!(wrong.parse::<Token>().is_err(), "{wrong}");
        }
    }
}
