//! Proposing, signing and suspending policies and the list of officers.

use alphorn_engine::{Engine, ReadError};
use alphorn_model::{
    Aggregate, Fact, Refusal,
    approval::Jws,
    fact::{Actor, AdministrationFact, ApprovalFact, AuditAction},
};

use crate::queries::Queries as _;
use crate::{
    access::{is_active, require},
    context::{Context, Facts, conflict},
    everyday::is_everyday,
    jws::{Purpose, decode, ensure, only_signature, signer},
    keys::{check_current, check_unexposed},
    notices::Notice,
    policy::{Identity, OFFICERS, OfficerList, Policy, check_officer, check_two_officers, key_of},
};

const DOCUMENTS_MAX: usize = 100;

/// Checks a payload. Returns its version, and the people who can sign it.
fn check_payload(context: &Context<'_>, id: &str, payload: &str) -> Result<(u32, Vec<Identity>), ReadError> {
    let officers = context.access.list.officers.clone();
    let (version, people) = if id == OFFICERS {
        let list: OfficerList = decode(payload)?;
        list.check()?;
        for auditor in &list.auditors {
            ensure(is_active(context.reader, auditor)?, "an auditor has no active account")?;
        }
        (list.version, list.officers)
    } else {
        let policy: Policy = decode(payload)?;
        ensure(policy.id == id, "the policy has another id")?;
        (policy.version, policy.check(&officers)?)
    };
    people.iter().try_for_each(|person| check_current(context.reader, person))?;
    people.iter().try_for_each(|person| check_unexposed(context.reader, id, &person.user_id))?;
    // The first officers sign their own list.
    Ok((version, if id == OFFICERS && officers.is_empty() { people } else { officers }))
}

/// Proposes the next version of a document, or adds a signature to the proposal. The second signature enacts it.
pub(crate) fn sign(context: &Context<'_>, id: &str, jws: &Jws) -> Facts {
    let (access, stored) = (&context.access, context.reader.approval_document(id)?);
    let is_same = |other: &Jws| other.payload == jws.payload;
    let proposal = stored.proposal.clone().filter(is_same);
    let is_first_list = id == OFFICERS && access.list.officers.is_empty();
    require(access.can_propose(id) || (is_first_list && proposal.is_some()))?;
    if !stored.is_suspended && stored.current.as_ref().is_some_and(is_same) {
        return Ok(Vec::new());
    }
    let (version, officers) = check_payload(context, id, &jws.payload)?;
    if version != stored.version + 1 || stored.proposal != proposal {
        return Err(conflict("somebody else has proposed or enacted another version"));
    }
    let ids = context.reader.approval_document_ids()?;
    if ids.len() > DOCUMENTS_MAX && !ids.iter().any(|other| other == id) {
        return Err(conflict("there are too many policies: change one of them"));
    }
    let purpose = if id == OFFICERS { Purpose::Officers } else { Purpose::Policy };
    let mut document =
        proposal.clone().unwrap_or_else(|| Jws { payload: jws.payload.clone(), signatures: Vec::new() });
    if !(is_first_list && jws.signatures.is_empty()) {
        // Officers whose keys are exposed have to be able to hand over to renewed ones.
        if id != OFFICERS {
            check_unexposed(context.reader, id, &access.caller)?;
        }
        let signature = only_signature(jws)?;
        require(check_officer(&jws.payload, signature, purpose, &officers)? == access.caller)?;
        // The earlier signature does not count if it is the caller's own, or that of a former officer.
        document.signatures.retain(|earlier| {
            signer(earlier).is_ok_and(|user| user != access.caller && key_of(&officers, &user).is_some())
        });
        document.signatures.push(signature.clone());
    }
    if document.signatures.len() > 1 {
        check_two_officers(&document, purpose, &officers)?;
        return Ok(vec![
            Fact::Approval(ApprovalFact::Enacted { version, document }),
            context.audit("approvals.enact", id),
        ]);
    }
    if proposal.as_ref() == Some(&document) {
        return Ok(Vec::new());
    }
    let others = officers.iter().filter(|officer| proposal.is_none() && officer.user_id != access.caller);
    let page = if id == OFFICERS { OFFICERS } else { "policies" };
    let notices = others.map(|officer| context.settings.notify(&officer.user_id, Notice::Proposal, page));
    let facts = [
        Fact::Approval(ApprovalFact::ProposalChanged(Some(document))),
        context.audit("approvals.propose", id),
    ];
    Ok(facts.into_iter().chain(notices).collect())
}

pub(crate) fn discard(context: &Context<'_>, id: &str) -> Facts {
    require(context.access.can_propose(id))?;
    if context.reader.approval_document(id)?.proposal.is_none() {
        return Ok(Vec::new());
    }
    Ok(vec![Fact::Approval(ApprovalFact::ProposalChanged(None)), context.audit("approvals.discard", id)])
}

/// One officer is enough, because a suspended policy approves nothing.
pub(crate) fn suspend(context: &Context<'_>, id: &str) -> Facts {
    require(context.access.is_officer && id != OFFICERS && !is_everyday(id))?;
    let stored = context.reader.approval_document(id)?;
    stored.current.ok_or_else(|| Refusal::not_found("policy not found"))?;
    if stored.is_suspended {
        return Ok(Vec::new());
    }
    Ok(vec![Fact::Approval(ApprovalFact::Suspended {}), context.audit("approvals.suspend", id)])
}

/// Removes all key officers, so that an administrator can propose new ones. Only the command line can do this.
///
/// # Errors
/// If nothing can be written now.
pub async fn reset_officers(engine: &Engine) -> Result<(), Refusal> {
    let decision = engine.decide(Aggregate::Approvals(OFFICERS.to_owned()), |_| {
        let action = AuditAction::new(Actor::command_line(), "approvals.reset_officers");
        Ok((
            vec![
                Fact::Approval(ApprovalFact::Suspended {}),
                Fact::Administration(AdministrationFact::Acted(action)),
            ],
            (),
        ))
    });
    decision.await
}
