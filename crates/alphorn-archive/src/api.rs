//! The API under `/_alphorn/v1/archive`.

use alphorn_archive_keys::protocol;
use alphorn_engine::{Engine, budget::Subject};
use alphorn_http::{ApiBuilder, ApiError, App, NonGuestClient, Result, openapi::Empty};
use alphorn_model::{Refusal, compliance::ComplianceRoles, fact::Actor};
use axum::{Router, extract::FromRequestParts, routing::post};
use http::{Method, request::Parts};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::{ArchiveStatus, exchange::exchange};

const BASE: &str = "/_alphorn/v1/archive";

const BODY_BYTES_MAX: usize = 4 << 10;

/// Returns the routes of this package.
pub fn routes() -> Router<App> {
    let about_status = "Returns the completeness of the archive, for records managers and auditors.";
    let about_proof = "Records that an officer still has their share, for records managers.";
    ApiBuilder::new(BASE)
        .with_body_limit(BODY_BYTES_MAX)
        .on(Method::GET, "/status", ("archive.getStatus", about_status), status)
        .on(Method::POST, "/proofs", ("archive.recordProof", about_proof), record_proof)
        .finish(
            "Alphorn archive API",
            "The sealed archive of encrypted rooms. Every call can be repeated safely.",
        )
        .route(protocol::PATH, post(exchange))
}

/// A person who is signed in.
struct Person {
    engine: Engine,
    actor: Actor,
    roles: ComplianceRoles,
}

impl FromRequestParts<App> for Person {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self> {
        let NonGuestClient(client) = NonGuestClient::from_request_parts(parts, app).await?;
        if client.appservice.is_some() {
            return Err(Refusal::forbidden("application services do not have the roles of people").into());
        }
        let action = if parts.method == Method::GET { "compliance query" } else { "compliance change" };
        let user = client.user.to_string();
        app.limits().check(action, Subject::User(user.clone()))?;
        let roles = app.engine().read(move |reader| Ok(reader.compliance_roles(&user)?)).await?;
        Ok(Self {
            engine: app.engine().clone(),
            actor: Actor::person(client.user.clone(), &client.device),
            roles,
        })
    }
}

/// The proof of a share.
#[derive(Deserialize, JsonSchema)]
struct NewProof {
    /// The text that `alphorn archive check-share` has printed.
    proof: String,
}

async fn status(person: Person, _: Empty, _: Empty) -> Result<ArchiveStatus> {
    if !(person.roles.records_manager || person.roles.auditor) {
        return Err(Refusal::forbidden("only records managers and auditors can see the archive").into());
    }
    Ok(crate::status(&person.engine).await?)
}

async fn record_proof(person: Person, _: Empty, body: NewProof) -> Result<Empty> {
    if !person.roles.records_manager {
        return Err(Refusal::forbidden("only records managers can do this").into());
    }
    Ok(crate::record_proof(&person.engine, person.actor, &body.proof).await.map(|()| Empty {})?)
}
