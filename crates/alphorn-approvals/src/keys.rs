//! The public keys that clients have uploaded, and their confirmation by officers.

use alphorn_engine::ReadError;
use alphorn_model::{
    Fact, RawJson,
    approval::{Jws, KeyChain, SignedKey},
    fact::ApprovalFact,
};
use alphorn_store::{KeySignature, Reader};
use ruma_common::CanonicalJsonObject;

use crate::{
    access::{is_active, require},
    context::{Context, Facts, conflict},
    jws::{KeyObject, ensure, only_signature, signer},
    policy::{Identity, check_confirmation},
};

/// Limits each key object and each signed statement, and with them the size of a proof.
const PART_BYTES_MAX: usize = 4 << 10;

fn public_key(object: &RawJson, usage: &str) -> Option<String> {
    serde_json::from_str::<KeyObject>(object.get()).ok()?.cross_signing_key(usage)
}

/// Returns the current identity key of an active account.
pub(crate) fn identity_key(reader: &Reader<'_>, user: &str) -> Result<Option<String>, ReadError> {
    let object = if is_active(reader, user)? { reader.cross_signing_key(user, "master")? } else { None };
    Ok(object.and_then(|object| public_key(&object, "master")))
}

pub(crate) fn check_current(
    reader: &Reader<'_>,
    Identity { user_id, key }: &Identity,
) -> Result<(), ReadError> {
    if identity_key(reader, user_id)?.as_ref() == Some(key) {
        return Ok(());
    }
    Err(conflict(&format!("{user_id} has no active account with this key")))
}

/// Checks that a small statement has one signature, which names the caller.
fn check_own(context: &Context<'_>, jws: &Jws) -> Result<(), ReadError> {
    ensure(jws.payload.len() <= PART_BYTES_MAX, "the payload is too long")?;
    Ok(require(signer(only_signature(jws)?)? == context.access.caller)?)
}

pub(crate) fn confirm(context: &Context<'_>, user: &str, confirmation: &Jws) -> Facts {
    require(context.access.is_officer)?;
    check_own(context, confirmation)?;
    let identity = check_confirmation(confirmation, &context.access.list.officers)?;
    ensure(identity.user_id == user, "the confirmation names another person")?;
    check_current(context.reader, &identity)?;
    if context.reader.key_confirmation(user)?.as_ref() == Some(confirmation) {
        return Ok(Vec::new());
    }
    let fact = ApprovalFact::KeyConfirmed { user: identity.user_id, confirmation: confirmation.clone() };
    Ok(vec![Fact::Approval(fact), context.audit("approvals.confirm_key", user)])
}

/// Adds the chain of the calling device to its signature, so that the proof remains valid when the device is deleted.
pub(crate) fn with_chain(context: &Context<'_>, jws: &Jws) -> Result<Jws, ReadError> {
    check_own(context, jws)?;
    let (reader, user) = (context.reader, context.access.caller.as_str());
    let device_id = context.actor.device.as_deref().unwrap_or_default();
    let (identity, uploaded) = (identity_key(reader, user)?, reader.key_signatures(user, user)?);
    let objects = reader.cross_signing_key(user, "self_signing")?.zip(reader.device_keys(user, device_id)?);
    let chain = objects.and_then(|(self_signing, device)| {
        let key = public_key(&self_signing, "self_signing")?;
        Some(KeyChain {
            self_signing: signed_key(&self_signing, &key, (user, &identity?), &uploaded)?,
            device: signed_key(&device, device_id, (user, &key), &uploaded)?,
        })
    });
    let mut signature = only_signature(jws)?.clone();
    signature.header = Some(chain.ok_or_else(|| conflict("this device is not verified"))?);
    Ok(Jws { payload: jws.payload.clone(), signatures: vec![signature] })
}

/// The signature is part of the object, or was uploaded later (Appendices, "Signing JSON").
fn signed_key(
    object: &RawJson,
    id: &str,
    (user, key): (&str, &str),
    uploaded: &[KeySignature],
) -> Option<SignedKey> {
    let key_id = format!("ed25519:{key}");
    let mut object: CanonicalJsonObject = serde_json::from_str(object.get()).ok()?;
    let included = serde_json::to_value(object.remove("signatures")).ok()?;
    object.remove("unsigned");
    let later = uploaded.iter().find(|one| one.target_key == id && one.signing_key == key_id);
    let signature = later.map(|one| one.signature.as_str()).or_else(|| included[user][&key_id].as_str())?;
    let json = serde_json::to_string(&object).ok().filter(|json| json.len() <= PART_BYTES_MAX)?;
    Some(SignedKey { json, signature: signature.to_owned() })
}
