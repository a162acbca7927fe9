//! The API under `/_alphorn/v1/approvals`. Routes and the OpenAPI document are built from the same table.

mod call;
mod people;
mod setup;
mod systems;

use std::sync::Arc;

use alphorn_http::{ApiBuilder, App};
use axum::{Extension, Router};

use crate::notices::Settings;

const BODY_BYTES_MAX: usize = 64 << 10;

/// Returns the routes of this package.
pub fn routes(settings: Settings) -> Router<App> {
    let api = ApiBuilder::new("/_alphorn/v1/approvals").with_body_limit(BODY_BYTES_MAX);
    let api = systems::add(setup::add(people::add(api)));
    let description = "Asking for approvals, deciding, and fetching proofs. docs/reference/approval-proofs.md defines the signed \
                       payloads. Every call can be repeated safely. Lists are paginated: pass `next` of a response as \
                       `from` in the next request.";
    api.finish("Alphorn approvals API", description).layer(Extension(Arc::new(settings)))
}
