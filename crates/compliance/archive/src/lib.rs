//! Layer 4: the server's part of the sealed archive (`docs/records/how-the-archive-works.md`): its installation, the
//! endpoint of the archiver, the review queue, and the follower that counts which messages could be opened. The engine
//! protects the archive's account and keeps it in its rooms.

mod api;
pub mod arguments;
pub mod cli;
mod completeness;
pub mod control;
mod earlier;
mod entries;
mod exchange;
mod figures;
mod follower;
mod install;
mod notices;
mod queries;
mod replacement;
mod review;
mod shares;
pub mod start;
mod status;
mod texts;

use alphorn_archive_keys::Manifest;
use alphorn_engine::ReadError;
use alphorn_model::{ErrorCode, Refusal, TimestampMs};
use alphorn_store::{ArchiveSetup, Reader};

pub use api::routes;
pub use figures::{Figures, figures};
pub use follower::Follower;
pub use install::{Installation, add_supervisor, install};
pub use shares::record_proof;
pub use status::{ArchiveStatus, status};

/// After this time without a request, an archiver counts as silent.
const SILENCE_MS: TimestampMs = 15 * 60_000;

/// The refusal for a request that the current state does not allow.
fn conflict(message: impl Into<String>) -> Refusal {
    Refusal::new(ErrorCode::InvalidParam, message).with_status(409)
}

/// Returns the archive and its manifest, if one is installed.
fn find_archive(reader: &Reader<'_>) -> Result<Option<(ArchiveSetup, Manifest)>, ReadError> {
    let Some(setup) = reader.archive()? else { return Ok(None) };
    let manifest = serde_json::from_value(setup.manifest.clone()).map_err(|error| {
        tracing::error!(%error, "could not read the manifest of the archive");
        Refusal::internal()
    })?;
    Ok(Some((setup, manifest)))
}

fn require_archive(reader: &Reader<'_>) -> Result<(ArchiveSetup, Manifest), ReadError> {
    let missing = || Refusal::not_found("this server has no archive: see `alphorn archive install`");
    Ok(find_archive(reader)?.ok_or_else(missing)?)
}

fn raw_json(value: &impl serde::Serialize) -> Result<alphorn_model::RawJson, Refusal> {
    alphorn_model::RawJson::of(value).map_err(|error| Refusal::caused_by(&error))
}
