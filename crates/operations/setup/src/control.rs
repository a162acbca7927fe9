//! Requests of the command line about the setup.

use alphorn_config::Config;
use alphorn_engine::Engine;
use alphorn_host::control::Operation;
use alphorn_model::Refusal;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::answers::Answers;

/// A request to the server.
#[derive(Clone, Serialize, Deserialize)]
#[serde(tag = "operation", rename_all = "snake_case", deny_unknown_fields)]
pub enum ControlRequest {
    /// Returns where the setup page is.
    SetupInstructions,
    /// Sets up a new server.
    SetUp {
        /// All answers.
        answers: Box<Answers>,
    },
}

impl Operation for ControlRequest {
    fn handle<'a>(self, engine: &'a Engine, _config: &'a Config) -> BoxFuture<'a, Result<Value, Refusal>> {
        async move {
            match self {
                Self::SetupInstructions | Self::SetUp { .. } => Err(Refusal::forbidden(format!(
                    "this server is set up already: it is {}",
                    engine.server_name()
                ))),
            }
        }
        .boxed()
    }
}
