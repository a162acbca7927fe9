//! Requests with any method and headers.

use std::time::Duration;

use bytes::Bytes;
use http::{HeaderMap, Request, Response, header};
use http_body_util::{BodyExt as _, Full, Limited};

use crate::url::Target;
use crate::{Egress, EgressError, RESPONSE_BYTES_MAX, connection_error, invalid_request};

/// Returns how long a response asks to wait before the next request. RFC 9110, section 10.2.3.
#[must_use]
pub fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let text = |name| headers.get(name)?.to_str().ok();
    let date = |name| httpdate::parse_http_date(text(name)?).ok();
    let seconds = text(header::RETRY_AFTER)?.trim().parse().ok().map(Duration::from_secs);
    seconds.or_else(|| date(header::RETRY_AFTER)?.duration_since(date(header::DATE)?).ok())
}

impl Egress {
    /// Sends a request with an absolute URL, and returns the complete response. Redirects are not followed.
    ///
    /// # Errors
    /// [`EgressError`] if there is no response.
    pub async fn exchange(&self, request: Request<Bytes>) -> Result<Response<Bytes>, EgressError> {
        self.exchange_up_to(request, RESPONSE_BYTES_MAX).await
    }

    /// Like [`Egress::exchange`], with another limit for the size of the response.
    ///
    /// # Errors
    /// [`EgressError`] if there is no response.
    pub async fn exchange_up_to(
        &self,
        request: Request<Bytes>,
        bytes_max: usize,
    ) -> Result<Response<Bytes>, EgressError> {
        let (parts, body) = request.into_parts();
        let target = Target::parse(&parts.uri.to_string())?;
        let mut request =
            crate::request(parts.method, &target).body(Full::new(body)).map_err(invalid_request)?;
        request.headers_mut().extend(parts.headers);
        let exchange = async {
            let mut connection = self.connect(&target).await?;
            let response = connection.send(request).await?;
            let (parts, body) = response.into_parts();
            let body = Limited::new(body, bytes_max).collect().await.map_err(connection_error)?;
            Ok(Response::from_parts(parts, body.to_bytes()))
        };
        tokio::time::timeout(self.timeout, exchange).await.unwrap_or(Err(EgressError::TimedOut))
    }
}
