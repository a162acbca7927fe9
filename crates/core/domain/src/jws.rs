//! JSON Web Signatures with Ed25519 (RFC 7515, RFC 9864), and the chain from an identity key to a device key. People sign
//! approvals and cases in this way. `docs/reference/approval-proofs.md` defines the format.

use std::collections::BTreeMap;

use alphorn_model::{
    approval::{Jws, KeyChain, Signature, SignedKey},
    json,
};
use base64::{
    Engine as _,
    engine::{
        GeneralPurpose,
        general_purpose::{STANDARD_NO_PAD, URL_SAFE_NO_PAD},
    },
};
use ed25519_dalek::VerifyingKey;
use icu_properties::{
    CodePointMapData, CodePointSetData,
    props::{DefaultIgnorableCodePoint, GeneralCategory},
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::Value;
use sha2::{Digest as _, Sha256};

/// The longest encoded header. A user id has at most 255 bytes.
const HEADER_BYTES_MAX: usize = 512;

/// Why a proof, or a part of it, is not valid.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Flaw(pub &'static str);

const MALFORMED: Flaw = Flaw("the data does not have the expected format");

/// Returns a flaw unless a condition holds.
pub const fn ensure(holds: bool, otherwise: &'static str) -> Result<(), Flaw> {
    if holds { Ok(()) } else { Err(Flaw(otherwise)) }
}

/// Returns the SHA-256 hash of a text, in lower-case hexadecimal digits.
#[must_use]
pub fn sha256(text: &str) -> String {
    hex::encode(Sha256::digest(text))
}

/// Returns true for 64 lower-case hexadecimal digits.
#[must_use]
pub fn is_hash(text: &str) -> bool {
    text.len() == 64 && text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
}

/// Returns true for 1 to 64 letters, digits, hyphens and underscores.
#[must_use]
pub fn is_id(id: &str) -> bool {
    (1..=64).contains(&id.len())
        && id.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
}

/// Returns true if a text has no characters that are invisible, or that change the order of others.
#[must_use]
pub fn is_visible(text: &str, chars_max: usize) -> bool {
    use GeneralCategory::{Control, Format, LineSeparator, ParagraphSeparator};
    let is_hidden = |c| {
        matches!(
            CodePointMapData::<GeneralCategory>::new().get(c),
            Control | Format | LineSeparator | ParagraphSeparator
        ) || CodePointSetData::new::<DefaultIgnorableCodePoint>().contains(c)
    };
    !text.trim().is_empty()
        && text.chars().count() <= chars_max
        && !text.chars().any(|c| c != '\n' && is_hidden(c))
}

/// Parses JSON that has exactly the fields of `T`, each of them once, so that all programs read the same values.
pub fn parse<T: Serialize + DeserializeOwned>(bytes: &[u8]) -> Result<T, Flaw> {
    let value: T = json::parse(bytes).or(Err(MALFORMED))?;
    let original: Value = json::parse(bytes).or(Err(MALFORMED))?;
    if serde_json::to_value(&value).is_ok_and(|known| known == original) { Ok(value) } else { Err(MALFORMED) }
}

/// Reads a payload or header, without checking a signature.
pub fn decode<T: Serialize + DeserializeOwned>(encoded: &str) -> Result<T, Flaw> {
    parse(&URL_SAFE_NO_PAD.decode(encoded).or(Err(MALFORMED))?)
}

/// Writes a payload or header.
pub fn encode(value: &impl Serialize) -> Result<String, Flaw> {
    Ok(URL_SAFE_NO_PAD.encode(serde_json::to_vec(value).or(Err(MALFORMED))?))
}

/// What a signature is for. It is signed, too, so that no signature can be used for something else.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// The list of key officers.
    Officers,
    /// A policy.
    Policy,
    /// The confirmation of a person's key.
    Key,
    /// A request for approval.
    Request,
    /// A decision about such a request.
    Decision,
    /// A request to open a part of the archive.
    CaseRequest,
    /// A decision about a case.
    CaseDecision,
}

