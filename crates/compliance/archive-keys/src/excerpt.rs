//! What reviewers get of one message, encrypted with the algorithm of key backups (`docs/reference/record-formats.md`).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::json;
use vodozemac::{base64_encode, megolm::MegolmMessage, pk_encryption::PkDecryption};

use crate::{ArchiverKey, Result, encrypt_to, join_parts, signed_bytes, take_secret};

const PURPOSE: &str = "alphorn review excerpt";

/// An [`Envelope`] with the signature of the supervisor. The algorithm does not authenticate its ciphertexts, so reviewers
/// check the signature before they decrypt.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Excerpt {
    /// The envelope as JSON.
    pub text: String,
    /// The signature of the line `alphorn review excerpt`, followed by the text, by the supervisor's master key.
    pub signature: String,
}

/// Content that several people can decrypt. Each ciphertext has the form `ephemeral.ciphertext.mac`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Envelope {
    /// The public part of a key that was created for this excerpt. Notes are encrypted to it, too.
    pub public_key: String,
    /// The content, encrypted to that key.
    pub content: String,
    /// Its private part, encrypted for each reviewer, by user id.
    pub readers: BTreeMap<String, String>,
}

impl Excerpt {
    /// Encrypts content for reviewers, who are given with user id and public key.
    ///
    /// # Errors
    /// If a public key is invalid.
    pub fn seal<'a>(
        archiver: &ArchiverKey,
        reviewers: impl IntoIterator<Item = (&'a String, &'a String)>,
        content: &[u8],
    ) -> Result<Self> {
        let key = PkDecryption::new();
        let (public_key, secret) = (key.public_key().to_base64(), take_secret(key.secret_key().to_bytes()));
        let mut readers = BTreeMap::new();
        for (user, reviewer_key) in reviewers {
            readers.insert(user.clone(), join_parts(encrypt_to(reviewer_key, secret.as_slice())?));
        }
        let content = join_parts(encrypt_to(&public_key, content)?);
        let text = json!(Envelope { public_key, content, readers }).to_string();
        let master = archiver.of_supervisor().cross_signing_key("master");
        Ok(Self { signature: master.sign(&signed_bytes(PURPOSE, text.as_bytes())).to_base64(), text })
    }

    /// Returns true if it was encrypted for a user. This does not check the signature.
    #[must_use]
    pub fn is_for(&self, user: &str) -> bool {
        serde_json::from_str::<Envelope>(&self.text).is_ok_and(|envelope| envelope.readers.contains_key(user))
    }
}

/// Returns the part of a Megolm message that AES has encrypted, in base64.
#[must_use]
pub fn encrypted_part(ciphertext: &str) -> Option<String> {
    MegolmMessage::from_base64(ciphertext).ok().map(|message| base64_encode(message.ciphertext()))
}
