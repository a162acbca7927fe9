//! Compresses JSON for slow lines.

use std::io::{self, Write as _};

use axum::{body::HttpBody as _, response::Response};
use bytes::Bytes;
use flate2::{Compression, write::GzEncoder};
use http::{HeaderMap, HeaderValue, header};

/// The name of the coding.
pub const GZIP: HeaderValue = HeaderValue::from_static("gzip");

/// Smaller bodies would grow.
pub const BODY_BYTES_MIN: usize = 200;

/// Returns true if a request accepts a compressed response.
#[must_use]
pub fn is_accepted(headers: &HeaderMap) -> bool {
    let codings =
        headers.get(header::ACCEPT_ENCODING).and_then(|value| value.to_str().ok()).unwrap_or_default();
    codings.split(',').any(|coding| {
        let (name, weight) = coding.split_once(';').unwrap_or((coding, "q=1"));
        name.trim().eq_ignore_ascii_case("gzip") && weight.contains(|digit| matches!(digit, '1'..='9'))
    })
}

/// Compresses on a thread that may block.
///
/// # Errors
/// If the server stops.
pub async fn compress(bytes: Bytes) -> io::Result<Bytes> {
    let compress = move || {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
        encoder.write_all(&bytes)?;
        encoder.finish().map(Bytes::from)
    };
    tokio::task::spawn_blocking(compress).await?
}

/// Compresses a response, if it is JSON of a known, sufficient length.
pub async fn compress_response(response: Response) -> Response {
    let is_json = response.headers().get(header::CONTENT_TYPE).is_some_and(|kind| kind == "application/json");
    let is_large = response.body().size_hint().exact().is_some_and(|bytes| bytes >= BODY_BYTES_MIN as u64);
    if !(is_json && is_large) {
        return response;
    }
    let (mut head, body) = response.into_parts();
    let bytes = axum::body::to_bytes(body, usize::MAX).await.unwrap_or_default();
    let Ok(compressed) = compress(bytes.clone()).await else {
        return Response::from_parts(head, bytes.into());
    };
    head.headers.remove(header::CONTENT_LENGTH);
    head.headers.insert(header::CONTENT_ENCODING, GZIP);
    Response::from_parts(head, compressed.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_header_is_read_as_browsers_write_it() {
        let accepts = |text| {
            is_accepted(&HeaderMap::from_iter([(header::ACCEPT_ENCODING, HeaderValue::from_static(text))]))
        };
        assert!(["gzip", "gzip, deflate, br, zstd", "br, GZIP;q=0.5"].into_iter().all(accepts));
        assert!(!["", "identity", "br", "gzip;q=0", "gzip; q=0.0"].into_iter().any(accepts));
    }
}
