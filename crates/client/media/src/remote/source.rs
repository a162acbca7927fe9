//! Requests a file from its server: at the authenticated endpoint, or at the legacy one if the server is older. Either can
//! redirect. Specification: Server-Server API, "Content Repository".

use std::{sync::Arc, time::Duration};

use alphorn_egress::{DownloadStream, Egress};
use alphorn_http::federation::{Federation, FederationError, FederationRequest};
use alphorn_model::{ErrorCode, OwnedServerName, Refusal};
use bytes::Bytes;
use futures_util::{Stream, stream};
use http::HeaderMap;
use tokio::time::timeout;

use super::file::RemoteFile;
use super::transfer::{self, STALL_MAX, Transfer, header_text};
use crate::multipart::{Decoder, FileHeaders, HEAD_BYTES_MAX};

/// The maximum size of an error response.
const ERROR_BYTES_MAX: usize = 16 * 1024;

/// How long a server may take to respond, in addition to waiting for an upload.
const RESPONSE_TIME_MAX: Duration = Duration::from_secs(30);

/// A file that is arriving.
pub(super) struct Source {
    pub(super) headers: FileHeaders,
    /// The file has at least this size, according to the response.
    pub(super) size_bytes_min: u64,
    server: OwnedServerName,
    content: Content,
}

enum Content {
    Multipart(Transfer, Decoder),
    Plain(Transfer),
    Redirected(DownloadStream),
}

impl Source {
    /// Requests a file, and reads the response up to its content.
    pub(super) async fn open(
        federation: &Arc<dyn Federation>,
        egress: &Egress,
        file: &RemoteFile,
        upload_wait: Duration,
    ) -> Result<Self, Refusal> {
        let (RemoteFile { server, id }, wait_ms) = (file, upload_wait.as_millis());
        let request = |path| FederationRequest {
            timeout: RESPONSE_TIME_MAX + upload_wait,
            ..FederationRequest::get(path)
        };
        let current = request(format!("/_matrix/federation/v1/media/download/{id}?timeout_ms={wait_ms}"));
        let source = match send(federation, server, current).await {
            Ok((headers, transfer)) => Self::multipart(server, &headers, transfer).await,
            Err(error) if error.is_unsupported() => {
                let query = format!("allow_remote=false&allow_redirect=true&timeout_ms={wait_ms}");
                let legacy = request(format!("/_matrix/media/v3/download/{server}/{id}?{query}"));
                let response = send(federation, server, legacy).await;
                response.map(|(headers, transfer)| Self::plain(server, &headers, Content::Plain(transfer)))
            }
            Err(error) => Err(error),
        };
        let source = source.map_err(refuse)?;
        let Some(location) = &source.headers.location else { return Ok(source) };
        // The error would tell the other server about the network of this one, and the URL can contain a secret.
        let failed = |_| refuse(invalid(server, "the file cannot be fetched from its location"));
        let download = egress.get_stream(location).await.map_err(failed)?;
        Ok(Self::plain(server, &download.headers().clone(), Content::Redirected(download)))
    }

    fn plain(server: &OwnedServerName, headers: &HeaderMap, content: Content) -> Self {
        let size_bytes_min = content_length(headers);
        Self {
            headers: FileHeaders::new(|name| header_text(headers, name)),
            size_bytes_min,
            server: server.clone(),
            content,
        }
    }

    async fn multipart(
        server: &OwnedServerName,
        headers: &HeaderMap,
        mut transfer: Transfer,
    ) -> Result<Self, FederationError> {
        let malformed = || invalid(server, "expected two parts");
        let mut decoder = header_text(headers, "content-type")
            .and_then(|text| Decoder::new(&text))
            .ok_or_else(malformed)?;
        let size_bytes_min = content_length(headers).saturating_sub(2 * HEAD_BYTES_MAX as u64);
        loop {
            decoder.push(&transfer.next_piece().await?.ok_or_else(malformed)?);
            if let Some(headers) = decoder.take_headers().map_err(|_| malformed())? {
                let content = Content::Multipart(transfer, decoder);
                return Ok(Self { headers, size_bytes_min, server: server.clone(), content });
            }
        }
    }

    /// Returns the content of the file.
    pub(super) fn into_stream(self) -> impl Stream<Item = Result<Bytes, FederationError>> + Send {
        stream::try_unfold(self, |mut source| async move {
            Ok(source.next_piece().await?.map(|piece| (piece, source)))
        })
    }

    async fn next_piece(&mut self) -> Result<Option<Bytes>, FederationError> {
        let incomplete = || invalid(&self.server, "the file is incomplete");
        match &mut self.content {
            Content::Plain(transfer) => transfer.next_piece().await,
            Content::Redirected(download) => timeout(STALL_MAX, download.next_piece())
                .await
                .ok()
                .and_then(Result::ok)
                .ok_or_else(incomplete),
            Content::Multipart(transfer, decoder) => loop {
                let piece = decoder.take_content();
                if !piece.is_empty() || decoder.is_complete() {
                    return Ok(Some(piece).filter(|piece| !piece.is_empty()));
                }
                decoder.push(&transfer.next_piece().await?.ok_or_else(incomplete)?);
            },
        }
    }
}

/// Returns the headers and the body of a successful response or a redirect.
async fn send(
    federation: &Arc<dyn Federation>,
    server: &OwnedServerName,
    request: FederationRequest,
) -> Result<(HeaderMap, Transfer), FederationError> {
    let response = transfer::exchange(&**federation, server, &request).await?;
    let (status, headers) = (response.status(), response.headers().clone());
    if status.as_u16() == 200 || status.is_redirection() && headers.contains_key("location") {
        return Ok((headers, Transfer::new(Arc::clone(federation), server.clone(), request, response)));
    }
    let body = timeout(STALL_MAX, axum::body::to_bytes(response.into_body(), ERROR_BYTES_MAX)).await;
    Err(FederationError::from_response(
        server,
        status.as_u16(),
        &body.ok().and_then(Result::ok).unwrap_or_default(),
    ))
}

fn content_length(headers: &HeaderMap) -> u64 {
    header_text(headers, "content-length").and_then(|length| length.parse().ok()).unwrap_or(0)
}

fn invalid(server: &OwnedServerName, why: &str) -> FederationError {
    FederationError::InvalidResponse(server.clone(), why.to_owned())
}

fn refuse(error: FederationError) -> Refusal {
    match error {
        FederationError::NotAllowed(_) => Refusal::not_found(error.to_string()),
        FederationError::Refused { status: 404, .. } => Refusal::not_found("media not found"),
        FederationError::Refused { errcode, .. } if errcode == ErrorCode::NotYetUploaded.as_str() => {
            Refusal::new(ErrorCode::NotYetUploaded, "content not uploaded yet")
        }
        error => error.into_refusal(),
    }
}
