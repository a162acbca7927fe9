//! Extractors for requests of other servers. Specification: Server-Server API, "Request Authentication".

use alphorn_engine::budget::{Caller, PoolShare, Subject};
use alphorn_model::{ErrorCode, OwnedServerName, Refusal};
use axum::extract::{FromRef, FromRequest, FromRequestParts, Request};
use bytes::Bytes;
use http::request::Parts;
use serde::de::DeserializeOwned;

use super::Federation;
use crate::{
    ApiError, App, parse_body,
    receive_body::{receive_from_server, unless_revoked},
};

/// The authenticated server of a request without a body.
pub struct Origin(pub OwnedServerName);

/// The authenticated server of a request, and the body.
pub struct SignedRequest {
    /// The server.
    pub origin: OwnedServerName,
    /// The body as it was received.
    pub body: Bytes,
    /// The body counts as memory as long as the handler runs.
    memory: PoolShare<Subject>,
}

impl SignedRequest {
    /// Parses the body.
    ///
    /// # Errors
    /// See [`parse_body`].
    pub async fn json<T: DeserializeOwned>(&self, app: &App) -> Result<T, ApiError> {
        parse_body(app, &self.body).await
    }

    /// Waits for a lock or a permit.
    ///
    /// # Errors
    /// `M_LIMIT_EXCEEDED` if another request gets the memory of this body meanwhile.
    pub async fn wait_for<T>(&self, turn: impl Future<Output = T>) -> Result<T, ApiError> {
        unless_revoked(&self.memory, turn).await
    }
}

fn federation(app: &App) -> Result<&dyn Federation, Refusal> {
    let federation = app.federation().map(AsRef::as_ref);
    federation.ok_or_else(|| Refusal::new(ErrorCode::Unrecognized, "federation is disabled on this server"))
}

async fn authenticate(app: &App, request: &Parts, body: &[u8]) -> Result<OwnedServerName, ApiError> {
    let federation = federation(app)?;
    let origin = federation.authenticate(request, body).await?;
    // A server has the budgets of one account. A site speaks for many people, and the administrator trusts it.
    Caller::identify(origin.as_str());
    if federation.sites().iter().any(|site| site.server == origin) {
        Caller::exempt_from_rate_limits();
    }
    Ok(origin)
}

impl<S: Send + Sync> FromRequestParts<S> for Origin
where
    App: FromRef<S>,
{
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, ApiError> {
        authenticate(&App::from_ref(state), parts, &[]).await.map(Self)
    }
}

impl<S: Send + Sync> FromRequest<S> for SignedRequest
where
    App: FromRef<S>,
{
    type Rejection = ApiError;

    async fn from_request(request: Request, state: &S) -> Result<Self, ApiError> {
        let app = App::from_ref(state);
        let (parts, body) = request.into_parts();
        federation(&app)?.claimed_origin(&parts)?;
        let (body, memory) = receive_from_server(Request::new(body), app.body_memory()).await?;
        let origin = unless_revoked(&memory, Box::pin(authenticate(&app, &parts, &body))).await??;
        memory.set_busy(true);
        Ok(Self { origin, body, memory })
    }
}
