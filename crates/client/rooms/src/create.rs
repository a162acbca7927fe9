//! `POST /_matrix/client/v3/createRoom`. Specification: Client-Server API, "Creation".

use std::collections::HashSet;

use alphorn_domain::{MemberDetails, NewRoom, Preset};
use alphorn_engine::{budget::Subject, direct_room_class, member_details};
use alphorn_http::{App, Client, JoinResponse, JsonBody, JsonResponse, Result, ThirdPartyInvite};
use alphorn_model::{
    ErrorCode, OwnedRoomAliasId, OwnedUserId, RawJson, Refusal, RoomAliasId, RoomVersionId, UserId,
};
use axum::{Extension, Router, extract::State, routing::post};
use serde::Deserialize;
use serde_json::{Map, Value, json};

use crate::directory::check_publisher;
use crate::{direct, invite_permission};

/// The maximum number of invites in one request.
const INVITES_MAX: usize = 100;
const THIRD_PARTY_INVITES_MAX: usize = 10;

/// The maximum number of initial state events in one request. Each is signed while other requests wait.
const INITIAL_STATE_MAX: usize = 200;

pub(crate) fn routes() -> Router<App> {
    Router::new().route("/createRoom", post(create_room))
}

#[derive(Deserialize)]
struct Body {
    #[serde(default)]
    visibility: Option<String>,
    #[serde(default)]
    room_alias_name: Option<String>,
    #[serde(default)]
    name: Option<String>,
    #[serde(default)]
    topic: Option<String>,
    #[serde(default)]
    invite: Option<Vec<String>>,
    #[serde(default)]
    invite_3pid: Option<Vec<ThirdPartyInvite>>,
    #[serde(default)]
    room_version: Option<String>,
    #[serde(default)]
    creation_content: Option<Map<String, Value>>,
    #[serde(default)]
    initial_state: Option<Vec<InitialState>>,
    #[serde(default)]
    preset: Option<String>,
    #[serde(default)]
    is_direct: Option<bool>,
    #[serde(default)]
    power_level_content_override: Option<Map<String, Value>>,
    #[serde(default, rename = "io.alphorn.class")]
    class: Option<String>,
}

#[derive(Deserialize)]
struct InitialState {
    #[serde(rename = "type")]
    event_type: String,
    #[serde(default)]
    state_key: String,
    content: RawJson,
}

async fn create_room(
    State(app): State<App>,
    client: Client,
    JsonBody(mut body): JsonBody<Body>,
) -> Result<JoinResponse> {
    client.require_not_guest()?;
    client.require_not_suspended()?;
    app.limits().check("message", Subject::User(client.user.to_string()))?;
    app.record_activity(&client).await;
    let by_address = body.invite_3pid.take().unwrap_or_default();
    check_third_party_invites(&app, &by_address)?;
    let invite = parse_invites(&take_invites(&mut body), &client.user)?;
    let (creator_profile, invite) = profiles(&app, &client.user, invite).await?;
    if body.initial_state.as_ref().is_some_and(|state| state.len() > INITIAL_STATE_MAX) {
        let message = format!("`initial_state` has more than {INITIAL_STATE_MAX} events");
        return Err(Refusal::invalid_param(message).into());
    }
    let public = match body.visibility.as_deref() {
        None | Some("private") => false,
        Some("public") => {
            check_publisher(&app, &client)?;
            true
        }
        Some(other) => return Err(Refusal::invalid_param(format!("invalid visibility '{other}'")).into()),
    };
    let mut room = NewRoom::new(client.user.clone(), version(&app, body.room_version.as_deref())?);
    room.creator_profile = creator_profile;
    room.preset = body.preset.as_deref().map(preset).transpose()?;
    room.public = public;
    room.creation_content = body.creation_content.unwrap_or_default();
    room.initial_state = body
        .initial_state
        .unwrap_or_default()
        .into_iter()
        .map(|state| (state.event_type, state.state_key, state.content))
        .collect();
    room.power_level_content_override = body.power_level_content_override.unwrap_or_default();
    room.name = body.name.filter(|name| !name.is_empty());
    room.topic = body.topic.filter(|topic| !topic.is_empty());
    room.alias = body.room_alias_name.as_deref().map(|name| alias(&app, &client, name)).transpose()?;
    room.invite = invite;
    room.is_direct = body.is_direct.unwrap_or(false);
    room.class = class_of(&app, &room, body.class).await?;
    let direct_to = match room.invite.as_slice() {
        [invited] if direct::is_direct_chat(&room) => Some(invited.clone()),
        _ => None,
    };
    let pending = app.pending_joins().start(&client.user);
    let room_id = app.engine().create_room(room).await.map_err(with_creation_status)?;
    if let Some(invited) = direct_to {
        // If this fails, the invitation remains.
        drop(direct::join_invited(&app, &client.user, &room_id, invited).await);
    }
    for invite in &by_address {
        // The client must learn of the room in any case. It sees there who was invited.
        if let Err(error) =
            invite_permission::third_parties(&app)?.invite(&app, &client.user, &room_id, invite).await
        {
            tracing::info!(refusal = %error.0, "could not invite by address to a new room");
            if error.0.code == ErrorCode::ConnectionFailed {
                break;
            }
        }
    }
    Ok((Extension(pending), JsonResponse::from_value(&json!({ "room_id": room_id }))?))
}

