//! Making the request of an everyday approval.

use alphorn_engine::ReadError;
use alphorn_model::{
    ErrorCode, Fact, Refusal,
    approval::{Jws, Message},
    fact::ApprovalFact,
};
use alphorn_store::Membership;

use crate::queries::Queries as _;
use crate::{
    context::{Context, Facts, conflict},
    everyday::open,
    jws::ensure,
    keys::check_current,
    requests::{ask_under, policy_of},
};

/// Earlier versions would take these policies for formal ones.
const FEATURE_LEVEL: u32 = 3;

/// Stores the policy, and makes its only request.
pub(crate) fn ask(
    context: &Context<'_>,
    id: &str,
    document: &Jws,
    request: &Jws,
    message: &Message,
) -> Facts {
    if context.reader.feature_level()? < FEATURE_LEVEL {
        let message = "everyday approvals need `alphorn upgrade finalise`";
        return Err(Refusal::new(ErrorCode::UpgradeNotFinalised, message).into());
    }
    let policy = open(document)?;
    ensure(policy.rules.id == policy_of(id), "the policy has another id")?;
    let asked = ask_under(context, &policy, id, request, message)?;
    if asked.is_empty() {
        return Ok(asked);
    }
    if context.reader.approval_document(&policy.rules.id)?.version > 0 {
        return Err(conflict("another request has this policy"));
    }
    for person in &policy.keys {
        check_current(context.reader, person)?;
        check_in_room(context, &person.user_id, &message.room_id)?;
    }
    let enacted = Fact::Approval(ApprovalFact::Enacted { version: 1, document: document.clone() });
    Ok([enacted].into_iter().chain(asked).collect())
}

/// Whoever may not invite a person cannot send them requests either.
fn check_in_room(context: &Context<'_>, user: &str, room: &str) -> Result<(), ReadError> {
    let member =
        context.reader.room(room)?.map(|room| context.reader.member(room.nid, user)).transpose()?.flatten();
    if member.is_some_and(|member| matches!(member.membership, Membership::Join | Membership::Invite)) {
        return Ok(());
    }
    Err(conflict(&format!("{user} is not in the chat")))
}
