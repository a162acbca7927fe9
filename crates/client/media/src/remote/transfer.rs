//! The body of a response with a file. If the connection to a site breaks, the transfer continues where it stopped.
//! RFC 9110, section 14.

use std::{sync::Arc, time::Duration};

use alphorn_http::federation::{Federation, FederationError, FederationRequest};
use alphorn_model::{OwnedServerName, ServerName};
use axum::body::{Body, BodyDataStream};
use bytes::Bytes;
use futures_util::StreamExt as _;
use http::{HeaderMap, HeaderValue, Response, StatusCode, header};
use tokio::time::{Instant, sleep, timeout};

/// How long a transfer may stand still until it counts as broken.
pub(super) const STALL_MAX: Duration = Duration::from_secs(30);

/// How long a broken transfer is tried again without progress, and the pauses in between.
const RESUME_TIME_MAX: Duration = Duration::from_secs(15 * 60);
const PAUSE_MIN: Duration = Duration::from_millis(100);
const PAUSE_MAX: Duration = Duration::from_secs(10);

/// Sends a request, and waits a limited time for the head of the response.
pub(super) async fn exchange(
    federation: &dyn Federation,
    server: &ServerName,
    request: &FederationRequest,
) -> Result<Response<Body>, FederationError> {
    let timed_out = |_| FederationError::Unreachable(server.to_owned(), "the request timed out".to_owned());
    timeout(request.timeout, federation.exchange(server, request)).await.map_err(timed_out)?
}

/// Returns a header as text.
pub(super) fn header_text(headers: &HeaderMap, name: &str) -> Option<String> {
    headers.get(name).map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned())
}

/// The body of a response.
pub(super) struct Transfer {
    federation: Arc<dyn Federation>,
    server: OwnedServerName,
    /// The request for the rest, if the transfer can be continued.
    request: Option<FederationRequest>,
    body: BodyDataStream,
    received_bytes: u64,
}

impl Transfer {
    pub(super) fn new(
        federation: Arc<dyn Federation>,
        server: OwnedServerName,
        mut request: FederationRequest,
        response: Response<Body>,
    ) -> Self {
        let is_site = federation.site(&server).is_some();
        let etag = response.headers().get(header::ETAG).filter(|_| is_site);
        let request = etag.map(|etag| {
            request.headers.insert(header::IF_RANGE, etag.clone());
            request
        });
        Self { federation, server, request, body: response.into_body().into_data_stream(), received_bytes: 0 }
    }

    /// Returns the next piece, or `None` at the end.
    pub(super) async fn next_piece(&mut self) -> Result<Option<Bytes>, FederationError> {
        let (deadline, mut pause) = (Instant::now() + RESUME_TIME_MAX, PAUSE_MIN);
        loop {
            if let Ok(Ok(piece)) = timeout(STALL_MAX, self.body.next()).await.map(Option::transpose) {
                self.received_bytes += piece.as_ref().map_or(0, |piece| piece.len() as u64);
                return Ok(piece);
            }
            self.body = Body::empty().into_data_stream();
            loop {
                let Some(request) = self.request.clone().filter(|_| Instant::now() < deadline) else {
                    return Err(FederationError::Unreachable(
                        self.server.clone(),
                        "the transfer broke".to_owned(),
                    ));
                };
                sleep(pause).await;
                pause = (pause * 2).min(PAUSE_MAX);
                if self.resume(request).await? {
                    break;
                }
            }
        }
    }

    /// Requests the rest of the body. Returns false if the server is still not available.
    async fn resume(&mut self, mut request: FederationRequest) -> Result<bool, FederationError> {
        let start = self.received_bytes;
        request
            .headers
            .extend(HeaderValue::try_from(format!("bytes={start}-")).map(|range| (header::RANGE, range)));
        let response = match exchange(&*self.federation, &self.server, &request).await {
            Ok(response) if !response.status().is_server_error() => response,
            Ok(_) | Err(FederationError::Unreachable(..)) => return Ok(false),
            Err(error) => return Err(error),
        };
        let range = header_text(response.headers(), "content-range").unwrap_or_default();
        if response.status() != StatusCode::PARTIAL_CONTENT || !range.starts_with(&format!("bytes {start}-"))
        {
            return Err(FederationError::InvalidResponse(
                self.server.clone(),
                "it lacks the rest of the file".to_owned(),
            ));
        }
        self.body = response.into_body().into_data_stream();
        Ok(true)
    }
}
