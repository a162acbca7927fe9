//! Resolves a room id or alias. Specification: Server-Server API, "Querying for information".

use alphorn_engine::ReadError;
use alphorn_http::App;
use alphorn_http::federation::{FederationError, FederationRequest, encode_component};
use alphorn_model::{OwnedRoomId, OwnedServerName, Refusal, RoomAliasId, RoomId, ServerName};
use alphorn_store::{Reader, RoomRow};
use serde::Deserialize;

/// The maximum number of servers that are named for a room.
const SERVERS_MAX: usize = 50;

/// The maximum size of another server's response about an alias.
const RESPONSE_BYTES_MAX: usize = 512 * 1024;

/// Returns a local room.
pub(crate) fn room(reader: &Reader<'_>, room: &RoomId) -> Result<RoomRow, ReadError> {
    Ok(reader.room(room.as_str())?.ok_or_else(room_not_found)?)
}

/// The refusal of an unknown room id.
pub(crate) fn room_not_found() -> Refusal {
    Refusal::not_found("room not found")
}

/// The refusal of an unknown alias.
pub(crate) fn alias_not_found() -> Refusal {
    Refusal::not_found("room alias not found")
}

/// Returns the id of the room with an id or alias. For an alias, also returns servers through which it can be joined.
pub(crate) async fn resolve(
    app: &App,
    id_or_alias: &str,
) -> Result<(OwnedRoomId, Vec<OwnedServerName>), Refusal> {
    if id_or_alias.starts_with('!') {
        let room = RoomId::parse(id_or_alias)
            .map_err(|error| Refusal::invalid_param(format!("invalid room id: {error}")))?;
        return Ok((room, Vec::new()));
    }
    let alias = RoomAliasId::parse(id_or_alias)
        .map_err(|error| Refusal::invalid_param(format!("invalid room id or alias: {error}")))?;
    let own = app.engine().server_name().clone();
    if alias.server_name() != &*own {
        return remote_alias(app, &alias).await;
    }
    let found = app.engine().read(move |reader| {
        let row = local_alias(reader, alias.as_str())?;
        let room = RoomId::parse(&row.room_id).map_err(|error| Refusal::caused_by(&error))?;
        Ok((room, servers(reader, &row, &own)?))
    });
    found.await
}

/// Returns the room of an alias of this server.
pub(crate) fn local_alias(reader: &Reader<'_>, alias: &str) -> Result<RoomRow, ReadError> {
    let (room, _) = reader.alias(alias)?.ok_or_else(alias_not_found)?;
    Ok(reader.room(&room)?.ok_or_else(alias_not_found)?)
}

/// Returns the servers of a room. This one is the first, unless it has left the room to others.
pub(crate) fn servers(
    reader: &Reader<'_>,
    room: &RoomRow,
    own: &ServerName,
) -> Result<Vec<OwnedServerName>, ReadError> {
    let all = reader.room_servers(room.nid)?;
    let first = (all.is_empty() || reader.is_server_in_room(room.nid, own.as_str())?).then(|| own.to_owned());
    let others = all
        .iter()
        .filter(|server| *server != own.as_str())
        .filter_map(|server| ServerName::parse(server).ok());
    Ok(first.into_iter().chain(others).take(SERVERS_MAX).collect())
}

/// Asks the server of an alias for its room.
async fn remote_alias(
    app: &App,
    alias: &RoomAliasId,
) -> Result<(OwnedRoomId, Vec<OwnedServerName>), Refusal> {
    #[derive(Deserialize)]
    struct Response {
        room_id: OwnedRoomId,
        #[serde(default)]
        servers: Vec<String>,
    }
    let federation = app.federation().ok_or_else(alias_not_found)?;
    app.limits().check_caller("remote query")?;
    let origin = alias.server_name();
    let path =
        format!("/_matrix/federation/v1/query/directory?room_alias={}", encode_component(alias.as_str()));
    let request =
        FederationRequest { response_bytes_max: RESPONSE_BYTES_MAX, ..FederationRequest::get(path) };
    let response: Response = federation.fetch(origin, request).await.map_err(|error| match error {
        FederationError::Refused { status: 404, .. } => alias_not_found(),
        error => error.into_refusal(),
    })?;
    let mut servers: Vec<_> =
        response.servers.iter().filter_map(|server| ServerName::parse(server).ok()).collect();
    // The server of the alias has just shown that it can be reached.
    servers.sort_by_key(|server| server.as_str() != origin.as_str());
    servers.truncate(SERVERS_MAX);
    if servers.is_empty() {
        servers.push(origin.to_owned());
    }
    Ok((response.room_id, servers))
}
