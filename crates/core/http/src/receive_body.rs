//! Receives request bodies into bounded memory. Each account or network has a share of it, see [`Pool`]: clients that
//! send slowly, or all but the last byte, use up only their own.

use std::{sync::Arc, time::Duration};

use alphorn_engine::budget::{Caller, Pool, PoolShare, Subject};
use alphorn_model::{ErrorCode, Refusal};
use axum::{
    body::{Body, HttpBody as _},
    extract::Request,
};
use bytes::{Bytes, BytesMut};
use futures_util::{FutureExt as _, StreamExt as _, stream};
use http::HeaderMap;
use http_body_util::BodyExt as _;

use crate::{limit::rate_limited, response::ApiError};

/// The largest body of a request without an access token, in bytes.
const UNAUTHENTICATED_BODY_BYTES_MAX: usize = 64 * 1024;

/// The largest body of a request of another server: a transaction with 50 events and 100 EDUs of maximum size.
const SERVER_BODY_BYTES_MAX: usize = 13 << 20;

/// A body up to this size needs no share if it has arrived, because it is parsed without waiting.
const SMALL_BODY_BYTES: usize = 8 * 1024;

/// How long it may take to receive a body.
const BODY_TIMEOUT: Duration = Duration::from_secs(300);
const UNAUTHENTICATED_BODY_TIMEOUT: Duration = Duration::from_secs(60);

/// When to retry if there was no memory for the body.
const RETRY_MS: u64 = 2_000;

/// The memory for request bodies that are being received.
pub(crate) struct BodyMemory {
    users: Arc<Pool<Subject>>,
    unauthenticated: Arc<Pool<Subject>>,
    servers: Arc<Pool<Subject>>,
    /// For sites that have shown their client certificate.
    sites: Arc<Pool<Subject>>,
}

impl BodyMemory {
    /// Creates limits of `bytes_max` in total. Requests without an access token share a quarter of it, and one account
    /// or network can use an eighth. A body of maximum size always fits.
    pub(crate) fn new(bytes_max: u64, body_bytes_max: usize) -> Self {
        let body = u64::try_from(body_bytes_max).unwrap_or(u64::MAX).saturating_mul(2);
        Self {
            users: Pool::new((bytes_max / 8).max(body), bytes_max.max(body)),
            unauthenticated: Pool::new((bytes_max / 32).max(1 << 20), (bytes_max / 4).max(1 << 20)),
            servers: Pool::new(2 * SERVER_BODY_BYTES_MAX as u64, 5 * SERVER_BODY_BYTES_MAX as u64),
            sites: Pool::new(2 * SERVER_BODY_BYTES_MAX as u64, 5 * SERVER_BODY_BYTES_MAX as u64),
        }
    }
}

/// Receives a body of at most `bytes_max`. It counts as memory until the returned share is dropped.
///
/// # Errors
/// `M_TOO_LARGE`; `M_NOT_JSON` if the body is incomplete; `M_LIMIT_EXCEEDED` if there is no memory for it.
pub(crate) async fn receive(
    mut request: Request,
    memory: &BodyMemory,
    bytes_max: usize,
) -> Result<(Bytes, Option<PoolShare<Subject>>), ApiError> {
    if let Some(body) = take_arrived(request.body_mut(), bytes_max.min(SMALL_BODY_BYTES)) {
        return Ok((body, None));
    }
    let caller = Caller::current();
    let is_unauthenticated = caller.as_ref().is_some_and(|caller| caller.user().is_none());
    let bytes_max =
        if is_unauthenticated { bytes_max.min(UNAUTHENTICATED_BODY_BYTES_MAX) } else { bytes_max };
    let subject = caller.map_or(Subject::Unauthenticated, |caller| caller.subject());
    let pool = if is_unauthenticated { &memory.unauthenticated } else { &memory.users };
    let timeout = if is_unauthenticated { UNAUTHENTICATED_BODY_TIMEOUT } else { BODY_TIMEOUT };
    // Boxed, because the future of each handler would otherwise have its size.
    let (body, share) = Box::pin(receive_within(request, pool, &subject, bytes_max, timeout)).await?;
    share.set_busy(true);
    Ok((body, Some(share)))
}

/// Returns a body of at most `bytes_max` that has arrived in one piece. Any other body can still be read from its start.
fn take_arrived(body: &mut Body, bytes_max: usize) -> Option<Bytes> {
    let size = usize::try_from(body.size_hint().exact()?).ok().filter(|size| *size <= bytes_max)?;
    let first = body.frame().now_or_never()??.map(|frame| frame.into_data().unwrap_or_default());
    if body.is_end_stream() && first.as_ref().is_ok_and(|data| data.len() == size) {
        return first.ok();
    }
    *body = Body::from_stream(stream::iter([first]).chain(std::mem::take(body).into_data_stream()));
    None
}

/// Like [`receive`], for another server. Its signature covers the body, so its network is charged, and the share stays
/// idle until the caller has verified that.
pub(crate) async fn receive_from_server(
    request: Request,
    memory: &BodyMemory,
) -> Result<(Bytes, PoolShare<Subject>), ApiError> {
    let subject = Caller::current().map_or(Subject::Unauthenticated, |caller| caller.subject());
    let pool = if matches!(subject, Subject::User(_)) { &memory.sites } else { &memory.servers };
    receive_within(request, pool, &subject, SERVER_BODY_BYTES_MAX, BODY_TIMEOUT).await
}

/// Waits for a future, unless another request gets the memory of this one.
pub(crate) async fn unless_revoked<T>(
    share: &PoolShare<Subject>,
    future: impl Future<Output = T>,
) -> Result<T, ApiError> {
    tokio::select! {
        biased;
        () = share.revoked() => Err(rate_limited(RETRY_MS)),
        output = future => Ok(output),
    }
}

async fn receive_within(
    request: Request,
    pool: &Arc<Pool<Subject>>,
    subject: &Subject,
    bytes_max: usize,
    timeout: Duration,
) -> Result<(Bytes, PoolShare<Subject>), ApiError> {
    // The request head is held in memory, too.
    let share = pool.take(subject, head_bytes(request.headers())).map_err(|_| rate_limited(RETRY_MS))?;
    let body = tokio::select! {
        body = collect(request, &share, bytes_max) => body,
        () = share.revoked() => Err(rate_limited(RETRY_MS)),
        () = tokio::time::sleep(timeout) => {
            Err(Refusal::new(ErrorCode::Unknown, "timed out receiving the body").with_status(408).into())
        }
    }?;
    Ok((body, share))
}

async fn collect(request: Request, share: &PoolShare<Subject>, bytes_max: usize) -> Result<Bytes, ApiError> {
    let mut body = request.into_body();
    let mut received = BytesMut::new();
    while let Some(frame) = body.frame().await {
        let frame = frame.map_err(|_| Refusal::new(ErrorCode::NotJson, "the body is incomplete"))?;
        let Ok(data) = frame.into_data() else { continue };
        if received.len() + data.len() > bytes_max {
            let message = format!("body exceeds {bytes_max} bytes");
            return Err(Refusal::new(ErrorCode::TooLarge, message).into());
        }
        let bytes = u64::try_from(data.len()).unwrap_or(u64::MAX);
        share.grow(bytes).map_err(|_| rate_limited(RETRY_MS))?;
        received.extend_from_slice(&data);
    }
    Ok(received.freeze())
}

fn head_bytes(headers: &HeaderMap) -> u64 {
    let bytes = headers.iter().map(|(name, value)| name.as_str().len() + value.len()).sum::<usize>();
    u64::try_from(bytes).unwrap_or(u64::MAX)
}
