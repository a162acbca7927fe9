//! `PUT /_matrix/client/v3/room_keys/keys`, `…/keys/{roomId}`, `…/keys/{roomId}/{sessionId}`: adds keys to the newest
//! backup. A key replaces an existing one only if it is better. Specification: Client-Server API, "Server-side key
//! backups".

use std::collections::BTreeMap;

use alphorn_engine::ReadError;
use alphorn_http::{App, Client, JsonBody, Path, Query, Result};
use alphorn_model::{Aggregate, Fact, RawJson, Refusal, fact::KeysFact};
use alphorn_store::{Reader, index::backups::IN_LOG_MAX};
use axum::extract::State;
use serde::Deserialize;

use super::{BackupQuery, check_name, session};

/// The maximum number of keys in a backup.
const SESSIONS_MAX: u64 = 1_000_000;

/// An upload is written as small records, whose keys need no second copy, unless that takes more than this many writes.
const RECORDS_MAX: usize = 16;

#[derive(Deserialize)]
pub(crate) struct Rooms {
    rooms: BTreeMap<String, Sessions>,
}

#[derive(Deserialize)]
pub(crate) struct Sessions {
    sessions: BTreeMap<String, RawJson>,
}

pub(crate) async fn all(
    State(app): State<App>,
    client: Client,
    Query(query): Query<BackupQuery>,
    JsonBody(body): JsonBody<Rooms>,
) -> Result {
    store(&app, client, &query, body.rooms).await
}

pub(crate) async fn room(
    State(app): State<App>,
    client: Client,
    Path(room): Path<String>,
    Query(query): Query<BackupQuery>,
    JsonBody(body): JsonBody<Sessions>,
) -> Result {
    store(&app, client, &query, BTreeMap::from([(room, body)])).await
}

pub(crate) async fn session(
    State(app): State<App>,
    client: Client,
    Path((room, session)): Path<(String, String)>,
    Query(query): Query<BackupQuery>,
    JsonBody(body): JsonBody<RawJson>,
) -> Result {
    let sessions = Sessions { sessions: BTreeMap::from([(session, body)]) };
    store(&app, client, &query, BTreeMap::from([(room, sessions)])).await
}

async fn store(app: &App, client: Client, query: &BackupQuery, rooms: BTreeMap<String, Sessions>) -> Result {
    let version = super::parse_version(&query.version)?;
    let mut sessions = Vec::new();
    for (room, in_room) in rooms {
        check_name(&room, "room")?;
        for (session, data) in in_room.sessions {
            check_name(&session, "session")?;
            session::check(&data)?;
            sessions.push((room.clone(), session, data));
        }
    }
    let user = client.user.to_string();
    let size = if sessions.len() <= IN_LOG_MAX * RECORDS_MAX { IN_LOG_MAX } else { sessions.len() };
    // An empty upload also checks the version.
    loop {
        let (name, part): (_, Vec<_>) = (user.clone(), sessions.drain(..size.min(sessions.len())).collect());
        app.engine()
            .decide_short(Aggregate::User(user.clone()), move |reader| {
                Ok((decide(reader, &name, version, &part)?, ()))
            })
            .await?;
        if sessions.is_empty() {
            break;
        }
    }
    super::backup_response(app, user, version).await
}

fn decide(
    reader: &Reader<'_>,
    user: &str,
    version: u64,
    sessions: &[(String, String, RawJson)],
) -> std::result::Result<Vec<Fact>, ReadError> {
    let backup = super::require_newest_backup(reader, user, version)?;
    let mut better = Vec::new();
    for (room, session, data) in sessions {
        let old = reader.backup_session(user, version, room, session)?;
        if old.is_none_or(|old| session::is_better(data, &old)) {
            better.push((room.clone(), session.clone(), data.clone()));
        }
    }
    if better.is_empty() {
        return Ok(Vec::new());
    }
    if backup.count.saturating_add(better.len() as u64) > SESSIONS_MAX {
        return Err(Refusal::invalid_param(format!("the backup would exceed {SESSIONS_MAX} keys")).into());
    }
    Ok(vec![Fact::Keys(KeysFact::BackupKeysStored { version, sessions: better })])
}
