//! Approvals, as the log and the API contain them. `docs/reference/approval-proofs.md` defines what the signatures cover.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::TimestampMs;

/// A JSON Web Signature in the general JSON serialisation (RFC 7515, section 7.2.1).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Jws {
    /// The signed JSON, in base64url.
    pub payload: String,
    /// The signatures.
    pub signatures: Vec<Signature>,
}

/// The signature of one person.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Signature {
    /// The signed header, in base64url.
    pub protected: String,
    /// The server adds this to the signatures of devices.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub header: Option<KeyChain>,
    /// The Ed25519 signature, in base64url.
    pub signature: String,
}

/// The cross-signing signatures that connect a device with the identity key of its owner.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct KeyChain {
    /// The self-signing key, signed by the identity key.
    pub self_signing: SignedKey,
    /// The keys of the device, signed by the self-signing key.
    pub device: SignedKey,
}

/// A key object of Matrix with one of its signatures.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SignedKey {
    /// The signed text.
    pub json: String,
    /// The Ed25519 signature, in unpadded base64.
    pub signature: String,
}

/// What approvers read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Content {
    /// 64 random characters, which keep others from guessing the text from its hash.
    pub salt: String,
    /// The text.
    pub text: String,
}

/// The encrypted message that contains the text of a request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Message {
    /// Its room.
    pub room_id: String,
    /// Its event.
    pub event_id: String,
}

/// The state of a request. All states except `open` are final.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum State {
    /// It needs more signatures.
    Open,
    /// Every group has approved it.
    Approved,
    /// An approver has declined it.
    Declined,
    /// The requester has withdrawn it.
    Withdrawn,
    /// Its policy was changed or suspended while it was open.
    Cancelled,
    /// Its time ran out.
    Expired,
}

/// A request as it was made.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Submission {
    /// The id.
    pub id: String,
    /// The user id of the person, or the id of the system, that made it.
    pub owner: String,
    /// The version of its policy.
    pub policy_version: u32,
    /// The name of its policy.
    pub policy_name: String,
    /// When it expires.
    pub expires_at: TimestampMs,
    /// The request.
    pub request: Jws,
    /// Where the text is, if a person made it.
    pub message: Option<Message>,
    /// The text, if a system made it.
    pub content: Option<Content>,
}
