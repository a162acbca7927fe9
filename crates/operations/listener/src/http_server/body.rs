//! Bodies that track the activity of their connection: a request body with an idle timeout, and a response body that
//! reports when it was sent.

use std::future::Future as _;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use http_body_util::BodyExt as _;
use hyper::body::{Body, Frame, Incoming, SizeHint};
use tokio::time::{Sleep, sleep, timeout};

use crate::http_server::connection_slot::Activity;

/// Most bytes of a refused body that are read. This is the default limit for uploads, with some margin.
const DISCARD_BYTES_MAX: usize = 64 << 20;
/// The timeout for reading a refused body, and for a pause in it.
const DISCARD_TIMEOUT: Duration = Duration::from_secs(30);
const DISCARD_IDLE_TIMEOUT: Duration = Duration::from_secs(2);

/// Why a request body could not be received.
#[derive(Debug, thiserror::Error)]
pub(super) enum BodyError {
    /// No data arrived before the timeout.
    #[error("no data of the request body arrived for {0:?}")]
    TimedOut(Duration),
    /// The connection failed.
    #[error(transparent)]
    Connection(#[from] hyper::Error),
}

/// A request body with an idle timeout.
pub(super) struct IdleTimeoutBody {
    /// `None` only while this is dropped.
    inner: Option<Incoming>,
    idle_timeout: Duration,
    waiting: Option<Pin<Box<Sleep>>>,
    activity: Arc<Activity>,
}

impl IdleTimeoutBody {
    /// Wraps a body.
    pub(super) const fn new(inner: Incoming, idle_timeout: Duration, activity: Arc<Activity>) -> Self {
        Self { inner: Some(inner), idle_timeout, waiting: None, activity }
    }
}

impl Drop for IdleTimeoutBody {
    /// The handler does not read the rest of the body.
    fn drop(&mut self) {
        self.activity.request_received(self.inner.take().filter(|body| !body.is_end_stream()));
    }
}

/// Reads and discards the rest of a request. Many clients send the whole body before they read the response. If the
/// connection were closed earlier, they would not learn why the request was refused.
pub(super) async fn discard_body(mut body: Incoming) {
    let mut bytes = 0;
    let reading = async {
        while bytes < DISCARD_BYTES_MAX {
            match timeout(DISCARD_IDLE_TIMEOUT, body.frame()).await {
                Ok(Some(Ok(frame))) => bytes += frame.data_ref().map_or(0, Bytes::len),
                _ => return,
            }
        }
    };
    // After a timeout, the connection is closed anyway.
    let _unused = timeout(DISCARD_TIMEOUT, reading).await;
}

/// A response body. The request is active until the body is sent.
pub(super) struct TrackedBody {
    inner: axum::body::Body,
    _activity: Arc<Activity>,
}

impl TrackedBody {
    /// Wraps a body.
    pub(super) const fn new(inner: axum::body::Body, activity: Arc<Activity>) -> Self {
        Self { inner, _activity: activity }
    }
}

impl Body for TrackedBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        Pin::new(&mut self.get_mut().inner).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.inner.size_hint()
    }
}

impl Body for IdleTimeoutBody {
    type Data = Bytes;
    type Error = BodyError;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BodyError>>> {
        let this = self.get_mut();
        let Some(inner) = &mut this.inner else { return Poll::Ready(None) };
        if let Poll::Ready(frame) = Pin::new(inner).poll_frame(context) {
            this.waiting = None;
            return Poll::Ready(frame.map(|frame| frame.map_err(BodyError::from)));
        }
        let idle_timeout = this.idle_timeout;
        let waiting = this.waiting.get_or_insert_with(|| Box::pin(sleep(idle_timeout)));
        waiting.as_mut().poll(context).map(|()| Some(Err(BodyError::TimedOut(idle_timeout))))
    }

    fn is_end_stream(&self) -> bool {
        self.inner.as_ref().is_none_or(Incoming::is_end_stream)
    }

    fn size_hint(&self) -> SizeHint {
        self.inner.as_ref().map_or_else(SizeHint::default, Incoming::size_hint)
    }
}
