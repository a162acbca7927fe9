//! Path and query parameters. Invalid ones are refused with the error codes of the specification.

use alphorn_model::Refusal;
use axum::extract::FromRequestParts;
use http::request::Parts;
use serde::de::DeserializeOwned;

use crate::ApiError;

/// The percent-decoded path parameters. Invalid identifiers are refused with `M_INVALID_PARAM`.
pub struct Path<T>(pub T);

/// The query parameters.
pub struct Query<T>(pub T);

impl<T: DeserializeOwned + Send, S: Send + Sync> FromRequestParts<S> for Path<T> {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, ApiError> {
        axum::extract::Path::<T>::from_request_parts(parts, state)
            .await
            .map(|path| Self(path.0))
            .map_err(|error| Refusal::invalid_param(error.body_text()).into())
    }
}

impl<T: DeserializeOwned, S: Send + Sync> FromRequestParts<S> for Query<T> {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, ApiError> {
        axum::extract::Query::<T>::try_from_uri(&parts.uri).map(|query| Self(query.0)).map_err(|error| {
            let message = error.body_text();
            if message.contains("missing field") {
                Refusal::missing_param(message).into()
            } else {
                Refusal::invalid_param(message).into()
            }
        })
    }
}
