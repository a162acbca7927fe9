//! `GET`, `PUT` and `DELETE /_matrix/client/v3/directory/room/{roomAlias}`, and
//! `GET /_matrix/federation/v1/query/directory`.
//! Specification: Client-Server API, "Room aliases"; Server-Server API, "Querying for information".

use alphorn_domain::NewEvent;
use alphorn_engine::{ReadError, RoomCommand};
use alphorn_http::federation::Origin;
use alphorn_http::{App, Client, JsonBody, JsonResponse, MaybeClient, Path, Query, Result, empty_object};
use alphorn_model::fact::{DirectoryFact, Fact};
use alphorn_model::ids::ID_BYTES_MAX;
use alphorn_model::{
    Aggregate, ErrorCode, OwnedRoomAliasId, OwnedRoomId, RawJson, Refusal, RoomAliasId, RoomId,
};
use alphorn_store::{Reader, RoomRow};
use axum::extract::State;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use crate::{resolve, state_content};

/// Needs no access token, but only users who are signed in can make an application service create a room.
pub(super) async fn find(
    State(app): State<App>,
    client: Result<MaybeClient>,
    Path(alias): Path<String>,
) -> Result {
    let alias = parse(&alias)?;
    if let Ok(MaybeClient(Some(client))) = client {
        app.provision(&client, alias.as_str()).await;
    }
    let (room, servers) = resolve::resolve(&app, alias.as_str()).await?;
    JsonResponse::from_value(&json!({ "room_id": room, "servers": servers }))
}

#[derive(Deserialize)]
pub(super) struct AliasQuery {
    room_alias: String,
}

/// Resolves an alias for another server. It does not learn of rooms that it may not hold.
pub(super) async fn find_for_server(
    State(app): State<App>,
    Origin(origin): Origin,
    Query(query): Query<AliasQuery>,
) -> Result {
    app.limits().check_caller("query of server")?;
    let alias = parse(&query.room_alias)?;
    let federation = app.federation().cloned().ok_or_else(|| Refusal::internal())?;
    let own = app.engine().server_name().clone();
    let response = app.engine().read(move |reader| {
        let room = resolve::local_alias(reader, alias.as_str())?;
        if !federation.has_room_access(reader, room.nid, &origin)? {
            return Err(resolve::alias_not_found().into());
        }
        Ok(json!({ "room_id": room.room_id, "servers": resolve::servers(reader, &room, &own)? }))
    });
    JsonResponse::from_value(&response.await?)
}

#[derive(Deserialize)]
pub(super) struct Body {
    room_id: OwnedRoomId,
}

pub(super) async fn set(
    State(app): State<App>,
    client: Client,
    Path(alias): Path<String>,
    JsonBody(Body { room_id }): JsonBody<Body>,
) -> Result {
    client.require_not_guest()?;
    client.require_not_suspended()?;
    let alias = parse(&alias)?;
    if alias.server_name() != &**app.engine().server_name() {
        return Err(Refusal::invalid_param("the alias must belong to this server").into());
    }
    check_exclusive(&app, &client, &alias)?;
    let (engine, user) = (app.engine(), client.user.clone());
    match &client.appservice {
        Some(service) if app.appservices().may_name_any_room(service, alias.as_str()) => {
            engine.room(&room_id).add_service_alias(alias, user).await?;
        }
        _ => engine.room(&room_id).add_alias(alias, user).await?,
    }
    empty_object()
}

pub(super) async fn remove(State(app): State<App>, client: Client, Path(alias): Path<String>) -> Result {
    client.require_not_guest()?;
    client.require_not_suspended()?;
    let alias = parse(&alias)?;
    check_exclusive(&app, &client, &alias)?;
    // After `check_exclusive`, a reserved alias belongs to the service that makes the request.
    let controls_alias = client.admin || app.appservices().is_reserved(alias.as_str(), None);
    let (user, removed) = (client.user.to_string(), alias.clone());
    let room = app
        .engine()
        .decide(Aggregate::Alias(alias.to_string()), move |reader| {
            let (room, creator) = reader.alias(removed.as_str())?.ok_or_else(resolve::alias_not_found)?;
            let row = reader.room(&room)?;
            if creator != user && !controls_alias && !may_remove(reader, row.as_ref(), &user)? {
                return Err(Refusal::forbidden("you cannot remove this alias").into());
            }
            let fact = DirectoryFact::AliasRemoved { alias: removed.clone() };
            Ok((vec![Fact::Directory(fact)], room))
        })
        .await?;
    remove_from_canonical_alias(&app, &client, &room, &alias).await;
    empty_object()
}

/// Returns true if a user can change the room's canonical alias, and so also remove aliases.
fn may_remove(reader: &Reader<'_>, room: Option<&RoomRow>, user: &str) -> Result<bool, ReadError> {
    let Some(room) = room else { return Ok(false) };
    if !state_content::is_joined(reader, room, user)? {
        return Ok(false);
    }
    let user = alphorn_model::UserId::parse(user).map_err(|error| Refusal::caused_by(&error))?;
    let power = state_content::power(reader, room)?;
    Ok(power.is_some_and(|power| {
        power.of_user(&user).reaches(power.required_level("m.room.canonical_alias", true))
    }))
}

/// Removes an alias from the room's `m.room.canonical_alias` event, if the user can change it. The alias itself is
/// already removed.
async fn remove_from_canonical_alias(app: &App, client: &Client, room: &str, alias: &RoomAliasId) {
    let Ok(room_id) = RoomId::parse(room) else { return };
    let (requested, name) = (room_id.clone(), alias.to_string());
    let changed = app
        .engine()
        .read(move |reader| {
            let row = resolve::room(reader, &requested)?;
            let before =
                state_content::content(reader, &row, "m.room.canonical_alias", "")?.unwrap_or_default();
            Ok(without_alias(&before, &name).filter(|after| *after != before))
        })
        .await;
    let Ok(Some(after)) = changed else { return };
    let Ok(after) = RawJson::of(&after) else { return };
    let event = NewEvent::new(client.user.clone(), "m.room.canonical_alias", Some(String::new()), after);
    if let Err(refusal) = app.engine().room(&room_id).execute(RoomCommand::Event(event)).await {
        tracing::debug!(%refusal, "could not remove the alias from the canonical alias event");
    }
}

fn without_alias(content: &Map<String, Value>, alias: &str) -> Option<Map<String, Value>> {
    let mut content = content.clone();
    if content.get("alias").and_then(Value::as_str) == Some(alias) {
        content.remove("alias");
    }
    if let Some(others) = content.get_mut("alt_aliases").and_then(Value::as_array_mut) {
        others.retain(|other| other.as_str() != Some(alias));
    }
    Some(content)
}

fn parse(text: &str) -> Result<OwnedRoomAliasId, Refusal> {
    if text.len() > ID_BYTES_MAX {
        return Err(Refusal::invalid_param(format!("the alias exceeds {ID_BYTES_MAX} bytes")));
    }
    RoomAliasId::parse(text).map_err(|error| Refusal::invalid_param(format!("invalid room alias: {error}")))
}

/// Refuses aliases that are reserved by another application service.
pub(crate) fn check_exclusive(app: &App, client: &Client, alias: &RoomAliasId) -> Result<(), Refusal> {
    if app.appservices().is_reserved(alias.as_str(), client.appservice.as_deref()) {
        return Err(Refusal::new(ErrorCode::Exclusive, "alias reserved by an application service"));
    }
    Ok(())
}
