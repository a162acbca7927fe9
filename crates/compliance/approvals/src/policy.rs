//! The documents that two key officers sign: policies, and the list of officers.

use std::collections::HashSet;

use alphorn_model::approval::{Jws, Signature};
use serde::{Deserialize, Serialize};

use crate::jws::{
    Flaw, Purpose, check_signature, decode, ensure, is_hash, is_id, is_visible, only_signature, sha256,
};

/// The id of the document that lists the officers.
pub(crate) const OFFICERS: &str = "officers";

const LIFETIME_SECONDS_MAX: u32 = 90 * 24 * 3_600;

/// A person with the public master key of their cross-signing identity.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Identity {
    pub(crate) user_id: String,
    pub(crate) key: String,
}

/// Who signs policies and confirms keys, and who reads all requests.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct OfficerList {
    pub(crate) version: u32,
    pub(crate) officers: Vec<Identity>,
    pub(crate) auditors: Vec<String>,
}

/// Who can ask, and who has to approve.
#[derive(Serialize, Deserialize)]
pub(crate) struct Policy {
    pub(crate) id: String,
    pub(crate) version: u32,
    pub(crate) name: String,
    pub(crate) groups: Vec<Group>,
    pub(crate) in_sequence: bool,
    pub(crate) lifetime_seconds: u32,
    pub(crate) requesters: Vec<String>,
    pub(crate) systems: Vec<System>,
    /// An officer's confirmation for each person.
    pub(crate) keys: Vec<Jws>,
    /// Only in an everyday approval.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) unconfirmed_keys: Vec<Identity>,
}

/// People of whom some have to approve.
#[derive(Serialize, Deserialize)]
pub(crate) struct Group {
    pub(crate) name: String,
    pub(crate) needed: usize,
    pub(crate) members: Vec<String>,
}

/// A program that can ask.
#[derive(Serialize, Deserialize)]
pub(crate) struct System {
    pub(crate) id: String,
    pub(crate) token_sha256: String,
}

fn are_distinct<'a>(mut values: impl Iterator<Item = &'a String>) -> bool {
    let mut seen = HashSet::new();
    values.all(|value| seen.insert(value))
}

/// Two accounts with one key are one person.
pub(crate) fn check_distinct(people: &[Identity]) -> Result<(), Flaw> {
    ensure(
        are_distinct(people.iter().map(|one| &one.user_id))
            && are_distinct(people.iter().map(|one| &one.key)),
        "a person or a key is listed twice",
    )
}

pub(crate) fn key_of<'a>(people: &'a [Identity], user: &str) -> Option<&'a str> {
    people.iter().find(|one| one.user_id == user).map(|one| one.key.as_str())
}

/// Checks the signature of an officer, and returns who made it.
pub(crate) fn check_officer(
    payload: &str,
    signature: &Signature,
    purpose: Purpose,
    officers: &[Identity],
) -> Result<String, Flaw> {
    check_signature(payload, signature, purpose, |user| {
        key_of(officers, user)
            .ok_or(Flaw("somebody who is not a trusted key officer signed the policy or a key"))
    })
}

pub(crate) fn check_two_officers(
    document: &Jws,
    purpose: Purpose,
    officers: &[Identity],
) -> Result<(), Flaw> {
    const TOO_FEW: &str = "two different key officers have to sign";
    let [first, second] = document.signatures.as_slice() else { return Err(Flaw(TOO_FEW)) };
    let check = |signature| check_officer(&document.payload, signature, purpose, officers);
    ensure(check(first)? != check(second)?, TOO_FEW)
}

/// Checks an officer's confirmation, and returns what it confirms.
pub(crate) fn check_confirmation(confirmation: &Jws, officers: &[Identity]) -> Result<Identity, Flaw> {
    let officer =
        check_officer(&confirmation.payload, only_signature(confirmation)?, Purpose::Key, officers)?;
    let identity: Identity = decode(&confirmation.payload)?;
    ensure(officer != identity.user_id, "officers cannot confirm their own key")?;
    Ok(identity)
}

impl OfficerList {
    pub(crate) fn check(&self) -> Result<(), Flaw> {
        ensure((2..=20).contains(&self.officers.len()), "expected 2 to 20 key officers")?;
        ensure(
            self.auditors.len() <= 50 && are_distinct(self.auditors.iter()),
            "expected at most 50 different auditors",
        )?;
        check_distinct(&self.officers)
    }
}

impl Policy {
    pub(crate) fn approvers(&self) -> impl Iterator<Item = &String> {
        self.groups.iter().flat_map(|group| &group.members)
    }

    pub(crate) fn people(&self) -> impl Iterator<Item = &String> {
        self.approvers().chain(&self.requesters)
    }

