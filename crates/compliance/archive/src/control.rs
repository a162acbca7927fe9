//! Requests of the command line about the sealed archive.

use alphorn_config::Config;
use alphorn_engine::Engine;
use alphorn_host::control::Operation;
use alphorn_host::control::users::new_user_id;
use alphorn_model::Refusal;
use alphorn_model::fact::Actor;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::Installation;
use crate::arguments::ArchiveRequest;

/// A request to the server.
#[derive(Clone, Serialize, Deserialize)]
#[serde(tag = "operation", rename_all = "snake_case", deny_unknown_fields)]
pub enum ControlRequest {
    /// Installs the sealed archive, or shows it.
    Archive {
        /// What is requested.
        request: ArchiveRequest,
    },
}

impl Operation for ControlRequest {
    fn handle<'a>(self, engine: &'a Engine, _config: &'a Config) -> BoxFuture<'a, Result<Value, Refusal>> {
        async move {
            match self {
                Self::Archive { request } => handle(engine, request).await,
            }
        }
        .boxed()
    }
}

/// Executes a request, and returns the state of the archive.
pub(super) async fn handle(engine: &Engine, request: ArchiveRequest) -> Result<Value, Refusal> {
    match request {
        ArchiveRequest::Install { manifest, username, language, grace_ms } => {
            let user = new_user_id(engine.server_name(), &username)?;
            crate::install(engine, Installation { manifest, user, language, grace_ms }).await?;
        }
        ArchiveRequest::AddSupervisor { username } => {
            crate::add_supervisor(engine, new_user_id(engine.server_name(), &username)?).await?;
        }
        ArchiveRequest::RecordProof { proof } => {
            crate::record_proof(engine, Actor::command_line(), &proof).await?;
        }
        ArchiveRequest::Status => {}
    }
    Ok(json!(crate::status(engine).await?))
}
