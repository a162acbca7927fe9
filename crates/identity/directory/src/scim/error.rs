//! Responses and errors of SCIM. RFC 7644, section 3.12.

use alphorn_engine::ReadError;
use alphorn_http::ApiError;
use alphorn_model::{ErrorCode, Refusal};
use axum::response::{IntoResponse, Response};
use http::{HeaderValue, StatusCode, header};
use serde_json::{Value, json};

use crate::report::{Problem, ProblemKind};

/// When a directory should repeat a request that waits for a confirmation.
const STOP_RETRY_SECONDS: u64 = 300;

pub(super) type Result<T = Response> = std::result::Result<T, ScimError>;

/// A refused request.
#[derive(Debug, thiserror::Error)]
#[error("{detail}")]
pub struct ScimError {
    status: u16,
    scim_type: Option<&'static str>,
    detail: String,
    retry_seconds: Option<u64>,
}

impl ScimError {
    pub(super) fn new(status: u16, detail: impl Into<String>) -> Self {
        Self { status, scim_type: None, detail: detail.into(), retry_seconds: None }
    }

    /// An error with status 400.
    pub(super) fn bad(scim_type: &'static str, detail: impl Into<String>) -> Self {
        Self { scim_type: Some(scim_type), ..Self::new(400, detail) }
    }

    pub(super) fn not_found() -> Self {
        Self::new(404, "resource not found")
    }
}

impl From<Refusal> for ScimError {
    fn from(refusal: Refusal) -> Self {
        let retry_seconds =
            refusal.extra.get("retry_after_ms").and_then(Value::as_u64).map(|ms| ms.div_ceil(1_000));
        let scim_type = match refusal.code {
            ErrorCode::NotJson | ErrorCode::BadJson => Some("invalidSyntax"),
            ErrorCode::InvalidParam | ErrorCode::MissingParam => Some("invalidValue"),
            _ => None,
        };
        Self {
            status: refusal.status.unwrap_or(refusal.code.status()),
            scim_type,
            detail: refusal.message,
            retry_seconds,
        }
    }
}

impl From<ApiError> for ScimError {
    fn from(error: ApiError) -> Self {
        error.0.into()
    }
}

impl From<ReadError> for ScimError {
    fn from(error: ReadError) -> Self {
        error.into_refusal().into()
    }
}

impl From<Problem> for ScimError {
    fn from(problem: Problem) -> Self {
        let taken = |detail: &str| Self { scim_type: Some("uniqueness"), ..Self::new(409, detail) };
        match problem.kind {
            ProblemKind::UsernameTaken => taken(
                "another account has this username; an administrator can assign an account on the page \"Directory\"",
            ),
            ProblemKind::GroupNameTaken => {
                taken("another group has this name; an administrator can assign it on the page \"Directory\"")
            }
            ProblemKind::IdentityTaken => taken("another account has this externalId"),
            ProblemKind::AdministratorIdentity => {
                taken("an administrator has this externalId, and needs an assignment")
            }
            ProblemKind::IdentityChanged => Self::bad(
                "mutability",
                "the person signs in with the previous externalId; an administrator has to remove that identity first",
            ),
            ProblemKind::Deactivated => Self::new(409, "the account was deactivated"),
            ProblemKind::LastAdministrator => Self::new(409, "the last administrator cannot be locked"),
            ProblemKind::InvalidName | ProblemKind::MissingId => {
                Self::bad("invalidValue", "this name cannot be used")
            }
            ProblemKind::InvalidPhone => Self::bad("invalidValue", "this phone number cannot be dialled"),
            ProblemKind::TooMany => Self::bad("tooMany", "the limit of users, groups or members is reached"),
            ProblemKind::TooManyLocks | ProblemKind::TooManyRemovals => Self {
                retry_seconds: Some(STOP_RETRY_SECONDS),
                ..Self::new(
                    429,
                    "too many people would be locked or removed; an administrator can allow it on the page \"Directory\"",
                )
            },
        }
    }
}

impl IntoResponse for ScimError {
    fn into_response(self) -> Response {
        let schemas = ["urn:ietf:params:scim:api:messages:2.0:Error"];
        let mut body =
            json!({ "schemas": schemas, "status": self.status.to_string(), "detail": self.detail });
        if let Some(scim_type) = self.scim_type {
            body["scimType"] = scim_type.into();
        }
        let mut response = respond(self.status, &body);
        if let Some(seconds) = self.retry_seconds {
            response.headers_mut().insert(header::RETRY_AFTER, seconds.into());
        }
        if self.status == 401 {
            response.headers_mut().insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        }
        response
    }
}

pub(super) fn respond(status: u16, body: &Value) -> Response {
    let status = StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    (status, [(header::CONTENT_TYPE, "application/scim+json")], body.to_string()).into_response()
}

/// The response with a new resource.
pub(super) fn created(location: &str, resource: &Value) -> Response {
    let mut response = respond(201, resource);
    response
        .headers_mut()
        .extend(HeaderValue::from_str(location).ok().map(|location| (header::LOCATION, location)));
    response
}

pub(super) fn no_content() -> Response {
    StatusCode::NO_CONTENT.into_response()
}
