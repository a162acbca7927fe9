//! Calls of the approvals API, and the table of its endpoints.

use alphorn_engine::budget::Subject;
use alphorn_http::{
    ApiError, App, Json, NonGuestClient, Path, Query, RawBody, Result,
    openapi::{Document, Empty, OperationInfo, OperationTypes},
    parse_body,
};
use alphorn_model::{ErrorCode, Refusal, fact::Actor};
use axum::{
    Router,
    extract::{FromRequest, FromRequestParts},
    routing::{MethodFilter, on},
};
use http::{Method, request::Parts};
use schemars::JsonSchema;
use serde::{Serialize, de::DeserializeOwned};

use crate::context::Principal;

/// The path of all endpoints.
pub(super) const BASE: &str = "/_alphorn/v1/approvals";

const BODY_BYTES_MAX: usize = 64 << 10;

/// Charges an authenticated caller for a call, and returns them as its principal.
pub(super) fn admit(parts: &Parts, app: &App, actor: Actor, caller: String) -> Result<Principal> {
    let action = if parts.method == Method::GET { "approval query" } else { "approval change" };
    app.limits().check(action, Subject::User(caller.clone()))?;
    // `routes` adds a layer that sets it.
    let settings = parts.extensions.get().cloned().ok_or_else(Refusal::internal)?;
    Ok(Principal { engine: app.engine().clone(), settings, actor, caller })
}

/// A person who is signed in, and the parameters of the path.
pub(super) struct Person<P = String>(pub(super) Principal, pub(super) P);

impl<P: DeserializeOwned + Send> FromRequestParts<App> for Person<P> {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self> {
        let NonGuestClient(client) = NonGuestClient::from_request_parts(parts, app).await?;
        let Path(path) = Path::from_request_parts(parts, app).await?;
        let actor = Actor::person(client.user.clone(), &client.device);
        Ok(Self(admit(parts, app, actor, client.user.to_string())?, path))
    }
}

struct Body<B>(B);

impl<B: DeserializeOwned> FromRequest<App> for Body<B> {
    type Rejection = ApiError;

    async fn from_request(request: axum::extract::Request, app: &App) -> Result<Self> {
        let RawBody(bytes) = RawBody::from_request(request, app).await?;
        if bytes.len() > BODY_BYTES_MAX {
            return Err(Refusal::new(ErrorCode::TooLarge, "request too large").into());
        }
        Ok(Self(parse_body(app, if bytes.is_empty() { b"{}" } else { &bytes }).await?))
    }
}

/// The response to a command.
pub(super) fn done(result: Result<(), Refusal>) -> Result<Empty> {
    Ok(result.map(|()| Empty {})?)
}

/// Builds the routes and the OpenAPI document.
#[derive(Default)]
pub(super) struct ApiBuilder {
    pub(super) router: Router<App>,
    pub(super) document: Document,
}

impl ApiBuilder {
    /// Adds an endpoint, with its id and summary. The handler takes the caller, the query and the body.
    pub(super) fn on<C, Q, B, A, Fut>(
        mut self,
        method: Method,
        path: &str,
        (id, summary): (&'static str, &'static str),
        handler: fn(C, Q, B) -> Fut,
    ) -> Self
    where
        C: FromRequestParts<App> + Send + 'static,
        Q: DeserializeOwned + JsonSchema + Send + 'static,
        B: DeserializeOwned + JsonSchema + Send + 'static,
        A: Serialize + JsonSchema + Send + 'static,
        Fut: Future<Output = Result<A>> + Send + 'static,
    {
        let path = format!("{BASE}{path}");
        self.document.add(
            &method,
            &path,
            OperationInfo { id, summary },
            &OperationTypes::of::<Q, B, A>(true),
        );
        let filter = MethodFilter::try_from(method).unwrap_or(MethodFilter::GET);
        let handler = move |caller: C, Query(query): Query<Q>, Body(body): Body<B>| async move {
            handler(caller, query, body).await.map(Json)
        };
        self.router = self.router.route(&path, on(filter, handler));
        self
    }
}
