//! SMS gateways with an HTTP API. The configuration or a preset describes the request.

pub mod format;
pub mod presets;
pub mod report;

use std::sync::Arc;

use alphorn_egress::{Egress, retry_after};
use futures_util::{FutureExt as _, future::BoxFuture};
use http::{Method, Request, header};

use crate::{
    provider::{Envelope, Pace, Provider, ProviderError},
    sms::{format::BodyFormat, presets::SmsPreset},
};

/// An SMS gateway.
pub struct SmsGateway {
    /// The name that officers see.
    pub name: String,
    /// The pattern of the URL.
    pub url: String,
    /// Further headers, such as credentials.
    pub headers: Vec<(String, String)>,
    /// The format of the body.
    pub format: BodyFormat,
    /// The pattern of the body.
    pub body: String,
    /// A text that successful responses contain; may be empty.
    pub success_text: String,
    /// The vendor, whose responses say more than their status.
    pub preset: Option<SmsPreset>,
    /// How fast it takes messages.
    pub pace: Pace,
    /// The HTTP client.
    pub egress: Arc<Egress>,
}

impl Provider for SmsGateway {
    fn name(&self) -> &str {
        &self.name
    }

    fn host(&self) -> String {
        alphorn_egress::host_of(&self.url)
    }

    fn reconnect(&self, error: Option<&str>) -> Option<BoxFuture<'_, Result<(), ProviderError>>> {
        ["the request timed out", "connection failed", "the proxy"]
            .into_iter()
            .find(|start| error.is_none_or(|error| error.starts_with(start)))?;
        let origin = self.url.split(['/', '?']).take(3).collect::<Vec<_>>().join("/");
        Some(Box::pin(async move {
            let request = Request::head(origin).body(Vec::new().into()).map_err(unavailable)?;
            match self.egress.exchange(request).await.map_err(unavailable)?.status().as_u16() {
                status @ 502..=504 => {
                    Err(unavailable(format!("connection failed behind a proxy: status {status}")))
                }
                _ => Ok(()),
            }
        }))
    }

    fn pace(&self) -> Pace {
        self.pace
    }

    fn send<'a>(&'a self, envelope: &'a Envelope) -> BoxFuture<'a, Result<(), ProviderError>> {
        async move {
            let encoding = self.preset.map(|preset| preset.encoding_of(&envelope.text));
            let request = Request::builder()
                .method(if matches!(self.format, BodyFormat::Query) { Method::GET } else { Method::POST })
                .uri(BodyFormat::Form.render_with(encoding, &self.url, envelope))
                .header(header::CONTENT_TYPE, self.format.content_type())
                .header("idempotency-key", &envelope.id);
            let request =
                self.headers.iter().fold(request, |request, (name, value)| request.header(name, value));
            let request = request
                .body(self.format.render_with(encoding, &self.body, envelope).into())
                .map_err(unavailable)?;
            let response = self.egress.exchange(request).await.map_err(unavailable)?;
            let (status, wait, body) =
                (response.status().as_u16(), retry_after(response.headers()), response.into_body());
            if let Some(result) = self.preset.and_then(|preset| preset.judge(status, &body)) {
                return result;
            }
            // The body is never quoted: gateways repeat numbers, texts and credentials in it.
            let problem = format!("the gateway responded with status {status}");
            match status {
                200..300 if String::from_utf8_lossy(&body).contains(&self.success_text) => Ok(()),
                200..300 => {
                    Err(ProviderError::Unavailable("the response lacks the expected text".to_owned()))
                }
                400 | 422 => Err(ProviderError::Refused(problem)),
                429 => Err(ProviderError::Deferred(problem, wait)),
                _ => Err(ProviderError::Unavailable(problem)),
            }
        }
        .boxed()
    }
}

fn unavailable(error: impl std::fmt::Display) -> ProviderError {
    ProviderError::Unavailable(error.to_string())
}
