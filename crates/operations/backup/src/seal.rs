//! Objects that are compressed, signed, and then encrypted with age (ML-KEM-768 with X25519).
//! Everybody who knows a public key can encrypt to it,
//! so only the signature shows who wrote an object. It also covers the name, so that objects cannot be exchanged.
//!
//! The decrypted object is a line with the signature, followed by the content in the gzip format.

use std::io::{Read as _, Write as _};

use age::pq::{Identity, Recipient};
use alphorn_object_storage::OBJECT_BYTES_MAX;
use base64::{Engine as _, engine::general_purpose::STANDARD};
use ed25519_dalek::{Signature, Signer as _, SigningKey, VerifyingKey};
use flate2::{Compression, read::GzDecoder, write::GzEncoder};

use crate::{
    error::{BackupError, Result},
    hash::Hex,
};

/// The start of the first line, with the version of the format.
const FORMAT: &str = "alphorn-signed-1";

fn signed_text(name: &str, content: &[u8]) -> String {
    format!("{FORMAT}\n{name}\n{}\n", Hex::sha256(content))
}

/// Returns the line that precedes signed content.
pub(crate) fn signature_line(key: &SigningKey, name: &str, content: &[u8]) -> String {
    format!("{FORMAT} {}\n", STANDARD.encode(key.sign(signed_text(name, content).as_bytes()).to_bytes()))
}

/// Returns the content after the signature line, if one of the keys has signed it for this name.
pub(crate) fn verify<'a>(keys: &[Hex], name: &str, signed: &'a [u8]) -> Result<&'a [u8]> {
    let parse = || {
        let (line, rest) = signed.split_at(signed.iter().position(|byte| *byte == b'\n')?);
        let signature = str::from_utf8(line).ok()?.strip_prefix(FORMAT)?.strip_prefix(' ')?;
        Some((Signature::from_slice(&STANDARD.decode(signature).ok()?).ok()?, rest.get(1..)?))
    };
    let unknown = || BackupError::invalid(name, "it is not signed, or a newer version of Alphorn wrote it");
    let (signature, content) = parse().ok_or_else(unknown)?;
    let text = signed_text(name, content);
    let mut keys = keys.iter().filter_map(|key| VerifyingKey::from_bytes(&key.0).ok());
    if keys.any(|key| key.verify_strict(text.as_bytes(), &signature).is_ok()) {
        return Ok(content);
    }
    Err(BackupError::invalid(name, "its signature is wrong"))
}

/// Writes objects, and cannot read them.
pub(crate) struct Sealer {
    pub(crate) recipients: Vec<Recipient>,
    pub(crate) key: SigningKey,
}

impl Sealer {
    pub(crate) fn seal(&self, name: &str, content: &[u8], compression: Compression) -> Result<Vec<u8>> {
        let mut encoder = GzEncoder::new(Vec::new(), compression);
        encoder.write_all(content)?;
        let compressed = encoder.finish()?;
        let recipients = self.recipients.iter().map(|recipient| recipient as &dyn age::Recipient);
        let encryptor = age::Encryptor::with_recipients(recipients).map_err(BackupError::impossible)?;
        let mut writer = encryptor.wrap_output(Vec::with_capacity(compressed.len() + 4_096))?;
        writer.write_all(signature_line(&self.key, name, &compressed).as_bytes())?;
        writer.write_all(&compressed)?;
        Ok(writer.finish()?)
    }
}

/// Decrypts and verifies an object, and returns its content.
pub(crate) fn open(identity: &Identity, signer: Hex, name: &str, object: &[u8]) -> Result<Vec<u8>> {
    let unreadable = |_| BackupError::invalid(name, "it is damaged, or was encrypted for another key");
    let decryptor = age::Decryptor::new_buffered(object).map_err(unreadable)?;
    let mut reader =
        decryptor.decrypt(std::iter::once(identity as &dyn age::Identity)).map_err(unreadable)?;
    let mut signed = Vec::with_capacity(object.len());
    reader.read_to_end(&mut signed).map_err(|_| BackupError::invalid(name, "it is damaged"))?;
    let mut content = Vec::new();
    let mut decoder = GzDecoder::new(verify(&[signer], name, &signed)?).take(OBJECT_BYTES_MAX as u64 + 1);
    decoder.read_to_end(&mut content).map_err(|error| BackupError::invalid(name, error))?;
    if content.len() > OBJECT_BYTES_MAX {
        return Err(BackupError::invalid(name, "it is too large"));
    }
    Ok(content)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_unchanged_objects_of_the_signer_are_opened() {
        let (identity, key) = (Identity::generate(), SigningKey::from_bytes(&[1; 32]));
        let signer = Hex(key.verifying_key().to_bytes());
        let seal = |key| {
            Sealer { recipients: vec![identity.to_public()], key }
                .seal("a", b"text", Compression::fast())
                .unwrap()
        };
        let object = seal(key);
        assert_eq!(open(&identity, signer, "a", &object).unwrap(), b"text");
        assert!(open(&identity, signer, "b", &object).is_err(), "another name");
        assert!(open(&Identity::generate(), signer, "a", &object).is_err(), "another key");
        assert!(open(&identity, signer, "a", &seal(SigningKey::from_bytes(&[2; 32]))).is_err(), "forged");
        for index in (0..object.len()).step_by(7) {
            let mut changed = object.clone();
            changed[index] ^= 1;
            assert!(open(&identity, signer, "a", &changed).is_err(), "byte {index}");
        }
    }
}
