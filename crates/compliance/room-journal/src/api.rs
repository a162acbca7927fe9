//! The API under `/_alphorn/v1/journal`. The plan is not part of it: a stolen session must not be able to send the journal
//! elsewhere.

use alphorn_http::{Admit, Admitted, ApiBuilder, App, Client, Result, openapi::Empty, service};
use alphorn_model::Refusal;
use axum::{Extension, Router};
use http::{Method, request::Parts};

use crate::{service::Journal, status::Status};

/// Returns the routes of the journal.
pub fn routes(journal: Journal) -> Router<App> {
    ApiBuilder::new("/_alphorn/v1/journal")
        .on(Method::GET, "/status", ("journal.status", "Returns the status of the journal."), status)
        .finish(
            "Alphorn journal API",
            "For administrators, records managers and auditors: see docs/records/start-the-room-journal.md.",
        )
        .layer(Extension(journal))
}

/// A request of somebody who may see the status.
struct Call(Journal);

impl Admit for Call {
    async fn admit(client: Client, parts: &Parts, app: &App) -> Result<Self> {
        let journal: Journal = service(parts)?;
        let roles = app.roles_of(&client).await?;
        if !(roles.records_manager || roles.auditor) {
            client.require_admin()?;
        }
        Ok(Self(journal))
    }
}

async fn status(Admitted(Call(journal), ()): Admitted<Call>, _: Empty, _: Empty) -> Result<Status> {
    Ok(journal.status().await.map_err(|error| {
        tracing::warn!(%error, "could not read the status of the journal");
        Refusal::node_behind()
    })?)
}
