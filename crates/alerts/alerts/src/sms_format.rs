//! How a message is written into the request to an SMS gateway.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{plan::fill_blanks, provider::Envelope};

/// The format of the body of requests to a gateway.
#[derive(Debug, Clone, Copy, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum BodyFormat {
    /// `application/json`.
    #[default]
    Json,
    /// `application/x-www-form-urlencoded`.
    Form,
    /// No body: the URL contains the message, and is requested with `GET`.
    Query,
}

impl BodyFormat {
    pub(crate) const fn content_type(self) -> &'static str {
        match self {
            Self::Json => "application/json",
            Self::Form | Self::Query => "application/x-www-form-urlencoded",
        }
    }

    fn escape(self, text: &str) -> String {
        match self {
            Self::Json => {
                let quoted = Value::from(text).to_string();
                quoted.get(1..quoted.len() - 1).unwrap_or_default().to_owned()
            }
            Self::Form | Self::Query => form_urlencoded::byte_serialize(text.as_bytes()).collect(),
        }
    }

    /// Replaces `{to}`, `{digits}`, `{text}` and `{id}` in a pattern by the escaped parts of a message.
    #[must_use]
    pub fn render(self, pattern: &str, envelope: &Envelope) -> String {
        self.render_with(None, pattern, envelope)
    }

    /// Also replaces `{encoding}`.
    pub(crate) fn render_with(self, encoding: Option<&str>, pattern: &str, envelope: &Envelope) -> String {
        fill_blanks(pattern, |name| match name {
            "encoding" => encoding.map(str::to_owned),
            "to" => Some(self.escape(&envelope.to)),
            "digits" => Some(self.escape(envelope.to.trim_start_matches('+'))),
            "text" => Some(self.escape(&envelope.text)),
            "id" => Some(self.escape(&envelope.id)),
            _ => None,
        })
    }
}
