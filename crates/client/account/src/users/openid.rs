//! `POST /_matrix/client/v3/user/{userId}/openid/request_token` and, for services that receive such a token, `GET
//! /_matrix/federation/v1/openid/userinfo`. Specification: Client-Server API, "OpenID"; Server-Server API, "OpenID".
//!
//! A token's recipient can impersonate its user elsewhere. So a token for a call at another site has an *audience*, and is
//! valid only if the verifier names the same audience (`docs/decisions/0077`).

use alphorn_engine::token_hash;
use alphorn_http::{App, Client, JsonResponse, OptionalJsonBody, Path, Query, Result};
use alphorn_model::{Aggregate, ErrorCode, Fact, Refusal, fact::AccountFact, secret};
use alphorn_store::Reader;
use axum::extract::State;
use serde::Deserialize;
use serde_json::json;

/// The lifetime of a token.
const LIFETIME_S: u64 = 3_600;

/// The maximum number of valid tokens of one user.
const TOKENS_MAX: u64 = 500;

#[derive(Default, Deserialize)]
pub(super) struct Body {
    #[serde(rename = "io.alphorn.audience")]
    audience: Option<String>,
}

/// Returns the hash under which a token with an audience is stored. No token without one has such a hash.
fn bound_hash(token: &str, audience: &str) -> String {
    format!("{}.{}", token_hash(token), token_hash(audience))
}

/// Issues a token with which the user can prove their identity to another service.
pub(super) async fn request(
    State(app): State<App>,
    client: Client,
    Path(user): Path<String>,
    OptionalJsonBody(Body { audience }): OptionalJsonBody<Body>,
) -> Result {
    // Guests of a meeting need it for the call.
    if client.confined_to.is_none() {
        client.require_not_guest()?;
    }
    client.require_user(&user)?;
    let engine = app.engine();
    let token = format!("alo_{}", secret::alphanumeric(engine.entropy(), 40));
    let now = engine.now_ms();
    let fact = Fact::Account(AccountFact::OpenIdIssued {
        token_hash: audience
            .as_ref()
            .map_or_else(|| token_hash(&token), |audience| bound_hash(&token, audience)),
        expires_at: now + LIFETIME_S * 1_000,
        device: Some(client.device.clone()),
    });
    engine
        .decide(Aggregate::User(user.clone()), move |reader| {
            if reader.openid_count(&user, now, TOKENS_MAX)? >= TOKENS_MAX {
                let refusal = Refusal::new(ErrorCode::LimitExceeded, "too many valid OpenID tokens");
                return Err(refusal.with("retry_after_ms", 60_000).into());
            }
            Ok((vec![fact.clone()], ()))
        })
        .await?;
    JsonResponse::from_value(&json!({
        "access_token": token,
        "token_type": "Bearer",
        "matrix_server_name": engine.server_name(),
        "expires_in": LIFETIME_S,
    }))
}

#[derive(Deserialize)]
pub(super) struct Params {
    access_token: Option<String>,
    #[serde(rename = "io.alphorn.audience")]
    audience: Option<String>,
}

/// Returns the user to whom a token belongs.
pub(super) async fn userinfo(State(app): State<App>, Query(params): Query<Params>) -> Result {
    let token = params
        .access_token
        .ok_or_else(|| Refusal::new(ErrorCode::MissingToken, "missing parameter `access_token`"))?;
    let (hash, now) = (token_hash(&token), app.engine().now_ms());
    let bound = params.audience.map(|audience| bound_hash(&token, &audience));
    let read = move |reader: &Reader<'_>| {
        let bound = bound.map(|hash| reader.openid_token(&hash)).transpose()?.flatten();
        let Some(token) = bound.or(reader.openid_token(&hash)?) else { return Ok(None) };
        let account = reader.account(&token.user)?.filter(|account| !account.locked && !account.deactivated);
        Ok(account.map(|_| token))
    };
    let token = app.engine().read(read).await?;
    let token = token
        .filter(|token| token.expires_at > now)
        .ok_or_else(|| Refusal::new(ErrorCode::UnknownToken, "unknown or expired token"))?;
    JsonResponse::from_value(&json!({ "sub": token.user }))
}
