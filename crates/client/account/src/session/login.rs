//! `POST /_matrix/client/v3/login`. Specification: Client-Server API, "Login".

use alphorn_engine::{Grant, NewSession, Session, budget::Caller};
use alphorn_http::{App, JsonBody, JsonResponse, PeerAddr, Result, login_response};
use alphorn_model::{ErrorCode, OwnedUserId, Refusal, UserId, text::normalize_user_name};
use alphorn_store::Account;
use axum::extract::State;
use http::{HeaderMap, Uri};
use serde::Deserialize;

use crate::{devices::shorten_name, server::client_config};

#[derive(Deserialize)]
pub(super) struct Body {
    #[serde(rename = "type")]
    kind: String,
    identifier: Option<Identifier>,
    /// The older form of `identifier`.
    user: Option<String>,
    /// The older form of `identifier` for third-party identifiers.
    medium: Option<String>,
    address: Option<String>,
    password: Option<String>,
    token: Option<String>,
    device_id: Option<String>,
    initial_device_display_name: Option<String>,
    refresh_token: Option<bool>,
}

#[derive(Deserialize)]
struct Identifier {
    /// The specification has an example of a third-party identifier without a type.
    #[serde(rename = "type")]
    kind: Option<String>,
    user: Option<String>,
    medium: Option<String>,
    address: Option<String>,
}

/// The account that the client wants to sign in to.
enum LoginIdentifier {
    User(OwnedUserId),
    Threepid {
        medium: String,
        address: String,
    },
    /// A name that no local account can have.
    Invalid(String),
}

impl LoginIdentifier {
    /// Returns the name by which attempts are counted.
    fn name(&self) -> String {
        match self {
            Self::User(user) => user.to_string(),
            Self::Threepid { medium, address } => format!("{medium} {address}"),
            Self::Invalid(name) => name.clone(),
        }
    }
}

pub(super) async fn post(
    State(app): State<App>,
    peer: PeerAddr,
    headers: HeaderMap,
    uri: Uri,
    JsonBody(body): JsonBody<Body>,
) -> Result {
    let new = NewSession {
        device: body.device_id.clone(),
        display_name: body.initial_device_display_name.as_deref().map(shorten_name),
        refreshable: body.refresh_token == Some(true),
    };
    let user = match body.kind.as_str() {
        "m.login.password" => return by_password(&app, peer, &body, new).await,
        "m.login.token" => return by_token(&app, peer, &body, new).await,
        "m.login.application_service" => appservice_user(&app, &headers, &uri, &body).await?,
        _ => {
            let refusal = Refusal::new(ErrorCode::Unknown, "unsupported login type");
            return Err(refusal.with_status(400).into());
        }
    };
    Caller::identify(user.as_str());
    let session = app.engine().account(&user).create_session(new).await?;
    respond(&app, &user, &session)
}

fn respond(app: &App, user: &OwnedUserId, session: &Session) -> Result {
    let mut response = login_response(user, session);
    if let Some(config) = client_config(app.config()) {
        response["well_known"] = config;
    }
    JsonResponse::from_value(&response)
}

/// All failed attempts have the same response and take the same time, so that nobody can find out which accounts exist.
/// Only a client with the correct password learns that the account is locked.
async fn by_password(app: &App, peer: PeerAddr, body: &Body, new: NewSession) -> Result {
    let identifier = parse_identifier(app, body)?;
    let password = body.password.clone().ok_or_else(|| Refusal::missing_param("missing field `password`"))?;
    let mut attempt = app.start_login_attempt(peer.ip(), Some(&identifier.name()))?;
    let account = find(app, identifier).await?.filter(|account| !account.deactivated);
    if let Some(account) = &account {
        attempt = attempt.for_account(&account.user);
    }
    let is_app_password = attempt.verify_app_password(&password, account.as_ref()).await?;
    let is_correct =
        is_app_password || attempt.verify_account_password(password.clone(), account.as_ref()).await?;
    let Some(account) = account.filter(|_| is_correct) else {
        return Err(app.password_refusal().await.into());
    };
    attempt.record_success(&account.user);
    if !account.admin {
        let name = account.user.clone();
        app.engine().read(move |reader| crate::moved::check_has_not_moved(reader, &name)).await?;
    }
    let user = check_may_log_in(&account)?;
    // A refusal can contain a ticket for the current credentials, so it has to wait for the following check.
    let verdict = app.check_password_login(&user, peer.ip()).await;
    let current = find(app, LoginIdentifier::User(user.clone())).await?.ok_or_else(incorrect_password)?;
    // In the meantime the owner may have changed the password, or the check may have replaced an imported hash.
    if current.password_hash != account.password_hash {
        let mut attempt = app.start_login_attempt(peer.ip(), Some(user.as_str()))?;
        if !attempt.verify_again(&password, &current).await? {
            return Err(incorrect_password().into());
        }
        attempt.record_success(user.as_str());
    }
    verdict?;
    Caller::identify(user.as_str());
    let session = app
        .engine()
        .account(&user)
        .create_password_session(new, current.password_hash, is_app_password)
        .await?;
    respond(app, &user, &session)
}

