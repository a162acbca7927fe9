//! `GET /_matrix/client/v1/media/download/{serverName}/{mediaId}[/{fileName}]`: returns a file.
//! Specification: Client-Server API, "Content repository".

use std::sync::Arc;

use alphorn_http::{App, Client, Path, Query, Result};
use alphorn_media::{MediaRepository, file_name};
use axum::{extract::State, response::Response};
use http::HeaderMap;
use serde::Deserialize;

use crate::{
    Remote, Repository,
    lookup::{self, StoredMedia},
    response::{self, Content},
};

/// The query of a download.
#[derive(Deserialize)]
pub(crate) struct DownloadQuery {
    pub(crate) timeout_ms: Option<u64>,
}

pub(crate) async fn download(
    State(app): State<App>,
    media: Repository,
    remote: Remote,
    client: Client,
    Path((server, id)): Path<(String, String)>,
    Query(query): Query<DownloadQuery>,
    request_headers: HeaderMap,
) -> Result<Response> {
    let file = lookup::for_client(&app, remote, &client, (&server, &id), query.timeout_ms).await?;
    serve(&media, file, None, &request_headers).await
}

pub(crate) async fn download_named(
    State(app): State<App>,
    media: Repository,
    remote: Remote,
    client: Client,
    Path((server, id, name)): Path<(String, String, String)>,
    Query(query): Query<DownloadQuery>,
    request_headers: HeaderMap,
) -> Result<Response> {
    let file = lookup::for_client(&app, remote, &client, (&server, &id), query.timeout_ms).await?;
    serve(&media, file, Some(&name), &request_headers).await
}

/// Serves a file. A file name in the path replaces that of the upload.
pub(crate) async fn serve(
    media: &Arc<MediaRepository>,
    media_file: StoredMedia,
    name: Option<&str>,
    request_headers: &HeaderMap,
) -> Result<Response> {
    let content = Content {
        key: media_file.key,
        size_bytes: media_file.size_bytes,
        content_type: media_file.content_type,
        file_name: name.and_then(file_name::sanitize).or(media_file.file_name),
        tag: media_file.sha256,
    };
    response::serve(media, request_headers, content).await
}
