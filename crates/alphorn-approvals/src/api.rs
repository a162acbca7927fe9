//! The API under `/_alphorn/v1/approvals`. Routes and the OpenAPI document are built from the same table.

mod call;
mod people;
mod setup;
mod systems;

use std::sync::Arc;

use alphorn_http::{App, Json};
use axum::{Extension, Router, routing::get};

use self::call::{ApiBuilder, BASE};
use crate::notices::Settings;

/// Returns the routes of this package.
pub fn routes(settings: Settings) -> Router<App> {
    let api = systems::add(setup::add(people::add(ApiBuilder::default())));
    let description = "Asking for approvals, deciding, and fetching proofs. docs/approval-proofs.md defines the signed \
                       payloads. Every call can be repeated safely. Lists are paginated: pass `next` of a response as \
                       `from` in the next request.";
    let document = api.document.finish("Alphorn approvals API", description);
    api.router
        .route(&format!("{BASE}/openapi.json"), get(move || std::future::ready(Json(document.clone()))))
        .layer(Extension(Arc::new(settings)))
}
