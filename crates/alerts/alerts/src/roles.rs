//! Assigning roles. Administrators do that, but as soon as a second person could confirm it, no administrator alone can
//! permit critical alerts or extend their own roles.

use alphorn_alert_tables::prelude::*;
use alphorn_engine::{Engine, ReadError};
use alphorn_model::form::check_range;
use alphorn_model::{
    Aggregate, Fact, Refusal,
    alert::{Proposal, Roles, Severity},
    fact::{Actor, AlertSetupFact, AuditAction},
};
use alphorn_store::{AuditFilter, Reader};
use serde_json::json;

use crate::{
    access::{Access, needs, officers, require},
    commands::{audit, conflict},
    people::is_active,
    plan::check_id,
};

/// Returns true while one person is the only administrator and officer. Once a second person has confirmed a change, removing
/// them does not bring this back.
pub(crate) fn is_alone(reader: &Reader<'_>) -> Result<bool, ReadError> {
    let administrators = reader.administrators(2)?;
    let [administrator] = administrators.as_slice() else { return Ok(false) };
    let filter = AuditFilter { action: Some("alerts.confirm_roles".to_owned()), ..AuditFilter::default() };
    Ok(officers(reader)?.iter().all(|officer| officer == administrator)
        && reader.audit_before(&filter, None, 1, 1)?.0.is_empty())
}

/// Returns the part of a change that applies without a second person. Revocations always do.
pub(crate) fn immediate_part(old: &Roles, new: &Roles, is_own: bool) -> Roles {
    let adds_templates = !old.templates.is_empty()
        && (new.templates.is_empty() || new.templates.iter().any(|id| !old.templates.contains(id)));
    let adds_sites = !old.sites.is_empty()
        && (new.sites.is_empty() || new.sites.iter().any(|site| !old.sites.contains(site)));
    let sends_more = new.sender > old.sender || (new.sender.is_some() && (adds_templates || adds_sites));
    let mut roles = new.clone();
    if sends_more && (is_own || new.sender == Some(Severity::Critical)) {
        roles.sender = old.sender.min(new.sender);
        if adds_sites {
            roles.sites.clone_from(&old.sites);
            roles.sites.retain(|site| new.sites.is_empty() || new.sites.contains(site));
            roles.sender = roles.sender.filter(|_| !roles.sites.is_empty());
        }
        if adds_templates {
            roles.templates.clone_from(&old.templates);
            roles.templates.retain(|id| new.templates.is_empty() || new.templates.contains(id));
            // An empty list would permit everything.
            roles.sender = roles.sender.filter(|_| !roles.templates.is_empty());
        }
    }
    if roles.sender.is_none() {
        roles.templates.clear();
    }
    // Planners decide what critical templates say.
    roles.planner &= old.planner;
    if is_own {
        roles.officer &= old.officer;
        roles.auditor &= old.auditor;
    }
    roles
}

/// Sets the roles of a person. A part of an administrator's change may become a proposal. Changes on the command line
/// apply immediately, because its user controls the server anyway.
///
/// # Errors
/// If the actor is not an administrator, the person is unknown, or nothing can be written now.
pub async fn set_roles(engine: &Engine, actor: Actor, user: String, mut new: Roles) -> Result<(), Refusal> {
    check_range("the number of templates", new.templates.len(), 0..=50)?;
    new.templates.iter().try_for_each(|id| check_id(id))?;
    check_range("the number of sites", new.sites.len(), 0..=50)?;
    if let Some(site) = new.sites.iter().find(|site| alphorn_model::ServerName::parse(site).is_err()) {
        return Err(Refusal::invalid_param(format!(
            "expected the server name of a site, found `{site:.100}`"
        )));
    }
    if new.sender.is_none() {
        new.templates.clear();
        new.sites.clear();
    }
    let decision = engine.decide(Aggregate::User(user.clone()), move |reader| {
        let old = reader.alert_roles(&user)?;
        let (mut roles, mut proposal, mut is_unconfirmed) = (new.clone(), None, false);
        if let Some(by) = &actor.user {
            require(Access::of(reader, by.as_str())?.can_assign_roles(), needs::ADMIN)?;
            let immediate = immediate_part(&old.roles, &new, by.as_str() == user);
            is_unconfirmed = immediate != new && is_alone(reader)?;
            if immediate != new && !is_unconfirmed {
                (roles, proposal) = (immediate, Some(Proposal { roles: new.clone(), by: by.to_string() }));
            }
        }
        if new != Roles::default() && !is_active(reader, &user)? {
            return Err(Refusal::not_found("there is no active account with this id").into());
        }
        if (&roles, &proposal) == (&old.roles, &old.proposal) {
            return Ok((Vec::new(), ()));
        }
        let name = if proposal.is_some() { "alerts.propose_roles" } else { "alerts.set_roles" };
        let action = AuditAction::new(actor.clone(), name).on_target(&user).with("roles", json!(new));
        let action = if is_unconfirmed { action.with("sole_administrator", true) } else { action };
        Ok((vec![Fact::AlertSetup(AlertSetupFact::RolesChanged { roles, proposal }), audit(action)], ()))
    });
    decision.await
}

/// Confirms a proposal. `roles` are those that the confirming person saw.
pub(crate) async fn confirm_roles(
    engine: &Engine,
    actor: Actor,
    by: String,
    user: String,
    roles: Roles,
) -> Result<(), Refusal> {
    let decision = engine.decide(Aggregate::User(user.clone()), move |reader| {
        require(Access::of(reader, &by)?.can_confirm_roles(), needs::OFFICER_OR_ADMIN)?;
        let holder = reader.alert_roles(&user)?;
        // The change of a sole administrator applies already.
        if holder.proposal.is_none() && holder.roles == roles {
            return Ok((Vec::new(), ()));
        }
        let proposal = holder.proposal.filter(|proposal| proposal.roles == roles);
        let proposal = proposal.ok_or_else(|| conflict("these roles are not proposed"))?;
        if proposal.by == by || user == by {
            return Err(Refusal::forbidden("you cannot confirm your own proposal or your own roles").into());
        }
        if !Access::of(reader, &proposal.by)?.can_assign_roles() {
            return Err(conflict("the author of the proposal is no longer an administrator").into());
        }
        let action = AuditAction::new(actor.clone(), "alerts.confirm_roles").on_target(&user);
        let changed = AlertSetupFact::RolesChanged { roles: proposal.roles, proposal: None };
        Ok((vec![Fact::AlertSetup(changed), audit(action.with("roles", json!(roles)))], ()))
    });
    decision.await
}
