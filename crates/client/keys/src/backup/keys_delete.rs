//! `DELETE /_matrix/client/v3/room_keys/keys`, `…/keys/{roomId}`, `…/keys/{roomId}/{sessionId}`: deletes keys from a
//! backup. Specification: Client-Server API, "Server-side key backups".

use alphorn_engine::check_may_destroy_keys;
use alphorn_http::{App, Client, Path, Query, Result};
use alphorn_model::{Aggregate, Fact, fact::KeysFact};
use axum::extract::State;

use super::BackupQuery;

pub(crate) async fn all(State(app): State<App>, client: Client, Query(query): Query<BackupQuery>) -> Result {
    delete(&app, client, &query, None, None).await
}

pub(crate) async fn room(
    State(app): State<App>,
    client: Client,
    Path(room): Path<String>,
    Query(query): Query<BackupQuery>,
) -> Result {
    delete(&app, client, &query, Some(room), None).await
}

pub(crate) async fn session(
    State(app): State<App>,
    client: Client,
    Path((room, session)): Path<(String, String)>,
    Query(query): Query<BackupQuery>,
) -> Result {
    delete(&app, client, &query, Some(room), Some(session)).await
}

async fn delete(
    app: &App,
    client: Client,
    query: &BackupQuery,
    room: Option<String>,
    session: Option<String>,
) -> Result {
    let version = super::parse_version(&query.version)?;
    let user = client.user.to_string();
    let name = user.clone();
    app.engine()
        .decide(Aggregate::User(user.clone()), move |reader| {
            check_may_destroy_keys(reader, &client)?;
            super::require_backup(reader, &name, version)?;
            let after = (room.as_deref().unwrap_or_default(), "");
            let is_empty = match (&room, &session) {
                (Some(room), Some(session)) => {
                    reader.backup_session(&name, version, room, session)?.is_none()
                }
                _ => reader.backup_sessions_after(&name, version, room.as_deref(), after, 1)?.is_empty(),
            };
            if is_empty {
                return Ok((Vec::new(), ()));
            }
            let fact = KeysFact::BackupKeysDeleted { version, room: room.clone(), session: session.clone() };
            Ok((vec![Fact::Keys(fact)], ()))
        })
        .await?;
    super::backup_response(app, user, version).await
}
