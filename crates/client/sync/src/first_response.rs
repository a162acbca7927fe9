//! Compresses the first response of a sync, which is large.
//!
//! Later ones are small, and their lengths would reveal too much: others can add a message of their choice to each of them.

use alphorn_http::{App, gzip, middleware};
use axum::{Router, extract::Request};
use futures_util::{FutureExt as _, future::Either};

pub(crate) fn compressed(routes: Router<App>) -> Router<App> {
    middleware::wrap(routes, |request: Request, next| {
        let mut parameters = request.uri().query().unwrap_or_default().split('&');
        let continues =
            parameters.any(|parameter| parameter.starts_with("since=") || parameter.starts_with("pos="));
        if continues || !gzip::is_accepted(request.headers()) {
            return Either::Left(next.run(request));
        }
        Either::Right(next.run(request).then(gzip::compress_response).boxed())
    })
}
