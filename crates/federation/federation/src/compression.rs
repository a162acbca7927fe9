//! Compresses JSON bodies between sites on a slow link. A site announces that it accepts compressed requests with the
//! response header `Accept-Encoding` (RFC 7694). Signatures cover the uncompressed body.

use std::io::{self, Read as _};

use alphorn_http::{
    App,
    gzip::{self, GZIP},
    middleware,
};
use axum::{Router, body::Body, extract::Request, response::Response};
use flate2::read::GzDecoder;
use futures_util::{FutureExt as _, future::Either};
use http::{HeaderMap, HeaderName, header};

use crate::tls::ClientCertificate;

/// The largest request of another server.
const REQUEST_BYTES_MAX: usize = 13 << 20;

/// Returns true if a header names gzip.
pub(crate) fn has_gzip(headers: &HeaderMap, name: &HeaderName) -> bool {
    headers.get(name).is_some_and(|value| value == GZIP)
}

/// Returns the uncompressed form of a body. Reading it fails if either form is larger than `bytes_max`.
pub(crate) fn inflated(body: Body, bytes_max: usize) -> Body {
    Body::from_stream(futures_util::stream::once(async move {
        let compressed = axum::body::to_bytes(body, bytes_max).await.map_err(io::Error::other)?;
        let inflate = move || {
            let mut bytes = Vec::new();
            GzDecoder::new(&*compressed)
                .take((bytes_max as u64).saturating_add(1))
                .read_to_end(&mut bytes)?;
            if bytes.len() > bytes_max { Err(io::Error::other("the body is too large")) } else { Ok(bytes) }
        };
        tokio::task::spawn_blocking(inflate).await?
    }))
}

/// Lets the routes receive and send compressed bodies on connections with the certificate of a site.
pub fn with_compression(routes: Router<App>) -> Router<App> {
    middleware::wrap(routes, |mut request: Request, next| {
        if request.extensions().get::<ClientCertificate>().is_none() {
            return Either::Left(next.run(request));
        }
        let accepts_gzip = has_gzip(request.headers(), &header::ACCEPT_ENCODING);
        if has_gzip(request.headers(), &header::CONTENT_ENCODING) {
            request = request.map(|body| inflated(body, REQUEST_BYTES_MAX));
        }
        Either::Right(next.run(request).then(move |response| encode(response, accepts_gzip)).boxed())
    })
}

async fn encode(mut response: Response, accepts_gzip: bool) -> Response {
    response.headers_mut().insert(header::ACCEPT_ENCODING, GZIP);
    if accepts_gzip { gzip::compress_response(response).await } else { response }
}
