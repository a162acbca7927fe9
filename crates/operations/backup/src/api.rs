//! The API under `/_alphorn/admin/v1/backups`. The plan is not part of it: an administrator's stolen session must not
//! be able to send all data to another key.

use alphorn_http::{Admit, Admitted, ApiBuilder, App, Client, Result, openapi::Empty, service};
use alphorn_model::{Refusal, fact::Actor};
use axum::{Extension, Router};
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

impl Admit for Call {
    async fn admit(client: Client, parts: &Parts, app: &App) -> Result<Self> {
        app.require_operator(&client).await?;
        let backups = service(parts)?;
        Ok(Self { backups, actor: client.actor() })
    }
}

async fn status(Admitted(call, ()): Admitted<Call>, _: Empty, _: Empty) -> Result<Status> {
    Ok(call.backups.status().await.map_err(|error| {
        tracing::warn!(%error, "could not read the status of backups");
        Refusal::node_behind()
    })?)
}

async fn unmute(Admitted(call, ()): Admitted<Call>, _: Empty, _: Empty) -> Result<Empty> {
    call.backups.unmute(call.actor).await.map_err(Refusal::from)?;
    Ok(Empty {})
}
