//! `GET` and `POST /_synapse/admin/v1/register`: registration with a shared secret, compatible with tools for Synapse.
//! The client requests a nonce first. The MAC is the HMAC-SHA1, with the secret as key, of the nonce, the username, the
//! password and `admin` or `notadmin`, separated by zero bytes.

use alphorn_engine::{NewAccount, NewSession};
use alphorn_http::{App, JsonBody, JsonResponse, Result, usernames};
use alphorn_model::{ErrorCode, Refusal, fact::Actor};
use axum::extract::State;
use hmac::{Hmac, KeyInit as _, Mac as _};
use serde::Deserialize;
use serde_json::json;
use sha1::Sha1;

use super::request::registration_response;
use crate::short_lived_tokens::ShortLivedTokens;

/// The maximum length of a username and password in bytes.
const TEXT_BYTES_MAX: usize = 512;

#[derive(Deserialize)]
pub(super) struct Body {
    nonce: String,
    username: String,
    password: String,
    mac: String,
    #[serde(default)]
    admin: bool,
    user_type: Option<String>,
    displayname: Option<String>,
    #[serde(default)]
    inhibit_login: bool,
}

fn refusal(message: &str) -> Refusal {
    Refusal::new(ErrorCode::Unknown, message).with_status(400)
}

fn secret(app: &App) -> Result<&str> {
    let secret = app.config().registration_shared_secret.as_deref();
    secret.ok_or_else(|| refusal("registration with a shared secret is not enabled").into())
}

/// Issues a nonce.
pub(super) async fn get(State(app): State<App>, tokens: ShortLivedTokens) -> Result {
    secret(&app)?;
    JsonResponse::from_value(&json!({ "nonce": tokens.nonces().issue(app.engine()) }))
}

/// Creates an account.
pub(super) async fn post(
    State(app): State<App>,
    tokens: ShortLivedTokens,
    JsonBody(body): JsonBody<Body>,
) -> Result {
    let secret = secret(&app)?;
    for (what, text) in [("username", &body.username), ("password", &body.password)] {
        if text.is_empty() || text.len() > TEXT_BYTES_MAX || text.contains('\0') {
            return Err(Refusal::bad_json(format!(
                "`{what}` must be 1 to {TEXT_BYTES_MAX} bytes without zero bytes"
            ))
            .into());
        }
    }
    if !matches!(body.user_type.as_deref(), None | Some("support" | "bot")) {
        return Err(Refusal::invalid_param("`user_type` must be `support` or `bot`").into());
    }
    if !tokens.nonces().is_valid(app.engine(), &body.nonce) {
        return Err(refusal("unknown or expired nonce").into());
    }
    if !is_valid_mac(secret, &body) {
        return Err(refusal("incorrect MAC").with_status(403).into());
    }
    if !tokens.nonces().mark_used(app.engine(), &body.nonce) {
        return Err(refusal("the nonce has already been used").into());
    }
    let user = usernames::parse_username(&app, &body.username)?;
    usernames::check_available(&app, &user).await?;
    let account = NewAccount {
        password: Some(body.password),
        is_for_other_client: true,
        admin: body.admin,
        display_name: body.displayname,
        ..NewAccount::default()
    };
    app.engine().admin(Actor::script()).create_account(&user, account).await?;
    registration_response(&app, &user, NewSession::default(), body.inhibit_login).await
}

fn is_valid_mac(secret: &str, body: &Body) -> bool {
    let Ok(mut mac) = Hmac::<Sha1>::new_from_slice(secret.as_bytes()) else { return false };
    let role = if body.admin { "admin" } else { "notadmin" };
    mac.update([&body.nonce, &body.username, &body.password, role].join("\0").as_bytes());
    if let Some(kind) = &body.user_type {
        mac.update(b"\0");
        mac.update(kind.as_bytes());
    }
    hex::decode(&body.mac).is_ok_and(|mac_bytes| mac.verify_slice(&mac_bytes).is_ok())
}
