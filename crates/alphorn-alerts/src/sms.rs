//! SMS gateways with an HTTP API. The configuration describes the request, so that no code is specific to a vendor.

use std::sync::Arc;

use alphorn_egress::Egress;
use futures_util::{FutureExt as _, future::BoxFuture};
use http::{Request, header};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{
    plan::fill_blanks,
    provider::{Envelope, Provider, ProviderError},
};

/// The format of the body of requests to a gateway.
#[derive(Debug, Clone, Copy, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum BodyFormat {
    /// `application/json`.
    #[default]
    Json,
    /// `application/x-www-form-urlencoded`.
    Form,
}

impl BodyFormat {
    const fn content_type(self) -> &'static str {
        match self {
            Self::Json => "application/json",
            Self::Form => "application/x-www-form-urlencoded",
        }
    }

    fn escape(self, text: &str) -> String {
        match self {
            Self::Json => {
                let quoted = Value::from(text).to_string();
                quoted.get(1..quoted.len() - 1).unwrap_or_default().to_owned()
            }
            Self::Form => form_urlencoded::byte_serialize(text.as_bytes()).collect(),
        }
    }

    /// Replaces `{to}`, `{digits}`, `{text}` and `{id}` in a pattern by the escaped parts of a message.
    #[must_use]
    pub fn render(self, pattern: &str, envelope: &Envelope) -> String {
        fill_blanks(pattern, |name| match name {
            "to" => Some(self.escape(&envelope.to)),
            "digits" => Some(self.escape(envelope.to.trim_start_matches('+'))),
            "text" => Some(self.escape(&envelope.text)),
            "id" => Some(self.escape(&envelope.id)),
            _ => None,
        })
    }
}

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
    /// The HTTP client.
    pub egress: Arc<Egress>,
}

impl Provider for SmsGateway {
    fn name(&self) -> &str {
        &self.name
    }

    fn send<'a>(&'a self, envelope: &'a Envelope) -> BoxFuture<'a, Result<(), ProviderError>> {
        async move {
            let request = Request::post(BodyFormat::Form.render(&self.url, envelope))
                .header(header::CONTENT_TYPE, self.format.content_type())
                .header("idempotency-key", &envelope.id);
            let request =
                self.headers.iter().fold(request, |request, (name, value)| request.header(name, value));
            let request =
                request.body(self.format.render(&self.body, envelope).into()).map_err(unavailable)?;
            let response = self.egress.exchange(request).await.map_err(unavailable)?;
            let (status, body) = (response.status().as_u16(), response.into_body());
            // The body is never quoted: gateways repeat numbers, texts and credentials in it.
            let problem = format!("the gateway responded with status {status}");
            match status {
                200..300 if String::from_utf8_lossy(&body).contains(&self.success_text) => Ok(()),
                200..300 => {
                    Err(ProviderError::Unavailable("the response lacks the expected text".to_owned()))
                }
                400 | 422 => Err(ProviderError::Refused(problem)),
                429 => Err(ProviderError::Deferred(problem)),
                _ => Err(ProviderError::Unavailable(problem)),
            }
        }
        .boxed()
    }
}

fn unavailable(error: impl std::fmt::Display) -> ProviderError {
    ProviderError::Unavailable(error.to_string())
}
