//! Stores the key of the private authority. It is encrypted with a secret that only encrypted backups contain, so a stolen
//! backup cannot be used to issue certificates that devices trust.

use std::path::{Path, PathBuf};

use alphorn_config::Config;
use alphorn_host::data_dir::{DataDir, read_text, write_file};
use alphorn_host::sealing;
use alphorn_model::{SystemEntropy, secret};
use zeroize::Zeroizing;

use crate::certificates::CertificateError;

/// The default name of the file with the secret, in the data directory.
const SECRET: &str = "authority.secret";
const SECRET_CHARS: usize = 43;
const SECRET_CHARS_MIN: usize = 16;
const PURPOSE: &str = "alphorn private authority";
/// The start of an unencrypted key, as older versions stored it.
const PLAIN: &str = "-----BEGIN";

/// The file with the authority's key, and the secret that decrypts it.
pub(super) struct KeyFile {
    path: PathBuf,
    secret: PathBuf,
    /// Whether the administrator configured the file with the secret.
    given: bool,
}

impl KeyFile {
    pub(super) fn new(config: &Config, data: &DataDir, path: PathBuf) -> Self {
        let given = config.tls.authority_secret_file.clone();
        Self { path, given: given.is_some(), secret: given.unwrap_or_else(|| data.path(SECRET)) }
    }

    /// The path of the file with the secret.
    pub(super) fn secret_file(&self) -> &Path {
        &self.secret
    }

    fn secret(&self) -> Result<Option<Zeroizing<String>>, CertificateError> {
        let text = read_text(&self.secret)?.map(|text| Zeroizing::new(text.trim().to_owned()));
        match text {
            Some(text) if text.chars().count() < SECRET_CHARS_MIN => Err(CertificateError::Unusable {
                path: self.secret.clone(),
                what: "secret",
                reason: format!("it has less than {SECRET_CHARS_MIN} characters"),
            }),
            text => Ok(text),
        }
    }

    /// Encrypts and stores a key.
    pub(super) fn write(&self, pem: &str) -> Result<(), CertificateError> {
        let secret = match self.secret()? {
            Some(secret) => secret,
            None if self.given => {
                return Err(CertificateError::Unusable {
                    path: self.secret.clone(),
                    what: "secret",
                    reason: "the file does not exist".to_owned(),
                });
            }
            None => {
                let made = Zeroizing::new(secret::alphanumeric(&SystemEntropy, SECRET_CHARS));
                write_file(&self.secret, made.as_bytes(), 0o600)?;
                made
            }
        };
        let sealed = sealing::seal(&secret, PURPOSE, "", pem, &SystemEntropy)?;
        Ok(write_file(&self.path, sealed.as_bytes(), 0o600)?)
    }

    /// Returns the key, or `None` if its secret is missing. An unencrypted key is encrypted.
    pub(super) fn read(&self) -> Result<Option<Zeroizing<String>>, CertificateError> {
        let Some(text) = read_text(&self.path)?.map(Zeroizing::new) else { return Ok(None) };
        if text.starts_with(PLAIN) {
            self.write(&text)?;
            return Ok(Some(text));
        }
        let Some(secret) = self.secret()? else { return Ok(None) };
        match sealing::unseal(&secret, PURPOSE, "", text.trim()) {
            Ok(pem) => Ok(Some(pem)),
            Err(error) => {
                tracing::warn!(secret = %self.secret.display(), %error, "could not decrypt the private authority's key");
                Ok(None)
            }
        }
    }
}
