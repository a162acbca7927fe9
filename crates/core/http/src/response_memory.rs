//! Limits the memory of large responses that clients have not read yet. Each account has a share: a client that
//! requests much and reads nothing receives errors, without affecting others.

use std::{convert::Infallible, sync::Arc};

use alphorn_engine::budget::{Caller, Pool, Subject};
use alphorn_model::{ErrorCode, Refusal};
use axum::{
    body::{Body, HttpBody as _, to_bytes},
    response::{IntoResponse as _, Response},
};
use bytes::Bytes;
use http::{HeaderValue, header};

use crate::ApiError;

/// Smaller responses are not counted.
const COUNTED_BYTES_MIN: u64 = 256 << 10;

/// The limit for one account, or for all clients without one together, in bytes. A single response may be larger.
const SHARE_BYTES_MAX: u64 = 64 << 20;

/// The limit for all responses together, in bytes.
const TOTAL_BYTES_MAX: u64 = 256 << 20;

/// A response is sent in chunks. Its memory is released when the last one is sent.
const CHUNK_BYTES: usize = 64 << 10;

/// When to retry.
const RETRY_AFTER_MS: u64 = 5_000;

pub(crate) type ResponseMemory = Arc<Pool<Subject>>;

/// Creates the limits.
pub(crate) fn new() -> ResponseMemory {
    Pool::new(SHARE_BYTES_MAX, TOTAL_BYTES_MAX)
}

/// Counts a response until it is sent. Only JSON is counted: files are not held in memory.
pub(crate) async fn count(memory: &ResponseMemory, response: Response) -> Response {
    let is_json = response
        .headers()
        .get(header::CONTENT_TYPE)
        .is_some_and(|content_type| content_type == "application/json");
    let size = response.body().size_hint().exact().filter(|size| is_json && *size > COUNTED_BYTES_MIN);
    let Some(size) = size else { return response };
    let Ok(share) = memory.take(&Caller::reader(), size.min(SHARE_BYTES_MAX)) else {
        let message = "too many responses have not been read yet";
        let refusal = Refusal::new(ErrorCode::LimitExceeded, message).with("retry_after_ms", RETRY_AFTER_MS);
        return ApiError(refusal).into_response();
    };
    share.set_busy(true);
    let (mut parts, body) = response.into_parts();
    // The body is already in memory.
    let Ok(bytes) = to_bytes(body, usize::MAX).await else {
        return ApiError(Refusal::internal()).into_response();
    };
    parts.headers.insert(header::CONTENT_LENGTH, HeaderValue::from(bytes.len()));
    let chunks = futures_util::stream::unfold((bytes, share), |(mut rest, share)| async move {
        let chunk: Bytes = rest.split_to(rest.len().min(CHUNK_BYTES));
        (!chunk.is_empty()).then_some((Ok::<_, Infallible>(chunk), (rest, share)))
    });
    Response::from_parts(parts, Body::from_stream(chunks))
}
