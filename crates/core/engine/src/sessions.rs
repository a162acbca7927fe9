//! Access-token authentication, with a bounded cache.
//! Specification: Client-Server API, "Client authentication".

mod cache;

use std::sync::Arc;

use alphorn_model::{
    Aggregate, ErrorCode, Fact, OwnedUserId, Refusal, TimestampMs, UserId, fact::AccountFact, secret,
};
use alphorn_store::{Account, Reader, TokenOwner};
use base64::Engine as _;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use sha2::{Digest as _, Sha256};

use self::cache::TokenCache;
use crate::{Engine, Notifier, ReadError};

/// Most sessions in the cache. Long polls return in turn, so with more clients than this, almost every one would miss.
const SESSIONS_CACHED: usize = 200_000;

/// Lifetime of access tokens that can be refreshed.
pub(crate) const ACCESS_TOKEN_LIFETIME_MS: TimestampMs = 5 * 60 * 1_000;

/// How long after their expiry access tokens are accepted while the log takes no writes (decision 0063).
const OUTAGE_GRACE_MS: TimestampMs = 7 * 24 * 60 * 60 * 1_000;

/// How long the result of a check of the storage is used.
const WRITE_CHECK_MS: TimestampMs = 2_000;

const ACCESS_TOKEN_PREFIX: &str = "alp_";
const REFRESH_TOKEN_PREFIX: &str = "alr_";

/// Characters of a token after its prefix.
const TOKEN_CHARS: usize = 40;

/// The user and device that make a request, as proven by an access token.
#[derive(Debug, Clone)]
pub struct Requester {
    /// The user.
    pub user: OwnedUserId,
    /// The device.
    pub device: String,
    /// Whether the account is a guest's.
    pub guest: bool,
    /// The only room in which the account can take part.
    pub confined_to: Option<String>,
    /// Whether the user administers the server.
    pub admin: bool,
    /// Whether the account is suspended: it can read and leave rooms.
    pub suspended: bool,
    /// The hash of the access token.
    pub token_hash: String,
    /// The application service that makes the request, if any.
    pub appservice: Option<String>,
    /// The application service that created the account, if any.
    pub owner: Option<String>,
    expires_at: Option<TimestampMs>,
}

/// A new session. The server stores only hashes of its tokens.
#[derive(Debug, Clone)]
pub struct Session {
    /// The device.
    pub device: String,
    /// The access token.
    pub access_token: String,
    /// The refresh token.
    pub refresh_token: Option<String>,
    /// The lifetime of the access token, in milliseconds.
    pub expires_in_ms: Option<u64>,
}

impl Session {
    /// The fact that stores the tokens. The refresh token is stored under `refresh_key`, or else under its hash.
    pub(crate) fn issued_fact(&self, now: TimestampMs, refresh_key: Option<String>) -> Fact {
        Fact::Account(AccountFact::TokenIssued {
            device: self.device.clone(),
            token_hash: token_hash(&self.access_token),
            expires_at: self.expires_in_ms.map(|lifetime| now + lifetime),
            refresh_hash: refresh_key.or_else(|| self.refresh_token.as_deref().map(token_hash)),
            replaces_refresh: None,
        })
    }
}

/// The hash under which a token is stored: SHA-256 in URL-safe Base64.
#[must_use]
pub fn token_hash(token: &str) -> String {
    base64::engine::general_purpose::URL_SAFE_NO_PAD.encode(Sha256::digest(token.as_bytes()))
}

pub(crate) fn new_access_token(engine: &Engine) -> String {
    format!("{ACCESS_TOKEN_PREFIX}{}", secret::alphanumeric(engine.entropy(), TOKEN_CHARS))
}

pub(crate) fn new_refresh_token(engine: &Engine) -> String {
    format!("{REFRESH_TOKEN_PREFIX}{}", secret::alphanumeric(engine.entropy(), TOKEN_CHARS))
}

