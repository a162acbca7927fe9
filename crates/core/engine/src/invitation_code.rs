//! The codes of invitations.

use alphorn_model::{TimestampMs, secret};

use crate::Engine;

/// Characters of an invitation's code: enough to make guessing impossible.
const CODE_CHARS: usize = 32;

/// A new invitation. The server stores only the hash of its code.
#[derive(Debug, Clone)]
pub struct InvitationCode {
    /// The code, with which the password of the account can be set once.
    pub code: String,
    /// The time of expiry, in milliseconds since the Unix epoch.
    pub expires_at: TimestampMs,
}

impl InvitationCode {
    pub(crate) fn generate(engine: &Engine, lifetime_ms: TimestampMs) -> Self {
        let code = secret::alphanumeric(engine.entropy(), CODE_CHARS);
        Self { code, expires_at: engine.now_ms().saturating_add(lifetime_ms) }
    }
}
