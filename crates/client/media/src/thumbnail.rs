//! `GET /_matrix/client/v1/media/thumbnail/{serverName}/{mediaId}`: returns a thumbnail of an image.
//! Specification: Client-Server API, "Thumbnails".

use std::sync::Arc;

use alphorn_http::{App, Client, Path, Query, Result};
use alphorn_media::{ImageFormat, MediaRepository, Method, Thumbnail, ThumbnailError, ThumbnailRequest};
use alphorn_model::{ErrorCode, Refusal};
use axum::{
    extract::State,
    response::{IntoResponse as _, Response},
};
use http::{HeaderMap, HeaderValue, header};
use serde::Deserialize;

use crate::{
    Remote, Repository,
    lookup::{self, StoredMedia},
    response::{self, Content},
};

/// When to retry if all workers are busy.
const BUSY_RETRY_MS: u64 = 2_000;

/// The query of a thumbnail.
#[derive(Deserialize)]
pub(crate) struct ThumbnailQuery {
    width: u32,
    height: u32,
    method: Option<String>,
    animated: Option<bool>,
    pub(crate) timeout_ms: Option<u64>,
}

impl ThumbnailQuery {
    pub(crate) fn request(&self) -> std::result::Result<ThumbnailRequest, Refusal> {
        let method = match self.method.as_deref() {
            None | Some("scale") => Method::Scale,
            Some("crop") => Method::Crop,
            Some(other) => {
                return Err(Refusal::invalid_param(format!("invalid `method` {other:?}")));
            }
        };
        ThumbnailRequest::new(self.width, self.height, method, self.animated.unwrap_or(false)).map_err(refuse)
    }
}

pub(crate) async fn thumbnail(
    State(app): State<App>,
    media: Repository,
    remote: Remote,
    client: Client,
    Path((server, id)): Path<(String, String)>,
    Query(query): Query<ThumbnailQuery>,
    request_headers: HeaderMap,
) -> Result<Response> {
    let request = query.request()?;
    let file = lookup::for_client(&app, remote, &client, (&server, &id), query.timeout_ms).await?;
    serve(&app, &media, file, request, &request_headers).await
}

/// Returns a stored thumbnail, or creates it when it is the caller's turn.
pub(crate) async fn create(
    app: &App,
    media: &MediaRepository,
    media_file: &StoredMedia,
    request: ThumbnailRequest,
) -> std::result::Result<Thumbnail, Refusal> {
    let _worker = app.engine().wait_for_image_turn().await?;
    media.thumbnail(&media_file.key, request).await.map_err(refuse)
}

/// Serves a thumbnail, or the original image if no thumbnail is needed.
pub(crate) async fn serve(
    app: &App,
    media: &Arc<MediaRepository>,
    media_file: StoredMedia,
    request: ThumbnailRequest,
    request_headers: &HeaderMap,
) -> Result<Response> {
    match create(app, media, &media_file, request).await? {
        Thumbnail::Original(format) => original(media, request_headers, media_file, format).await,
        Thumbnail::Image { format, bytes } => {
            // Thumbnails of one URI never change. Their size distinguishes those that different versions of this
            // program create.
            let tag = format!("{}-{}", media_file.sha256, bytes.len());
            let mut headers = response::headers(format.content_type(), Some("thumbnail"), &tag)?;
            if response::matches_etag(request_headers, &tag) {
                return Ok(response::not_modified(headers));
            }
            headers.insert(header::CONTENT_LENGTH, HeaderValue::from(bytes.len()));
            Ok((headers, bytes).into_response())
        }
    }
}

/// Serves the original image, with the content type that was detected instead of the one that the uploader stated.
async fn original(
    media: &Arc<MediaRepository>,
    request_headers: &HeaderMap,
    media_file: StoredMedia,
    format: ImageFormat,
) -> Result<Response> {
    let content = Content {
        key: media_file.key,
        size_bytes: media_file.size_bytes,
        content_type: format.content_type().to_owned(),
        file_name: media_file.file_name,
        tag: media_file.sha256,
    };
    response::serve(media, request_headers, content).await
}

fn refuse(error: ThumbnailError) -> Refusal {
    let message = error.to_string();
    match error {
        ThumbnailError::EmptySize => Refusal::invalid_param(message),
        ThumbnailError::NotAnImage => Refusal::new(ErrorCode::Unknown, message).with_status(400),
        ThumbnailError::TooLarge => Refusal::new(ErrorCode::TooLarge, message),
        ThumbnailError::Busy => {
            Refusal::new(ErrorCode::LimitExceeded, message).with("retry_after_ms", BUSY_RETRY_MS)
        }
        ThumbnailError::TimedOut => Refusal::new(ErrorCode::Unknown, message).with_status(504),
        ThumbnailError::Storage(error) => response::storage_refusal(error),
    }
}
