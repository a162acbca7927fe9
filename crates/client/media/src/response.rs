//! File responses: security headers for browsers, range requests, and caching. Specification: Client-Server API,
//! "Serving inline content"; RFC 9110, sections 13 and 14.

use std::{ops::Range, sync::Arc};

use alphorn_http::{ApiError, Result};
use alphorn_media::{
    BlobKey, MediaRepository, StorageError, content_type::CONTENT_SECURITY_POLICY,
    file_name::content_disposition,
};
use alphorn_model::{ErrorCode, Refusal};
use axum::{
    body::Body,
    response::{IntoResponse as _, Response},
};
use http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};

use crate::range::{self, ByteRange};

const CORP: HeaderName = HeaderName::from_static("cross-origin-resource-policy");

/// A stored file and its metadata.
#[derive(Debug, Clone)]
pub(crate) struct Content {
    pub(crate) key: BlobKey,
    pub(crate) size_bytes: u64,
    pub(crate) content_type: String,
    pub(crate) file_name: Option<String>,
    /// The SHA-256 hash of the content, which also identifies it for caches.
    pub(crate) tag: String,
}

/// Returns the headers for a file. Its content never changes, so clients can cache it. Proxies must not, because other
/// users must authenticate.
pub(crate) fn headers(
    content_type: &str,
    file_name: Option<&str>,
    tag: &str,
) -> std::result::Result<HeaderMap, Refusal> {
    let value = |text: &str| HeaderValue::from_str(text).map_err(|error| Refusal::caused_by(&error));
    let mut headers = HeaderMap::new();
    headers.insert(header::CONTENT_TYPE, value(content_type)?);
    headers.insert(header::CONTENT_DISPOSITION, value(&content_disposition(content_type, file_name))?);
    headers.insert(header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(CONTENT_SECURITY_POLICY));
    headers.insert(CORP, HeaderValue::from_static("cross-origin"));
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(header::REFERRER_POLICY, HeaderValue::from_static("no-referrer"));
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("private, max-age=86400, immutable"));
    headers.insert(header::ETAG, value(&etag(tag))?);
    Ok(headers)
}

pub(crate) fn etag(tag: &str) -> String {
    format!("\"{tag}\"")
}

/// Returns true if the client already has this content.
pub(crate) fn matches_etag(request_headers: &HeaderMap, tag: &str) -> bool {
    let etag = etag(tag);
    let etags = request_headers.get_all(header::IF_NONE_MATCH).iter().filter_map(|value| value.to_str().ok());
    etags.flat_map(|list| list.split(',')).any(|etags| {
        let etags = etags.trim();
        etags == "*" || etags.strip_prefix("W/").unwrap_or(etags) == etag
    })
}

/// Returns `304 Not Modified`.
pub(crate) fn not_modified(headers: HeaderMap) -> Response {
    let mut headers = headers;
    headers.remove(header::CONTENT_TYPE);
    headers.remove(header::CONTENT_DISPOSITION);
    (StatusCode::NOT_MODIFIED, headers).into_response()
}

/// Serves a file or the requested part of it.
///
/// # Errors
/// If the file is missing or cannot be read.
pub(crate) async fn serve(
    media: &Arc<MediaRepository>,
    request_headers: &HeaderMap,
    content: Content,
) -> Result<Response> {
    let mut headers = headers(&content.content_type, content.file_name.as_deref(), &content.tag)?;
    headers.insert(header::ACCEPT_RANGES, HeaderValue::from_static("bytes"));
    if matches_etag(request_headers, &content.tag) {
        return Ok(not_modified(headers));
    }
    let size = content.size_bytes;
    let (status, part) = match requested_range(request_headers, &content.tag, size) {
        ByteRange::Whole => (StatusCode::OK, None),
        ByteRange::Part(part) => {
            headers.insert(header::CONTENT_RANGE, content_range(&part, size)?);
            (StatusCode::PARTIAL_CONTENT, Some(part))
        }
        ByteRange::Unsatisfiable => return Ok(out_of_range(size)),
    };
    let length = part.as_ref().map_or(size, |part| part.end.saturating_sub(part.start));
    headers.insert(header::CONTENT_LENGTH, HeaderValue::from(length));
    let read =
        media.storage().read_verified(&content.key, part, &content.tag).await.map_err(storage_refusal)?;
    if read.size_bytes != size {
        tracing::error!(blob = %content.key, expected = size, found = read.size_bytes, "media file has an unexpected size");
        media.storage().suspect(&content.key, &StorageError::Damaged);
        return Err(storage_refusal(StorageError::Damaged).into());
    }
    Ok((status, headers, Body::from_stream(read.stream)).into_response())
}

/// Returns the requested range. With `If-Range`, it applies only if the client has a part of the same content.
pub(crate) fn requested_range(request_headers: &HeaderMap, tag: &str, size: u64) -> ByteRange {
    let text = |name: HeaderName| request_headers.get(name).and_then(|value| value.to_str().ok());
    if text(header::IF_RANGE).is_some_and(|etags| etags.trim() != etag(tag)) {
        return ByteRange::Whole;
    }
    range::parse_range(text(header::RANGE), size)
}

/// Returns the value of `Content-Range`.
pub(crate) fn content_range(part: &Range<u64>, size: u64) -> std::result::Result<HeaderValue, Refusal> {
    let text = format!("bytes {}-{}/{size}", part.start, part.end.saturating_sub(1));
    HeaderValue::from_str(&text).map_err(|error| Refusal::caused_by(&error))
}

/// Returns `416 Range Not Satisfiable`.
pub(crate) fn out_of_range(size: u64) -> Response {
    let refusal = Refusal::invalid_param("the range is outside the content").with_status(416);
    let mut response = ApiError(refusal).into_response();
    if let Ok(content_range) = HeaderValue::from_str(&format!("bytes */{size}")) {
        response.headers_mut().insert(header::CONTENT_RANGE, content_range);
    }
    response
}

/// Converts a storage error to a refusal.
pub(crate) fn storage_refusal(error: StorageError) -> Refusal {
    match error {
        // The record exists but its file is missing. Only the operator can fix this.
        StorageError::NotFound => {
            tracing::error!("media file missing from storage");
            Refusal::not_found("media file is missing")
        }
        StorageError::Damaged => {
            Refusal::new(ErrorCode::Unknown, "the file is damaged on the server").with_status(500)
        }
        error => {
            tracing::error!(%error, "could not read a media file");
            storage_unavailable()
        }
    }
}

pub(crate) fn storage_unavailable() -> Refusal {
    Refusal::new(ErrorCode::Unknown, "the media storage is unavailable").with_status(502)
}

#[cfg(test)]
mod tests;
