//! `GET /_matrix/client/v3/room_keys/version` and `…/version/{version}`: returns the algorithm and public data of a
//! backup.
//! Specification: Client-Server API, "Server-side key backups".

use alphorn_http::{App, Client, JsonResponse, Path, Result};
use alphorn_store::Backup;
use axum::extract::State;
use serde_json::json;

pub(crate) async fn latest(State(app): State<App>, client: Client) -> Result {
    respond(&app, client, None).await
}

pub(crate) async fn one(State(app): State<App>, client: Client, Path(version): Path<String>) -> Result {
    respond(&app, client, Some(super::parse_version(&version)?)).await
}

async fn respond(app: &App, client: Client, version: Option<u64>) -> Result {
    let user = client.user.to_string();
    let backup: Option<Backup> =
        app.engine().read_short(move |reader| Ok(reader.backup(&user, version)?)).await?;
    let backup = backup.ok_or_else(super::backup_not_found)?;
    JsonResponse::from_value(&json!({
        "algorithm": backup.algorithm,
        "auth_data": backup.auth_data,
        "count": backup.count,
        "etag": super::etag(app, &backup),
        "version": backup.version.to_string(),
    }))
}
