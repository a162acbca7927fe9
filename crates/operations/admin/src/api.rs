//! The table of endpoints, from which both the routes and the OpenAPI document are built.

use std::{future::Future, sync::Arc};

use alphorn_engine::Admin;
pub(crate) use alphorn_http::openapi::Empty;
use alphorn_http::openapi::{Document, OperationInfo, OperationTypes};
use alphorn_http::{ApiError, App, Client, Json, PeerAddr, RawBody, Result, parse_body};
use alphorn_media::MediaRepository;
use alphorn_model::{OwnedUserId, Refusal, fact::Actor};
use axum::{
    Router,
    extract::{FromRequest, FromRequestParts, Request},
    routing::{MethodFilter, get, on},
};
use http::{Method, request::Parts};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::Value;

use crate::host::HostInfo;

/// The path of endpoints for administrators.
const ADMIN_BASE: &str = "/_alphorn/admin/v1";

/// The path of endpoints that need no authentication.
const PUBLIC_BASE: &str = "/_alphorn/v1";

/// The path of the OpenAPI document.
const DOCUMENT_PATH: &str = "/_alphorn/admin/v1/openapi.json";

/// The endpoints that auditors can read, too.
const AUDITOR_PATHS: [&str; 3] = ["/audit", "/audit/verification", "/settings"];

/// The endpoints that operators can read, too. None of them names a person or a room.
const OPERATOR_PATHS: [&str; 3] = ["/nodes", "/storage", "/upgrade"];

/// The maximum length of a reason in bytes.
const REASON_BYTES_MAX: usize = 1_000;

const TITLE: &str = "Alphorn administration API";
const DESCRIPTION: &str = "For administrators of an Alphorn server. Lists are paginated: pass `next` of a response as \
    `from` in the next request. The list ends where `next` is null. A page of search results may be \
    empty and still have a `next`.";

/// The reason for an action, for the audit log.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Reason {
    /// The administrator's reason, recorded in the audit log.
    #[serde(default)]
    pub(crate) reason: Option<String>,
}

/// Services that handlers use in addition to the engine.
#[derive(Clone)]
pub(crate) struct Services {
    pub(crate) media: Arc<MediaRepository>,
    pub(crate) host: Arc<dyn HostInfo>,
}

/// A request of an administrator.
pub(crate) struct AdminRequest<P = (), Q = Empty, B = Empty> {
    pub(crate) app: App,
    pub(crate) client: Client,
    pub(crate) services: Services,
    pub(crate) path: P,
    pub(crate) query: Q,
    pub(crate) body: B,
}

impl<P, Q, B> AdminRequest<P, Q, B> {
    /// The actions of the administrator who sent the request, with a reason for the audit log.
    pub(crate) fn admin(&self, reason: &Option<String>) -> Result<Admin> {
        let actor = Actor::person(self.client.user.clone(), &self.client.device);
        Ok(self.app.engine().admin(actor).with_reason(check_reason(reason.clone())?))
    }
}

/// Parses a user id of this server.
pub(crate) fn local_user(app: &App, text: &str) -> Result<OwnedUserId> {
    let user = OwnedUserId::try_from(text)
        .map_err(|_| Refusal::invalid_param("invalid user id; expected one such as @anna:example.org"))?;
    if user.server_name() != app.engine().server_name() {
        return Err(Refusal::invalid_param("the user id belongs to another server").into());
    }
    Ok(user)
}

/// Checks the length of a reason.
fn check_reason(reason: Option<String>) -> Result<Option<String>> {
    if reason.as_ref().is_some_and(|reason| reason.len() > REASON_BYTES_MAX) {
        let message = format!("`reason` exceeds {REASON_BYTES_MAX} bytes");
        return Err(Refusal::invalid_param(message).into());
    }
    Ok(reason)
}

/// A request that needs no authentication.
pub(crate) struct PublicRequest<Q = Empty, B = Empty> {
    pub(crate) app: App,
    pub(crate) peer: PeerAddr,
    #[expect(dead_code, reason = "no endpoint without authentication has a query yet")]
    pub(crate) query: Q,
    pub(crate) body: B,
}

/// Returns true if a role other than that of an administrator allows a request.
async fn is_allowed_by_role(app: &App, client: &Client, parts: &Parts) -> Result<bool> {
    let path = parts.uri.path().strip_prefix(ADMIN_BASE).unwrap_or_default();
    let (is_for_auditors, is_for_operators) = (AUDITOR_PATHS.contains(&path), OPERATOR_PATHS.contains(&path));
    if parts.method != Method::GET || !(is_for_auditors || is_for_operators) {
        return Ok(false);
    }
    let roles = app.roles_of(client).await?;
    Ok((is_for_auditors && roles.auditor) || (is_for_operators && roles.operator))
}

