//! The API under `/_alphorn/admin/v1/backups`. The plan is not part of it: an administrator's stolen session must not
//! be able to send all data to another key.

use alphorn_http::{ApiBuilder, ApiError, App, Client, Result, openapi::Empty};
use alphorn_model::{Refusal, fact::Actor};
use axum::{Extension, Router, extract::FromRequestParts};
use http::{Method, request::Parts};

use crate::{service::Backups, status::Status};

/// Returns the routes of the page *Continuity*.
pub fn routes(backups: Backups) -> Router<App> {
    ApiBuilder::new("/_alphorn/admin/v1/backups")
        .on(
            Method::GET,
            "/status",
            ("backups.status", "Returns the status of backups and rehearsals."),
            status,
        )
        .on(Method::POST, "/unmute", ("backups.unmute", "Lets a restored server open connections."), unmute)
        .finish("Alphorn backup API", "For administrators and operators: see docs/backups.md.")
        .layer(Extension(backups))
}

/// A request of an administrator or an operator.
struct Call {
    backups: Backups,
    actor: Actor,
}

impl FromRequestParts<App> for Call {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self> {
        let client = Client::from_request_parts(parts, app).await?;
        app.require_operator(&client).await?;
        // `routes` adds a layer that sets it.
        let backups = parts.extensions.get().cloned().ok_or_else(Refusal::internal)?;
        Ok(Self { backups, actor: client.actor() })
    }
}

async fn status(call: Call, _: Empty, _: Empty) -> Result<Status> {
    Ok(call.backups.status().await.map_err(|error| {
        tracing::warn!(%error, "could not read the status of backups");
        Refusal::node_behind()
    })?)
}

async fn unmute(call: Call, _: Empty, _: Empty) -> Result<Empty> {
    call.backups.unmute(call.actor).await.map_err(Refusal::from)?;
    Ok(Empty {})
}
