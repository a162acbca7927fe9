//! Proofs, and their verification without a server.

use std::collections::BTreeMap;

use alphorn_model::{
    TimestampMs,
    approval::{Content, Jws, State},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    everyday::{self, is_everyday},
    jws::{Flaw, decode, ensure, parse},
    policy::{Identity, Policy, TrustedPolicy, check_distinct},
    tally::{Tally, text_hash},
};

/// No valid proof is larger.
pub const PROOF_BYTES_MAX: usize = 2 << 20;

pub(crate) const FORMAT: &str = "alphorn-approval-1";

/// Everything that people have signed for a request.
#[derive(Serialize, Deserialize, JsonSchema)]
pub(crate) struct Proof {
    /// `alphorn-approval-1`.
    pub(crate) format: String,
    /// The server knows it only for requests of systems. Clients add it to the others.
    pub(crate) content: Option<Content>,
    pub(crate) policy: Jws,
    pub(crate) request: Jws,
    pub(crate) decisions: Vec<Jws>,
}

/// What a verifier trusts: the keys of the officers, and the oldest version that it accepts of each policy.
#[derive(Debug, Serialize, Deserialize)]
pub struct Trust {
    officers: Vec<Identity>,
    policies: BTreeMap<String, u32>,
}

impl Trust {
    /// Parses a trust file.
    ///
    /// # Errors
    /// If it has another format, or lists a person or key twice.
    pub fn parse(bytes: &[u8]) -> Result<Self, Flaw> {
        let trust: Self = parse(bytes)?;
        check_distinct(&trust.officers)?;
        Ok(trust)
    }
}

/// What a valid proof states.
#[derive(Debug, Serialize)]
pub struct Approval {
    /// The id of the request.
    pub id: String,
    /// The id of the policy.
    pub policy: String,
    /// The version of the policy.
    pub policy_version: u32,
    /// The person who asked, or for whom the system asked.
    pub requester: Option<String>,
    /// The system that asked.
    pub system: Option<String>,
    /// When the request was made.
    pub created_at: TimestampMs,
    /// The people who approved.
    pub approvers: Vec<String>,
    /// What they approved.
    pub text: String,
    /// For an everyday approval, the keys of its people by user id. Nobody has confirmed them.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub unconfirmed_keys: BTreeMap<String, String>,
}

/// Checks that a proof shows a complete approval.
///
/// # Errors
/// The first reason why it does not.
pub fn verify(proof: &[u8], trust: &Trust) -> Result<Approval, Flaw> {
    let proof = read(proof)?;
    ensure(
        !is_everyday(&decode::<Policy>(&proof.policy.payload)?.id),
        "this is an everyday approval, which no key officer has vouched for",
    )?;
    let policy = TrustedPolicy::open(&proof.policy, &trust.officers)?;
    let oldest =
        trust.policies.get(&policy.rules.id).ok_or(Flaw("the trust file does not list the policy"))?;
    ensure(policy.rules.version >= *oldest, "the policy is older than the trust file allows")?;
    check_complete(proof, &policy)
}

/// Checks that a proof shows a complete everyday approval. That says nothing about who has the keys in it.
///
/// # Errors
/// The first reason why it does not.
pub fn verify_everyday(proof: &[u8]) -> Result<Approval, Flaw> {
    let proof = read(proof)?;
    let policy = everyday::open(&proof.policy)?;
    let unconfirmed_keys = policy.keys.iter().map(|one| (one.user_id.clone(), one.key.clone())).collect();
    Ok(Approval { unconfirmed_keys, ..check_complete(proof, &policy)? })
}

fn read(bytes: &[u8]) -> Result<Proof, Flaw> {
    ensure(bytes.len() <= PROOF_BYTES_MAX, "the proof is too large")?;
    let proof: Proof = parse(bytes)?;
    ensure(proof.format == FORMAT, "the proof has an unknown format")?;
    Ok(proof)
}

fn check_complete(proof: Proof, policy: &TrustedPolicy) -> Result<Approval, Flaw> {
    let tally = Tally::new(policy, &proof.request, &proof.decisions)?;
    ensure(tally.state() != State::Declined, "the request was declined")?;
    ensure(tally.state() == State::Approved, "the request has too few approvals")?;
    let content =
        proof.content.ok_or(Flaw("the proof lacks the text: export it on a device that can read it"))?;
    ensure(text_hash(&content)? == tally.request.text_sha256, "the text is not the one that was signed")?;
    Ok(Approval {
        approvers: tally.signers().cloned().collect(),
        id: tally.request.id,
        policy: policy.rules.id.clone(),
        policy_version: policy.rules.version,
        requester: tally.request.requester,
        system: tally.request.system,
        created_at: tally.request.created_at,
        text: content.text,
        unconfirmed_keys: BTreeMap::new(),
    })
}
