//! The servers through which a client wants to join or knock. Specification: Client-Server API, "Joining rooms".

use alphorn_http::{ApiError, Query};
use alphorn_model::{OwnedServerName, ServerName};
use axum::{extract::FromRequestParts, http::request::Parts};

/// Most servers that are taken from a request.
const SERVERS_MAX: usize = 20;

/// The values of the parameter `via`, and of the older `server_name`. Invalid names are ignored.
pub(super) struct Via(Vec<OwnedServerName>);

impl Via {
    /// Returns these servers, and then others.
    pub(super) fn and(self, others: Vec<OwnedServerName>) -> Vec<OwnedServerName> {
        [self.0, others].concat()
    }
}

impl<S: Send + Sync> FromRequestParts<S> for Via {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, ApiError> {
        let Query(query) = Query::<Vec<(String, String)>>::from_request_parts(parts, state).await?;
        let names = query.iter().filter(|(key, _)| key == "via" || key == "server_name");
        Ok(Self(names.filter_map(|(_, name)| ServerName::parse(name).ok()).take(SERVERS_MAX).collect()))
    }
}
