//! The sessions of user-interactive authentication on this node.

use std::num::NonZeroUsize;

use serde_json::Value;

use crate::ttl_cache::TtlCache;

/// The maximum number of sessions of users, and of clients that are not signed in.
const SESSIONS_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(9_999);

/// How long a session is valid.
const SESSION_MS: u64 = 15 * 60 * 1_000;

/// A stage of a flow.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stage {
    /// The account's password.
    Password,
    /// No proof. Completing it shows that the client supports the flow.
    Dummy,
    /// A registration token.
    RegistrationToken,
    /// A validated e-mail address.
    Email,
    /// A solved captcha.
    Captcha,
}

impl Stage {
    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Self::Password => "m.login.password",
            Self::Dummy => "m.login.dummy",
            Self::RegistrationToken => "m.login.registration_token",
            Self::Email => "m.login.email.identity",
            Self::Captcha => "m.login.recaptcha",
        }
    }

    pub(crate) fn parse(name: &str) -> Option<Self> {
        [Self::Password, Self::Dummy, Self::RegistrationToken, Self::Email, Self::Captcha]
            .into_iter()
            .find(|it| it.as_str() == name)
    }
}

/// An authentication in progress.
pub(crate) struct Session {
    pub(crate) operation: String,
    pub(crate) user: Option<String>,
    /// A hash of fixed parameters, which can be large and are only compared.
    pub(crate) fingerprint: Option<String>,
    pub(crate) remembered: Value,
    pub(crate) outcome: Option<String>,
    pub(crate) completed: Vec<Stage>,
    pub(crate) registration_token: Option<String>,
    pub(crate) address_proof: Option<String>,
}

/// The sessions of this node.
pub(crate) struct UiaaSessions {
    /// Separate, so that requests without an access token cannot evict the sessions of users.
    pub(crate) unauthenticated: TtlCache<Session>,
    users: TtlCache<Session>,
}

impl Default for UiaaSessions {
    fn default() -> Self {
        Self {
            unauthenticated: TtlCache::new(SESSIONS_MAX, SESSION_MS),
            users: TtlCache::new(SESSIONS_MAX, SESSION_MS),
        }
    }
}

impl UiaaSessions {
    pub(crate) const fn sessions(&self, known_user: bool) -> &TtlCache<Session> {
        if known_user { &self.users } else { &self.unauthenticated }
    }
}
