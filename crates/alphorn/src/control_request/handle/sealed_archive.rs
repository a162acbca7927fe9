//! Executes `alphorn archive`.

use alphorn_archive::Installation;
use alphorn_engine::Engine;
use alphorn_model::{Refusal, fact::Actor};
use serde_json::{Value, json};

use super::new_user_id;
use crate::cli::ArchiveRequest;

/// Executes a request, and returns the state of the archive.
pub(super) async fn handle(engine: &Engine, request: ArchiveRequest) -> Result<Value, Refusal> {
    match request {
        ArchiveRequest::Install { manifest, username, language, grace_ms } => {
            let user = new_user_id(engine.server_name(), &username)?;
            alphorn_archive::install(engine, Installation { manifest, user, language, grace_ms }).await?;
        }
        ArchiveRequest::AddSupervisor { username } => {
            alphorn_archive::add_supervisor(engine, new_user_id(engine.server_name(), &username)?).await?;
        }
        ArchiveRequest::RecordProof { proof } => {
            alphorn_archive::record_proof(engine, Actor::command_line(), &proof).await?;
        }
        ArchiveRequest::Status => {}
    }
    Ok(json!(alphorn_archive::status(engine).await?))
}
