//! Builds the routes of an API and its OpenAPI document from the same table.

use alphorn_model::{ErrorCode, Refusal};
use axum::{
    Router,
    body::Body,
    extract::{FromRequest as _, FromRequestParts, Request, State},
    response::{IntoResponse as _, Response},
    routing::{MethodFilter, MethodRouter, get, on},
};
use http::{Method, header};
use schemars::JsonSchema;
use serde::{Serialize, de::DeserializeOwned};

use crate::{
    App, Json, OptionalJsonBody, Query, RawBody, Result,
    openapi::{Document, Empty, OperationInfo, OperationTypes},
    parse_body,
};

/// The endpoints below one path. All of them need an access token.
pub struct ApiBuilder {
    base: &'static str,
    body_bytes_max: Option<usize>,
    /// The routes so far.
    pub router: Router<App>,
    /// The document so far.
    pub document: Document,
}

impl ApiBuilder {
    /// Starts an API whose paths begin with `base`.
    #[must_use]
    pub fn new(base: &'static str) -> Self {
        Self { base, body_bytes_max: None, router: Router::new(), document: Document::default() }
    }

    /// Gives the following endpoints a lower limit for bodies than that of the server.
    #[must_use]
    pub fn with_body_limit(self, bytes: usize) -> Self {
        Self { body_bytes_max: Some(bytes), ..self }
    }

    /// Adds an endpoint, with its id and summary. The handler takes the caller, the query and the body. An empty body
    /// counts as `{}`.
    #[must_use]
    pub fn on<C, Q, B, A, Fut>(
        self,
        method: Method,
        path: &str,
        about: (&'static str, &'static str),
        handler: fn(C, Q, B) -> Fut,
    ) -> Self
    where
        C: FromRequestParts<App> + Send + 'static,
        Q: DeserializeOwned + JsonSchema + Send + 'static,
        B: DeserializeOwned + JsonSchema + Send + 'static,
        A: Serialize + JsonSchema + Send + 'static,
        Fut: Future<Output = Result<A>> + Send + 'static,
    {
        self.add(method, path, about, handler)
    }

    /// Like [`ApiBuilder::on`], for a handler that takes all three in one value.
    #[must_use]
    pub fn on_request<R: ApiRequest, A, Fut>(
        self,
        method: Method,
        path: &str,
        about: (&'static str, &'static str),
        handler: fn(R) -> Fut,
    ) -> Self
    where
        A: Serialize + JsonSchema + Send + 'static,
        Fut: Future<Output = Result<A>> + Send + 'static,
    {
        self.add(method, path, about, move |caller, query, body| handler(R::new(caller, query, body)))
    }

    /// Adds an endpoint for `GET` whose response is not JSON: see [`download_response`].
    #[must_use]
    pub fn on_download(
        mut self,
        path: &str,
        (id, summary): (&'static str, &'static str),
        handler: MethodRouter<App>,
    ) -> Self {
        let (path, types) =
            (format!("{}{path}", self.base), OperationTypes::of::<Empty, Empty, String>(true));
        self.document.add(&Method::GET, &path, OperationInfo { id, summary }, &types);
        self.router = self.router.route(&path, handler);
        self
    }

    fn add<C, Q, B, A, Fut>(
        mut self,
        method: Method,
        path: &str,
        (id, summary): (&'static str, &'static str),
        handler: impl Fn(C, Q, B) -> Fut + Copy + Send + Sync + 'static,
    ) -> Self
    where
        C: FromRequestParts<App> + Send + 'static,
        Q: DeserializeOwned + JsonSchema + Send + 'static,
        B: DeserializeOwned + JsonSchema + Send + 'static,
        A: Serialize + JsonSchema + Send + 'static,
        Fut: Future<Output = Result<A>> + Send + 'static,
    {
        let (path, bytes_max) = (format!("{}{path}", self.base), self.body_bytes_max);
        let types = OperationTypes::of::<Q, B, A>(true);
        self.document.add(&method, &path, OperationInfo { id, summary }, &types);
        let filter = MethodFilter::try_from(method).unwrap_or(MethodFilter::GET);
        let handler = move |State(app): State<App>, caller: C, Query(query): Query<Q>, request: Request| async move {
            let body = read_body(&app, request, bytes_max).await?;
            Box::pin(handler(caller, query, body)).await.map(Json)
        };
        self.router = self.router.route(&path, on(filter, handler));
        self
    }

    /// Returns the routes, with the document at `openapi.json`.
    pub fn finish(self, title: &str, description: &str) -> Router<App> {
        let document = self.document.finish(title, description);
        let path = format!("{}/openapi.json", self.base);
        self.router.route(&path, get(move || std::future::ready(Json(document.clone()))))
    }
}

/// Returns a response that browsers save as a file, and neither display nor cache.
pub fn download_response(content_type: &'static str, body: Body) -> Response {
    let headers = [
        (header::CONTENT_TYPE, content_type),
        (header::CONTENT_DISPOSITION, "attachment"),
        (header::CACHE_CONTROL, "no-store"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    (headers, body).into_response()
}

/// The caller, query and body of a request in one value.
pub trait ApiRequest: 'static {
    /// Authenticates the caller, and reads the path.
    type Caller: FromRequestParts<App> + Send + 'static;
    /// The parameters of the query.
    type Query: DeserializeOwned + JsonSchema + Send + 'static;
    /// The body.
    type Body: DeserializeOwned + JsonSchema + Send + 'static;

    /// Combines the parts.
    fn new(caller: Self::Caller, query: Self::Query, body: Self::Body) -> Self;
}

async fn read_body<B: DeserializeOwned>(app: &App, request: Request, bytes_max: Option<usize>) -> Result<B> {
    let Some(bytes_max) = bytes_max else { return Ok(OptionalJsonBody::from_request(request, app).await?.0) };
    let RawBody(bytes) = RawBody::from_request(request, app).await?;
    if bytes.len() > bytes_max {
        return Err(Refusal::new(ErrorCode::TooLarge, "request too large").into());
    }
    parse_body(app, if bytes.is_empty() { b"{}" } else { &bytes }).await
}
