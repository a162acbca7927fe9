//! `/room_keys/…`: backups of message keys, which a user's devices encrypt for the user. Specification: Client-Server
//! API, "Server-side key backups".

mod keys_delete;
mod keys_get;
mod keys_put;
mod session;
mod version_create;
mod version_delete;
mod version_get;
mod version_update;

use alphorn_engine::ReadError;
use alphorn_http::{App, JsonResponse, Result};
use alphorn_model::{ErrorCode, Refusal, ids::ID_BYTES_MAX};
use alphorn_store::{Backup, Reader};
use axum::{
    Router,
    routing::{get, post},
};
use serde::Deserialize;
use serde_json::json;

pub(crate) fn routes() -> Router<App> {
    let routes_below = |base: &str| {
        Router::new()
            .route(
                &format!("{base}/room_keys/version"),
                post(version_create::create).get(version_get::latest),
            )
            .route(
                &format!("{base}/room_keys/version/{{version}}"),
                get(version_get::one).put(version_update::update).delete(version_delete::delete),
            )
            .route(
                &format!("{base}/room_keys/keys"),
                get(keys_get::all).put(keys_put::all).delete(keys_delete::all),
            )
            .route(
                &format!("{base}/room_keys/keys/{{room}}"),
                get(keys_get::room).put(keys_put::room).delete(keys_delete::room),
            )
            .route(
                &format!("{base}/room_keys/keys/{{room}}/{{session}}"),
                get(keys_get::session).put(keys_put::session).delete(keys_delete::session),
            )
    };
    // Clients from before version 1.1 of the specification use the unstable prefix for backups.
    routes_below("/_matrix/client/v3")
        .merge(routes_below("/_matrix/client/r0"))
        .merge(routes_below("/_matrix/client/unstable"))
}

/// The query parameter that selects a backup.
#[derive(Deserialize)]
pub(crate) struct BackupQuery {
    version: String,
}

/// Parses the version of a backup. All versions are numbers.
fn parse_version(version: &str) -> std::result::Result<u64, Refusal> {
    version.parse().map_err(|_| backup_not_found())
}

fn backup_not_found() -> Refusal {
    Refusal::not_found("key backup not found")
}

/// Returns a backup, or `M_NOT_FOUND`.
fn require_backup(reader: &Reader<'_>, user: &str, version: u64) -> std::result::Result<Backup, ReadError> {
    reader.backup(user, Some(version))?.ok_or_else(|| backup_not_found().into())
}

/// Checks that the keys of a backup can be read, which they can for a while after it was deleted.
fn require_keys(reader: &Reader<'_>, user: &str, version: u64) -> std::result::Result<(), ReadError> {
    if reader.is_backup_aside(user, version)? {
        Ok(())
    } else {
        require_backup(reader, user, version).map(drop)
    }
}

/// Returns a backup if it is the newest one. Keys can only be added to the newest backup, so that all devices use the
/// same one.
fn require_newest_backup(
    reader: &Reader<'_>,
    user: &str,
    version: u64,
) -> std::result::Result<Backup, ReadError> {
    let newest = reader.backup(user, None)?.ok_or_else(backup_not_found)?;
    if newest.version == version {
        return Ok(newest);
    }
    Err(Refusal::new(ErrorCode::WrongRoomKeysVersion, "a newer key backup exists")
        .with("current_version", newest.version.to_string())
        .into())
}

/// Returns a value that changes with the keys of a backup. Values of different log epochs are never equal.
fn etag(app: &App, backup: &Backup) -> String {
    match app.engine().epochs().current() {
        1 => backup.etag.to_string(),
        epoch => format!("{epoch}-{}", backup.etag),
    }
}

/// Checks the length of an id that is stored as it is.
fn check_name(name: &str, what: &str) -> std::result::Result<(), Refusal> {
    if name.is_empty() || name.len() > ID_BYTES_MAX {
        return Err(Refusal::invalid_param(format!("{what} id must be 1 to {ID_BYTES_MAX} bytes")));
    }
    Ok(())
}

/// Returns the response to changes of keys: their number, and the `etag`.
async fn backup_response(app: &App, user: String, version: u64) -> Result {
    let backup = app.engine().read_short(move |reader| require_backup(reader, &user, version)).await?;
    JsonResponse::from_value(&json!({ "count": backup.count, "etag": etag(app, &backup) }))
}
