//! Refresh tokens. Each one determines the next pair of tokens, so a repeated request has the same response on every node,
//! and a session cannot fork. Specification: Client-Server API, "Refresh token grant".

use std::sync::Arc;

use alphorn_engine::{Engine, Grant, ReadError, Session, budget::Caller, sign_out_facts, token_hash};
use alphorn_model::{
    Aggregate, ErrorCode, Fact, Refusal, TimestampMs,
    fact::{AccountFact, SignInFact},
};
use alphorn_store::{Reader, StoredGrant};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::error::OAuthError;
use crate::{SignIn, context::Context, form::Fields};

const PURPOSE: &str = "refresh token";
const PREFIX: &str = "alo_";

/// How long a second process of the same app may repeat a refresh whose result the first one already uses.
const RACE_MS: TimestampMs = 30_000;

/// A session ends when more refreshes in a row are requested twice. That happens to a client now and then, but a thief
/// who follows the owner needs every one (RFC 9700, section 4.14.2).
const REPEATS_IN_A_ROW_MAX: u32 = 2;

/// The content of a refresh token. It shows to which session an old token belonged, without a table of old tokens.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct RefreshToken {
    pub(super) user: String,
    pub(super) device: String,
    session: String,
    generation: u64,
}

/// The prefix keeps the legacy endpoint, which knows no policies, from finding these tokens.
fn storage_key(token: &str) -> String {
    format!("oauth:{}", token_hash(token))
}

impl RefreshToken {
    pub(super) fn first(grant: &Grant, device: &str) -> Self {
        Self {
            user: grant.user.to_string(),
            device: device.to_owned(),
            session: token_hash(&grant.id),
            generation: 0,
        }
    }

    pub(super) fn open(engine: &Engine, token: &str) -> Option<Self> {
        engine.open(PURPOSE, token.strip_prefix(PREFIX)?)
    }

    /// Derives a pair of tokens from a secret. Also returns the key under which the refresh token is stored.
    pub(super) fn issue(&self, service: &SignIn, secret: &str) -> (Session, String) {
        let bytes = service.derive("access token", &[secret]);
        let digits = hex::encode(&bytes[..20]);
        let refresh_token = format!("{PREFIX}{}", service.seal_repeatably(PURPOSE, secret, self));
        let key = storage_key(&refresh_token);
        let session = Session {
            device: self.device.clone(),
            access_token: format!("alp_{digits}"),
            refresh_token: Some(refresh_token),
            expires_in_ms: Some(service.settings.access_token_ms),
        };
        (session, key)
    }

    /// Returns the session of the token, unless it has ended.
    pub(super) fn session(&self, reader: &Reader<'_>) -> Result<Option<StoredGrant>, ReadError> {
        Ok(reader
            .granted_session(&self.user, &self.device)?
            .filter(|stored| stored.session.id == self.session))
    }
}

pub(super) fn token_response(session: &Session) -> Value {
    json!({
        "token_type": "Bearer",
        "access_token": session.access_token,
        "refresh_token": session.refresh_token,
        "expires_in": session.expires_in_ms.unwrap_or_default() / 1_000,
    })
}

/// A request to refresh.
struct Refresh {
    service: Arc<SignIn>,
    token: RefreshToken,
    key: String,
    client: String,
    new_access_hash: String,
    new_key: String,
    now: TimestampMs,
    /// Whether the token was first used from the same address a moment ago, as by two processes of one app.
    is_same_sender: bool,
}

