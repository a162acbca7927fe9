//! Frees the buffers of an HTTP/1 connection while its long poll waits. hyper has 16 kB of them for each connection, and
//! no way to shrink them.
//!
//! After a second, the connection is *parked*: hyper's state is dropped, and only the stream and the handler remain. When
//! the handler has finished, a new instance of hyper sends the response. It reads a placeholder request first, because it
//! responds only to requests.

use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use axum::response::Response;
use http::{Method, Request, Version, header};
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncReadExt as _};

use crate::http_server::connection_slot::Activity;
use crate::http_server::stream::IdleTimeoutStream;

/// How long a request waits before its connection is parked. Active clients receive their response earlier.
const PARK_AFTER: Duration = Duration::from_secs(1);

/// A running handler.
pub(super) type ResponseFuture = Pin<Box<dyn Future<Output = Result<Response, Infallible>> + Send>>;

/// What hyper has to know about a request in order to send its response.
#[derive(Clone, Copy)]
pub(super) enum Placeholder {
    KeepAlive,
    Close,
    Http10,
}

impl Placeholder {
    /// Returns the placeholder for a long poll, and `None` for all other requests.
    pub(super) fn of<B>(request: &Request<B>) -> Option<Self> {
        let headers = request.headers();
        let is_long_poll = matches!(*request.method(), Method::GET | Method::POST)
            && request.uri().path().ends_with("/sync")
            && !headers.contains_key(header::UPGRADE)
            && !headers.contains_key(header::EXPECT);
        let mut options = headers.get_all(header::CONNECTION).iter();
        is_long_poll.then(|| match request.version() {
            Version::HTTP_11
                if options.all(|option| option.as_bytes().eq_ignore_ascii_case(b"keep-alive")) =>
            {
                Self::KeepAlive
            }
            Version::HTTP_11 => Self::Close,
            _ => Self::Http10,
        })
    }

    const fn request(self, is_stopping: bool) -> &'static [u8] {
        match self {
            Self::KeepAlive if !is_stopping => b"GET / HTTP/1.1\r\n\r\n",
            Self::KeepAlive | Self::Close => b"GET / HTTP/1.1\r\nconnection: close\r\n\r\n",
            Self::Http10 => b"GET / HTTP/1.0\r\n\r\n",
        }
    }
}

/// A long poll that waits outside of hyper.
pub(super) struct ParkedRequest {
    handler: ResponseFuture,
    placeholder: Placeholder,
}

/// Passes a request out of hyper, and its response back in.
#[derive(Default)]
pub(super) struct Parking {
    request: Mutex<Option<ParkedRequest>>,
    response: Mutex<Option<Box<Response>>>,
}

impl Parking {
    /// Returns the response of a handler if it is ready soon. Otherwise the request is parked, and the future never ends.
    pub(super) fn respond_or_park(
        self: Arc<Self>,
        mut handler: ResponseFuture,
        placeholder: Placeholder,
        activity: Arc<Activity>,
    ) -> ResponseFuture {
        Box::pin(async move {
            if let Ok(response) = tokio::time::timeout(PARK_AFTER, &mut handler).await {
                return response;
            }
            // A new instance of hyper would take the rest of a body for another request.
            if !activity.is_request_complete() {
                return handler.await;
            }
            *self.request.lock() = Some(ParkedRequest { handler, placeholder });
            std::future::pending().await
        })
    }

    /// Takes the request that was parked while hyper was polled.
    pub(super) fn take_request(&self) -> Option<ParkedRequest> {
        self.request.lock().take()
    }

    /// Takes the response for the placeholder request.
    pub(super) fn take_response(&self) -> Option<ResponseFuture> {
        let response = self.response.lock().take()?;
        Some(Box::pin(std::future::ready(Ok(*response))))
    }

    /// Waits for the response, and prepares the stream for a new instance of hyper. `unread` is what the client has sent
    /// after the request. Returns false if the connection has ended.
    pub(super) async fn wait<S: AsyncRead + Unpin>(
        &self,
        mut request: ParkedRequest,
        stream: &mut IdleTimeoutStream<S>,
        mut unread: Vec<u8>,
        is_stopping: impl Fn() -> bool,
    ) -> bool {
        // The client does not read an earlier response, and the rest of that was in hyper's buffer.
        if stream.is_write_blocked() {
            return false;
        }
        let Ok(response) = loop {
            tokio::select! {
                response = &mut request.handler => break response,
                byte = stream.read_u8(), if unread.is_empty() => match byte {
                    Ok(byte) => unread.push(byte),
                    Err(_) => return false,
                },
            }
        };
        *self.response.lock() = Some(Box::new(response));
        stream.put_back([request.placeholder.request(is_stopping()), &unread].concat());
        true
    }
}
