//! `POST /_matrix/client/v1/appservice/{appserviceId}/ping`. Specification: Application Service API, "Pinging".

use alphorn_http::{Client, Json, OptionalJsonBody, Path, Result};
use alphorn_model::{ErrorCode, Refusal};
use axum::Extension;
use serde::Deserialize;
use serde_json::{Value, json};

use super::Services;

#[derive(Deserialize)]
pub(super) struct Body {
    #[serde(default)]
    transaction_id: Option<String>,
}

pub(super) async fn post(
    Extension(registry): Services,
    client: Client,
    Path(id): Path<String>,
    OptionalJsonBody(body): OptionalJsonBody<Body>,
) -> Result<Json<Value>> {
    if client.appservice.as_ref() != Some(&id) {
        return Err(
            Refusal::forbidden("the access token is not the `as_token` of this application service").into()
        );
    }
    let service = registry.service(&id)?;
    if service.registration.url().is_none() {
        return Err(Refusal::new(ErrorCode::UrlNotSet, "the application service has no URL").into());
    }
    let duration_ms = service.ping(body.transaction_id).await.map_err(Refusal::from)?;
    Ok(Json(json!({ "duration_ms": duration_ms })))
}
