//! Parsing, comparing and verifying signed JSON objects. Specification: appendices, "Signing JSON".

use alphorn_model::{RawJson, Refusal};
use ruma_common::{CanonicalJsonObject, CanonicalJsonValue, SigningKeyAlgorithm, serde::Base64};
use serde_json::value::RawValue;

/// Parses an object that can be signed, without fractions and large integers.
///
/// # Errors
/// `M_BAD_JSON`. `what` names the object.
pub fn parse(raw: &RawValue, what: &str) -> Result<CanonicalJsonObject, Refusal> {
    serde_json::from_str(raw.get())
        .map_err(|error| Refusal::bad_json(format!("{what} cannot be signed: {error}")))
}

/// Serialises an object.
///
/// # Errors
/// Never for a parsed object.
pub fn to_raw(object: &CanonicalJsonObject) -> Result<RawJson, Refusal> {
    RawJson::of(object).map_err(|error| Refusal::caused_by(&error))
}

/// Returns a field that is an object.
pub fn child<'a>(object: &'a CanonicalJsonObject, name: &str) -> Option<&'a CanonicalJsonObject> {
    object.get(name).and_then(CanonicalJsonValue::as_object)
}

/// Returns a field that is a string.
pub fn text<'a>(object: &'a CanonicalJsonObject, name: &str) -> Option<&'a str> {
    object.get(name).and_then(CanonicalJsonValue::as_str)
}

/// Returns true if two objects are equal, ignoring `signatures` and `unsigned`.
pub fn same_content(one: &CanonicalJsonObject, other: &CanonicalJsonObject) -> bool {
    let signed = |object: &CanonicalJsonObject| {
        let mut object = object.clone();
        object.remove("signatures");
        object.remove("unsigned");
        object
    };
    signed(one) == signed(other)
}

/// Returns true if two keys are equal: as strings, or as objects apart from their signatures.
pub fn same_key(one: &RawValue, other: &RawValue) -> bool {
    if one.get() == other.get() {
        return true;
    }
    let parse = |raw: &RawValue| serde_json::from_str::<CanonicalJsonValue>(raw.get()).ok();
    match (parse(one), parse(other)) {
        (Some(CanonicalJsonValue::Object(one)), Some(CanonicalJsonValue::Object(other))) => {
            same_content(&one, &other)
        }
        (Some(one), Some(other)) => one == other,
        _ => false,
    }
}

/// Returns the signature in `object` by `user` with the key `key_id`.
pub fn signature<'a>(object: &'a CanonicalJsonObject, user: &str, key_id: &str) -> Option<&'a str> {
    text(child(child(object, "signatures")?, user)?, key_id)
}

/// Returns true if `object` has a valid Ed25519 signature by `user` with the key `key_id`. `public_key` is encoded in
/// base64.
pub fn is_signed(object: &CanonicalJsonObject, user: &str, key_id: &str, public_key: &str) -> bool {
    let check = || {
        let signature: Base64 = Base64::parse(signature(object, user, key_id)?).ok()?;
        let public_key: Base64 = Base64::parse(public_key).ok()?;
        let message = ruma_signatures::to_canonical_json_string_for_signing(object).ok()?;
        ruma_signatures::verify_canonical_json_bytes(
            &SigningKeyAlgorithm::Ed25519,
            public_key.as_bytes(),
            signature.as_bytes(),
            message.as_bytes(),
        )
        .ok()
    };
    check().is_some()
}

#[cfg(test)]
mod tests;
