//! `POST /_matrix/client/v3/rooms/{roomId}/upgrade`. Specification: Client-Server API, "Room Upgrades".

mod power_levels;
mod state;
pub(crate) mod user_settings;

use alphorn_domain::{NewEvent, NewRoom, Preset, choose_room_id, decide_creation};
use alphorn_engine::{ReadError, RoomCommand, budget::Subject, member_details};
use alphorn_http::{App, Client, JsonBody, JsonResponse, Path, Result};
use alphorn_model::fact::{DirectoryFact, Fact};
use alphorn_model::{
    Aggregate, OwnedEventId, OwnedRoomId, OwnedUserId, RawJson, Refusal, RoomAliasId, RoomVersionId,
};
use alphorn_store::Reader;
use axum::{Router, extract::State, routing::post};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{resolve, state_content};

pub(crate) fn routes() -> Router<App> {
    Router::new().route("/rooms/{room_id}/upgrade", post(upgrade))
}

#[derive(Deserialize)]
struct Body {
    new_version: String,
    #[serde(default)]
    additional_creators: Option<Value>,
}

/// What the new room takes over from the old one.
struct Plan {
    room: NewRoom,
    published: bool,
    aliases: Vec<String>,
    /// The new power levels of the old room, which make it read-only.
    read_only_levels: Option<RawJson>,
    has_canonical_alias: bool,
}

async fn upgrade(
    State(app): State<App>,
    client: Client,
    Path(old): Path<OwnedRoomId>,
    JsonBody(body): JsonBody<Body>,
) -> Result {
    client.require_not_guest()?;
    client.require_not_suspended()?;
    app.limits().check("message", Subject::User(client.user.to_string()))?;
    let version = crate::create::version(&app, Some(&body.new_version))?;
    let has_hashed_id =
        version.rules().is_some_and(|rules| rules.authorization.room_create_event_id_as_room_id);
    let (user, requested) = (client.user.clone(), old.clone());
    let mut plan = app
        .engine()
        .read(move |reader| plan(reader, &requested, user, version, body.additional_creators))
        .await?;
    let engine = app.engine();
    let new = if has_hashed_id {
        // The id of the new room depends on its creation event, which therefore cannot contain the id of the tombstone.
        plan.room.predecessor = Some((old.clone(), None));
        let new = engine.create_room(plan.room.clone()).await?;
        send_tombstone(&app, &client, &old, &new).await?;
        new
    } else {
        let new = choose_room_id(&engine.context())?;
        plan.room.room_id = Some(new.clone());
        plan.room.predecessor = Some((old.clone(), None));
        // Check first whether the new room can be created, before the tombstone closes the old one.
        decide_creation(plan.room.clone(), &engine.context())?;
        let tombstone = send_tombstone(&app, &client, &old, &new).await?;
        plan.room.predecessor = Some((old.clone(), Some(tombstone)));
        engine.create_room(plan.room.clone()).await?
    };
    finish_upgrade(&app, &client, &old, &new, plan).await;
    JsonResponse::from_value(&json!({ "replacement_room": new }))
}

fn plan(
    reader: &Reader<'_>,
    old: &OwnedRoomId,
    user: OwnedUserId,
    version: RoomVersionId,
    additional_creators: Option<Value>,
) -> Result<Plan, ReadError> {
    let row = resolve::room(reader, old)?;
    if !state_content::is_joined(reader, &row, user.as_str())? {
        return Err(Refusal::forbidden("you are not a member of this room").into());
    }
    let power = state_content::power(reader, &row)?.ok_or_else(|| Refusal::internal())?;
    let required_level = power.required_level("m.room.tombstone", true);
    if !power.of_user(&user).reaches(required_level) {
        let message = format!("upgrading this room requires power level {required_level}");
        return Err(Refusal::forbidden(message).into());
    }
    let mut room = NewRoom::new(user.clone(), version);
    room.creator_profile = member_details(reader, user.as_str())?;
    room.preset = Some(Preset::PrivateChat);
    room.public = row.public;
    let create = state_content::content(reader, &row, "m.room.create", "")?.unwrap_or_default();
    for key in ["type", "m.federate"] {
        if let Some(value) = create.get(key) {
            room.creation_content.insert(key.to_owned(), value.clone());
        }
    }
    let has_creators = room.version.rules().is_some_and(|rules| rules.authorization.additional_room_creators);
    if let Some(creators) = additional_creators.filter(|_| has_creators) {
        room.creation_content.insert("additional_creators".to_owned(), creators);
    }
    room.initial_state = state::transferable(reader, &row)?;
    let levels = state_content::content(reader, &row, "m.room.power_levels", "")?.unwrap_or_default();
    let read_only_levels =
        power_levels::read_only(&levels).map(|levels| state_content::raw(&levels)).transpose()?;
    power_levels::transfer(&mut room, &power, levels)?;
    Ok(Plan {
        room,
        published: row.public,
        aliases: reader.aliases_of(&row.room_id)?,
        read_only_levels,
        has_canonical_alias: reader.state_position(row.nid, "m.room.canonical_alias", "")?.is_some(),
    })
}

