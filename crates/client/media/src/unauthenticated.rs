//! `GET /_matrix/media/v3/download/…` and `…/thumbnail/…`: the legacy endpoints without authentication, from before
//! v1.11. All media of this server is newer than the freeze that the specification requires, so these endpoints return
//! none unless the configuration enables them for older clients. Specification: Client-Server API, "Content
//! repository", on the freeze of unauthenticated media.

use alphorn_http::{App, Path, Query, Result};
use axum::{extract::State, response::Response};
use http::HeaderMap;

use crate::{
    Repository,
    download::{self, DownloadQuery},
    lookup,
    thumbnail::{self, ThumbnailQuery},
};

pub(crate) async fn download(
    State(app): State<App>,
    media: Repository,
    Path((server, id)): Path<(String, String)>,
    Query(query): Query<DownloadQuery>,
    request_headers: HeaderMap,
) -> Result<Response> {
    check_enabled(&app)?;
    let file = lookup::local(&app, (&server, &id), query.timeout_ms).await?;
    download::serve(&media, file, None, &request_headers).await
}

pub(crate) async fn download_named(
    State(app): State<App>,
    media: Repository,
    Path((server, id, name)): Path<(String, String, String)>,
    Query(query): Query<DownloadQuery>,
    request_headers: HeaderMap,
) -> Result<Response> {
    check_enabled(&app)?;
    let file = lookup::local(&app, (&server, &id), query.timeout_ms).await?;
    download::serve(&media, file, Some(&name), &request_headers).await
}

pub(crate) async fn thumbnail(
    State(app): State<App>,
    media: Repository,
    Path((server, id)): Path<(String, String)>,
    Query(query): Query<ThumbnailQuery>,
    request_headers: HeaderMap,
) -> Result<Response> {
    check_enabled(&app)?;
    let request = query.request()?;
    let file = lookup::local(&app, (&server, &id), query.timeout_ms).await?;
    thumbnail::serve(&app, &media, file, request, &request_headers).await
}

fn check_enabled(app: &App) -> Result<()> {
    if app.config().unauthenticated_media { Ok(()) } else { Err(lookup::media_not_found().into()) }
}
