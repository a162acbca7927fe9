//! `POST /_matrix/client/v3/logout` and `/logout/all`. Specification: Client-Server API, "Login",
//! "Account locking".

use alphorn_engine::token_hash;
use alphorn_http::{ApiError, App, Client, Result, bearer_token, empty_object};
use alphorn_model::{ErrorCode, OwnedUserId, Refusal, UserId};
use axum::extract::{FromRequestParts, State};
use http::request::Parts;

/// The user who signs out. Locked users can sign out, too.
pub(super) struct LogoutRequester {
    user: OwnedUserId,
    device: String,
}

impl FromRequestParts<App> for LogoutRequester {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self> {
        match Client::from_request_parts(parts, app).await {
            Ok(client) => Ok(Self { user: client.user.clone(), device: client.device.clone() }),
            Err(ApiError(refusal)) if refusal.code == ErrorCode::UserLocked => {
                locked_requester(app, parts).await
            }
            Err(error) => Err(error),
        }
    }
}

async fn locked_requester(app: &App, parts: &Parts) -> Result<LogoutRequester> {
    let hash = token_hash(&bearer_token(parts).unwrap_or_default());
    let owner = app.engine().read(move |reader| Ok(reader.token_owner(&hash)?)).await?;
    let owner = owner.ok_or_else(|| Refusal::new(ErrorCode::UnknownToken, "unknown access token"))?;
    let user = UserId::parse(&owner.user).map_err(|error| Refusal::caused_by(&error))?;
    Ok(LogoutRequester { user, device: owner.device })
}

/// Ends the session and deletes its device.
pub(super) async fn post(State(app): State<App>, requester: LogoutRequester) -> Result {
    // An application service without a device has no session.
    if !requester.device.is_empty() {
        app.engine().account(&requester.user).log_out(requester.device).await?;
    }
    empty_object()
}

/// Ends all sessions of the user and deletes their devices.
pub(super) async fn post_all(State(app): State<App>, requester: LogoutRequester) -> Result {
    let name = requester.user.to_string();
    let devices = app.engine().read(move |reader| Ok(reader.devices(&name)?)).await?;
    // The empty id stands for the links and keys that belong to no device.
    let devices = devices.into_iter().map(|device| device.device).chain([String::new()]).collect();
    app.engine().account(&requester.user).delete_devices(devices).await?;
    empty_object()
}
