//! Which requests and decisions count. The server and the verification of proofs both decide that here.

use alphorn_model::{
    TimestampMs,
    approval::{Content, Jws, State},
};
use serde::{Deserialize, Serialize};

use crate::{
    jws::{Flaw, Purpose, decode, ensure, is_hash, is_id, is_visible, only_signature, sha256},
    policy::TrustedPolicy,
};

/// The payload of a request.
#[derive(Serialize, Deserialize)]
pub(crate) struct Request {
    pub(crate) id: String,
    pub(crate) policy_sha256: String,
    pub(crate) text_sha256: String,
    pub(crate) requester: Option<String>,
    pub(crate) system: Option<String>,
    pub(crate) created_at: TimestampMs,
    pub(crate) expires_at: TimestampMs,
}

/// The payload of a decision.
#[derive(Serialize, Deserialize)]
pub(crate) struct Decision {
    request_sha256: String,
    /// The hash of the signatures that had to exist before this one.
    after_sha256: String,
    approves: bool,
    reason: String,
    pub(crate) signed_at: TimestampMs,
}

/// Returns the salted hash of a text. The salt has a fixed length, so that no part of the text can move into it.
pub(crate) fn text_hash(Content { salt, text }: &Content) -> Result<String, Flaw> {
    ensure(is_hash(salt), "the salt must have 64 hexadecimal digits")?;
    ensure(is_visible(text, 4_000), "a text has 1 to 4,000 characters, without invisible ones and tabs")?;
    Ok(sha256(&format!("{salt}{text}")))
}

struct Vote {
    user: String,
    group: usize,
    signature: String,
}

/// A valid request with the decisions so far.
pub(crate) struct Tally<'a> {
    pub(crate) policy: &'a TrustedPolicy,
    pub(crate) request: Request,
    hash: String,
    votes: Vec<Vote>,
    is_declined: bool,
}

impl<'a> Tally<'a> {
    pub(crate) fn new(policy: &'a TrustedPolicy, jws: &Jws, decisions: &[Jws]) -> Result<Self, Flaw> {
        let (rules, request) = (&policy.rules, decode::<Request>(&jws.payload)?);
        ensure(request.policy_sha256 == policy.hash, "the request belongs to another policy or version")?;
        ensure(is_hash(&request.text_sha256), "expected the SHA-256 hash of the text")?;
        let lifetime_ms = request.expires_at.saturating_sub(request.created_at);
        ensure(
            (1..=u64::from(rules.lifetime_seconds) * 1_000).contains(&lifetime_ms),
            "the request lasts longer than the policy allows",
        )?;
        let (prefix, can_ask) = if let Some(system) = &request.system {
            let is_listed = rules.systems.iter().any(|listed| listed.id == *system);
            (format!("{}.{system}.", rules.id), is_listed && jws.signatures.is_empty())
        } else {
            let user = policy.check_device(jws, Purpose::Request)?;
            (format!("{}.", rules.id), rules.requesters.contains(&user) && request.requester == Some(user))
        };
        ensure(can_ask, "the policy does not allow this requester")?;
        ensure(
            request.id.strip_prefix(&prefix).is_some_and(is_id),
            "a reference has 1 to 64 letters, digits, hyphens and underscores",
        )?;
        let mut tally =
            Self { policy, request, hash: sha256(&jws.payload), votes: Vec::new(), is_declined: false };
        decisions.iter().try_for_each(|decision| tally.add(decision))?;
        Ok(tally)
    }

    pub(crate) fn add(&mut self, jws: &Jws) -> Result<(), Flaw> {
        let rules = &self.policy.rules;
        let user = self.policy.check_device(jws, Purpose::Decision)?;
        let decision: Decision = decode(&jws.payload)?;
        ensure(decision.request_sha256 == self.hash, "a decision belongs to another request")?;
        let group = self.check_turn(&user)?;
        let earlier = self.votes.iter().filter(|vote| rules.in_sequence && vote.group < group);
        let earlier: String = earlier.map(|vote| vote.signature.as_str()).collect();
        ensure(
            decision.after_sha256 == sha256(&earlier),
            "a decision was not signed after those of earlier groups",
        )?;
        ensure(
            (self.request.created_at..self.request.expires_at).contains(&decision.signed_at),
            "a decision was signed while the request was not open",
        )?;
        ensure(
            decision.approves == decision.reason.is_empty(),
            "declining needs a reason, and approving has none",
        )?;
        self.is_declined = !decision.approves;
        self.votes.push(Vote { user, group, signature: only_signature(jws)?.signature.clone() });
        Ok(())
    }

