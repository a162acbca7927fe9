//! Request bodies. Invalid JSON is refused with `M_NOT_JSON`, unexpected JSON with `M_BAD_JSON`, and large bodies with
//! `M_TOO_LARGE`. Specification: Client-Server API, "Standard error response".

use alphorn_model::{Refusal, json};
use axum::extract::{FromRef, FromRequest, Request};
use bytes::Bytes;
use serde::de::DeserializeOwned;

use crate::{ApiError, App, receive_body::receive};

/// Larger bodies take so long to parse that other requests would wait for a thread.
const LARGE_BODY_BYTES: usize = 64 * 1024;

/// A JSON body of type `T`. The content type is ignored, because clients do not agree on it.
pub struct JsonBody<T>(pub T);

/// A JSON body of type `T`, where an empty body counts as `{}`.
pub struct OptionalJsonBody<T>(pub T);

/// An unparsed body of at most `body_bytes_max`.
pub struct RawBody(pub Bytes);

impl<S: Send + Sync> FromRequest<S> for RawBody
where
    App: FromRef<S>,
{
    type Rejection = ApiError;

    async fn from_request(request: Request, state: &S) -> Result<Self, ApiError> {
        let app = App::from_ref(state);
        receive(request, app.body_memory(), app.config().body_bytes_max).await.map(|(body, _)| Self(body))
    }
}

impl<T: DeserializeOwned, S: Send + Sync> FromRequest<S> for JsonBody<T>
where
    App: FromRef<S>,
{
    type Rejection = ApiError;

    async fn from_request(request: Request, state: &S) -> Result<Self, ApiError> {
        let app = App::from_ref(state);
        // The memory counts as used until the body is parsed.
        let (body, _memory) = receive(request, app.body_memory(), app.config().body_bytes_max).await?;
        parse_body(&app, &body).await.map(Self)
    }
}

impl<T: DeserializeOwned, S: Send + Sync> FromRequest<S> for OptionalJsonBody<T>
where
    App: FromRef<S>,
{
    type Rejection = ApiError;

    async fn from_request(request: Request, state: &S) -> Result<Self, ApiError> {
        let app = App::from_ref(state);
        let (body, _memory) = receive(request, app.body_memory(), app.config().body_bytes_max).await?;
        parse_body(&app, if body.is_empty() { b"{}" } else { &body }).await.map(Self)
    }
}

/// Parses the body of a request, and large ones in a fair order.
///
/// # Errors
/// See [`json::parse`], and `M_LIMIT_EXCEEDED`.
pub async fn parse_body<T: DeserializeOwned>(app: &App, bytes: &[u8]) -> Result<T, ApiError> {
    if bytes.len() <= LARGE_BODY_BYTES {
        return parse_json(bytes);
    }
    let _turn = app.engine().wait_for_body_turn().await?;
    tokio::task::block_in_place(|| parse_json(bytes))
}

/// Parses an untrusted JSON object.
///
/// # Errors
/// See [`json::parse`].
pub fn parse_json<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, ApiError> {
    let parsed = json::parse::<T>(bytes)?;
    // serde would accept an empty list for an object without required fields.
    if bytes.iter().find(|byte| !byte.is_ascii_whitespace()) == Some(&b'{') {
        Ok(parsed)
    } else {
        Err(Refusal::bad_json("the body must be a JSON object").into())
    }
}
