//! ID tokens and logout tokens. Only the claims that are checked need their standard type: providers send others as they like,
//! for example several e-mail addresses. OpenID Connect Core 1.0, section 3.1.3.7.

use alphorn_model::{TimestampMs, json};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use openidconnect::{
    JsonWebKey as _,
    core::{
        CoreJwsSigningAlgorithm::{
            self, EcdsaP256Sha256, EcdsaP384Sha384, EdDsa, RsaSsaPkcs1V15Sha256, RsaSsaPssSha256,
        },
        CoreProviderMetadata,
    },
};
use serde_json::Value;

const ALGORITHMS: [CoreJwsSigningAlgorithm; 5] =
    [RsaSsaPkcs1V15Sha256, RsaSsaPssSha256, EcdsaP256Sha256, EcdsaP384Sha384, EdDsa];

pub(super) const UNSIGNED: &str = "no key of the provider has signed the token";

/// Most keys that are tried for a token.
const KEYS_MAX: usize = 10;

/// Returns the header or the claims of a token.
pub(super) fn decode(part: &str) -> Option<Value> {
    json::parse(&URL_SAFE_NO_PAD.decode(part).ok()?).ok().filter(Value::is_object)
}

/// Returns the values of a claim that is a text or a list.
pub(super) fn texts(claim: &Value) -> impl Iterator<Item = &str> {
    claim.as_array().map_or(std::slice::from_ref(claim), Vec::as_slice).iter().filter_map(Value::as_str)
}

/// Returns a time in seconds.
pub(super) fn seconds(claim: &Value) -> Option<u64> {
    claim.as_f64().map(|seconds| seconds as u64).or_else(|| claim.as_str()?.parse().ok())
}

fn signed_claims(metadata: &CoreProviderMetadata, token: &str) -> Result<Value, &'static str> {
    const MALFORMED: &str = "the token is malformed";
    let (signed, signature) = token.rsplit_once('.').ok_or(MALFORMED)?;
    let (header, claims) = signed
        .split_once('.')
        .and_then(|(header, claims)| decode(header).zip(decode(claims)))
        .ok_or(MALFORMED)?;
    let signature = URL_SAFE_NO_PAD.decode(signature).map_err(|_| MALFORMED)?;
    let algorithm = serde_json::from_value(header["alg"].clone()).ok();
    let algorithm = algorithm.filter(|algorithm| ALGORITHMS.contains(algorithm) && header["crit"].is_null());
    let algorithm = algorithm.ok_or("the token has an algorithm or extension that is not supported")?;
    let keys = metadata.jwks().keys().iter();
    let keys = keys
        .filter(|key| header["kid"].is_null() || key.key_id().is_some_and(|id| header["kid"] == id.as_str()));
    let is_signed = keys
        .take(KEYS_MAX)
        .any(|key| key.verify_signature(&algorithm, signed.as_bytes(), &signature).is_ok());
    is_signed.then_some(claims).ok_or(UNSIGNED)
}

/// Checks the signature, issuer, audience, expiry and nonce of a token, and returns all of its claims. The nonce tells ID
/// tokens and logout tokens apart.
pub(super) fn verify(
    metadata: &CoreProviderMetadata,
    client_id: &str,
    token: &str,
    nonce: Option<&str>,
    now: TimestampMs,
) -> Result<Value, String> {
    let claims = signed_claims(metadata, token)?;
    let audience: Vec<_> = texts(&claims["aud"]).collect();
    let checks = [
        ("iss", claims["iss"] == metadata.issuer().as_str()),
        ("aud", !audience.is_empty() && audience.iter().all(|audience| *audience == client_id)),
        ("exp", seconds(&claims["exp"]).is_some_and(|expiry| expiry > now / 1_000)),
        ("iat", seconds(&claims["iat"]).is_some()),
        ("sub", claims["sub"].is_string()),
        ("nonce", claims["nonce"] == Value::from(nonce)),
    ];
    match checks.into_iter().find(|(_, is_valid)| !is_valid) {
        Some((claim, _)) => Err(format!("the claim `{claim}` of the token is missing or wrong")),
        None => Ok(claims),
    }
}