/// The client is authenticated before anything else of the request is parsed.
impl<P, Q, B> FromRequest<App> for AdminRequest<P, Q, B>
where
    P: DeserializeOwned + Send,
    Q: DeserializeOwned + Send,
    B: DeserializeOwned,
{
    type Rejection = ApiError;

    async fn from_request(request: Request, app: &App) -> Result<Self> {
        let (mut parts, body) = request.into_parts();
        let client = Client::from_request_parts(&mut parts, app).await?;
        if !client.admin && !is_allowed_by_role(app, &client, &parts).await? {
            client.require_admin()?;
        }
        // `routes` adds a layer that sets it.
        let services = parts.extensions.get::<Services>().cloned().ok_or_else(|| Refusal::internal())?;
        let alphorn_http::Path(path) = alphorn_http::Path::<P>::from_request_parts(&mut parts, app).await?;
        let alphorn_http::Query(query) = alphorn_http::Query::from_request_parts(&mut parts, app).await?;
        let body = read_body(Request::from_parts(parts, body), app).await?;
        Ok(Self { app: app.clone(), client, services, path, query, body })
    }
}

impl<Q, B> FromRequest<App> for PublicRequest<Q, B>
where
    Q: DeserializeOwned + Send,
    B: DeserializeOwned,
{
    type Rejection = ApiError;

    async fn from_request(request: Request, app: &App) -> Result<Self> {
        let (mut parts, body) = request.into_parts();
        let Ok(peer) = PeerAddr::from_request_parts(&mut parts, app).await;
        let alphorn_http::Query(query) = alphorn_http::Query::from_request_parts(&mut parts, app).await?;
        let body = read_body(Request::from_parts(parts, body), app).await?;
        Ok(Self { app: app.clone(), peer, query, body })
    }
}

/// Parses the body. An empty body counts as `{}`.
async fn read_body<B: DeserializeOwned>(request: Request, app: &App) -> Result<B> {
    let RawBody(bytes) = RawBody::from_request(request, app).await?;
    parse_body(app, if bytes.is_empty() { b"{}" } else { &bytes }).await
}

/// Builds the routes and the OpenAPI document.
pub(crate) struct ApiBuilder {
    router: Router<App>,
    document: Document,
}

impl ApiBuilder {
    pub(crate) fn new() -> Self {
        Self { router: Router::new(), document: Document::default() }
    }

    /// Adds an endpoint for administrators.
    pub(crate) fn on<P, Q, B, A, F, Fut>(
        mut self,
        method: Method,
        path: &str,
        info: (&'static str, &'static str),
        handler: F,
    ) -> Self
    where
        P: DeserializeOwned + Send + 'static,
        Q: DeserializeOwned + JsonSchema + Send + 'static,
        B: DeserializeOwned + JsonSchema + Send + 'static,
        A: Serialize + JsonSchema + Send + 'static,
        F: Fn(AdminRequest<P, Q, B>) -> Fut + Clone + Send + Sync + 'static,
        Fut: Future<Output = Result<Json<A>>> + Send + 'static,
    {
        let path = format!("{ADMIN_BASE}{path}");
        let info = OperationInfo { id: info.0, summary: info.1 };
        self.document.add(&method, &path, info, &OperationTypes::of::<Q, B, A>(true));
        let methods = on(filter(&method), move |call: AdminRequest<P, Q, B>| handler(call));
        self.router = self.router.route(&path, methods);
        self
    }

    /// Adds an endpoint that needs no authentication.
    pub(crate) fn on_public<Q, B, A, F, Fut>(
        mut self,
        method: Method,
        path: &str,
        info: (&'static str, &'static str),
        handler: F,
    ) -> Self
    where
        Q: DeserializeOwned + JsonSchema + Send + 'static,
        B: DeserializeOwned + JsonSchema + Send + 'static,
        A: Serialize + JsonSchema + Send + 'static,
        F: Fn(PublicRequest<Q, B>) -> Fut + Clone + Send + Sync + 'static,
        Fut: Future<Output = Result<Json<A>>> + Send + 'static,
    {
        let path = format!("{PUBLIC_BASE}{path}");
        let info = OperationInfo { id: info.0, summary: info.1 };
        self.document.add(&method, &path, info, &OperationTypes::of::<Q, B, A>(false));
        let methods = on(filter(&method), move |call: PublicRequest<Q, B>| handler(call));
        self.router = self.router.route(&path, methods);
        self
    }

    pub(crate) fn document(self) -> Value {
        self.document.finish(TITLE, DESCRIPTION)
    }

    /// Returns the routes, including one that serves the document.
    pub(crate) fn into_router(self) -> Router<App> {
        let document = self.document.finish(TITLE, DESCRIPTION);
        self.router.route(DOCUMENT_PATH, get(move || std::future::ready(Json(document.clone()))))
    }
}

fn filter(method: &Method) -> MethodFilter {
    match *method {
        Method::POST => MethodFilter::POST,
        Method::PUT => MethodFilter::PUT,
        Method::DELETE => MethodFilter::DELETE,
        Method::PATCH => MethodFilter::PATCH,
        _ => MethodFilter::GET,
    }
}
