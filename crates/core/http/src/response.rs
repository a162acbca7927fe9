//! JSON responses and the standard error response.

use alphorn_engine::ReadError;
use alphorn_model::{ErrorCode, Refusal};
use axum::response::{IntoResponse, Response};
use http::{HeaderMap, HeaderValue, StatusCode, header};
use serde::Serialize;
use serde_json::{Map, Value};

/// The number of headers that a response has after the middleware.
const USUAL_HEADERS: usize = 8;

/// The result of a handler.
pub type Result<T = JsonResponse, E = ApiError> = std::result::Result<T, E>;

/// A refusal as an HTTP response.
#[derive(Debug)]
pub struct ApiError(pub Refusal);

impl From<Refusal> for ApiError {
    fn from(refusal: Refusal) -> Self {
        Self(refusal)
    }
}

impl From<ReadError> for ApiError {
    fn from(error: ReadError) -> Self {
        Self(error.into_refusal())
    }
}

/// The body of the error `M_RESOURCE_LIMIT_EXCEEDED`, attached to its response until `admin_contact` is added.
#[derive(Clone)]
pub(crate) struct WithoutContact(pub(crate) Map<String, Value>);

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        let refusal = self.0;
        let status = refusal.status.unwrap_or_else(|| refusal.code.status());
        let status = StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        let retry_after_ms = refusal.extra.get("retry_after_ms").and_then(Value::as_u64);
        let mut body = refusal.extra;
        // The first response of user-interactive authentication is a 401 without an error code.
        if !body.contains_key("flows") || !refusal.message.is_empty() {
            // A refusal of another server can have a code that this one does not know.
            body.entry("errcode").or_insert(refusal.code.as_str().into());
            body.insert("error".to_owned(), refusal.message.into());
        }
        let lacks_contact =
            (refusal.code == ErrorCode::ResourceLimitExceeded).then(|| WithoutContact(body.clone()));
        let mut response = json_response(status, &Value::Object(body));
        if let Some(lacks_contact) = lacks_contact {
            response.extensions_mut().insert(lacks_contact);
        }
        if let Some(ms) = retry_after_ms {
            // Whole seconds, rounded up. Specification: "Rate limiting".
            response.headers_mut().insert(header::RETRY_AFTER, HeaderValue::from(ms.div_ceil(1_000)));
        }
        response
    }
}

/// A JSON response that is serialised from a value.
pub struct Json<T>(pub T);

impl<T: Serialize> IntoResponse for Json<T> {
    fn into_response(self) -> Response {
        json_response(StatusCode::OK, &self.0)
    }
}

/// A JSON response that is already serialised.
pub struct JsonResponse(String);

impl JsonResponse {
    /// Creates a response. `json` must be valid JSON.
    #[must_use]
    pub const fn new(json: String) -> Self {
        Self(json)
    }

    /// Serialises a value.
    ///
    /// # Errors
    /// `M_UNKNOWN` with status 500 if the value cannot be serialised.
    pub fn from_value(value: &impl Serialize) -> Result<Self> {
        serde_json::to_string(value).map(Self).map_err(|error| {
            tracing::error!(%error, "failed to serialise the response");
            ApiError(Refusal::internal())
        })
    }
}

impl IntoResponse for JsonResponse {
    fn into_response(self) -> Response {
        with_type(StatusCode::OK, self.0.into_bytes())
    }
}

/// Returns an empty object, the response of endpoints without a result.
///
/// # Errors
/// Never fails. The return type is that of handlers.
pub fn empty_object() -> Result {
    Ok(JsonResponse("{}".to_owned()))
}

pub(crate) fn json_response(status: StatusCode, value: &impl Serialize) -> Response {
    match serde_json::to_vec(value) {
        Ok(body) => with_type(status, body),
        Err(error) => {
            tracing::error!(%error, "failed to serialise the response");
            StatusCode::INTERNAL_SERVER_ERROR.into_response()
        }
    }
}

fn with_type(status: StatusCode, body: Vec<u8>) -> Response {
    let mut response = Response::new(axum::body::Body::from(body));
    *response.status_mut() = status;
    *response.headers_mut() = HeaderMap::with_capacity(USUAL_HEADERS);
    response.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
    response
}
