//! The keys of backups. The server has the key that signs them, and the public keys of those that open them.
//! It has the rehearsal key itself only after `alphorn backup start`.

use age::{pq::Identity, secrecy::ExposeSecret as _};
use alphorn_model::Entropy;
use ed25519_dalek::SigningKey;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use crate::{
    error::{BackupError, Result},
    hash::Hex,
};

const TARGET: &str = "# target: ";
const SIGNER: &str = "# signer: ";

/// A file that opens backups. It is an identity file of age, whose comments say where they are and who signs them.
pub struct KeyFile {
    pub(crate) identity: Identity,
    pub(crate) signer: Hex,
    /// The target when the key was created.
    pub target: String,
}

fn field<'a>(text: &'a str, start: &str) -> Option<&'a str> {
    text.lines().find_map(|line| line.trim().strip_prefix(start))
}

impl KeyFile {
    /// Parses the content of a key file.
    ///
    /// # Errors
    /// If it lacks the key or the signer.
    pub fn parse(text: &str) -> Result<Self> {
        let identity = text.lines().find_map(|line| line.trim().parse().ok());
        let lacks = |what| BackupError::impossible(format!("the key file lacks a valid line `{what}…`"));
        Ok(Self {
            identity: identity.ok_or_else(|| lacks("AGE-SECRET-KEY-"))?,
            signer: field(text, SIGNER).and_then(Hex::parse).ok_or_else(|| lacks(SIGNER))?,
            target: Self::target_in(text).to_owned(),
        })
    }

    /// Returns the target that a key file names, even if the rest is damaged. It is empty if the file names none.
    #[must_use]
    pub fn target_in(text: &str) -> &str {
        field(text, TARGET).unwrap_or_default()
    }

    /// Returns the content of the file.
    #[must_use]
    pub fn text(&self, title: &str) -> Zeroizing<String> {
        let secret = self.identity.to_string();
        Zeroizing::new(format!(
            "# {title}\n{TARGET}{}\n{SIGNER}{}\n{}\n",
            self.target,
            self.signer,
            secret.expose_secret()
        ))
    }

    /// The key that signs the results of rehearsals.
    pub(crate) fn reporter(&self) -> SigningKey {
        let secret = self.identity.to_string();
        SigningKey::from_bytes(&alphorn_egress::hmac_sha256(
            secret.expose_secret().as_bytes(),
            b"alphorn rehearsal",
        ))
    }
}

/// What the server gets of new keys.
#[derive(Clone, Serialize, Deserialize)]
pub struct NewKeys {
    pub(crate) signing_seed: Hex,
    pub(crate) recipients: Vec<String>,
    pub(crate) reporters: Vec<Hex>,
}

impl NewKeys {
    /// Creates the keys of the server, the recovery key, and the key of the rehearsal machine.
    #[must_use]
    pub fn generate(target: &str, entropy: &dyn Entropy) -> (Self, [KeyFile; 2]) {
        let mut signing_seed = Hex::default();
        entropy.fill(&mut signing_seed.0);
        let signer = public_key(&SigningKey::from_bytes(&signing_seed.0));
        let files =
            [(); 2].map(|()| KeyFile { identity: Identity::generate(), signer, target: target.to_owned() });
        let recipients = files.iter().map(|file| file.identity.to_public().to_string()).collect();
        let reporters = files.iter().map(|file| public_key(&file.reporter())).collect();
        (Self { signing_seed, recipients, reporters }, files)
    }
}

pub(crate) fn public_key(key: &SigningKey) -> Hex {
    Hex(key.verifying_key().to_bytes())
}
