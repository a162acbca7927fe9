//! Grants: the right to create one session. Codes and login tokens are sealed grants, so every node understands them.
//! Using one is a record with a precondition, so it works once in the whole cluster.

use alphorn_model::{
    Aggregate, ErrorCode, Fact, OwnedUserId, Refusal, TimestampMs,
    fact::{Authentication, GrantedSession, SignInFact},
};
use alphorn_store::Reader;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::{Engine, NewSession, ReadError, Session, accounts::session_facts, budget::Caller, token_hash};

/// How long a used grant is remembered after it has expired. Grants with the same id can expire that much later.
const REMEMBERED_MS: TimestampMs = 60 * 60 * 1_000;

const LOGIN_TOKEN_PURPOSE: &str = "login token";
const LOGIN_TOKEN_PREFIX: &str = "all_";

/// The right to create one session.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Grant {
    /// A random id. Only one grant with the same id can be used.
    pub id: String,
    /// The user.
    pub user: OwnedUserId,
    /// When it expires.
    pub expires_at: TimestampMs,
    /// The user's [`credentials_stamp`] when they proved who they are.
    pub stamp: String,
    /// The device that asked for the grant, and must still be signed in.
    pub by_device: Option<String>,
    /// How the user proved who they are.
    pub authentication: Authentication,
}

/// Returns a value that changes with the password and the second factors of a user.
///
/// # Errors
/// If the store fails.
pub fn credentials_stamp(reader: &Reader<'_>, user: &str) -> Result<String, ReadError> {
    let mut credentials = reader.account(user)?.and_then(|account| account.password_hash).unwrap_or_default();
    for factor in reader.factors(user)?.iter().filter(|factor| factor.is_second_factor()) {
        credentials += &format!(" {} {}", factor.id, factor.created_at);
    }
    Ok(token_hash(&credentials))
}

impl Grant {
    /// Returns the grant as a token for `m.login.token`.
    #[must_use]
    pub fn to_login_token(&self, engine: &Engine) -> String {
        format!("{LOGIN_TOKEN_PREFIX}{}", engine.seal(LOGIN_TOKEN_PURPOSE, self))
    }

    /// Returns the grant in a token for `m.login.token`.
    #[must_use]
    pub fn from_login_token(engine: &Engine, token: &str) -> Option<Self> {
        engine.open(LOGIN_TOKEN_PURPOSE, token.strip_prefix(LOGIN_TOKEN_PREFIX)?)
    }

    fn check(&self, reader: &Reader<'_>, now: TimestampMs) -> Result<(), ReadError> {
        let user = self.user.as_str();
        let device_is_gone = match &self.by_device {
            Some(device) => reader.device(user, device)?.is_none(),
            None => false,
        };
        if self.expires_at <= now
            || device_is_gone
            || reader.code_used(user, &token_hash(&self.id))?
            || credentials_stamp(reader, user)? != self.stamp
        {
            return Err(Refusal::forbidden("the code has expired or was already used").into());
        }
        if reader.account(user)?.is_some_and(|account| account.locked) {
            return Err(Refusal::new(ErrorCode::UserLocked, "account locked")
                .with("soft_logout", true)
                .into());
        }
        Ok(())
    }
}

impl Engine {
    /// Seals a value as JSON, so that only the nodes of this server can read it, and only for this purpose.
    #[must_use]
    pub fn seal(&self, purpose: &str, value: &impl Serialize) -> String {
        // What cannot be serialised cannot be opened either.
        self.signer().secrets().seal(purpose, &serde_json::to_vec(value).unwrap_or_default(), self.entropy())
    }

    /// Returns a value that [`Engine::seal`] has sealed for this purpose.
    #[must_use]
    pub fn open<T: DeserializeOwned>(&self, purpose: &str, sealed: &str) -> Option<T> {
        serde_json::from_slice(&self.signer().secrets().open(purpose, sealed)?).ok()
    }

    /// Uses a login token.
    ///
    /// # Errors
    /// Those of [`Engine::use_grant`] and [`crate::AccountHandle::create_session`].
    pub async fn use_login_token(&self, grant: Grant, new: NewSession) -> Result<Session, Refusal> {
        let session = self.account(&grant.user).generate_session(&new)?;
        self.use_grant(grant, &session, new.display_name, None).await?;
        Ok(session)
    }

    /// Uses a grant to store a session. `oauth` has the hash of the OAuth client's id, and the key under which the refresh
    /// token is stored.
    ///
    /// # Errors
    /// `M_FORBIDDEN` if the grant is no longer valid, `M_USER_LOCKED`, `M_USER_DEACTIVATED`, or that nothing can be
    /// written now.
    pub async fn use_grant(
        &self,
        grant: Grant,
        session: &Session,
        display_name: Option<String>,
        oauth: Option<(String, String)>,
    ) -> Result<(), Refusal> {
        Caller::identify(grant.user.as_str());
        // Another node may have issued the grant a moment ago.
        self.read_barrier().await?;
        let (now, device) = (self.now_ms(), session.device.clone());
        let (client, refresh_key) = oauth.unzip();
        let issued = session.issued_fact(now, refresh_key);
        self.decide(Aggregate::User(grant.user.to_string()), move |reader| {
            grant.check(reader, now)?;
            let mut facts =
                session_facts(reader, grant.user.as_str(), &device, display_name.clone(), &issued)?;
            let id = token_hash(&grant.id);
            let used = SignInFact::CodeUsed { hash: id.clone(), forget_at: grant.expires_at + REMEMBERED_MS };
            let session =
                GrantedSession { id, client: client.clone(), authentication: grant.authentication.clone() };
            facts.extend(
                [used, SignInFact::SessionGranted { device: device.clone(), session }].map(Fact::SignIn),
            );
            Ok((facts, ()))
        })
        .await
    }
}

/// Returns the grant with which a signed-in device lets another one in. It is no stronger and no newer than the device's
/// own proof.
///
/// # Errors
/// If the store fails.
pub fn grant_of_device(
    reader: &Reader<'_>,
    (user, device): (&OwnedUserId, &str),
    id: String,
    expires_at: TimestampMs,
) -> Result<Grant, ReadError> {
    let authentication = match reader.granted_session(user.as_str(), device)? {
        Some(granted) => granted.session.authentication,
        None => {
            let at = reader.device(user.as_str(), device)?.map_or(0, |device| device.signed_in_at);
            Authentication { at, ..Authentication::default() }
        }
    };
    Ok(Grant {
        id,
        user: user.clone(),
        expires_at,
        stamp: credentials_stamp(reader, user.as_str())?,
        // Application services act without a device.
        by_device: Some(device.to_owned()).filter(|device| !device.is_empty()),
        authentication,
    })
}