    /// Returns the group for which a person can decide now.
    fn check_turn(&self, user: &String) -> Result<usize, Flaw> {
        let rules = &self.policy.rules;
        ensure(!self.is_declined, "the request was declined")?;
        ensure(self.request.requester.as_ref() != Some(user), "the requester cannot decide")?;
        ensure(self.signers().all(|other| other != user), "nobody can decide twice")?;
        let group = rules.groups.iter().position(|group| group.members.contains(user));
        let group = group.ok_or(Flaw("the person who signed is not an approver"))?;
        ensure(!self.is_complete(group), "the group already has enough approvals")?;
        ensure(
            !rules.in_sequence || (0..group).all(|earlier| self.is_complete(earlier)),
            "an earlier group has to approve first",
        )?;
        Ok(group)
    }

    fn is_complete(&self, group: usize) -> bool {
        let count = self.votes.iter().filter(|vote| vote.group == group).count();
        self.policy.rules.groups.get(group).is_some_and(|group| count >= group.needed)
    }

    pub(crate) fn signers(&self) -> impl Iterator<Item = &String> {
        self.votes.iter().map(|vote| &vote.user)
    }

    /// The people who can decide now.
    pub(crate) fn turn(&self) -> Vec<String> {
        self.policy.rules.approvers().filter(|user| self.check_turn(user).is_ok()).cloned().collect()
    }

    pub(crate) fn state(&self) -> State {
        if self.is_declined {
            State::Declined
        } else if (0..self.policy.rules.groups.len()).all(|group| self.is_complete(group)) {
            State::Approved
        } else {
            State::Open
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tally<'a>(policy: &'a TrustedPolicy, requester: &str, approvers: &[&str]) -> Tally<'a> {
        let request = Request {
            id: String::new(),
            policy_sha256: String::new(),
            text_sha256: String::new(),
            requester: Some(requester.to_owned()),
            system: None,
            created_at: 0,
            expires_at: 1,
        };
        let mut tally = Tally { policy, request, hash: String::new(), votes: Vec::new(), is_declined: false };
        for user in approvers.iter().map(ToString::to_string) {
            let group = tally.check_turn(&user).unwrap();
            tally.votes.push(Vote { user, group, signature: String::new() });
        }
        tally
    }

    #[test]
    fn the_turn_follows_the_groups() {
        let cases: [(bool, &str, &[&str], &[&str]); 7] = [
            (false, "zoe", &[], &["anna", "ben", "carla", "dora", "emil"]),
            (false, "anna", &["dora"], &["ben", "carla"]),
            (true, "zoe", &[], &["anna", "ben", "carla"]),
            (true, "zoe", &["ben"], &["anna", "carla"]),
            (true, "zoe", &["ben", "anna"], &["dora", "emil"]),
            (true, "dora", &["ben", "anna"], &["emil"]),
            (true, "zoe", &["ben", "anna", "emil"], &[]),
        ];
        for (in_sequence, requester, approvers, turn) in cases {
            let policy = TrustedPolicy::example(in_sequence);
            let tally = tally(&policy, requester, approvers);
            assert_eq!(tally.turn(), turn, "after {approvers:?}");
            assert_eq!(tally.state(), if turn.is_empty() { State::Approved } else { State::Open });
        }
    }

    #[test]
    fn nobody_decides_after_a_refusal() {
        let policy = TrustedPolicy::example(false);
        let declined = Tally { is_declined: true, ..tally(&policy, "zoe", &["anna"]) };
        assert_eq!((declined.turn().len(), declined.state()), (0, State::Declined));
    }
}
