//! Ed25519 signatures, and objects that contain their own. Specification: appendices, "Signing JSON".

use std::collections::BTreeMap;

use alphorn_domain::Signer;
use alphorn_model::RawJson;
use base64::{
    Engine as _,
    engine::{
        DecodePaddingMode,
        general_purpose::{GeneralPurpose, NO_PAD},
    },
};
use ed25519_dalek::{Signature, VerifyingKey};
use serde_json::Value;

use crate::canonical::{Numbers, canonicalise};

/// Writes no padding, and accepts it.
const BASE64: GeneralPurpose = GeneralPurpose::new(
    &base64::alphabet::STANDARD,
    NO_PAD.with_decode_allow_trailing_bits(true).with_decode_padding_mode(DecodePaddingMode::Indifferent),
);

fn decode<const BYTES: usize>(text: &str) -> Option<[u8; BYTES]> {
    BASE64.decode(text).ok()?.try_into().ok()
}

/// Returns a public key in unpadded base64, or `None` if it or its id is invalid.
#[must_use]
pub fn normalise_key(id: &str, key: &str) -> Option<String> {
    decode::<32>(key).filter(|_| is_key_id(id)).map(|bytes| BASE64.encode(bytes))
}

/// Returns true for the id of an Ed25519 key.
pub(crate) fn is_key_id(id: &str) -> bool {
    let is_version = |version: &str| {
        (1..=128).contains(&version.len()) && version.bytes().all(|byte| byte.is_ascii_graphic())
    };
    id.strip_prefix("ed25519:").is_some_and(is_version)
}

/// Returns true if a signature is valid. Key and signature are in base64.
pub(crate) fn verify(key: &str, signature: &str, message: &[u8]) -> bool {
    let key = decode(key).and_then(|bytes| VerifyingKey::from_bytes(&bytes).ok());
    let signature = decode(signature).map(|bytes| Signature::from_bytes(&bytes));
    key.zip(signature).is_some_and(|(key, signature)| key.verify_strict(message, &signature).is_ok())
}

/// A JSON object with signatures.
pub(crate) struct SignedObject {
    fields: BTreeMap<String, RawJson>,
    /// The signatures by server and key id.
    signatures: BTreeMap<String, BTreeMap<String, Value>>,
    /// What the signatures cover.
    canonical: Vec<u8>,
}

impl SignedObject {
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let mut fields: BTreeMap<String, RawJson> = alphorn_model::json::parse(text.as_bytes()).ok()?;
        fields.remove("unsigned");
        let signatures = match fields.remove("signatures") {
            Some(signatures) => serde_json::from_str(signatures.get()).ok()?,
            None => BTreeMap::new(),
        };
        let canonical = canonicalise(&serde_json::to_vec(&fields).ok()?, Numbers::Unchanged).ok()?;
        Some(Self { fields, signatures, canonical })
    }

    pub(crate) fn is_signed_by(&self, server: &str, key_id: &str, key: &str) -> bool {
        let signature = self.signatures.get(server).and_then(|by_key| by_key.get(key_id)?.as_str());
        signature.is_some_and(|signature| verify(key, signature, &self.canonical))
    }

    /// Returns the object with signatures of this server. They are added to those that it has.
    pub(crate) fn sign<'s>(mut self, signers: impl IntoIterator<Item = &'s Signer>) -> Option<RawJson> {
        for signer in signers {
            let of_server = self.signatures.entry(signer.server_name().to_string()).or_default();
            of_server.insert(signer.key_id().to_owned(), signer.sign_canonical(&self.canonical).into());
        }
        self.fields.insert("signatures".to_owned(), RawJson::of(&self.signatures).ok()?);
        RawJson::of(&self.fields).ok()
    }
}
