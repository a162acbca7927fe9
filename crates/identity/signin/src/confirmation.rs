//! User-interactive authentication in the browser, for accounts whose password is missing or not enough. A confirmation is
//! on the log, so any node accepts it, once. Specification: Client-Server API, "OAuth authentication", "Fallback".

use alphorn_engine::{Engine, Requester, token_hash};
use alphorn_http::Confirmation;
use alphorn_model::{Aggregate, ErrorCode, Fact, OwnedUserId, Refusal, TimestampMs, fact::SignInFact};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::{SignIn, form::clean, settings::WEB_CLIENT};

const PURPOSE: &str = "confirmation request";

/// How long the link to a confirmation works, and then the confirmation.
const REQUEST_MS: TimestampMs = 15 * 60_000;
const CONFIRMED_MS: TimestampMs = 5 * 60_000;

pub(crate) const CROSS_SIGNING: &str = "POST /keys/device_signing/upload";

/// An operation that a device wants confirmed.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct ConfirmationRequest {
    /// Stands for the user, the device, the operation and its parameters. Not for a session: matrix-rust-sdk repeats its
    /// request without one.
    pub(crate) key: String,
    pub(crate) user: OwnedUserId,
    pub(crate) device_name: String,
    pub(crate) operation: String,
    expires_at: TimestampMs,
}

impl ConfirmationRequest {
    pub(crate) fn open(engine: &Engine, session: &str) -> Option<Self> {
        // If a client can also use the password, the session of that comes first.
        let sealed = session.rsplit('~').next()?;
        engine.open::<Self>(PURPOSE, sealed).filter(|request| request.expires_at > engine.now_ms())
    }
}

/// The key of a user's consent to any reset of their cross-signing keys.
pub(crate) fn reset_key(service: &SignIn, user: &str) -> String {
    service.keyed_hash("cross-signing reset", &[user])
}

pub(crate) async fn confirm(engine: &Engine, user: &OwnedUserId, key: String) -> Result<(), Refusal> {
    let expires_at = engine.now_ms() + CONFIRMED_MS;
    let fact = Fact::SignIn(SignInFact::RequestDecided { key, decision: String::new(), expires_at });
    engine.append_facts(Aggregate::User(user.to_string()), vec![fact]).await.map(drop)
}

fn refusal_key(key: &str) -> String {
    format!("{key} refused")
}

/// Notes that somebody else has tried to confirm an operation. The next attempt of the device fails.
pub(crate) async fn refuse(engine: &Engine, request: &ConfirmationRequest) -> Result<(), Refusal> {
    confirm(engine, &request.user, refusal_key(&request.key)).await
}

/// See [`alphorn_http::SignInRules::check_confirmation`].
pub(crate) async fn check(
    service: &SignIn,
    requester: &Requester,
    (operation, parameters): (&str, &Map<String, Value>),
    (password_suffices, has_provider): (bool, bool),
) -> Result<Confirmation, Refusal> {
    let is_reset = operation == CROSS_SIGNING;
    if requester.guest
        || (password_suffices && (!(is_reset || has_provider) || service.settings.origin.is_none()))
    {
        return Ok(Confirmation::ByPassword(None));
    }
    let Some(origin) = &service.settings.origin else {
        return Err(Refusal::forbidden(
            "this needs a confirmation in the browser, which this server does not offer",
        ));
    };
    let (engine, user, device) = (&service.engine, requester.user.to_string(), requester.device.clone());
    let parameters = token_hash(&serde_json::to_string(parameters).unwrap_or_default());
    let key = service.keyed_hash("confirmation", &[&user, &device, operation, &parameters]);
    let keys: Vec<String> =
        is_reset.then(|| reset_key(service, &user)).into_iter().chain([key.clone()]).collect();
    let now = engine.now_ms();
    if use_confirmation(engine, &user, keys).await? {
        return Ok(Confirmation::Given);
    }
    if service.legacy_cas().is_some() && use_confirmation(engine, &user, vec![refusal_key(&key)]).await? {
        return Err(Refusal::forbidden("somebody else has signed in to confirm this"));
    }
    let read = engine.read(move |reader| {
        let client = reader.granted_session(&user, &device)?.and_then(|granted| granted.session.client);
        let name = reader.device(&user, &device)?.and_then(|found| found.display_name).unwrap_or(device);
        Ok((client, name))
    });
    let (client, device_name) = read.await?;
    let request = ConfirmationRequest {
        key,
        user: requester.user.clone(),
        device_name: clean(&device_name, 80),
        operation: clean(operation, 300),
        expires_at: now + REQUEST_MS,
    };
    let session = engine.seal(PURPOSE, &request);
    // Other clients of the OAuth 2.0 API never see the password.
    if password_suffices && (!is_reset || client.is_none_or(|client| client == token_hash(WEB_CLIENT))) {
        return Ok(Confirmation::ByPassword(has_provider.then_some(session)));
    }
    Err(challenge(origin, &session, is_reset))
}

/// Uses up the confirmations with these keys. Returns false if there are none.
async fn use_confirmation(engine: &Engine, user: &str, keys: Vec<String>) -> Result<bool, Refusal> {
    let now = engine.now_ms();
    let decision = engine.decide(Aggregate::User(user.to_owned()), move |reader| {
        let mut facts = Vec::new();
        for key in &keys {
            if reader.request_decision(key, now)?.is_some() {
                facts.push(Fact::SignIn(SignInFact::ConfirmationUsed { key: key.clone() }));
            }
        }
        let is_confirmed = !facts.is_empty();
        Ok((facts, is_confirmed))
    });
    decision.await
}

fn challenge(origin: &str, session: &str, is_reset: bool) -> Refusal {
    let (mut flows, mut params) = (Vec::new(), Map::new());
    if is_reset {
        let url = format!("{origin}/account?action=org.matrix.cross_signing_reset&session={session}");
        for stage in ["m.oauth", "org.matrix.cross_signing_reset"] {
            flows.push(json!({ "stages": [stage] }));
            params.insert(stage.to_owned(), json!({ "url": url }));
        }
    }
    flows.push(json!({ "stages": ["m.login.sso"] }));
    let refusal = Refusal::new(ErrorCode::Forbidden, "").with_status(401);
    refusal.with("flows", flows).with("params", params).with("session", session)
}
