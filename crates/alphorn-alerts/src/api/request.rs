//! Requests to the alerts API, and the table of its endpoints.

use alphorn_engine::{ReadError, budget::Subject};
use alphorn_http::{
    ApiError, App, Client, Json, NonGuestClient, Path, Query, RawBody, Result,
    openapi::{Document, Empty, OperationInfo, OperationTypes},
    parse_body,
};
use alphorn_model::{ErrorCode, Refusal, fact::Actor};
use alphorn_store::Reader;
use axum::{
    Router,
    extract::{FromRequest, FromRequestParts},
    routing::{MethodFilter, on},
};
use http::Method;
use schemars::JsonSchema;
use serde::{Serialize, de::DeserializeOwned};

use crate::{access::Access, principal::Principal, service::Alerts};

/// The path of all endpoints.
pub(super) const BASE: &str = "/_alphorn/v1/alerts";

const BODY_BYTES_MAX: usize = 64 << 10;

/// Who makes a request.
pub(super) struct Session {
    app: App,
    client: Client,
    pub(super) alerts: Alerts,
}

impl Session {
    pub(super) fn user(&self) -> String {
        self.client.user.to_string()
    }

    pub(super) fn actor(&self) -> Actor {
        Actor::person(self.client.user.clone(), &self.client.device)
    }

    /// Charges the person for an action with a rate limit.
    pub(super) fn limit(&self, action: &str) -> Result<()> {
        self.app.limits().check(action, Subject::User(self.user()))
    }

    /// Charges the person for an action, and returns them as its principal.
    pub(super) fn principal(&self, action: &str) -> Result<Principal> {
        self.limit(action)?;
        Ok(Principal { engine: self.alerts.engine.clone(), actor: self.actor(), user: Some(self.user()) })
    }

    /// Takes back the charge for an action that failed.
    pub(super) fn refund(&self, action: &str) {
        self.app.limits().refund(action, &Subject::User(self.user()), 1.0);
    }

    /// Returns the id if the person can manage the alert. Commands check that, too, but only after they have locked the
    /// alert, and others must not be able to delay its steps.
    pub(super) async fn managed_alert(&self, id: String) -> Result<String> {
        self.read(move |reader, access| Ok(access.managed_alert(reader, &id)?.id)).await
    }

    /// Reads the store, with the permissions that the person has in the same snapshot.
    pub(super) async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Reader<'_>, Access) -> Result<T, ReadError> + Send + 'static,
    ) -> Result<T> {
        let user = self.user();
        Ok(self.alerts.engine.read(move |reader| read(reader, Access::of(reader, &user)?)).await?)
    }
}

/// A request of a person who is signed in.
pub(super) struct Request<P = (), Q = Empty, B = Empty> {
    pub(super) session: Session,
    pub(super) path: P,
    pub(super) query: Q,
    pub(super) body: B,
}

impl<P, Q, B> FromRequest<App> for Request<P, Q, B>
where
    P: DeserializeOwned + Send,
    Q: DeserializeOwned + Send,
    B: DeserializeOwned,
{
    type Rejection = ApiError;

    async fn from_request(request: axum::extract::Request, app: &App) -> Result<Self> {
        let (mut parts, body) = request.into_parts();
        let NonGuestClient(client) = NonGuestClient::from_request_parts(&mut parts, app).await?;
        // `routes` adds a layer that sets it.
        let alerts = parts.extensions.get::<Alerts>().cloned().ok_or_else(Refusal::internal)?;
        let Path(path) = Path::from_request_parts(&mut parts, app).await?;
        let Query(query) = Query::from_request_parts(&mut parts, app).await?;
        let RawBody(bytes) = RawBody::from_request(http::Request::from_parts(parts, body), app).await?;
        if bytes.len() > BODY_BYTES_MAX {
            return Err(Refusal::new(ErrorCode::TooLarge, "request too large").into());
        }
        let body = parse_body(app, if bytes.is_empty() { b"{}" } else { &bytes }).await?;
        Ok(Self { session: Session { app: app.clone(), client, alerts }, path, query, body })
    }
}

/// Builds the routes and the OpenAPI document.
#[derive(Default)]
pub(super) struct ApiBuilder {
    pub(super) router: Router<App>,
    pub(super) document: Document,
}

impl ApiBuilder {
    /// Adds an endpoint, with its id and summary.
    pub(super) fn on<P, Q, B, A, Fut>(
        mut self,
        method: Method,
        path: &str,
        (id, summary): (&'static str, &'static str),
        handler: fn(Request<P, Q, B>) -> Fut,
    ) -> Self
    where
        P: DeserializeOwned + Send + 'static,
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
        let handler = move |request: Request<P, Q, B>| async move { handler(request).await.map(Json) };
        self.router = self.router.route(&path, on(filter, handler));
        self
    }
}
