//! Calls of the approvals API.

use alphorn_engine::budget::Subject;
use alphorn_http::{ApiError, App, NonGuestClient, Path, Result, openapi::Empty};
use alphorn_model::{Refusal, fact::Actor};
use axum::extract::FromRequestParts;
use http::{Method, request::Parts};
use serde::de::DeserializeOwned;

use crate::context::Principal;

/// Charges an authenticated caller for a call, and returns them as its principal.
pub(super) fn admit(parts: &Parts, app: &App, actor: Actor, caller: String) -> Result<Principal> {
    let action = if parts.method == Method::GET { "approval query" } else { "approval change" };
    app.limits().check(action, Subject::User(caller.clone()))?;
    // `routes` adds a layer that sets it.
    let settings = parts.extensions.get().cloned().ok_or_else(Refusal::internal)?;
    Ok(Principal { engine: app.engine().clone(), settings, actor, caller })
}

/// A person who is signed in, and the parameters of the path.
pub(super) struct Person<P = String>(pub(super) Principal, pub(super) P);

impl<P: DeserializeOwned + Send> FromRequestParts<App> for Person<P> {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self> {
        let NonGuestClient(client) = NonGuestClient::from_request_parts(parts, app).await?;
        let Path(path) = Path::from_request_parts(parts, app).await?;
        let actor = Actor::person(client.user.clone(), &client.device);
        Ok(Self(admit(parts, app, actor, client.user.to_string())?, path))
    }
}

/// The response to a command.
pub(super) fn done(result: Result<(), Refusal>) -> Result<Empty> {
    Ok(result.map(|()| Empty {})?)
}
