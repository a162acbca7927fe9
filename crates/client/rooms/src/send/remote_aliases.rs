//! Checks that the aliases of other servers which a room lists as its own point to it. The engine checks local ones.
//! Specification: Client-Server API, `m.room.canonical_alias`.

use std::collections::BTreeSet;

use alphorn_http::{App, Client};
use alphorn_model::{ErrorCode, OwnedRoomAliasId, OwnedRoomId, RawJson, Refusal, RoomAliasId};
use futures_util::future::try_join_all;
use serde_json::{Map, Value};

use crate::{resolve, state_content};

/// The type of the event that lists a room's aliases.
pub(super) const CANONICAL_ALIAS: &str = "m.room.canonical_alias";

/// Most aliases of other servers that one event can add.
const ADDED_MAX: usize = 20;

/// Refuses content with a new alias of another server that does not point to the room.
pub(super) async fn check(
    app: &App,
    client: &Client,
    room: &OwnedRoomId,
    content: &RawJson,
) -> Result<(), Refusal> {
    let mut remote = aliases(&serde_json::from_str(content.get()).unwrap_or_default());
    remote.retain(|alias| alias.server_name() != client.user.server_name());
    if remote.is_empty() {
        return Ok(());
    }
    let (id, user) = (room.clone(), client.user.to_string());
    let current = app.engine().read(move |reader| match reader.room(id.as_str())? {
        Some(row) if state_content::is_joined(reader, &row, &user)? => {
            state_content::content(reader, &row, CANONICAL_ALIAS, "")
        }
        _ => Err(Refusal::forbidden("you are not a member of this room").into()),
    });
    let current = aliases(&current.await?.unwrap_or_default());
    let added: Vec<_> = remote.difference(&current).collect();
    if added.len() > ADDED_MAX {
        return Err(Refusal::invalid_param(format!(
            "at most {ADDED_MAX} aliases of other servers can be added at once"
        )));
    }
    try_join_all(added.into_iter().map(|alias| check_alias(app, room, alias))).await.map(drop)
}

async fn check_alias(app: &App, room: &OwnedRoomId, alias: &RoomAliasId) -> Result<(), Refusal> {
    match resolve::resolve(app, alias.as_str()).await {
        Ok((found, _)) if found == *room => Ok(()),
        Err(refusal) if refusal.code == ErrorCode::LimitExceeded => Err(refusal),
        Err(refusal) if refusal.code != ErrorCode::NotFound => Err(Refusal::new(
            ErrorCode::BadAlias,
            format!("the alias {alias} cannot be checked: {}", refusal.message),
        )),
        _ => Err(Refusal::new(ErrorCode::BadAlias, format!("the alias {alias} does not point to this room"))),
    }
}

/// Returns the valid aliases of a content.
fn aliases(content: &Map<String, Value>) -> BTreeSet<OwnedRoomAliasId> {
    let others = content.get("alt_aliases").and_then(Value::as_array).into_iter().flatten();
    content
        .get("alias")
        .into_iter()
        .chain(others)
        .filter_map(|alias| RoomAliasId::parse(alias.as_str()?).ok())
        .collect()
}
