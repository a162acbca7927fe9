//! `GET /_matrix/client/v3/thirdparty/...`, which is passed on to the services. Those that do not respond are left out.
//! Specification: Client-Server API, "Third-party Networks"; Application Service API, "Third-party networks".

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use alphorn_engine::budget::Subject;
use alphorn_http::{App, Client, Json, Path, Query, Result};
use alphorn_model::Refusal;
use alphorn_store::instance_id;
use axum::{Extension, Router, extract::State, routing::get};
use futures_util::future::join_all;
use serde_json::Value;
use tokio::time::Instant;

use super::Services;
use crate::{
    registry::Registry,
    service::{Service, encode},
};

/// How long the description of a protocol is used, and how long a failure. Clients request them at each start.
const DESCRIPTION_LIFETIME: Duration = Duration::from_secs(60);
const FAILURE_LIFETIME: Duration = Duration::from_secs(10);

type Fields = Query<BTreeMap<String, String>>;

pub(super) fn routes() -> Router<App> {
    let mut router = Router::new()
        .route("/thirdparty/protocols", get(protocols))
        .route("/thirdparty/protocol/{protocol}", get(protocol));
    for (kind, parameter) in [("location", "alias"), ("user", "userid")] {
        let in_protocol = move |State(app): State<App>,
                                Extension(registry): Services,
                                client: Client,
                                Path(protocol): Path<String>,
                                Query(fields): Fields| async move {
            let services = providers(&registry, &protocol);
            if services.is_empty() {
                return Err(unknown_protocol().into());
            }
            search(&app, &client, &services, &format!("{kind}/{}", encode(&protocol)), fields).await
        };
        let by_id = move |State(app): State<App>,
                          Extension(registry): Services,
                          client: Client,
                          Query(mut fields): Fields| async move {
            fields.retain(|name, _| name == parameter);
            let services = fields.get(parameter).map(|id| registry.responsible_for(id)).unwrap_or_default();
            search(&app, &client, &services, kind, fields).await
        };
        router = router
            .route(&format!("/thirdparty/{kind}/{{protocol}}"), get(in_protocol))
            .route(&format!("/thirdparty/{kind}"), get(by_id));
    }
    router
}

fn unknown_protocol() -> Refusal {
    Refusal::not_found("protocol not found")
}

fn providers(registry: &Registry, protocol: &str) -> Vec<Arc<Service>> {
    let mut services = registry.services();
    services.retain(|service| {
        service.is_listening() && service.registration.protocols().iter().any(|name| name == protocol)
    });
    services
}

async fn protocols(Extension(registry): Services, _: Client) -> Json<BTreeMap<String, Value>> {
    let services = registry.services();
    let mut names: Vec<_> =
        services.iter().flat_map(|service| service.registration.protocols().to_vec()).collect();
    names.sort_unstable();
    names.dedup();
    let descriptions = join_all(names.iter().map(|name| describe(&registry, name))).await;
    Json(
        names
            .into_iter()
            .zip(descriptions)
            .filter_map(|(name, description)| Some((name, description?)))
            .collect(),
    )
}

async fn protocol(Extension(registry): Services, _: Client, Path(name): Path<String>) -> Result<Json<Value>> {
    Ok(Json(describe(&registry, &name).await.ok_or_else(unknown_protocol)?))
}

/// Returns the first description of a protocol, with the instances of all services.
async fn describe(registry: &Registry, protocol: &str) -> Option<Value> {
    let services = providers(registry, protocol);
    let descriptions = join_all(services.iter().map(|service| description(service, protocol))).await;
    descriptions.into_iter().flatten().reduce(|mut first, mut other| {
        if let (Value::Array(all), Value::Array(more)) = (&mut first["instances"], other["instances"].take())
        {
            all.extend(more);
        }
        first
    })
}

/// Returns an object with a list of `instances`.
async fn description(service: &Service, protocol: &str) -> Option<Value> {
    let cached = service.protocols.lock().get(protocol).filter(|(until, _)| Instant::now() < *until).cloned();
    if let Some((_, description)) = cached {
        return description;
    }
    let response = service.get(&format!("/thirdparty/protocol/{}", encode(protocol))).await;
    let description = response.and_then(|mut description| {
        for instance in description.get_mut("instances")?.as_array_mut()? {
            if let Some(network) = instance.get("network_id").and_then(Value::as_str) {
                instance["instance_id"] = instance_id(service.id(), network).into();
            }
        }
        Some(description)
    });
    let lifetime = if description.is_some() { DESCRIPTION_LIFETIME } else { FAILURE_LIFETIME };
    service.protocols.lock().insert(protocol.to_owned(), (Instant::now() + lifetime, description.clone()));
    description
}

/// Returns the locations or users that the services find.
async fn search(
    app: &App,
    client: &Client,
    services: &[Arc<Service>],
    path: &str,
    mut fields: BTreeMap<String, String>,
) -> Result<Json<Vec<Value>>> {
    if !services.is_empty() {
        app.limits().check("appservice query", Subject::User(client.user.to_string()))?;
    }
    fields.remove("access_token");
    let query: Vec<_> =
        fields.iter().map(|(name, value)| format!("{}={}", encode(name), encode(value))).collect();
    let path = format!("/thirdparty/{path}?{}", query.join("&"));
    let responses = join_all(services.iter().map(|service| service.get(&path))).await;
    let results = responses.iter().flatten().filter_map(Value::as_array).flatten();
    Ok(Json(
        results
            .filter(|result| result["protocol"].is_string() && result["fields"].is_object())
            .cloned()
            .collect(),
    ))
}
