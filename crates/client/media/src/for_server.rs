//! `GET /_matrix/federation/v1/media/download/{mediaId}` and `…/thumbnail/{mediaId}`: files for other servers. The
//! response for a file is always the same, so a broken transfer can continue with a range.
//! Specification: Server-Server API, "Content Repository"; RFC 9110, section 14.

use std::ops::Range;

use alphorn_http::{App, Path, Query, Result, federation::Origin};
use alphorn_media::{MediaId, MediaRepository, StorageError, Thumbnail};
use alphorn_model::{OwnedServerName, Refusal};
use axum::{
    body::Body,
    extract::State,
    response::{IntoResponse as _, Response},
};
use bytes::Bytes;
use futures_util::{StreamExt as _, stream};
use http::{HeaderMap, HeaderValue, StatusCode, header};

use crate::{
    Repository,
    download::DownloadQuery,
    lookup::{self, StoredMedia},
    multipart::Frame,
    range::ByteRange,
    residency, response,
    thumbnail::{self, ThumbnailQuery},
};

pub(crate) async fn download(
    State(app): State<App>,
    media: Repository,
    Origin(origin): Origin,
    Path(id): Path<String>,
    Query(query): Query<DownloadQuery>,
    request_headers: HeaderMap,
) -> Result<Response> {
    let file = find(&app, origin, &id, query.timeout_ms).await?;
    serve(&media, &file, &request_headers).await
}

pub(crate) async fn thumbnail(
    State(app): State<App>,
    media: Repository,
    Origin(origin): Origin,
    Path(id): Path<String>,
    Query(query): Query<ThumbnailQuery>,
) -> Result<Response> {
    let request = query.request()?;
    let file = find(&app, origin, &id, query.timeout_ms).await?;
    match thumbnail::create(&app, &media, &file, request).await? {
        Thumbnail::Original(format) => {
            let file = StoredMedia { content_type: format.content_type().to_owned(), ..file };
            serve(&media, &file, &HeaderMap::new()).await
        }
        Thumbnail::Image { format, bytes } => {
            let frame = Frame::new(&file.sha256, format.content_type(), Some("thumbnail"));
            let body = [frame.head.as_bytes(), &bytes, frame.tail.as_bytes()].concat();
            Ok(([(header::CONTENT_TYPE, frame.content_type)], body).into_response())
        }
    }
}

/// Returns a file that may go to a server. It does not learn of other files.
async fn find(
    app: &App,
    origin: OwnedServerName,
    id: &str,
    timeout_ms: Option<u64>,
) -> Result<StoredMedia, Refusal> {
    app.limits().check_caller("media of server")?;
    let id = MediaId::parse(id).map_err(|_| lookup::media_not_found())?;
    let federation = app.federation().cloned().ok_or_else(|| Refusal::internal())?;
    // The room of a reserved URI is only known after the upload.
    let file = lookup::content(app, &id, timeout_ms).await?;
    let is_allowed = app.engine().read(move |reader| match reader.media_row(id.as_str())? {
        Some(row) => residency::may_fetch(reader, &*federation, &row, &origin),
        None => Ok(false),
    });
    if is_allowed.await? { Ok(file) } else { Err(lookup::media_not_found()) }
}

async fn serve(media: &MediaRepository, file: &StoredMedia, request_headers: &HeaderMap) -> Result<Response> {
    let frame = Frame::new(&file.sha256, &file.content_type, file.file_name.as_deref());
    let file_start = frame.head.len() as u64;
    let file_end = file_start + file.size_bytes;
    let size = file_end + frame.tail.len() as u64;
    let value = |text: &str| HeaderValue::from_str(text).map_err(|error| Refusal::caused_by(&error));
    let mut headers = HeaderMap::new();
    headers.insert(header::CONTENT_TYPE, value(&frame.content_type)?);
    headers.insert(header::ETAG, value(&response::etag(&file.sha256))?);
    headers.insert(header::ACCEPT_RANGES, HeaderValue::from_static("bytes"));
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("private"));
    let (status, part) = match response::requested_range(request_headers, &file.sha256, size) {
        ByteRange::Whole => (StatusCode::OK, 0..size),
        ByteRange::Part(part) => {
            headers.insert(header::CONTENT_RANGE, response::content_range(&part, size)?);
            (StatusCode::PARTIAL_CONTENT, part)
        }
        ByteRange::Unsatisfiable => return Ok(response::out_of_range(size)),
    };
    headers.insert(header::CONTENT_LENGTH, HeaderValue::from(part.end - part.start));
    let of_file = within(&part, file_start..file_end);
    let content = match of_file.is_empty() {
        true => stream::empty().boxed(),
        false => {
            let read = media.storage().read_verified(&file.key, Some(of_file), &file.sha256).await;
            read.map_err(response::storage_refusal)?.stream
        }
    };
    let piece = |text: String, range: Range<u64>| {
        let (skipped, length) = (range.start as usize, (range.end - range.start) as usize);
        stream::iter([Ok::<_, StorageError>(text.bytes().skip(skipped).take(length).collect::<Bytes>())])
    };
    let (head, tail) =
        (piece(frame.head, within(&part, 0..file_start)), piece(frame.tail, within(&part, file_end..size)));
    Ok((status, headers, Body::from_stream(head.chain(content).chain(tail))).into_response())
}

/// Returns what a part of the response contains of a section, relative to the start of that section.
fn within(part: &Range<u64>, section: Range<u64>) -> Range<u64> {
    let offset = |at: u64| at.clamp(section.start, section.end) - section.start;
    offset(part.start)..offset(part.end)
}
