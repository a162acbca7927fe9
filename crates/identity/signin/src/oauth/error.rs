//! Error responses (RFC 6749, section 5.2).

use alphorn_http::Json;
use alphorn_model::{ErrorCode, Refusal};
use axum::response::{IntoResponse, Response};
use http::StatusCode;
use serde_json::json;

/// An error code with its description.
#[derive(Debug)]
pub(crate) struct OAuthError(pub(crate) &'static str, pub(crate) String);

const TEMPORARY: &str = "temporarily_unavailable";

impl OAuthError {
    pub(crate) fn new(code: &'static str, description: &str) -> Self {
        Self(code, description.to_owned())
    }

    pub(crate) fn invalid_grant(description: &str) -> Self {
        Self::new("invalid_grant", description)
    }
}

/// Clients sign out if a refresh fails with a status below 500, even with 429. So whatever can pass is 503.
impl From<Refusal> for OAuthError {
    fn from(refusal: Refusal) -> Self {
        let is_final = matches!(refusal.code, ErrorCode::Forbidden | ErrorCode::UserDeactivated);
        Self(if is_final { "invalid_grant" } else { TEMPORARY }, refusal.message)
    }
}

impl IntoResponse for OAuthError {
    fn into_response(self) -> Response {
        let status =
            if self.0 == TEMPORARY { StatusCode::SERVICE_UNAVAILABLE } else { StatusCode::BAD_REQUEST };
        (status, Json(json!({ "error": self.0, "error_description": self.1 }))).into_response()
    }
}