/// Returns true if a token has the format of this server's tokens.
fn is_well_formed(token: &str) -> bool {
    let random_part =
        token.strip_prefix(ACCESS_TOKEN_PREFIX).or_else(|| token.strip_prefix(REFRESH_TOKEN_PREFIX));
    random_part.is_some_and(|part| {
        part.len() == TOKEN_CHARS && part.bytes().all(|byte| byte.is_ascii_alphanumeric())
    })
}

type RequestersByToken = Mutex<TokenCache<Requester>>;

/// Recently used sessions by the hash of their token. A change of an account removes its sessions.
pub(crate) struct SessionCache(Arc<RequestersByToken>, tokio::sync::Mutex<WriteCheck>);

/// When the storage was last checked, and whether it failed.
type WriteCheck = (TimestampMs, bool);

impl SessionCache {
    pub(crate) fn new(notifier: &Notifier) -> Self {
        let cache: Arc<RequestersByToken> = Arc::new(Mutex::new(TokenCache::new(SESSIONS_CACHED)));
        let requesters = Arc::clone(&cache);
        notifier.add_record_hook(move |record| {
            if let Aggregate::User(user) = &record.aggregate
                && record.facts.iter().any(invalidates_session)
            {
                requesters.lock().invalidate(user);
            }
        });
        Self(cache, tokio::sync::Mutex::default())
    }
}

const fn invalidates_session(fact: &Fact) -> bool {
    matches!(
        fact,
        Fact::Account(
            AccountFact::Deactivated { .. }
                | AccountFact::GuestUpgraded { .. }
                | AccountFact::AdminChanged { .. }
                | AccountFact::LockChanged { .. }
                | AccountFact::SuspensionChanged { .. }
                | AccountFact::DeviceDeleted { .. }
                | AccountFact::TokensRevoked { .. }
        )
    )
}

/// Authenticates requests.
#[derive(Clone, Copy)]
pub struct Sessions<'a> {
    engine: &'a Engine,
}

/// A session as stored.
struct StoredSession {
    owner: TokenOwner,
    account: Account,
    /// The hashes of the refresh token and access token that this session's token replaces.
    replaced_tokens: Option<Vec<String>>,
}

impl<'a> Sessions<'a> {
    pub(crate) const fn new(engine: &'a Engine) -> Self {
        Self { engine }
    }

    /// Finds the user and device of an access token. The first use of a refreshed token revokes its predecessors.
    /// Specification: Client-Server API, "Soft logout", "Refreshing access tokens".
    ///
    /// # Errors
    /// `M_UNKNOWN_TOKEN` (with `soft_logout` if the session can be refreshed), or `M_USER_LOCKED`.
    pub async fn authenticate(self, token: &str) -> Result<Requester, Refusal> {
        let hash = token_hash(token);
        let cached = self.engine.0.sessions.0.lock().get(&hash).cloned();
        let requester = match cached {
            Some(requester) => requester,
            None => match self.load(hash.clone()).await {
                // Clients sign out when a token is unknown. Another node may have issued it a moment ago.
                Err(refusal) if refusal.code == ErrorCode::UnknownToken => {
                    self.engine.read_barrier().await?;
                    match self.load(hash.clone()).await {
                        Err(refusal) if refusal.code == ErrorCode::UnknownToken => {
                            return Err(refusal.with("soft_logout", self.may_be_lost(token, hash).await?));
                        }
                        loaded => loaded?,
                    }
                }
                loaded => loaded?,
            },
        };
        if let Some(overdue_ms) = requester.expires_at.and_then(|end| self.engine.now_ms().checked_sub(end))
            && (overdue_ms > OUTAGE_GRACE_MS || Box::pin(self.can_refresh()).await)
        {
            return Err(
                Refusal::new(ErrorCode::UnknownToken, "access token expired").with("soft_logout", true)
            );
        }
        Ok(requester)
    }

    /// Returns false while the log takes no writes. An outage must not sign everybody out.
    async fn can_refresh(self) -> bool {
        if self.engine.is_behind() {
            return false;
        }
        let mut check = self.engine.0.sessions.1.lock().await;
        if self.engine.now_ms().abs_diff(check.0) > WRITE_CHECK_MS {
            let failed = self.engine.check_writes().await.is_err();
            *check = (self.engine.now_ms(), failed);
        }
        !check.1
    }

