//! Validation of cross-signing keys and their signatures.
//! Specification: Client-Server API, "Cross-signing".

use alphorn_engine::ReadError;
use alphorn_model::{ErrorCode, RawJson, Refusal};
use alphorn_store::Reader;
use ruma_common::{CanonicalJsonObject, CanonicalJsonValue, serde::Base64};
use serde_json::value::RawValue;

use crate::signed_json;

/// The maximum size of a cross-signing key with its signatures in bytes.
const KEY_BYTES_MAX: usize = 16 * 1024;

/// The usage of a cross-signing key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Usage {
    Master,
    SelfSigning,
    UserSigning,
}

impl Usage {
    /// Returns the name in the `usage` field of keys.
    pub(super) const fn as_str(self) -> &'static str {
        match self {
            Self::Master => "master",
            Self::SelfSigning => "self_signing",
            Self::UserSigning => "user_signing",
        }
    }

    /// Returns the name of the field that contains such a key in an upload.
    pub(super) const fn field(self) -> &'static str {
        match self {
            Self::Master => "master_key",
            Self::SelfSigning => "self_signing_key",
            Self::UserSigning => "user_signing_key",
        }
    }
}

/// A validated cross-signing key.
#[derive(Debug, Clone)]
pub(super) struct CrossSigningKey {
    pub(super) object: CanonicalJsonObject,
    /// The public key in base64.
    pub(super) public_key: String,
}

impl CrossSigningKey {
    /// Checks the format of an uploaded key.
    ///
    /// # Errors
    /// `M_BAD_JSON`, `M_INVALID_PARAM`.
    pub(super) fn check(raw: &RawValue, usage: Usage, user: &str) -> Result<Self, Refusal> {
        let field = usage.field();
        if raw.get().len() > KEY_BYTES_MAX {
            return Err(Refusal::invalid_param(format!("`{field}` exceeds {KEY_BYTES_MAX} bytes")));
        }
        let object = signed_json::parse(raw, field)?;
        if signed_json::text(&object, "user_id") != Some(user) {
            return Err(Refusal::invalid_param(format!("`{field}` belongs to another user")));
        }
        let usages = object.get("usage").and_then(CanonicalJsonValue::as_array).unwrap_or_default();
        if !usages.iter().any(|word| word.as_str() == Some(usage.as_str())) {
            return Err(Refusal::invalid_param(format!(
                "`{field}` must have the usage {:?}",
                usage.as_str()
            )));
        }
        let public_key = only_public_key(&object)
            .ok_or_else(|| Refusal::invalid_param(format!("`{field}` must have exactly one Ed25519 key")))?;
        Ok(Self { public_key: public_key.to_owned(), object })
    }

    /// Reads a key from the store.
    pub(super) fn stored(reader: &Reader<'_>, user: &str, usage: Usage) -> Result<Option<Self>, ReadError> {
        let Some(raw) = reader.cross_signing_key(user, usage.as_str())? else { return Ok(None) };
        let object = signed_json::parse(&raw, usage.field())?;
        let public_key = only_public_key(&object).ok_or_else(|| Refusal::internal())?.to_owned();
        Ok(Some(Self { object, public_key }))
    }

    /// Returns the key id in signatures.
    pub(super) fn id(&self) -> String {
        format!("ed25519:{}", self.public_key)
    }

    /// Checks that `master` has signed this key.
    ///
    /// # Errors
    /// `M_INVALID_SIGNATURE`.
    pub(super) fn check_signed_by(&self, master: &Self, user: &str, usage: Usage) -> Result<(), Refusal> {
        if signed_json::is_signed(&self.object, user, &master.id(), &master.public_key) {
            return Ok(());
        }
        let message = format!("`{}` must be signed by the master key", usage.field());
        Err(Refusal::new(ErrorCode::InvalidSignature, message))
    }

    /// Serialises the key.
    ///
    /// # Errors
    /// Never for a validated key.
    pub(super) fn to_raw(&self) -> Result<RawJson, Refusal> {
        signed_json::to_raw(&self.object)
    }
}

/// Returns the public key if `keys` has the form `{"ed25519:KEY": "KEY"}`.
fn only_public_key(object: &CanonicalJsonObject) -> Option<&str> {
    let keys = signed_json::child(object, "keys")?;
    let (id, public_key) = keys.first_key_value().filter(|_| keys.len() == 1)?;
    let public_key = public_key.as_str()?;
    let bytes: Base64 = Base64::parse(public_key).ok()?;
    (id.strip_prefix("ed25519:") == Some(public_key) && bytes.as_bytes().len() == 32).then_some(public_key)
}
