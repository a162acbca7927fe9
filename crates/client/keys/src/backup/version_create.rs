//! `POST /_matrix/client/v3/room_keys/version`: creates a backup.
//! Specification: Client-Server API, "Server-side key backups".

use alphorn_http::{App, Client, JsonBody, JsonResponse, Result};
use alphorn_model::{Aggregate, Fact, RawJson, Refusal, fact::KeysFact, ids::ID_BYTES_MAX};
use axum::extract::State;
use serde::Deserialize;
use serde_json::json;

/// The maximum size of `auth_data` in bytes.
pub(super) const AUTH_DATA_BYTES_MAX: usize = 64 * 1024;

/// The number of bits for the versions of a user's backups within one epoch of the log.
const VERSIONS_BITS: u32 = 20;

#[derive(Deserialize)]
pub(crate) struct Body {
    algorithm: String,
    auth_data: RawJson,
}

pub(crate) async fn create(State(app): State<App>, client: Client, JsonBody(body): JsonBody<Body>) -> Result {
    client.require_not_guest()?;
    if body.algorithm.is_empty() || body.algorithm.len() > ID_BYTES_MAX {
        return Err(Refusal::invalid_param("invalid `algorithm`").into());
    }
    if body.auth_data.get().len() > AUTH_DATA_BYTES_MAX {
        return Err(Refusal::invalid_param(format!("`auth_data` exceeds {AUTH_DATA_BYTES_MAX} bytes")).into());
    }
    let user = client.user.to_string();
    // If records of an earlier epoch were lost, clients may know a backup that the store does not. Its version must not
    // be reused.
    let reserved = match app.engine().epochs().current() {
        1 => 0,
        epoch => u64::from(epoch) << VERSIONS_BITS,
    };
    let version = app
        .engine()
        .decide(Aggregate::User(user.clone()), move |reader| {
            let version = reader.last_backup_version(&user)?.max(reserved) + 1;
            let fact = KeysFact::BackupCreated {
                version,
                algorithm: body.algorithm.clone(),
                auth_data: body.auth_data.clone(),
            };
            Ok((vec![Fact::Keys(fact)], version))
        })
        .await?;
    JsonResponse::from_value(&json!({ "version": version.to_string() }))
}
