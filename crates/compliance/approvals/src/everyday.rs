//! Everyday approvals: the requester picks colleagues, and no key officer takes part.
//!
//! Each has a policy of its own, which nobody signs: the signed request contains its hash. Its id starts with a character that
//! the ids of formal policies cannot have, so neither kind passes for the other.

use alphorn_model::approval::Jws;

use crate::{
    jws::{Flaw, decode, ensure, is_id, sha256},
    policy::{Policy, TrustedPolicy, check_distinct},
};

/// Sorts after all characters of formal ids.
pub(crate) const PREFIX: &str = "~";
const APPROVERS_MAX: usize = 10;
const PAYLOAD_BYTES_MAX: usize = 16 << 10;

pub(crate) fn is_everyday(id: &str) -> bool {
    id.starts_with(PREFIX)
}

/// Checks the policy of an everyday approval.
pub(crate) fn open(document: &Jws) -> Result<TrustedPolicy, Flaw> {
    ensure(document.payload.len() <= PAYLOAD_BYTES_MAX, "the policy is too long")?;
    let rules: Policy = decode(&document.payload)?;
    ensure(rules.id.strip_prefix(PREFIX).is_some_and(is_id), "this is not an everyday approval")?;
    rules.check_rules()?;
    // With other names, it could pose as a formal policy.
    let has_fixed_parts = (rules.version, rules.name.as_str(), rules.requesters.len())
        == (1, "Everyday approval", 1)
        && matches!(rules.groups.as_slice(), [group] if group.name == "Colleagues")
        && document.signatures.is_empty()
        && rules.systems.is_empty()
        && rules.keys.is_empty();
    ensure(has_fixed_parts, "the policy differs from that of an everyday approval")?;
    ensure(rules.approvers().count() <= APPROVERS_MAX, "an everyday approval has at most 10 approvers")?;
    let keys = rules.unconfirmed_keys.clone();
    check_distinct(&keys)?;
    let owners = keys.iter().map(|key| &key.user_id);
    ensure(owners.eq(rules.people()), "expected the keys of the approvers, and then that of the requester")?;
    Ok(TrustedPolicy { hash: sha256(&document.payload), rules, keys })
}
