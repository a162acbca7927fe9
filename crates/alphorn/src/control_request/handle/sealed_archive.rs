//! Executes `alphorn archive`.

use alphorn_archive::Installation;
use alphorn_engine::Engine;
use alphorn_model::{ErrorCode, Refusal, fact::Actor, ids::is_valid_localpart};
use serde_json::{Value, json};

use super::user_id;
use crate::cli::ArchiveRequest;

/// Executes a request, and returns the state of the archive.
pub(super) async fn handle(engine: &Engine, request: ArchiveRequest) -> Result<Value, Refusal> {
    match request {
        ArchiveRequest::Install { manifest, username, language, grace_ms } => {
            let user = user_id(engine.server_name(), &username)?;
            if !is_valid_localpart(user.localpart()) {
                return Err(Refusal::new(
                    ErrorCode::InvalidUsername,
                    format!("`{username}` is not a valid username"),
                ));
            }
            alphorn_archive::install(engine, Installation { manifest, user, language, grace_ms }).await?;
        }
        ArchiveRequest::RecordProof { proof } => {
            alphorn_archive::record_proof(engine, Actor::command_line(), &proof).await?;
        }
        ArchiveRequest::Status => {}
    }
    Ok(json!(alphorn_archive::status(engine).await?))
}
