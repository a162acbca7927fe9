//! History recovery: two recovery officers together can restore a person's keys for encrypted history. This extension
//! of Alphorn has its own unstable prefix; see docs/decisions/0026-two-officers-open-lost-history.md.

mod decide;
mod officers;
mod open_requests;
mod publish_key;
mod request;
mod sealed_keys;

use alphorn_http::App;
use axum::{Router, routing};

pub(crate) fn routes() -> Router<App> {
    const BASE: &str = "/_matrix/client/unstable/io.alphorn.recovery";
    Router::new()
        .route(&format!("{BASE}/officers"), routing::get(officers::get))
        .route(&format!("{BASE}/officer_key"), routing::put(publish_key::put))
        .route(
            &format!("{BASE}/sealed_keys"),
            routing::get(sealed_keys::get).put(sealed_keys::put).delete(sealed_keys::delete),
        )
        .route(
            &format!("{BASE}/request"),
            routing::get(request::get).post(request::post).delete(request::delete),
        )
        .route(&format!("{BASE}/requests"), routing::get(open_requests::get))
        .route(&format!("{BASE}/requests/{{user}}/consent"), routing::post(decide::consent))
        .route(&format!("{BASE}/requests/{{user}}/refuse"), routing::post(decide::refuse))
}
