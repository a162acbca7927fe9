//! `POST /_matrix/client/v3/search`. Specification: Client-Server API, "Server Side Search".

mod query;
mod request;
mod response;

use alphorn_engine::budget::Subject;
use alphorn_http::{App, Client, JsonBody, JsonResponse, Query, Result};
use axum::{Router, extract::State, routing::post};
use serde::Deserialize;
use serde_json::json;

use crate::access;
use request::{Body, SearchQuery};

pub(crate) fn routes() -> Router<App> {
    Router::new().route("/search", post(search))
}

#[derive(Deserialize)]
struct Params {
    next_batch: Option<String>,
}

async fn search(
    State(app): State<App>,
    client: Client,
    Query(params): Query<Params>,
    JsonBody(body): JsonBody<Body>,
) -> Result {
    client.require_not_guest()?;
    app.limits().check("message", Subject::User(client.user.to_string()))?;
    let Some(criteria) = body.search_categories.room_events else {
        return JsonResponse::from_value(&json!({ "search_categories": {} }));
    };
    let query = SearchQuery::check(criteria, params.next_batch.as_deref())?;
    let response = access::read_as(&app, &client, move |view| {
        let found = query::find(view, &query)?;
        response::build(view, &query, found)
    })
    .await?;
    JsonResponse::from_value(&json!({ "search_categories": { "room_events": response } }))
}
