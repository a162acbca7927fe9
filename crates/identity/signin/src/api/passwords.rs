//! What a browser needs to keep a password to itself, and app passwords for programs that cannot.

use alphorn_engine::token_hash;
use alphorn_http::{App, Json, JsonBody, NonGuestClient, Path, PeerAddr, Result, openapi::Empty};
use alphorn_model::{
    Aggregate, Fact, Refusal, TimestampMs,
    fact::{AccessKeyKind::AppPassword, AccountFact},
    feature_level::FOURTH,
    secret,
};
use axum::extract::State;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::account_names::find_account;

const APP_PASSWORDS_MAX: usize = 20;
const NAME_CHARS_MAX: usize = 100;

/// Who wants to sign in.
#[derive(Deserialize, JsonSchema)]
pub(super) struct TypedName {
    /// A username, user id or e-mail address.
    user: String,
}

/// How a password is proved.
#[derive(Serialize, JsonSchema)]
pub(super) struct PasswordMethod {
    /// The salt of the derivation. Null until the upgrade from version 1.0 is finalised.
    salt: Option<String>,
    /// Whether the server needs the password itself: for a directory, or once for an older account.
    sends_password: bool,
    /// Whether the organisation has a directory that checks passwords.
    has_directory: bool,
    /// The shortest new password. The server cannot check that in a secret.
    length_min: usize,
}

pub(super) async fn method(
    State(app): State<App>,
    JsonBody(body): JsonBody<TypedName>,
) -> Result<Json<PasswordMethod>> {
    let (name, account) = find_account(app.engine(), &format!("{:.300}", body.user)).await?;
    let (salt, is_sent) = app.engine().password_method(&name, account.as_ref()).await?;
    let salt = (app.engine().feature_level().await? >= FOURTH).then_some(salt);
    Ok(Json(PasswordMethod {
        sends_password: is_sent || salt.is_none(),
        salt,
        has_directory: app.directory().is_some(),
        length_min: app.config().password_length_min,
    }))
}

/// An app password.
#[derive(Serialize, JsonSchema)]
struct AppPasswordEntry {
    id: String,
    name: String,
    created_at: TimestampMs,
}

/// Your app passwords.
#[derive(Serialize, JsonSchema)]
pub(super) struct AppPasswords {
    app_passwords: Vec<AppPasswordEntry>,
}

pub(super) async fn list(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
) -> Result<Json<AppPasswords>> {
    let user = client.user.to_string();
    let keys =
        app.engine().read(move |reader| Ok(reader.access_keys(AppPassword, &user)?)).await?.into_iter();
    Ok(Json(AppPasswords {
        app_passwords: keys
            .map(|key| AppPasswordEntry { id: key.hash, name: key.name, created_at: key.created_at })
            .collect(),
    }))
}

/// What an app password is for.
#[derive(Deserialize, JsonSchema)]
pub(super) struct NewAppPassword {
    name: String,
    /// User-interactive authentication.
    auth: Option<Map<String, Value>>,
}

/// A new app password. It is shown only once.
#[derive(Serialize, JsonSchema)]
pub(super) struct IssuedAppPassword {
    password: String,
}

pub(super) async fn create(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    peer: PeerAddr,
    JsonBody(body): JsonBody<NewAppPassword>,
) -> Result<Json<IssuedAppPassword>> {
    let (user, name) = (client.user.to_string(), body.name.trim().to_owned());
    if !(1..=NAME_CHARS_MAX).contains(&name.chars().count()) || name.contains(char::is_control) {
        return Err(Refusal::invalid_param(format!(
            "the name must be one line of 1 to {NAME_CHARS_MAX} characters"
        ))
        .into());
    }
    let fields = Map::from_iter(body.auth.map(|auth| ("auth".to_owned(), auth.into())));
    let completed = app.require_user_auth(&client, "POST /app-passwords", &fields, peer).await?;
    // People type it on phones: 112 bits in six groups of small letters.
    let password = [(); 6].map(|()| secret::uppercase(app.engine().entropy(), 4).to_lowercase()).join("-");
    let fact =
        Fact::Account(AccountFact::AccessKeyAdded { hash: token_hash(&password), kind: AppPassword, name });
    let decision = app.engine().decide(Aggregate::User(user.clone()), move |reader| {
        if reader.access_keys(AppPassword, &user)?.len() >= APP_PASSWORDS_MAX {
            return Err(Refusal::invalid_param(format!(
                "you have {APP_PASSWORDS_MAX} app passwords already: remove one of them"
            ))
            .into());
        }
        Ok((vec![fact.clone()], ()))
    });
    decision.await?;
    app.finish_auth(&completed);
    Ok(Json(IssuedAppPassword { password }))
}

pub(super) async fn remove(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    Path(id): Path<String>,
) -> Result<Json<Empty>> {
    let user = client.user.to_string();
    let decision = app.engine().decide(Aggregate::User(user.clone()), move |reader| {
        let key = reader
            .access_key(AppPassword, &id)?
            .filter(|key| key.user == user)
            .ok_or_else(|| Refusal::not_found("app password not found"))?;
        Ok((vec![Fact::Account(AccountFact::AccessKeyRemoved { hash: key.hash })], Empty {}))
    });
    Ok(Json(decision.await?))
}