    /// Returns true if an unknown token may have been issued in records that a restore or failover lost. Its device must
    /// not delete its data: it signs in again and keeps its keys.
    async fn may_be_lost(self, token: &str, hash: String) -> Result<bool, Refusal> {
        if !self.engine.epochs().lost_records() || !is_well_formed(token) {
            return Ok(false);
        }
        self.engine.read(move |reader| Ok(!reader.token_ended(&hash)?)).await
    }

    /// Checks that a session is still valid after a long poll.
    ///
    /// # Errors
    /// Those of [`Sessions::authenticate`].
    pub async fn revalidate(self, requester: &Requester) -> Result<(), Refusal> {
        let hash = &requester.token_hash;
        if requester.appservice.is_some() || self.engine.0.sessions.0.lock().get(hash).is_some() {
            return Ok(());
        }
        match self.load(hash.clone()).await {
            // A refreshed token may have replaced this one. Then the device still exists.
            Err(refusal) if refusal.code == ErrorCode::UnknownToken => {
                let (user, device) = (requester.user.to_string(), requester.device.clone());
                let exists = self.engine.read(move |reader| Ok(reader.device(&user, &device)?.is_some()));
                if exists.await? { Ok(()) } else { Err(refusal) }
            }
            loaded => loaded.map(drop),
        }
    }

