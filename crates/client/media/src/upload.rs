//! `POST /_matrix/media/v3/upload`: stores a file and returns its `mxc:` URI.
//! Specification: Client-Server API, "Content repository".

use alphorn_http::{App, Client, JsonResponse, Query, Result};
use axum::{body::Body, extract::State};
use http::HeaderMap;
use serde_json::json;

use crate::{
    Repository,
    store_upload::{self, UploadQuery},
};

pub(crate) async fn upload(
    State(app): State<App>,
    media: Repository,
    client: Client,
    Query(query): Query<UploadQuery>,
    headers: HeaderMap,
    body: Body,
) -> Result {
    let uri = store_upload::store_new(&app, &media, &client, &headers, query, body).await?;
    JsonResponse::from_value(&json!({ "content_uri": uri }))
}
