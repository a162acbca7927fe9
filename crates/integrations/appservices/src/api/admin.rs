//! The actions of administrators.

use std::sync::Arc;

use alphorn_engine::Admin;
use alphorn_http::{Admit, Admitted, App, Client, Json, JsonBody, Path, Result, empty_object, service};
use alphorn_model::{
    Refusal,
    fact::{Actor, AppserviceFact},
};
use axum::Extension;
use http::request::Parts;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    registration::Registration,
    registry::Registry,
    service::Failure,
    setup::{self, Origin, RegistrationFiles},
};

/// A request of an administrator, on a node that knows all changes.
pub(super) struct AdminRequest {
    pub(super) admin: Admin,
    pub(super) registry: Arc<Registry>,
}

impl Admit for AdminRequest {
    async fn admit(client: Client, parts: &Parts, app: &App) -> Result<Self> {
        client.require_admin()?;
        if parts.method != http::Method::GET {
            app.engine().read_barrier().await?;
        }
        let registry = service(parts)?;
        Ok(Self { admin: app.engine().admin(Actor::person(client.user.clone(), &client.device)), registry })
    }
}

/// The registration that a bridge generated.
#[derive(Deserialize, JsonSchema)]
pub(super) struct PastedRegistration {
    /// The contents of its YAML file.
    registration: String,
    /// The name that people see in rooms. By default, it is the first protocol or the id.
    #[serde(default)]
    name: Option<String>,
}

/// Identifies a service.
#[derive(Serialize, JsonSchema)]
pub(super) struct ServiceId {
    id: String,
}

pub(super) async fn add(
    Admitted(request, ()): Admitted<AdminRequest>,
    JsonBody(body): JsonBody<PastedRegistration>,
) -> Result<Json<ServiceId>> {
    let mut registration = Registration::parse(&body.registration).map_err(Refusal::from)?;
    registration.name = body.name.filter(|name| !name.trim().is_empty()).or(registration.name);
    registration.check().map_err(Refusal::from)?;
    let id = registration.id.clone();
    setup::register(&request.registry.engine, &request.admin, registration, Origin::Pasted).await?;
    Ok(Json(ServiceId { id }))
}

pub(super) async fn remove(
    Admitted(request, ()): Admitted<AdminRequest>,
    Extension(files): Extension<RegistrationFiles>,
    Path(id): Path<String>,
) -> Result {
    // The file of a node that no longer exists must not keep a service.
    let removal = setup::change(&request.admin, "bridges.remove", &id, move |stored| {
        if files.contains(&stored.id) {
            return Err(Refusal::forbidden("the service is registered by a file in `appservices.files`"));
        }
        Ok(Some(AppserviceFact::Removed { id: stored.id }))
    });
    removal.await?;
    empty_object()
}

/// Whether a service is paused.
#[derive(Deserialize, JsonSchema)]
pub(super) struct Pause {
    paused: bool,
}

pub(super) async fn set_paused(
    Admitted(request, ()): Admitted<AdminRequest>,
    Path(id): Path<String>,
    JsonBody(Pause { paused }): JsonBody<Pause>,
) -> Result {
    let action = if paused { "bridges.pause" } else { "bridges.resume" };
    let change = setup::change(&request.admin, action, &id, move |stored| {
        Ok((stored.paused != paused).then_some(AppserviceFact::PauseChanged { id: stored.id, paused }))
    });
    change.await?;
    empty_object()
}

pub(super) async fn discard_backlog(
    Admitted(request, ()): Admitted<AdminRequest>,
    Path(id): Path<String>,
) -> Result {
    let change = setup::change(&request.admin, "bridges.discard_backlog", &id, |stored| {
        Ok(Some(AppserviceFact::BacklogDiscarded { id: stored.id }))
    });
    change.await?;
    empty_object()
}

/// The result of a test.
#[derive(Serialize, JsonSchema)]
pub(super) struct TestResult {
    /// Null if the service responded correctly.
    failure: Option<Failure>,
}

/// A failure is not an error response, because clients move to another node after status 502.
pub(super) async fn ping(
    Admitted(request, ()): Admitted<AdminRequest>,
    Path(id): Path<String>,
) -> Result<Json<TestResult>> {
    let pong = request.registry.service(&id)?.ping(None).await;
    Ok(Json(TestResult { failure: pong.err().map(|error| error.failure) }))
}
