//! Requests of an administrator on the same machine. The command line sends them to the running server, or executes
//! them itself if no server runs.

pub mod client;
mod findings;
pub mod socket;
pub mod users;

use std::sync::Arc;

use alphorn_config::Config;
use alphorn_engine::Engine;
use alphorn_model::Refusal;
use axum::extract::DefaultBodyLimit;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::routing::post;
use axum::{Json, Router};
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use socket::{BODY_BYTES_MAX, PATH};

use crate::backend;
use crate::data_dir::DataDir;
use crate::node::Node;

/// One page of a list.
pub const PAGE: usize = 1000;

/// The requests of a feature: an enum with the tag `operation`. Commands of other releases send them too, so they must stay
/// readable.
pub trait Operation: Serialize + DeserializeOwned + Send + 'static {
    /// Executes the request.
    fn handle<'a>(self, engine: &'a Engine, config: &'a Config) -> BoxFuture<'a, Result<Value, Refusal>>;
}

type Handler<'a> =
    Box<dyn for<'b> FnOnce(&'b Engine, &'b Config) -> BoxFuture<'b, Result<Value, Refusal>> + 'a>;

/// Sends a request to the running server, or executes it on the store if no server runs.
pub fn execute(config: &Config, request: impl Operation) -> anyhow::Result<Value> {
    execute_boxed(
        config,
        serde_json::to_vec(&request)?,
        Box::new(|engine, config| request.handle(engine, config)),
    )
}

fn execute_boxed(config: &Config, body: Vec<u8>, handle: Handler<'_>) -> anyhow::Result<Value> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    if let Some(stream) = runtime.block_on(client::connect(&config.data_dir))? {
        return runtime.block_on(client::post(stream, PATH, body));
    }
    let folder = DataDir::open(&config.data_dir)?;
    let outcome = backend::run_stopped(&folder, config, async |engine| handle(engine, config).await)?;
    Ok(outcome.map_err(ControlError::from)?)
}

type Dispatch = Box<dyn Fn(&Value) -> Option<BoxFuture<'static, Result<Value, Refusal>>> + Send + Sync>;

/// The operations that a running server executes. The first type that fits a request handles it.
pub struct Operations {
    context: Arc<(Engine, Config)>,
    handlers: Vec<Dispatch>,
}

impl Operations {
    /// Begins an empty list.
    #[must_use]
    pub fn new(node: &Node) -> Self {
        Self { context: Arc::new((node.engine.clone(), node.config.clone())), handlers: Vec::new() }
    }

    /// Adds operations.
    #[must_use]
    pub fn with<R: Operation>(self) -> Self {
        self.with_handler(|request: R, context| {
            async move { request.handle(&context.0, &context.1).await }.boxed()
        })
    }

    /// Adds operations that need more than the engine and the settings.
    #[must_use]
    pub fn with_handler<R: Operation>(
        mut self,
        handle: impl Fn(R, Arc<(Engine, Config)>) -> BoxFuture<'static, Result<Value, Refusal>>
        + Send
        + Sync
        + 'static,
    ) -> Self {
        let context = Arc::clone(&self.context);
        self.handlers
            .push(Box::new(move |body| Some(handle(R::deserialize(body).ok()?, Arc::clone(&context)))));
        self
    }

    /// Returns the route for the control socket.
    pub fn routes(self) -> Router {
        let handlers: Arc<[Dispatch]> = self.handlers.into();
        let respond = move |Json(body): Json<Value>| async move {
            match handlers.iter().find_map(|handler| handler(&body)) {
                Some(outcome) => response(outcome.await),
                None => (StatusCode::UNPROCESSABLE_ENTITY, "unknown request").into_response(),
            }
        };
        Router::new().route(PATH, post(respond)).layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
    }
}

/// Converts the outcome of a request to its response.
pub fn response(outcome: Result<impl Serialize, Refusal>) -> Response {
    match outcome {
        Ok(result) => Json(result).into_response(),
        Err(refusal) => (StatusCode::UNPROCESSABLE_ENTITY, Json(ControlError::from(refusal))).into_response(),
    }
}

/// Requests all pages of a list, and joins them.
pub fn all_pages<R: Operation>(
    config: &Config,
    list: &str,
    page: impl Fn(Value) -> R,
) -> anyhow::Result<Value> {
    let mut all = Vec::new();
    let mut next = Value::Null;
    loop {
        let mut answer = execute(config, page(next))?;
        if let Some(Value::Array(items)) = answer.get_mut(list).map(Value::take) {
            all.extend(items);
        }
        next = answer.get_mut("next").map(Value::take).unwrap_or_default();
        if next.is_null() {
            return Ok(json!({ list: all }));
        }
    }
}

/// Why a request was refused.
#[derive(Clone, Debug, Serialize, Deserialize, thiserror::Error)]
#[error("{error}")]
pub struct ControlError {
    /// The Matrix error code.
    pub errcode: String,
    /// A message for the administrator.
    pub error: String,
}

impl From<Refusal> for ControlError {
    fn from(refusal: Refusal) -> Self {
        Self { errcode: refusal.code.as_str().to_owned(), error: refusal.message }
    }
}