/// Returns the id of the class for a new room. A direct room gets at least the default of its members' departments.
async fn class_of(app: &App, room: &NewRoom, chosen: Option<String>) -> Result<Option<String>, Refusal> {
    if !room.is_direct {
        return Ok(chosen);
    }
    let members = room.invite.iter().map(|(user, _)| user).chain([&room.creator]);
    let members: Vec<String> = members.map(ToString::to_string).collect();
    app.engine().read(move |reader| direct_room_class(reader, chosen.as_deref(), &members)).await
}

fn check_third_party_invites(app: &App, invites: &[ThirdPartyInvite]) -> Result<()> {
    if invites.len() > THIRD_PARTY_INVITES_MAX {
        let message = format!("`invite_3pid` has more than {THIRD_PARTY_INVITES_MAX} addresses");
        return Err(Refusal::invalid_param(message).into());
    }
    invites.iter().try_for_each(|invite| invite_permission::third_parties(app)?.check_invite(invite))
}

/// An alias that is taken results in status 400 here, and 409 when setting an alias.
fn with_creation_status(refusal: Refusal) -> Refusal {
    if refusal.code == ErrorCode::RoomInUse { refusal.with_status(400) } else { refusal }
}

fn preset(name: &str) -> Result<Preset, Refusal> {
    match name {
        "private_chat" => Ok(Preset::PrivateChat),
        "trusted_private_chat" => Ok(Preset::TrustedPrivateChat),
        "public_chat" => Ok(Preset::PublicChat),
        other => Err(Refusal::invalid_param(format!("invalid preset '{other}'"))),
    }
}

/// Returns the requested room version, or the default one.
pub(crate) fn version(app: &App, requested: Option<&str>) -> Result<RoomVersionId, Refusal> {
    let name = requested.unwrap_or(&app.config().default_room_version);
    RoomVersionId::try_from(name).map_err(|_| {
        Refusal::new(ErrorCode::UnsupportedRoomVersion, format!("unsupported room version {name:?}"))
    })
}

/// Returns the alias with a local part.
fn alias(app: &App, client: &Client, name: &str) -> Result<OwnedRoomAliasId, Refusal> {
    let is_valid = !name.is_empty() && !name.contains([':', '\0']) && !name.contains(char::is_whitespace);
    let alias = is_valid
        .then(|| RoomAliasId::parse(format!("#{name}:{}", app.engine().server_name())).ok())
        .flatten();
    let alias =
        alias.ok_or_else(|| Refusal::invalid_param("`room_alias_name` is not the local part of an alias"))?;
    crate::directory::check_exclusive(app, client, &alias)?;
    Ok(alias)
}

/// Takes the invited users from a request. Those in the initial state are invited like the others, so that the same limits
/// and permissions apply.
fn take_invites(body: &mut Body) -> Vec<String> {
    let is_invite = |state: &mut InitialState| {
        state.event_type == "m.room.member"
            && serde_json::from_str::<Value>(state.content.get())
                .is_ok_and(|content| content["membership"] == "invite")
    };
    let mut names = body.invite.take().unwrap_or_default();
    if let Some(state) = &mut body.initial_state {
        names.extend(state.extract_if(.., is_invite).map(|invite| invite.state_key));
    }
    names
}

/// Parses the invited users. Duplicates and the creator are removed.
fn parse_invites(names: &[String], creator: &UserId) -> Result<Vec<OwnedUserId>, Refusal> {
    if names.len() > INVITES_MAX {
        let message = format!("`invite` has more than {INVITES_MAX} users");
        return Err(Refusal::invalid_param(message));
    }
    let mut seen = HashSet::new();
    let mut users = Vec::new();
    for name in names {
        let user =
            UserId::parse(name).map_err(|_| Refusal::invalid_param(format!("invalid user id '{name}'")))?;
        if user != creator && seen.insert(user.clone()) {
            users.push(user);
        }
    }
    Ok(users)
}

type Invites = Vec<(OwnedUserId, MemberDetails)>;

async fn profiles(
    app: &App,
    creator: &UserId,
    invite: Vec<OwnedUserId>,
) -> Result<(MemberDetails, Invites), Refusal> {
    let creator = creator.to_owned();
    app.engine()
        .read(move |reader| {
            let own = member_details(reader, creator.as_str())?;
            let mut invites = Vec::new();
            for user in invite {
                let details = member_details(reader, user.as_str())?;
                invites.push((user, details));
            }
            Ok((own, invites))
        })
        .await
}
