//! `GET /_matrix/client/v1/media/config` and the older `GET /_matrix/media/v3/config`: returns the size limit of
//! uploads.
//! Specification: Client-Server API, "Content repository".

use alphorn_http::{App, Client, JsonResponse, Result};
use axum::extract::State;
use serde_json::json;

use crate::{Repository, store_upload};

pub(crate) async fn config(State(app): State<App>, _: Client, media: Repository) -> Result {
    JsonResponse::from_value(&json!({ "m.upload.size": store_upload::size_bytes_max(&app, &media) }))
}
