//! What other servers ask about this one: its address, version and keys, and the keys of others. Specification:
//! Server-Server API, "Server discovery".

use std::{collections::BTreeMap, sync::Arc};

use alphorn_http::{
    App, JsonResponse, Path, Query, RawBody, Result, empty_object,
    federation::{Federation as _, KeyQuery, Origin},
    parse_json,
};
use alphorn_model::{ErrorCode, OwnedServerName, RawJson, Refusal, ServerName, TimestampMs};
use axum::{
    Extension, Router,
    extract::State,
    routing::{get, post},
};
use futures_util::future::join_all;
use http::{header, request::Parts};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{keys::document, organisation::joining, probe::PING_PATH, settings::Mode, transport::Transport};

/// The most servers in one query to this notary.
const SERVERS_MAX: usize = 100;

pub(super) fn routes(transport: Arc<Transport>) -> Router<App> {
    Router::new()
        .route("/.well-known/matrix/server", get(well_known))
        .route("/_matrix/federation/v1/version", get(version))
        .route(crate::labels::PATH, get(labels))
        .route(PING_PATH, get(ping))
        .route(crate::greetings::PATH, post(crate::greetings::respond))
        .route(joining::PATH, post(joining::admit))
        .route(document::PATH, get(own_keys))
        .route("/_matrix/key/v2/query", post(query_servers))
        .route("/_matrix/key/v2/query/{server}", get(query_server))
        // Servers that follow versions before 1.6 of the specification append a key id, which may be empty.
        .route("/_matrix/key/v2/server/", get(own_keys))
        .route("/_matrix/key/v2/server/{key_id}", get(own_keys))
        .route("/_matrix/key/v2/query/{server}/{key_id}", get(query_server))
        .layer(Extension(transport))
}

async fn well_known(Extension(transport): Extension<Arc<Transport>>) -> Result {
    let delegation = transport.client.settings.delegation.as_ref();
    let delegation = delegation.ok_or_else(|| Refusal::not_found("no public address is configured"))?;
    JsonResponse::from_value(&json!({ "m.server": delegation }))
}

/// A standby site takes no events, so the other site has to look for the active one.
async fn ping(Extension(transport): Extension<Arc<Transport>>, _: Origin) -> Result {
    if transport.witness.is_standby() {
        return Err(Refusal::writes_unavailable("only its standby site responds").into());
    }
    empty_object()
}

async fn labels(Extension(transport): Extension<Arc<Transport>>, Origin(origin): Origin) -> Result {
    let labels = crate::labels::for_site(&transport.client.settings, &origin);
    JsonResponse::from_value(&labels.ok_or_else(|| Refusal::forbidden("your server is not a site"))?)
}

async fn version() -> Result {
    JsonResponse::from_value(
        &json!({ "server": { "name": "Alphorn", "version": env!("CARGO_PKG_VERSION") } }),
    )
}

async fn own_keys(Extension(transport): Extension<Arc<Transport>>) -> Result {
    let document = transport.keys.own_document().await;
    JsonResponse::from_value(&document.ok_or_else(|| Refusal::internal())?)
}

#[derive(Deserialize)]
struct Criteria {
    minimum_valid_until_ts: Option<TimestampMs>,
}

#[derive(Deserialize)]
struct KeyPath {
    server: OwnedServerName,
    key_id: Option<String>,
}

#[derive(Deserialize)]
struct KeysRequest {
    server_keys: BTreeMap<String, BTreeMap<String, Criteria>>,
}

/// A server, the ids of its keys, and the time at which they should be valid.
type Question = (OwnedServerName, Vec<String>, Option<TimestampMs>);

async fn query_server(
    State(app): State<App>,
    Path(path): Path<KeyPath>,
    Query(criteria): Query<Criteria>,
    request: Parts,
) -> Result {
    let question = (path.server, path.key_id.into_iter().collect(), criteria.minimum_valid_until_ts);
    notarise(&app, &request, &[], vec![question]).await
}

async fn query_servers(State(app): State<App>, request: Parts, RawBody(body): RawBody) -> Result {
    let servers = parse_json::<KeysRequest>(&body)?.server_keys;
    if servers.len() > SERVERS_MAX {
        return Err(
            Refusal::new(ErrorCode::TooLarge, format!("ask for at most {SERVERS_MAX} servers")).into()
        );
    }
    let questions = servers.into_iter().filter_map(|(server, keys)| {
        let valid_at = keys.values().filter_map(|criteria| criteria.minimum_valid_until_ts).max();
        Some((ServerName::parse(server).ok()?, keys.into_keys().take(document::KEYS_MAX).collect(), valid_at))
    });
    notarise(&app, &request, &body, questions.collect()).await
}

async fn notarise(app: &App, request: &Parts, body: &[u8], mut questions: Vec<Question>) -> Result {
    #[derive(Serialize)]
    struct Documents {
        server_keys: Vec<RawJson>,
    }
    // `routes` adds a layer that sets it.
    let transport = request.extensions.get::<Arc<Transport>>().ok_or_else(|| Refusal::internal())?;
    let is_signed = request.headers.contains_key(header::AUTHORIZATION);
    let origin = if is_signed { transport.authenticate(request, body).await.ok() } else { None };
    if origin.as_ref().is_none_or(|origin| transport.client.settings.site(origin).is_none()) {
        let subject = alphorn_engine::budget::Caller::current().map(|caller| caller.subject());
        let amount = questions.len() as f64;
        subject.map(|subject| app.limits().check_amount("key query", &subject, amount, 1.0)).transpose()?;
    }
    // A closed server does not reveal its partners to strangers.
    if origin.is_none() && transport.client.settings.mode != Mode::Open {
        questions.retain(|(server, ..)| server == app.engine().server_name());
    }
    let now = app.engine().now_ms();
    let documents = questions.iter().map(|(server, key_ids, valid_at)| {
        transport.keys.notarise(KeyQuery { server, key_ids, valid_at: valid_at.unwrap_or(now), source: None })
    });
    JsonResponse::from_value(&Documents { server_keys: join_all(documents).await.concat() })
}
