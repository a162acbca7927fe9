//! Loads a certificate and its key from files: finds the certificate that belongs to the key, and sorts its chain.

#[cfg(test)]
mod tests;

use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use rustls::crypto::ring::sign::any_supported_type;
use rustls::sign::CertifiedKey;
use rustls_pki_types::CertificateDer;
use zeroize::Zeroizing;

use super::CertificateError;
use super::formats::{Certificate, Contents, decode_text};

const FILE_BYTES_MAX: u64 = 1 << 20;
const CERTIFICATE: &str = "certificate";
const KEY: &str = "private key";

/// The files of a certificate.
#[derive(Clone)]
pub(super) struct Files {
    pub(super) cert: PathBuf,
    pub(super) key: Option<PathBuf>,
    pub(super) password: Option<PathBuf>,
}

impl Files {
    pub(super) const fn pair(cert: PathBuf, key: PathBuf) -> Self {
        Self { cert, key: Some(key), password: None }
    }

    /// When each file was last changed.
    pub(super) fn modified(&self) -> Vec<Option<SystemTime>> {
        let paths = [&self.cert].into_iter().chain(&self.key).chain(&self.password);
        paths.map(|path| std::fs::metadata(path).and_then(|metadata| metadata.modified()).ok()).collect()
    }

    pub(super) fn load(&self) -> Result<CertifiedKey, CertificateError> {
        let password = self.password.as_ref().map(|path| read(path, "password")).transpose()?;
        let password = password.map(|bytes| decode_text(&bytes));
        let password = password.as_ref().map(|text| text.trim_end_matches(['\r', '\n']));
        let cert = read(&self.cert, CERTIFICATE)?;
        match &self.key {
            Some(path) => combine((&self.cert, &cert), Some((path, &read(path, KEY)?)), password),
            None => combine((&self.cert, &cert), None, password),
        }
    }
}

fn unusable(path: &Path, what: &'static str, reason: impl ToString) -> CertificateError {
    CertificateError::Unusable { path: path.to_owned(), what, reason: reason.to_string() }
}

fn read(path: &Path, what: &'static str) -> Result<Zeroizing<Vec<u8>>, CertificateError> {
    let mut bytes = Zeroizing::new(Vec::new());
    let file = std::fs::File::open(path);
    let size = file.and_then(|file| file.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes));
    if size.map_err(|error| unusable(path, what, error))? as u64 > FILE_BYTES_MAX {
        return Err(unusable(path, what, format!("it exceeds {FILE_BYTES_MAX} bytes")));
    }
    Ok(bytes)
}

/// Combines the contents of one or two files, each of which can have certificates and keys.
pub(super) fn combine(
    (cert_path, cert): (&Path, &[u8]),
    key: Option<(&Path, &[u8])>,
    password: Option<&str>,
) -> Result<CertifiedKey, CertificateError> {
    let mut all = Contents::parse(cert, password).map_err(|why| unusable(cert_path, CERTIFICATE, why))?;
    let (key_path, key_bytes) = key.unwrap_or((cert_path, &[]));
    let more = Contents::parse(key_bytes, password).map_err(|why| unusable(key_path, KEY, why))?;
    all.certificates.extend(more.certificates);
    all.keys.extend(more.keys);
    if all.certificates.is_empty() {
        let why = if all.keys.is_empty() { "it contains none" } else { "it contains only a private key" };
        return Err(unusable(cert_path, CERTIFICATE, why));
    }
    if all.keys.is_empty() {
        let why = key.map_or("add the key to it, or set `tls.key_file`", |_| "it contains none");
        return Err(unusable(key_path, KEY, why));
    }
    let keys: Vec<_> = all.keys.iter().filter_map(|key| any_supported_type(key).ok()).collect();
    if keys.is_empty() {
        let why = "expected RSA with 2048 to 4096 bits, ECDSA with P-256 or P-384, or Ed25519";
        return Err(unusable(key_path, KEY, why));
    }
    let pairs = all.certificates.iter().filter_map(|certificate| {
        let key = keys.iter().find(|key| key.public_key().is_some_and(|own| *own == *certificate.public_key));
        Some((certificate, key?))
    });
    // A file can also contain the authority's key, or the certificate from before a renewal.
    let is_issuer = |one: &Certificate| {
        all.certificates.iter().any(|other| other.issuer == one.subject && other.subject != one.subject)
    };
    let Some((own, key)) = pairs.rev().max_by_key(|(own, _)| (!is_issuer(own), own.expires_s)) else {
        let why = format!("the key belongs to none of the certificates in {}", cert_path.display());
        return Err(unusable(key_path, KEY, why));
    };
    let certified = CertifiedKey::new(chain(own, &all.certificates), key.clone());
    certified.keys_match().map_err(|error| {
        unusable(cert_path, CERTIFICATE, format!("expected a certificate of X.509 version 3 ({error})"))
    })?;
    Ok(certified)
}

/// Puts each issuer after its certificate. The others follow, because clients may know another root.
fn chain(own: &Certificate, all: &[Certificate]) -> Vec<CertificateDer<'static>> {
    let mut rest: Vec<&Certificate> = all.iter().filter(|other| other.public_key != own.public_key).collect();
    let (mut chain, mut last) = (vec![own.der.clone()], own);
    while !rest.is_empty() {
        last = rest.remove(rest.iter().position(|next| next.subject == last.issuer).unwrap_or(0));
        rest.retain(|other| other.der != last.der);
        chain.push(last.der.clone());
    }
    chain
}