fn incorrect_password() -> Refusal {
    Refusal::forbidden("incorrect username or password")
}

/// Refuses new sessions of locked accounts. Specification: "Account locking".
fn check_may_log_in(account: &Account) -> Result<OwnedUserId> {
    if account.deactivated {
        return Err(Refusal::new(ErrorCode::UserDeactivated, "account deactivated").into());
    }
    if account.locked {
        let refusal = Refusal::new(ErrorCode::UserLocked, "account locked");
        return Err(refusal.with("soft_logout", true).into());
    }
    UserId::parse(&account.user).map_err(|error| Refusal::caused_by(&error).into())
}

async fn by_token(app: &App, peer: PeerAddr, body: &Body, new: NewSession) -> Result {
    let token = body.token.as_deref().ok_or_else(|| Refusal::missing_param("missing field `token`"))?;
    let attempt = app.start_login_attempt(peer.ip(), None)?;
    let grant = Grant::from_login_token(app.engine(), token);
    let grant = grant.ok_or_else(|| Refusal::forbidden("unknown login token"))?;
    let user = grant.user.clone();
    // A session replaces the device with its id. That takes more than the access token of another device.
    if let Some(device) = new.device.clone().filter(|_| grant.by_device.is_some()) {
        let name = user.to_string();
        app.engine().read_barrier().await?;
        if app.engine().read(move |reader| Ok(reader.device(&name, &device)?.is_some())).await? {
            return Err(Refusal::forbidden("the device id is in use").into());
        }
    }
    let session = app.engine().use_login_token(grant, new).await?;
    attempt.record_success(user.as_str());
    respond(app, &user, &session)
}

/// Specification: Application Service API, "Server admin style permissions".
async fn appservice_user(app: &App, headers: &HeaderMap, uri: &Uri, body: &Body) -> Result<OwnedUserId> {
    let service = app.authenticate_appservice(alphorn_http::request_token(headers, uri)).await?;
    let LoginIdentifier::User(user) = parse_identifier(app, body)? else {
        return Err(Refusal::invalid_param("only identifiers of type `m.id.user` are supported").into());
    };
    if !service.namespaces.contains(user.as_str()) {
        let message = "user id outside the application service's namespace";
        return Err(Refusal::new(ErrorCode::Exclusive, message).into());
    }
    service.identify_caller(&user);
    let account = find(app, LoginIdentifier::User(user)).await?;
    // A session has all rights of its account, and outlives a service that does not own the account.
    let account =
        account.filter(|account| account.appservice.as_ref() == Some(&service.id) && !account.admin);
    let message = "the application service has not created this account, or it is an administrator's";
    check_may_log_in(&account.ok_or_else(|| Refusal::forbidden(message))?)
}

fn parse_identifier(app: &App, body: &Body) -> Result<LoginIdentifier> {
    let threepid = |medium: &Option<String>, address: &Option<String>| match (medium, address) {
        (Some(medium), Some(address)) => {
            Ok(LoginIdentifier::Threepid { medium: medium.clone(), address: normalize_user_name(address) })
        }
        _ => Err(Refusal::missing_param("missing field `medium` or `address`").into()),
    };
    let name = match &body.identifier {
        Some(identifier) => match identifier.kind.as_deref() {
            Some("m.id.user") => identifier.user.as_ref(),
            None if identifier.medium.is_none() => identifier.user.as_ref(),
            None | Some("m.id.thirdparty") => return threepid(&identifier.medium, &identifier.address),
            _ => return Err(Refusal::invalid_param("unsupported identifier type").into()),
        },
        None if body.medium.is_some() => return threepid(&body.medium, &body.address),
        None => body.user.as_ref(),
    };
    let name = name.ok_or_else(|| Refusal::missing_param("missing field `identifier` or `user`"))?;
    Ok(user_id(app, name).map_or_else(|| LoginIdentifier::Invalid(name.clone()), LoginIdentifier::User))
}

/// Returns the local user with a user id or localpart, ignoring the changes that the keyboards of phones make.
fn user_id(app: &App, name: &str) -> Option<OwnedUserId> {
    let name = normalize_user_name(name);
    let id = match name.starts_with('@') {
        true => name,
        false => format!("@{name}:{}", app.engine().server_name()),
    };
    UserId::parse(id).ok().filter(|user| user.server_name() == app.engine().server_name())
}

async fn find(app: &App, identifier: LoginIdentifier) -> Result<Option<Account>> {
    let account = app
        .engine()
        .read(move |reader| {
            let user = match identifier {
                LoginIdentifier::User(user) => Some(user.to_string()),
                LoginIdentifier::Threepid { medium, address } => reader.threepid_owner(&medium, &address)?,
                LoginIdentifier::Invalid(_) => None,
            };
            Ok(user.map(|user| reader.account(&user)).transpose()?.flatten())
        })
        .await?;
    Ok(account)
}
