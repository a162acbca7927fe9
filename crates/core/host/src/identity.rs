//! The identity of this server: its name and signing key. Both are permanent.

#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};

use alphorn_model::{Entropy, OwnedServerName, ServerName};
use base64::Engine as _;
use base64::engine::general_purpose::{GeneralPurpose, NO_PAD, STANDARD_NO_PAD};
use zeroize::Zeroizing;

use crate::data_dir::{DataDir, DataDirError, read_text, write_file};

const NAME_FILE: &str = "server_name";
const KEY_FILE: &str = "signing.key";
const KEY_ID_CHARS: usize = 6;
/// Accepts trailing bits, which keys of other servers may have. Even the example in the specification does.
const LENIENT: GeneralPurpose =
    GeneralPurpose::new(&base64::alphabet::STANDARD, NO_PAD.with_decode_allow_trailing_bits(true));

/// Why the identity of this server is unknown.
#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    /// The configured name differs from the permanent one.
    #[error(
        "`server_name` is `{wanted}`, but this server is `{stored}`: the name is part of all accounts, rooms and events \
         in {folder}, so it cannot change; correct `server_name` or `data_dir`"
    )]
    OtherName {
        /// The configured name.
        wanted: String,
        /// The name in the data directory.
        stored: OwnedServerName,
        /// The data directory.
        folder: PathBuf,
    },
    /// A file is damaged.
    #[error("{path} is damaged: {what}; restore the file from a backup")]
    Damaged {
        /// The file.
        path: PathBuf,
        /// The problem.
        what: &'static str,
    },
    /// Nobody has chosen a name yet.
    #[error(
        "this server has no name yet; start `alphorn serve` and open the page that it prints, or run `alphorn setup \
         --server-name NAME`"
    )]
    Unnamed,
    /// The data directory failed.
    #[error(transparent)]
    Folder(#[from] DataDirError),
}

/// Whether nobody has chosen the server's name yet.
pub fn is_unnamed(folder: &Path) -> Result<bool, IdentityError> {
    Ok(read_text(&folder.join(NAME_FILE))?.is_none())
}

/// Returns the name in the data directory, or the configured name at the first start.
pub fn server_name(folder: &DataDir, wanted: Option<&str>) -> Result<OwnedServerName, IdentityError> {
    let path = folder.path(NAME_FILE);
    let damaged = |what| IdentityError::Damaged { path: folder.path(NAME_FILE), what };
    if let Some(text) = read_text(&path)? {
        let stored =
            ServerName::parse(text.trim()).map_err(|_| damaged("it contains no valid server name"))?;
        return match wanted {
            Some(wanted) if wanted != stored.as_str() => Err(IdentityError::OtherName {
                wanted: wanted.to_owned(),
                stored,
                folder: folder.root().to_path_buf(),
            }),
            _ => Ok(stored),
        };
    }
    let name = wanted.and_then(|name| ServerName::parse(name).ok()).ok_or(IdentityError::Unnamed)?;
    write_file(&path, format!("{name}\n").as_bytes(), 0o600)?;
    Ok(name)
}

/// Reads the name, also while a server uses the folder.
pub fn existing_server_name(folder: &Path) -> Result<Option<OwnedServerName>, IdentityError> {
    let path = folder.join(NAME_FILE);
    let name = read_text(&path)?.map(|text| ServerName::parse(text.trim()));
    name.transpose().map_err(|_| IdentityError::Damaged { path, what: "it contains no valid server name" })
}

/// The key with which this server signs events.
pub struct SigningKey {
    /// The part of the key id after `ed25519:`.
    pub version: String,
    /// The 32 secret bytes.
    pub seed: Zeroizing<[u8; 32]>,
}

impl std::fmt::Debug for SigningKey {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("SigningKey").field("version", &self.version).finish_non_exhaustive()
    }
}

/// Returns the signing key in the data directory, and creates it at the first start.
pub fn signing_key(folder: &DataDir, entropy: &dyn Entropy) -> Result<SigningKey, IdentityError> {
    let path = folder.path(KEY_FILE);
    if let Some(text) = read_text(&path)?.map(Zeroizing::new) {
        return parse_signing_key(&text).map_err(|what| IdentityError::Damaged { path, what });
    }
    let mut seed = Zeroizing::new([0; 32]);
    entropy.fill(seed.as_mut());
    let mut letters = [0; KEY_ID_CHARS];
    entropy.fill(&mut letters);
    let version: String =
        "a_".chars().chain(letters.iter().map(|byte| char::from(b'a' + byte % 26))).collect();
    let text = Zeroizing::new(format!("ed25519 {version} {}\n", STANDARD_NO_PAD.encode(seed.as_ref())));
    write_file(&path, text.as_bytes(), 0o600)?;
    Ok(SigningKey { version, seed })
}

/// Returns true if the data directory has a signing key.
pub fn has_key(folder: &DataDir) -> Result<bool, IdentityError> {
    Ok(read_text(&folder.path(KEY_FILE))?.is_some())
}

/// Reads the signing key, also while a server uses the folder.
pub fn existing_signing_key(folder: &Path) -> Result<Option<SigningKey>, IdentityError> {
    let path = folder.join(KEY_FILE);
    let key = read_text(&path)?.map(|text| parse_signing_key(&Zeroizing::new(text)));
    key.transpose().map_err(|what| IdentityError::Damaged { path, what })
}

/// Returns the content of the signing key's file.
pub fn key_text(folder: &DataDir) -> Result<Option<Zeroizing<String>>, IdentityError> {
    Ok(read_text(&folder.path(KEY_FILE))?.map(Zeroizing::new))
}

/// Stores the name and key of a cluster in a data directory without a key.
pub fn adopt(folder: &DataDir, name: &str, key: &str) -> Result<(), IdentityError> {
    let path = folder.path(KEY_FILE);
    parse_signing_key(key).map_err(|what| IdentityError::Damaged { path: path.clone(), what })?;
    server_name(folder, Some(name))?;
    write_file(&path, key.as_bytes(), 0o600)?;
    Ok(())
}

/// Parses the content of a signing key's file.
pub fn parse_signing_key(text: &str) -> Result<SigningKey, &'static str> {
    let mut words = text.split_ascii_whitespace();
    let (Some("ed25519"), Some(version), Some(encoded), None) =
        (words.next(), words.next(), words.next(), words.next())
    else {
        return Err("expected `ed25519 VERSION KEY`");
    };
    if !version.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_') {
        return Err("the version must consist of letters, digits and underscores");
    }
    let bytes = LENIENT.decode(encoded.trim_end_matches('=')).map_err(|_| "the key is not valid base64")?;
    let bytes = Zeroizing::new(bytes);
    let seed: [u8; 32] = bytes.as_slice().try_into().map_err(|_| "the key does not have 32 bytes")?;
    Ok(SigningKey { version: version.to_owned(), seed: Zeroizing::new(seed) })
}
