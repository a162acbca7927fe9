//! `GET` requests for pages and images.

use bytes::{Bytes, BytesMut};
use http::{HeaderMap, Method, Response, header};
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;

use crate::{
    Connection, Egress, EgressError, connection_error, invalid_request, request, resolve_reference,
    url::Target,
};

/// The maximum number of redirects.
const REDIRECTS_MAX: usize = 5;

const ANY_TYPE: &str = "*/*";

/// A downloaded page or file.
#[derive(Debug)]
pub struct Download {
    /// The URL after redirects.
    pub url: String,
    /// The beginning of the body.
    pub body: Bytes,
    /// Whether the body is longer.
    pub truncated: bool,
}

/// A response whose body has not been read yet.
pub struct DownloadStream {
    url: String,
    response: Response<Incoming>,
    _connection: Connection,
}

impl DownloadStream {
    /// The headers of the response.
    #[must_use]
    pub fn headers(&self) -> &HeaderMap {
        self.response.headers()
    }

    /// Returns the next piece of the body, or `None` at its end.
    ///
    /// # Errors
    /// If the connection fails.
    pub async fn next_piece(&mut self) -> Result<Option<Bytes>, EgressError> {
        while let Some(frame) = self.response.body_mut().frame().await {
            if let Ok(data) = frame.map_err(connection_error)?.into_data() {
                return Ok(Some(data));
            }
        }
        Ok(None)
    }
}

impl Egress {
    /// Downloads at most `bytes_max` bytes of a page or file. The body is only read if it has one of these content
    /// types. Redirects are followed.
    ///
    /// # Errors
    /// [`EgressError`] if there is no response with status 200 and one of the types.
    pub async fn get(
        &self,
        url: &str,
        content_types: &[&str],
        bytes_max: usize,
    ) -> Result<Download, EgressError> {
        let download = async { read(self.follow(url, content_types).await?, bytes_max).await };
        tokio::time::timeout(self.timeout, download).await.unwrap_or(Err(EgressError::TimedOut))
    }

    /// Starts to download a file of any type. Redirects are followed. The caller limits the size and duration of the body.
    ///
    /// # Errors
    /// [`EgressError`] if there is no response with status 200.
    pub async fn get_stream(&self, url: &str) -> Result<DownloadStream, EgressError> {
        tokio::time::timeout(self.timeout, self.follow(url, &[ANY_TYPE]))
            .await
            .unwrap_or(Err(EgressError::TimedOut))
    }

    async fn follow(&self, url: &str, content_types: &[&str]) -> Result<DownloadStream, EgressError> {
        let mut url = url.to_owned();
        for _ in 0..=REDIRECTS_MAX {
            let target = Target::parse(&url)?;
            let request = request(Method::GET, &target)
                .header(header::ACCEPT, content_types.join(", "))
                .header(header::ACCEPT_ENCODING, "identity")
                .body(Full::new(Bytes::new()))
                .map_err(invalid_request)?;
            let mut connection = self.connect(&target).await?;
            let response = connection.send(request).await?;
            match response.status().as_u16() {
                200 => {
                    check_headers(response.headers(), content_types)?;
                    return Ok(DownloadStream { url, response, _connection: connection });
                }
                301 | 302 | 303 | 307 | 308 => {
                    let location = text(response.headers(), header::LOCATION);
                    url = resolve_reference(&url, location)
                        .ok_or(EgressError::Response("a redirect without a valid URL"))?;
                }
                _ => return Err(EgressError::Response("an error status")),
            }
        }
        Err(EgressError::Response("too many redirects"))
    }
}

fn text(headers: &HeaderMap, name: header::HeaderName) -> &str {
    headers.get(name).and_then(|value| std::str::from_utf8(value.as_bytes()).ok()).unwrap_or_default()
}

fn check_headers(headers: &HeaderMap, content_types: &[&str]) -> Result<(), EgressError> {
    let found = text(headers, header::CONTENT_TYPE).split(';').next().unwrap_or_default().trim();
    if !content_types.iter().any(|expected| *expected == ANY_TYPE || expected.eq_ignore_ascii_case(found)) {
        return Err(EgressError::Response("another content type"));
    }
    match text(headers, header::CONTENT_ENCODING) {
        "" | "identity" => Ok(()),
        _ => Err(EgressError::Response("a compressed body")),
    }
}

async fn read(mut stream: DownloadStream, bytes_max: usize) -> Result<Download, EgressError> {
    let mut body = BytesMut::new();
    while let Some(data) = stream.next_piece().await? {
        let free = bytes_max.saturating_sub(body.len());
        body.extend_from_slice(data.get(..free).unwrap_or(&data));
        if data.len() > free {
            return Ok(Download { url: stream.url, body: body.freeze(), truncated: true });
        }
    }
    Ok(Download { url: stream.url, body: body.freeze(), truncated: false })
}
