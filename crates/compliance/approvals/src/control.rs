//! Requests of the command line about approvals.

use alphorn_config::Config;
use alphorn_engine::Engine;
use alphorn_host::control::Operation;
use alphorn_model::Refusal;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// A request to the server.
#[derive(Clone, Serialize, Deserialize)]
#[serde(tag = "operation", rename_all = "snake_case", deny_unknown_fields)]
pub enum ControlRequest {
    /// Removes the key officers of approvals.
    ResetOfficers,
}

impl Operation for ControlRequest {
    fn handle<'a>(self, engine: &'a Engine, _config: &'a Config) -> BoxFuture<'a, Result<Value, Refusal>> {
        async move {
            match self {
                Self::ResetOfficers => crate::reset_officers(engine).await.map(|()| json!({})),
            }
        }
        .boxed()
    }
}
