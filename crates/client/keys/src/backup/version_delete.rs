//! `DELETE /_matrix/client/v3/room_keys/version/{version}`: deletes a backup. Its keys can be read for a while.
//! Specification: Client-Server API, "Server-side key backups".

use alphorn_engine::key_backups;
use alphorn_http::{App, Client, Path, Result, empty_object};
use alphorn_model::Aggregate;
use axum::extract::State;

pub(crate) async fn delete(State(app): State<App>, client: Client, Path(version): Path<String>) -> Result {
    let version = super::parse_version(&version)?;
    let user = client.user.to_string();
    app.engine()
        .decide(Aggregate::User(user.clone()), move |reader| {
            if reader.backup(&user, Some(version))?.is_some() {
                return Ok((vec![key_backups::deletion(reader, &user, version)?], ()));
            }
            // Repeating the deletion succeeds. Versions are never reused.
            if version == 0 || version > reader.last_backup_version(&user)? {
                return Err(super::backup_not_found().into());
            }
            Ok((Vec::new(), ()))
        })
        .await?;
    empty_object()
}
