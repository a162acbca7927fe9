//! What the journal's key signs. Each statement has a `type`, so that none can pass for another.

use std::{fmt, str::FromStr};

use ed25519_dalek::{Signature, Signer as _, VerifyingKey};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::{FormatError, Hash, Result, ensure, hash::from_hex, invalid, parse_line, to_line};

const HEAD: &str = "alphorn.journal.head.v1";
const CHAIN: &str = "alphorn.journal.chain.v1";
const DISPOSAL: &str = "alphorn.journal.disposal.v1";

/// The most entries that a head can name.
const ENTRIES_MAX: u64 = 1 << 24;

/// The Ed25519 key with which a journal is verified.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct PublicKey(pub [u8; 32]);

impl fmt::Display for PublicKey {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&hex::encode(self.0))
    }
}

impl FromStr for PublicKey {
    type Err = FormatError;

    fn from_str(text: &str) -> Result<Self> {
        from_hex(text).map(Self)
    }
}

impl From<PublicKey> for String {
    fn from(key: PublicKey) -> Self {
        hex::encode(key.0)
    }
}

impl TryFrom<String> for PublicKey {
    type Error = FormatError;

    fn try_from(text: String) -> Result<Self> {
        text.parse()
    }
}

/// The secret key of a journal.
#[derive(Clone)]
pub struct SigningKey(ed25519_dalek::SigningKey);

impl SigningKey {
    /// Creates the key from secret random bytes.
    #[must_use]
    pub fn from_seed(seed: &[u8; 32]) -> Self {
        Self(ed25519_dalek::SigningKey::from_bytes(seed))
    }

    /// Returns its public half.
    #[must_use]
    pub fn public(&self) -> PublicKey {
        PublicKey(self.0.verifying_key().to_bytes())
    }

    fn sign(&self, kind: &str, body: &impl Serialize) -> Result<Signed> {
        let text = to_line(&Statement { kind: kind.to_owned(), body })?;
        Ok(Signed { signature: hex::encode(self.0.sign(text.as_bytes()).to_bytes()), text })
    }
}

#[derive(Serialize, Deserialize)]
struct Statement<T> {
    #[serde(rename = "type")]
    kind: String,
    #[serde(flatten)]
    body: T,
}

/// A line of JSON with its signature.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Signed {
    /// The line.
    pub text: String,
    /// The Ed25519 signature of its bytes, in hexadecimal.
    pub signature: String,
}

impl Signed {
    /// Returns the hash of the text. That of a head is in its timestamp, and in the next head.
    #[must_use]
    pub fn hash(&self) -> Hash {
        Hash::of(&self.text)
    }

    fn open<T: DeserializeOwned>(&self, kind: &str, key: &PublicKey) -> Result<T> {
        let key = VerifyingKey::from_bytes(&key.0).map_err(|_| invalid("the public key is invalid"))?;
        let signature = Signature::from_bytes(&from_hex(&self.signature)?);
        let is_valid = key.verify_strict(self.text.as_bytes(), &signature).is_ok();
        ensure(is_valid, "the signature does not match the journal's key")?;
        let statement: Statement<T> = parse_line(&self.text, "the signed text")?;
        ensure(statement.kind == kind, "the signed text has another type")?;
        Ok(statement.body)
    }
}

/// The head of a segment. It names no room and no person, so every export may contain it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Head {
    /// The name of the server.
    pub server: String,
    /// The number of the segment, from 1 without gaps.
    pub number: u64,
    /// The hash of the previous head.
    pub previous: Option<Hash>,
    /// When it was written, by the server's clock.
    pub written_at_ms: u64,
    /// The number of entries in the segment.
    pub entries: u64,
    /// The root of their tree.
    pub root: Hash,
    /// The hash of the segment's summary.
    pub summary: Hash,
    /// The number of the last entry of the audit log.
    pub audit_entry: u64,
    /// The hash of that entry.
    pub audit_hash: String,
}

impl Head {
    pub(crate) fn sign(&self, key: &SigningKey) -> Result<Signed> {
        key.sign(HEAD, self)
    }

    /// Verifies and parses a head.
    ///
    /// # Errors
    /// If the key has not signed it as a head.
    pub fn open(signed: &Signed, key: &PublicKey) -> Result<Self> {
        let head: Self = signed.open(HEAD, key)?;
        ensure((1..=ENTRIES_MAX).contains(&head.entries), "the head has an impossible number of entries")?;
        Ok(head)
    }
}

/// Says where a chain ends, so that nobody can leave out its last entries.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChainState {
    /// The name of the server.
    pub server: String,
    /// The room id, or the uploader of files.
    pub chain: String,
    /// The number of its entries.
    pub entries: u64,
    /// The leaf hash of the last one.
    pub last: Option<Hash>,
    /// The first and last number of each range of entries that were disposed of. No two ranges touch.
    pub disposed: Vec<(u64, u64)>,
    /// The time of the oldest event or upload that the journal still lacks.
    pub pending_since_ms: Option<u64>,
    /// When this was stated.
    pub stated_at_ms: u64,
}

impl ChainState {
    /// Signs it.
    ///
    /// # Errors
    /// If it cannot be written as JSON.
    pub fn sign(&self, key: &SigningKey) -> Result<Signed> {
        key.sign(CHAIN, self)
    }

    /// Verifies and parses the state of a chain.
    ///
    /// # Errors
    /// If the key has not signed it as such.
    pub fn open(signed: &Signed, key: &PublicKey) -> Result<Self> {
        signed.open(CHAIN, key)
    }
}

/// Says that the server has deleted a segment, because nothing kept it any more.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Disposal {
    /// The hash of the segment's head.
    pub head: Hash,
    /// When it was decided.
    pub disposed_at_ms: u64,
}

impl Disposal {
    /// Returns the signed file: the statement and its signature, each on a line.
    ///
    /// # Errors
    /// If it cannot be written as JSON.
    pub fn to_file(&self, key: &SigningKey) -> Result<Vec<u8>> {
        let Signed { text, signature } = key.sign(DISPOSAL, self)?;
        Ok(format!("{text}\n{signature}\n").into_bytes())
    }

    /// Verifies and parses the file about the disposal of a segment.
    ///
    /// # Errors
    /// If the key has not signed it for the segment with this head.
    pub fn parse(file: &[u8], head: &Hash, key: &PublicKey) -> Result<Self> {
        let lines = str::from_utf8(file).ok().and_then(|text| text.strip_suffix('\n')?.split_once('\n'));
        let (text, signature) = lines.ok_or_else(|| invalid("expected two lines"))?;
        let signed = Signed { text: text.to_owned(), signature: signature.to_owned() };
        let disposal: Self = signed.open(DISPOSAL, key)?;
        ensure(disposal.head == *head, "the disposal is that of another segment")?;
        Ok(disposal)
    }
}