impl Refresh {
    /// Returns the facts, and false if the token was replayed.
    fn decide(&self, reader: &Reader<'_>) -> Result<(Vec<Fact>, bool), ReadError> {
        let RefreshToken { user, device, generation, .. } = &self.token;
        let stored =
            self.token.session(reader)?.filter(|stored| stored.session.client.as_ref() == Some(&self.client));
        let stored = stored.ok_or_else(|| Refusal::forbidden("the session has ended"))?;
        let since_refresh_ms = self.now.saturating_sub(stored.refreshed_at);
        let own_access_hash = reader.refresh_owner(&self.key)?.map(|(_, _, hash)| hash);
        let is_repeat = generation + 1 == stored.generation;
        // A token of a later generation was issued in records that a restore or failover has lost.
        let is_rotated = own_access_hash.is_none() && *generation <= stored.generation;
        let is_race = is_repeat && since_refresh_ms < RACE_MS;
        let is_suspect = is_repeat && !self.is_same_sender;
        if (is_rotated && !is_race) || (is_suspect && stored.earlier_repeats >= REPEATS_IN_A_ROW_MAX) {
            return Ok((sign_out_facts(reader, user, |found| found == device)?, false));
        }
        let repeated = Fact::SignIn(SignInFact::RefreshRepeated { device: device.clone() });
        let mut facts = Vec::from_iter((is_suspect && !stored.is_repeated).then_some(repeated));
        if is_rotated {
            return Ok((facts, true));
        }
        // This is temporary for the client, which must keep its keys until the account is unlocked.
        if reader.account(user)?.is_some_and(|account| account.locked) {
            return Err(Refusal::new(ErrorCode::UserLocked, "this account is locked").into());
        }
        let (terms, lifetime_ms) =
            (self.service.terms_of(reader, user, device)?, self.service.settings.access_token_ms);
        if terms.has_ended(self.now) || terms.is_too_idle(since_refresh_ms.saturating_sub(lifetime_ms)) {
            return Err(Refusal::forbidden("a policy requires signing in again").into());
        }
        let kept =
            [Some(&self.key), own_access_hash.as_ref(), Some(&self.new_key), Some(&self.new_access_hash)];
        let mut hashes = reader.token_hashes(user, device)?;
        hashes.retain(|hash| !kept.contains(&Some(hash)));
        facts.extend((!hashes.is_empty()).then_some(Fact::Account(AccountFact::TokensRevoked { hashes })));
        facts.push(Fact::Account(AccountFact::TokenIssued {
            device: device.clone(),
            token_hash: self.new_access_hash.clone(),
            expires_at: Some(self.now + lifetime_ms),
            refresh_hash: Some(self.new_key.clone()),
            replaces_refresh: Some(self.key.clone()),
        }));
        facts.push(Fact::SignIn(SignInFact::SessionRefreshed {
            device: device.clone(),
            generation: generation + 1,
        }));
        Ok((facts, true))
    }
}

pub(super) async fn refresh(context: &Context, form: &Fields) -> Result<Value, OAuthError> {
    let (engine, text) = (context.engine(), form.text("refresh_token"));
    let token =
        RefreshToken::open(engine, text).ok_or_else(|| OAuthError::invalid_grant("unknown refresh token"))?;
    Caller::identify(&token.user);
    // A node that is behind would end a session that it does not know yet.
    engine.read_barrier().await?;
    let next = RefreshToken { generation: token.generation + 1, ..token.clone() };
    let (session, new_key) = next.issue(&context.service, text);
    let (addresses, key, now) = (&context.service.refresh_addresses, storage_key(text), engine.now_ms());
    let first_address = addresses.with(&key, now, |address| *address);
    if first_address.is_none() {
        addresses.put(key.clone(), context.address, now);
    }
    let refresh = Refresh {
        is_same_sender: first_address == Some(context.address),
        service: Arc::clone(&context.service),
        key,
        client: token_hash(form.text("client_id")),
        new_access_hash: token_hash(&session.access_token),
        now,
        new_key,
        token,
    };
    if engine.decide(Aggregate::User(next.user.clone()), move |reader| refresh.decide(reader)).await? {
        return Ok(token_response(&session));
    }
    tracing::warn!(
        user = next.user,
        device = next.device,
        "an old refresh token was used again: the device is signed out"
    );
    Err(OAuthError::invalid_grant("the refresh token was already used"))
}
