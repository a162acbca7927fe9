//! `POST /_matrix/client/v3/register`. Specification: Client-Server API, "Account registration".

use alphorn_engine::{NewAccount, NewSession, budget::Subject};
use alphorn_http::{
    App, AuthRequirement, JsonBody, Parameters, PeerAddr, Query, Registration, Result, Stage, usernames,
};
use alphorn_model::{ErrorCode, OwnedUserId, Refusal, UserId};
use axum::extract::State;
use http::{HeaderMap, Uri};
use serde::Deserialize;
use serde_json::Value;

use super::{
    appservice,
    request::{RegistrationRequest, registration_response},
};

/// The operation in UIAA sessions.
const OPERATION: &str = "POST /register";

#[derive(Deserialize)]
pub(super) struct Params {
    kind: Option<String>,
}

/// The request body.
#[derive(Deserialize)]
pub(super) struct Body {
    /// The older place of the kind of registration, which application services use.
    #[serde(rename = "type")]
    pub(super) kind: Option<String>,
    #[serde(flatten)]
    pub(super) request: RegistrationRequest,
    pub(super) auth: Option<Value>,
}

/// Creates an account and, unless the client requests otherwise, a session.
pub(super) async fn post(
    State(app): State<App>,
    peer: PeerAddr,
    headers: HeaderMap,
    uri: Uri,
    Query(params): Query<Params>,
    JsonBody(body): JsonBody<Body>,
) -> Result {
    let request = body.request.check()?;
    match params.kind.as_deref() {
        Some("guest") => return register_guest(&app, peer, request.initial_device_display_name).await,
        None | Some("user") => {}
        Some(_) => return Err(Refusal::invalid_param("`kind` must be `user` or `guest`").into()),
    }
    if body.kind.as_deref() == Some("m.login.application_service") {
        return appservice::register(&app, alphorn_http::request_token(&headers, &uri), request).await;
    }
    register_person(&app, peer, request, body.auth).await
}

/// Registers a person's account.
async fn register_person(
    app: &App,
    peer: PeerAddr,
    mut request: RegistrationRequest,
    auth: Option<Value>,
) -> Result {
    let flows = match app.registration() {
        Registration::Open => app.open_registration_flows(),
        Registration::Token => vec![vec![Stage::RegistrationToken]],
        Registration::Closed => return Err(Refusal::forbidden("registration is disabled").into()),
    };
    if let Some(auth_session) = app.resume_auth_session(OPERATION, auth.as_ref()) {
        request = request.or(serde_json::from_value(auth_session.parameters).unwrap_or_default());
        if let Some(user) = auth_session.outcome {
            return repeat_response(app, peer, &user, request).await;
        }
    }
    let guest = upgrading_guest(app, &request).await?;
    let user = match (&guest, request.username.as_deref()) {
        (Some(guest), _) => guest.clone(),
        (None, Some(username)) => usernames::parse_username(app, username)?,
        (None, None) => usernames::generate_user_id(app)?,
    };
    if guest.is_none() {
        app.limits().check("name", Subject::address(peer.ip()))?;
        usernames::check_available(app, &user).await?;
    }
    if let Some(password) = &request.password {
        usernames::check_password(app, password)?;
    }
    let parameters = serde_json::to_value(&request).map_err(|error| Refusal::caused_by(&error))?;
    let requirement = AuthRequirement {
        operation: OPERATION.to_owned(),
        user: None,
        flows: &flows.iter().map(Vec::as_slice).collect::<Vec<_>>(),
        parameters: Parameters::Remembered(parameters),
    };
    let completed_auth = app.require_auth(&requirement, auth.as_ref(), peer).await?;
    let Some(password) = request.password.clone() else {
        return Err(Refusal::missing_param("missing field `password`").into());
    };
    app.limits().check("registration", Subject::address(peer.ip()))?;
    let address = app.third_parties().zip(completed_auth.address_proof.as_deref());
    if let Some((third_parties, proof)) = address {
        third_parties.add_address(app, None, proof).await?;
    }
    if let Some(token) = &completed_auth.registration_token {
        app.engine().use_registration_token(token).await?;
    }
    if guest.is_some() {
        app.engine().account(&user).upgrade_guest(password).await?;
    } else {
        let account =
            NewAccount { password: Some(password), is_for_other_client: true, ..NewAccount::default() };
        app.engine().account(&user).register(account).await?;
    }
    app.store_auth_result(&completed_auth, user.as_str());
    if let Some((third_parties, proof)) = address {
        third_parties.add_address(app, Some(&user), proof).await?;
    }
    registration_response(app, &user, request.session(), request.inhibit_login == Some(true)).await
}

/// Returns the guest account that becomes a regular account, if requested. Specification: "Guest Access".
async fn upgrading_guest(app: &App, request: &RegistrationRequest) -> Result<Option<OwnedUserId>> {
    let Some(token) = &request.guest_access_token else { return Ok(None) };
    let requester = app.engine().sessions().authenticate(token).await?;
    let is_own_name = request.username.as_deref() == Some(requester.user.localpart());
    if !requester.guest || requester.confined_to.is_some() || !is_own_name {
        let message = "`username` must be the name of the guest account";
        return Err(Refusal::forbidden(message).into());
    }
    Ok(Some(requester.user))
}

/// Answers a repeated registration whose first response was lost. The account exists already, and the correct password
/// returns the response again.
async fn repeat_response(app: &App, peer: PeerAddr, user: &str, request: RegistrationRequest) -> Result {
    let mut attempt = app.start_login_attempt(peer.ip(), Some(user))?;
    let user = UserId::parse(user).map_err(|error| Refusal::caused_by(&error))?;
    let name = user.to_string();
    let account = app.engine().read(move |reader| Ok(reader.account(&name)?)).await?;
    let hash = account.and_then(|account| account.password_hash);
    if !attempt.verify_password(request.password.clone().unwrap_or_default(), hash).await? {
        return Err(Refusal::new(ErrorCode::UserInUse, "username already taken").into());
    }
    attempt.record_success(user.as_str());
    app.check_password_login(&user, peer.ip()).await?;
    registration_response(app, &user, request.session(), request.inhibit_login == Some(true)).await
}

/// Registers a guest account, with a generated username and without a password.
async fn register_guest(app: &App, peer: PeerAddr, display_name: Option<String>) -> Result {
    if !app.config().allow_guests {
        return Err(Refusal::new(ErrorCode::GuestAccessForbidden, "guest access is disabled").into());
    }
    app.limits().check("registration", Subject::address(peer.ip()))?;
    let user = usernames::generate_user_id(app)?;
    usernames::check_available(app, &user).await?;
    app.engine().account(&user).register(NewAccount { guest: true, ..NewAccount::default() }).await?;
    registration_response(app, &user, NewSession { display_name, ..NewSession::default() }, false).await
}
