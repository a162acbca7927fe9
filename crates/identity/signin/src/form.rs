//! Forms and queries (`application/x-www-form-urlencoded`).

use alphorn_http::{ApiError, App, RawBody};
use alphorn_model::{ErrorCode, Refusal};
use axum::extract::{FromRequest, Request};

const FORM_BYTES_MAX: usize = 32 * 1024;
const FIELDS_MAX: usize = 50;

/// The fields of a form or query. As an extractor, those of the body.
#[derive(Debug, Default)]
pub(crate) struct Fields(Vec<(String, String)>);

impl Fields {
    pub(crate) fn parse(bytes: &[u8]) -> Self {
        Self(form_urlencoded::parse(bytes).into_owned().take(FIELDS_MAX).collect())
    }

    /// Returns a field. One that is empty or repeated counts as missing (RFC 6749, section 3.1).
    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        let mut values = self.0.iter().filter(|(key, _)| key == name).map(|(_, value)| value.as_str());
        values.next().filter(|value| !value.is_empty() && values.next().is_none())
    }

    /// Returns a field, or the empty text.
    pub(crate) fn text(&self, name: &str) -> &str {
        self.get(name).unwrap_or_default()
    }
}

impl FromRequest<App> for Fields {
    type Rejection = ApiError;

    async fn from_request(request: Request, app: &App) -> Result<Self, ApiError> {
        let RawBody(bytes) = RawBody::from_request(request, app).await?;
        if bytes.len() > FORM_BYTES_MAX {
            return Err(Refusal::new(ErrorCode::TooLarge, "request too large").into());
        }
        Ok(Self::parse(&bytes))
    }
}

pub(crate) fn encode(fields: &[(&str, &str)]) -> String {
    form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish()
}

/// Shortens a text that somebody else has chosen, and removes characters that could disguise it.
pub(crate) fn clean(text: &str, chars_max: usize) -> String {
    let is_hidden =
        |c: char| c.is_control() || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    text.trim().chars().filter(|c| !is_hidden(*c)).take(chars_max).collect()
}
