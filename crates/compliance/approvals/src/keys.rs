//! The public keys that clients have uploaded, and their confirmation by officers.

use alphorn_engine::{ReadError, check_identity_unexposed, key_chain, master_key};
use alphorn_model::feature_level::FOURTH;
use alphorn_model::{Fact, approval::Jws, fact::ApprovalFact};
use alphorn_store::Reader;

use crate::queries::Queries as _;
use crate::{
    access::{is_active, require},
    context::{Context, Facts, conflict},
    everyday::is_everyday,
    jws::{decode, ensure, only_signature, signer},
    policy::{Identity, OFFICERS, OfficerList, Policy, check_confirmation},
};

/// Limits each signed statement, and with it the size of a proof.
const PART_BYTES_MAX: usize = 4 << 10;

/// Returns the current identity key of an active account.
pub(crate) fn identity_key(reader: &Reader<'_>, user: &str) -> Result<Option<String>, ReadError> {
    if is_active(reader, user)? { master_key(reader, user) } else { Ok(None) }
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

/// Returns the people of a policy or list of officers who no longer have the key that it names.
pub(crate) fn changed_keys(reader: &Reader<'_>, id: &str, document: &Jws) -> Result<Vec<String>, ReadError> {
    let mut changed = Vec::new();
    for Identity { user_id, key } in identities(id, document)? {
        if identity_key(reader, &user_id)? != Some(key) {
            changed.push(user_id);
        }
    }
    Ok(changed)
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
    let device_id = context.actor.device.as_deref().unwrap_or_default();
    let chain = key_chain(context.reader, &context.access.caller, device_id)?;
    let mut signature = only_signature(jws)?.clone();
    signature.header = Some(chain.ok_or_else(|| conflict("this device is not verified"))?);
    Ok(Jws { payload: jws.payload.clone(), signatures: vec![signature] })
}

fn identities(id: &str, document: &Jws) -> Result<Vec<Identity>, ReadError> {
    Ok(match id {
        OFFICERS => decode::<OfficerList>(&document.payload)?.officers,
        _ => decode::<Policy>(&document.payload)?
            .keys
            .iter()
            .map(|key| decode(&key.payload))
            .collect::<Result<_, _>>()?,
    })
}

/// Returns the people of a document for whom a password that the server has seen could sign.
pub(crate) fn exposed_keys(reader: &Reader<'_>, id: &str, document: &Jws) -> Result<Vec<String>, ReadError> {
    let mut exposed = Vec::new();
    for Identity { user_id, .. } in identities(id, document)? {
        exposed.extend(reader.is_identity_exposed(&user_id)?.then_some(user_id));
    }
    Ok(exposed)
}

/// Refuses an exposed identity for a formal document, unless that is older than this rule.
pub(crate) fn check_unexposed(reader: &Reader<'_>, id: &str, user: &str) -> Result<(), ReadError> {
    let is_exempt = is_everyday(id) || reader.first_level_of(id)?.is_some_and(|level| level < FOURTH);
    if is_exempt { Ok(()) } else { check_identity_unexposed(reader, user) }
}