    /// Checks the rules and the confirmations, and returns the keys of all people.
    pub(crate) fn check(&self, officers: &[Identity]) -> Result<Vec<Identity>, Flaw> {
        ensure(is_id(&self.id), "an id has 1 to 64 letters, digits, hyphens and underscores")?;
        ensure(self.unconfirmed_keys.is_empty(), "a formal policy has only confirmed keys")?;
        self.check_rules()?;
        let keys =
            self.keys.iter().map(|key| check_confirmation(key, officers)).collect::<Result<Vec<_>, _>>()?;
        check_distinct(&keys)?;
        ensure(self.people().all(|user| key_of(&keys, user).is_some()), "each person needs a confirmed key")?;
        Ok(keys)
    }

    pub(crate) fn check_rules(&self) -> Result<(), Flaw> {
        let mut names = self.groups.iter().map(|group| &group.name).chain([&self.name]);
        ensure(
            names.all(|name| is_visible(name, 60) && !name.contains('\n')),
            "a name has 1 to 60 visible characters",
        )?;
        ensure((1..=LIFETIME_SECONDS_MAX).contains(&self.lifetime_seconds), "requests last at most 90 days")?;
        ensure((1..=5).contains(&self.groups.len()), "a policy has 1 to 5 groups")?;
        ensure(
            self.groups.iter().all(|group| (1..=group.members.len()).contains(&group.needed)),
            "a group needs at least one approval, and at most one from each member",
        )?;
        ensure(are_distinct(self.approvers()), "a person can be in only one group, and only once")?;
        ensure(are_distinct(self.requesters.iter()), "a requester is listed twice")?;
        ensure(
            self.keys.len() <= 60 && self.systems.len() <= 5,
            "a policy has at most 60 people and 5 systems",
        )?;
        ensure(
            self.systems.iter().all(|system| is_id(&system.id) && is_hash(&system.token_sha256))
                && are_distinct(self.systems.iter().flat_map(|system| [&system.id, &system.token_sha256])),
            "each system needs its own id, and the SHA-256 hash of its own token",
        )
    }
}

/// A policy that two trusted officers have signed, or that of an everyday approval.
pub(crate) struct TrustedPolicy {
    pub(crate) rules: Policy,
    pub(crate) hash: String,
    pub(crate) keys: Vec<Identity>,
}

impl TrustedPolicy {
    pub(crate) fn open(document: &Jws, officers: &[Identity]) -> Result<Self, Flaw> {
        check_two_officers(document, Purpose::Policy, officers)?;
        let rules: Policy = decode(&document.payload)?;
        Ok(Self { keys: rules.check(officers)?, hash: sha256(&document.payload), rules })
    }

    /// Checks the signature of a device, and returns its owner.
    pub(crate) fn check_device(&self, jws: &Jws, purpose: Purpose) -> Result<String, Flaw> {
        check_signature(&jws.payload, only_signature(jws)?, purpose, |user| {
            key_of(&self.keys, user).ok_or(Flaw("the policy does not name the person who signed"))
        })
    }
}

#[cfg(test)]
impl TrustedPolicy {
    /// Two of three doctors, and one of two pharmacists.
    pub(crate) fn example(in_sequence: bool) -> Self {
        let rules = serde_json::json!({
            "id": "drugs", "version": 1, "name": "Drugs", "in_sequence": in_sequence, "lifetime_seconds": 60,
            "requesters": [], "systems": [], "keys": [],
            "groups": [
                { "name": "Doctors", "needed": 2, "members": ["anna", "ben", "carla"] },
                { "name": "Pharmacy", "needed": 1, "members": ["dora", "emil"] },
            ],
        });
        Self { rules: serde_json::from_value(rules).unwrap(), hash: String::new(), keys: Vec::new() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_policy_that_could_not_be_met_or_lets_one_person_count_twice_is_refused() {
        let flaw = |change: fn(&mut Policy)| {
            let mut policy = TrustedPolicy::example(false).rules;
            change(&mut policy);
            policy.check(&[]).unwrap_err().0
        };
        assert_eq!(flaw(|_| ()), "each person needs a confirmed key");
        assert!(flaw(|policy| policy.groups[0].needed = 0).starts_with("a group needs"));
        assert!(flaw(|policy| policy.groups[0].needed = 4).starts_with("a group needs"));
        assert!(flaw(|policy| policy.groups[1].members.push("anna".to_owned())).contains("only one group"));
        assert!(flaw(|policy| policy.name.push('\u{202e}')).contains("visible characters"));
        assert!(flaw(|policy| policy.lifetime_seconds = LIFETIME_SECONDS_MAX + 1).contains("90 days"));
    }

    #[test]
    fn two_accounts_with_one_key_are_one_person() {
        let person = |user: &str, key: &str| Identity { user_id: user.to_owned(), key: key.to_owned() };
        assert!(check_distinct(&[person("anna", "a"), person("ben", "b")]).is_ok());
        assert!(check_distinct(&[person("anna", "a"), person("ben", "a")]).is_err());
    }
}