async fn send_tombstone(
    app: &App,
    client: &Client,
    old: &OwnedRoomId,
    new: &OwnedRoomId,
) -> Result<OwnedEventId, Refusal> {
    let content =
        state_content::raw(&json!({ "body": "This room has been replaced", "replacement_room": new }))?;
    let event = NewEvent::new(client.user.clone(), "m.room.tombstone", Some(String::new()), content);
    Ok(app.engine().room(old).execute(RoomCommand::Event(event)).await?.event_id)
}

/// Moves groups, aliases, the directory entry and the user's settings, and makes the old room read-only as far as the user's
/// power level allows.
async fn finish_upgrade(app: &App, client: &Client, old: &OwnedRoomId, new: &OwnedRoomId, plan: Plan) {
    let engine = app.engine();
    let log_failure = |step: &str, outcome: Result<(), Refusal>| {
        if let Err(refusal) = outcome {
            tracing::warn!(%refusal, step, "a step of the room upgrade failed");
        }
    };
    log_failure("groups", engine.replace_group_room(old.clone(), new.clone()).await);
    for alias in plan.aliases {
        log_failure("alias", move_alias(app, &alias, old, new).await);
    }
    if plan.published {
        let command = RoomCommand::Publish { by: None, public: false };
        log_failure("directory", engine.room(old).execute(command).await.map(drop));
    }
    let empty = state_content::raw(&json!({})).ok().filter(|_| plan.has_canonical_alias);
    for (event_type, content) in
        [("m.room.canonical_alias", empty), ("m.room.power_levels", plan.read_only_levels)]
    {
        let Some(content) = content else { continue };
        let event = NewEvent::new(client.user.clone(), event_type, Some(String::new()), content);
        if let Err(refusal) = engine.room(old).execute(RoomCommand::Event(event)).await {
            tracing::debug!(%refusal, event_type, "could not change the old room after an upgrade");
        }
    }
    log_failure("settings", user_settings::inherit(app, &client.user, old, new).await);
}

/// Moves this server's aliases and directory entry after an upgrade on another server. The caller has checked that the
/// tombstone of the old room names the new one.
pub(crate) async fn move_directory_entries(
    app: &App,
    old: &OwnedRoomId,
    new: &OwnedRoomId,
) -> Result<(), Refusal> {
    let (engine, replaced) = (app.engine(), old.clone());
    let read = engine.read(move |reader| {
        let row = resolve::room(reader, &replaced)?;
        Ok((reader.aliases_of(&row.room_id)?, row.public))
    });
    let (aliases, is_published) = read.await?;
    for alias in aliases {
        move_alias(app, &alias, old, new).await?;
    }
    if is_published {
        engine.room(new).execute(RoomCommand::Publish { by: None, public: true }).await?;
        engine.room(old).execute(RoomCommand::Publish { by: None, public: false }).await?;
    }
    Ok(())
}

async fn move_alias(app: &App, alias: &str, old: &OwnedRoomId, new: &OwnedRoomId) -> Result<(), Refusal> {
    let alias = RoomAliasId::parse(alias).map_err(|error| Refusal::caused_by(&error))?;
    let (old, new) = (old.clone(), new.clone());
    app.engine()
        .decide(Aggregate::Alias(alias.to_string()), move |reader| {
            let entry = reader.alias(alias.as_str())?.filter(|(room, _)| room == old.as_str());
            let Some((_, creator)) = entry else { return Ok((Vec::new(), ())) };
            let creator = OwnedUserId::try_from(creator).map_err(|error| Refusal::caused_by(&error))?;
            let fact = DirectoryFact::AliasSet { alias: alias.clone(), room: new.clone(), creator };
            Ok((vec![Fact::Directory(fact)], ()))
        })
        .await
}
