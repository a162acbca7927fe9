//! Lets the OpenID Connect library send its requests through `egress`.

use std::{error::Error, sync::Arc};

use alphorn_egress::{Egress, EgressError};
use futures_util::{FutureExt as _, future::BoxFuture};
use openidconnect::{AsyncHttpClient, HttpRequest, HttpResponse};

pub(super) struct HttpClient(pub(super) Arc<Egress>);

impl<'c> AsyncHttpClient<'c> for HttpClient {
    type Error = EgressError;
    type Future = BoxFuture<'c, Result<HttpResponse, EgressError>>;

    fn call(&'c self, request: HttpRequest) -> Self::Future {
        async move { Ok(self.0.exchange(request.map(Into::into)).await?.map(Into::into)) }.boxed()
    }
}

/// Returns an error with its causes.
pub(super) fn describe(error: &(dyn Error + 'static)) -> String {
    std::iter::successors(Some(error), |error| (*error).source())
        .map(ToString::to_string)
        .collect::<Vec<_>>()
        .join(": ")
}