impl Purpose {
    const fn as_str(self) -> &'static str {
        match self {
            Self::Officers => "alphorn-officers",
            Self::Policy => "alphorn-policy",
            Self::Key => "alphorn-key",
            Self::Request => "alphorn-request",
            Self::Decision => "alphorn-decision",
            Self::CaseRequest => "alphorn-case-request",
            Self::CaseDecision => "alphorn-case-decision",
        }
    }

    const fn is_signed_by_device(self) -> bool {
        !matches!(self, Self::Officers | Self::Policy | Self::Key)
    }
}

#[derive(Serialize, Deserialize)]
struct Header {
    alg: String,
    typ: String,
    kid: String,
}

/// Returns the person whom a signature names, without checking it.
pub fn signer(signature: &Signature) -> Result<String, Flaw> {
    Ok(decode::<Header>(&signature.protected)?.kid)
}

/// Returns the signature of a statement that must have exactly one.
pub fn only_signature(jws: &Jws) -> Result<&Signature, Flaw> {
    match jws.signatures.as_slice() {
        [signature] => Ok(signature),
        _ => Err(Flaw("expected exactly one signature")),
    }
}

/// Leaves only who has signed what. Whoever gets the signatures of an unfinished request or proposal can add the missing
/// one elsewhere and with any time, also after the request was declined or the proposal was discarded.
pub fn withhold_signatures(jws: &mut Jws) {
    for signature in &mut jws.signatures {
        (signature.signature, signature.header) = (String::new(), None);
    }
}

/// Checks a signature, and returns who made it. Devices sign requests and decisions, and identity keys sign the rest.
pub fn check_signature<'a>(
    payload: &str,
    signature: &Signature,
    purpose: Purpose,
    identity_key: impl FnOnce(&str) -> Result<&'a str, Flaw>,
) -> Result<String, Flaw> {
    ensure(
        !signature.signature.is_empty(),
        "a signature is empty, as in all requests that are not approved",
    )?;
    ensure(signature.protected.len() <= HEADER_BYTES_MAX, "the header of a signature is too long")?;
    let Header { alg, typ, kid } = decode(&signature.protected)?;
    ensure(alg == "Ed25519" && typ == purpose.as_str(), "a signature was made for another purpose")?;
    let identity = identity_key(&kid)?;
    let key = match (&signature.header, purpose.is_signed_by_device()) {
        (Some(chain), true) => device_key(chain, &kid, identity)
            .ok_or(Flaw("the device does not belong to the identity key that is listed for its owner"))?,
        (None, false) => identity.to_owned(),
        _ => return Err(MALFORMED),
    };
    let input = format!("{}.{payload}", signature.protected);
    check_ed25519(&key, &input, &signature.signature, &URL_SAFE_NO_PAD)
        .ok_or(Flaw("a signature is not valid"))?;
    Ok(kid)
}

fn check_ed25519(key: &str, text: &str, signature: &str, encoding: &GeneralPurpose) -> Option<()> {
    let key = VerifyingKey::from_bytes(&STANDARD_NO_PAD.decode(key).ok()?.try_into().ok()?).ok()?;
    let signature = ed25519_dalek::Signature::from_slice(&encoding.decode(signature).ok()?).ok()?;
    key.verify_strict(text.as_bytes(), &signature).ok()
}

/// A cross-signing key or the keys of a device (Client-Server API, "Key management API").
#[derive(Debug, Deserialize)]
pub struct KeyObject {
    user_id: String,
    device_id: Option<String>,
    #[serde(default)]
    usage: Vec<String>,
    keys: BTreeMap<String, String>,
}

impl KeyObject {
    /// Returns the public key, if this is a cross-signing key with that usage.
    #[must_use]
    pub fn cross_signing_key(self, usage: &str) -> Option<String> {
        if self.usage == [usage] && self.keys.len() == 1 { self.keys.into_values().next() } else { None }
    }
}

fn device_key(chain: &KeyChain, user: &str, identity: &str) -> Option<String> {
    let open = |signed: &SignedKey, key: &str| {
        check_ed25519(key, &signed.json, &signed.signature, &STANDARD_NO_PAD)?;
        json::parse::<KeyObject>(signed.json.as_bytes()).ok().filter(|object| object.user_id == user)
    };
    let self_signing = open(&chain.self_signing, identity)?.cross_signing_key("self_signing")?;
    let mut device = open(&chain.device, &self_signing)?;
    device.keys.remove(&format!("ed25519:{}", device.device_id?))
}