    /// Boxed, so that the packages with handlers do not compile it again (decision 0097).
    fn load(self, hash: String) -> BoxFuture<'a, Result<Requester, Refusal>> {
        Box::pin(self.load_from_store(hash))
    }

    async fn load_from_store(self, hash: String) -> Result<Requester, Refusal> {
        let before_read = self.engine.0.sessions.0.lock().generation();
        let session_hash = hash.clone();
        let session = self.engine.read_short(move |reader| find_session(reader, &session_hash)).await?;
        let Some(StoredSession { owner, account, replaced_tokens }) = session else {
            return Err(
                Refusal::new(ErrorCode::UnknownToken, "unknown access token").with("soft_logout", false)
            );
        };
        if account.locked {
            return Err(account_locked());
        }
        let user = UserId::parse(&owner.user).map_err(|error| Refusal::caused_by(&error))?;
        let mut cacheable = true;
        if let Some(hashes) = replaced_tokens {
            let fact = Fact::Account(AccountFact::TokensRevoked { hashes });
            // Without writes the session can still read, and the replaced tokens are revoked later.
            if let Err(error) = self.engine.append_facts(Aggregate::User(owner.user), vec![fact]).await {
                tracing::debug!(%error, "could not revoke replaced tokens, retrying with the next request");
                cacheable = false;
            }
        }
        let requester = Requester {
            user,
            device: owner.device,
            guest: account.guest,
            confined_to: account.confined_to,
            admin: account.admin,
            suspended: account.suspended,
            token_hash: hash.clone(),
            appservice: None,
            owner: account.appservice,
            expires_at: owner.expires_at,
        };
        if cacheable {
            self.engine.0.sessions.0.lock().insert(
                requester.user.as_str(),
                &hash,
                requester.clone(),
                before_read,
            );
        }
        Ok(requester)
    }

    /// Exchanges a refresh token. The old tokens stay valid until the new access token is used, so that a lost response
    /// does not sign anybody out. Specification: "Refreshing access tokens".
    ///
    /// # Errors
    /// `M_UNKNOWN_TOKEN`, `M_USER_LOCKED`, or that nothing can be written now.
    pub async fn refresh(self, refresh_token: &str) -> Result<Session, Refusal> {
        let engine = self.engine;
        let old = token_hash(refresh_token);
        let old_hash = old.clone();
        let owner = engine.read(move |reader| {
            let Some((user, device, _)) = reader.refresh_owner(&old_hash)? else { return Ok(None) };
            let is_locked = reader.account(&user)?.is_some_and(|account| account.locked);
            if is_locked { Err(account_locked().into()) } else { Ok(Some((user, device))) }
        });
        let Some((user, device)) = owner.await? else {
            let lost = self.may_be_lost(refresh_token, old).await?;
            return Err(unknown_refresh_token().with("soft_logout", lost));
        };
        let (access_token, refresh_token) = (new_access_token(engine), new_refresh_token(engine));
        let fact = Fact::Account(AccountFact::TokenIssued {
            device: device.clone(),
            token_hash: token_hash(&access_token),
            expires_at: Some(engine.now_ms() + ACCESS_TOKEN_LIFETIME_MS),
            refresh_hash: Some(token_hash(&refresh_token)),
            replaces_refresh: Some(old.clone()),
        });
        engine
            .decide(Aggregate::User(user), move |reader| {
                if reader.refresh_owner(&old)?.is_none() {
                    return Err(unknown_refresh_token().into());
                }
                Ok((vec![fact.clone()], ()))
            })
            .await?;
        Ok(Session {
            device,
            access_token,
            refresh_token: Some(refresh_token),
            expires_in_ms: Some(ACCESS_TOKEN_LIFETIME_MS),
        })
    }

    /// The requester as which an application service acts. Specification: Application Service API, "Identity assertion".
    ///
    /// # Errors
    /// `M_FORBIDDEN` if the user has no account, `M_USER_LOCKED`, or `M_UNKNOWN_DEVICE`.
    pub async fn for_appservice(
        self,
        user: OwnedUserId,
        device: Option<String>,
        service: String,
    ) -> Result<Requester, Refusal> {
        let (name, device_id) = (user.to_string(), device.clone());
        let find = move |reader: &Reader<'_>| -> Result<Account, ReadError> {
            crate::archive_account::check_is_not_archive(reader, &name)?;
            let account = reader.account(&name)?.filter(|account| !account.deactivated);
            let account = account
                .ok_or_else(|| Refusal::forbidden("the application service has not registered this user"))?;
            if let Some(device) = &device_id
                && reader.device(&name, device)?.is_none()
            {
                return Err(
                    Refusal::new(ErrorCode::UnknownDevice, "the user does not have this device").into()
                );
            }
            Ok(account)
        };
        let account = match self.engine.read_short(find.clone()).await {
            // Another node may have created the account or device a moment ago.
            Err(refusal) if matches!(refusal.code, ErrorCode::Forbidden | ErrorCode::UnknownDevice) => {
                self.engine.read_barrier().await?;
                self.engine.read(find).await?
            }
            found => found?,
        };
        if account.locked {
            return Err(account_locked());
        }
        Ok(Requester {
            user,
            device: device.unwrap_or_default(),
            guest: account.guest,
            confined_to: account.confined_to,
            // A service can act as an administrator in rooms, but cannot administer the server.
            admin: false,
            suspended: account.suspended,
            token_hash: String::new(),
            appservice: Some(service),
            owner: account.appservice,
            expires_at: None,
        })
    }
}

fn find_session(reader: &Reader<'_>, hash: &str) -> Result<Option<StoredSession>, ReadError> {
    let Some(owner) = reader.token_owner(hash)? else { return Ok(None) };
    let account = reader.account(&owner.user)?.filter(|account| !account.deactivated);
    let Some(account) = account else { return Ok(None) };
    let replaced_tokens = match &owner.replaces_refresh {
        Some(refresh) => reader.refresh_owner(refresh)?.map(|(_, _, access)| vec![refresh.clone(), access]),
        None => None,
    };
    Ok(Some(StoredSession { owner, account, replaced_tokens }))
}

/// Specification: Client-Server API, "Account locking".
fn account_locked() -> Refusal {
    Refusal::new(ErrorCode::UserLocked, "this account is locked").with("soft_logout", true)
}

fn unknown_refresh_token() -> Refusal {
    Refusal::new(ErrorCode::UnknownToken, "unknown refresh token")
}
