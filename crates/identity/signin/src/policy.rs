//! Policies: which of them apply to a user, and whether a session satisfies them.

use std::net::IpAddr;

use alphorn_engine::{ReadError, Requester};
use alphorn_model::{ErrorCode, Refusal, TimestampMs};
use alphorn_store::{Account, Reader};

use crate::{SignIn, settings::Policy};

/// How long a change of groups can take to affect the policies of a session.
pub(crate) const SESSION_CACHE_MS: u64 = 30_000;

/// The field of a refusal that tells clients why.
pub(crate) const REASON: &str = "io.alphorn.reason";

/// What the policies say about a user. The strictest one counts.
#[derive(Debug, Clone, Default)]
pub(crate) struct Requirements {
    pub(crate) second_factor: bool,
    pub(crate) session_ms_max: Option<u64>,
    pub(crate) idle_ms_max: Option<u64>,
    /// The indexes of the policies.
    policies: Vec<usize>,
}

/// What each request of a session is checked against.
#[derive(Debug, Clone)]
pub(crate) struct SessionTerms {
    requirements: Requirements,
    /// When the user has to sign in again.
    ends_at: TimestampMs,
}

/// Returns true if a user belongs to one of some groups, given by name or id.
pub(crate) fn is_in_any(reader: &Reader<'_>, groups: &[String], user: &str) -> Result<bool, ReadError> {
    for group in groups {
        let id = reader.group_by_name(group)?.map_or_else(|| group.clone(), |found| found.id);
        if reader.is_in_group(&id, user)? {
            return Ok(true);
        }
    }
    Ok(false)
}

fn applies(reader: &Reader<'_>, policy: &Policy, account: &Account) -> Result<bool, ReadError> {
    if account.appservice.is_some() || policy.except.contains(&account.user) {
        return Ok(false);
    }
    let is_for_everybody = !policy.administrators && policy.groups.is_empty();
    Ok(is_for_everybody
        || (policy.administrators && account.admin)
        || is_in_any(reader, &policy.groups, &account.user)?)
}

impl SignIn {
    pub(crate) fn requirements(
        &self,
        reader: &Reader<'_>,
        account: &Account,
    ) -> Result<Requirements, ReadError> {
        let mut all = Requirements::default();
        for (index, policy) in self.settings.policies.iter().enumerate() {
            if applies(reader, policy, account)? {
                all.second_factor |= policy.second_factor;
                all.session_ms_max = all.session_ms_max.into_iter().chain(policy.session_ms_max).min();
                all.idle_ms_max = all.idle_ms_max.into_iter().chain(policy.idle_ms_max).min();
                all.policies.push(index);
            }
        }
        Ok(all)
    }

    pub(crate) fn check_network(&self, requirements: &Requirements, address: IpAddr) -> Result<(), Refusal> {
        let policies = requirements.policies.iter().filter_map(|index| self.settings.policies.get(*index));
        if policies.filter_map(|policy| policy.networks.as_ref()).all(|contains| contains(address)) {
            return Ok(());
        }
        Err(Refusal::forbidden("this account cannot be used from this network").with(REASON, "network"))
    }

    /// Returns the terms of a device's session, wherever that session came from.
    pub(crate) fn terms_of(
        &self,
        reader: &Reader<'_>,
        user: &str,
        device: &str,
    ) -> Result<SessionTerms, ReadError> {
        let requirements = match reader.account(user)? {
            Some(account) => self.requirements(reader, &account)?,
            None => Requirements::default(),
        };
        let session = reader.granted_session(user, device)?.map(|granted| granted.session);
        let proven_at = match &session {
            Some(session) => session.authentication.at,
            None => reader.device(user, device)?.map_or(0, |device| device.signed_in_at),
        };
        let lacks_factor = !session.as_ref().is_some_and(|session| session.authentication.second_factor);
        // Only refreshes tell all nodes that a session is in use.
        let is_unobserved = session.is_none_or(|session| session.client.is_none());
        let is_unfit = (requirements.second_factor && lacks_factor)
            || (requirements.idle_ms_max.is_some() && is_unobserved);
        let lifetime_ms = requirements.session_ms_max.unwrap_or(u64::MAX);
        Ok(SessionTerms {
            requirements,
            ends_at: if is_unfit { 0 } else { proven_at.saturating_add(lifetime_ms) },
        })
    }

    /// Refuses a request that its user's policies forbid.
    pub(crate) fn check_terms(&self, terms: &SessionTerms, address: IpAddr) -> Result<(), Refusal> {
        // Nobody can sign in again while the log takes no writes.
        let is_postponed = terms.ends_at > 0 && self.engine.is_behind();
        if terms.has_ended(self.engine.now_ms()) && !is_postponed {
            let refusal = Refusal::new(ErrorCode::UnknownToken, "a policy requires signing in again");
            return Err(refusal.with("soft_logout", true));
        }
        self.check_network(&terms.requirements, address)
    }
}

impl SessionTerms {
    pub(crate) fn cache_key(requester: &Requester) -> String {
        format!("{} {}", requester.token_hash, requester.admin)
    }

    pub(crate) const fn has_ended(&self, now: TimestampMs) -> bool {
        self.ends_at <= now
    }

    /// When the session ends if it is idle from a time on.
    pub(crate) fn end_without_use(&self, idle_from: Option<TimestampMs>) -> TimestampMs {
        let idle_end =
            idle_from.zip(self.requirements.idle_ms_max).map(|(from, most)| from.saturating_add(most));
        idle_end.map_or(self.ends_at, |end| end.min(self.ends_at))
    }

    pub(crate) fn is_too_idle(&self, idle_ms: u64) -> bool {
        self.requirements.idle_ms_max.is_some_and(|most| idle_ms > most)
    }
}
