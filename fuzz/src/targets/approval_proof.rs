//! Proofs of approvals. The server reads policies, requests and decisions with the same code.

use alphorn_approvals::{Trust, verify};
use serde_json::Value;

use super::Target;

pub(super) const TARGET: Target = Target {
    name: "approval_proof",
    about: "proofs of approvals, with their signatures and key chains, and trust files",
    run,
    tokens: &["\"header\"", "\"signatures\"", "\"payload\"", "null", "[]", "e30", "=", "\\u202e"],
};

const TRUST: &[u8] = include_bytes!("../../corpus/approval_proof/trust");
const PROOF: &[u8] = include_bytes!("../../corpus/approval_proof/proof");

fn run(input: &[u8]) -> String {
    let result = Trust::parse(TRUST).and_then(|trust| verify(input, &trust));
    assert!(result.is_ok() || input != PROOF, "{result:?}");
    if let Ok(approval) = &result {
        let original: Value = serde_json::from_slice(PROOF).unwrap_or_default();
        assert_eq!(original["content"]["text"], approval.text);
        assert_eq!(original["decisions"].as_array().map(Vec::len), Some(approval.approvers.len()));
    }
    format!("{:?} {:?}", result.err(), Trust::parse(input).err())
}
