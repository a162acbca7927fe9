//! Issues tokens for calls. Only members of a room can join its calls. Old versions of Element Call authenticate with
//! an OpenID token, as they would with a separate service. So do members on other servers: they publish at home,
//! and only listen here. Specification: MSC4195, "Acquiring a token for the SFU".

use alphorn_engine::{ReadError, check_class_allows_calls, token_hash};
use alphorn_http::federation::{FederationError, FederationRequest, encode_component};
use alphorn_http::{App, Client, JsonBody, JsonResponse, Result};
use alphorn_model::{ErrorCode, OwnedUserId, Refusal, RoomId, ServerName, UserId};
use alphorn_store::{Membership, OpenIdToken, Reader, server_of};
use axum::Extension;
use axum::extract::State;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use ring::digest::{SHA256, digest};
use serde::Deserialize;
use serde_json::json;

use crate::calls::Calls;
use crate::token::{Grant, Owner};
use crate::transports::socket_url;

/// The slot of the call that every room has.
pub(crate) const ROOM_CALL: &str = "m.call#ROOM";

/// The maximum length of an id from a client, in bytes.
const ID_BYTES_MAX: usize = 512;

/// The maximum size of another server's response about an OpenID token.
const USER_INFO_BYTES_MAX: usize = 16 * 1024;

/// The response of `request_token`.
#[derive(Deserialize)]
pub(super) struct OpenIdResponse {
    access_token: String,
    matrix_server_name: String,
}

#[derive(Deserialize)]
pub(super) struct OldRequest {
    room: String,
    openid_token: OpenIdResponse,
    device_id: String,
}

/// `POST /sfu/get`, the oldest endpoint.
pub(super) async fn token_by_openid(
    State(app): State<App>,
    Extension(calls): Extension<Calls>,
    JsonBody(request): JsonBody<OldRequest>,
) -> Result {
    let owner = owner(&app, &request.openid_token, &request.room).await?;
    let identity = format!("{}:{}", owner.user, request.device_id);
    issue(&app, &calls, owner, request.room, ROOM_CALL, identity).await
}

#[derive(Deserialize)]
struct Member {
    id: String,
    claimed_user_id: Option<String>,
    #[serde(default)]
    claimed_device_id: String,
}

#[derive(Deserialize)]
pub(super) struct MemberRequest {
    room_id: String,
    slot_id: String,
    openid_token: OpenIdResponse,
    member: Member,
}

/// `POST /get_token`, the second endpoint.
pub(super) async fn member_token_by_openid(
    State(app): State<App>,
    Extension(calls): Extension<Calls>,
    JsonBody(request): JsonBody<MemberRequest>,
) -> Result {
    let owner = owner(&app, &request.openid_token, &request.room_id).await?;
    if request.member.claimed_user_id.as_ref().is_some_and(|claimed| *claimed != owner.user) {
        return Err(unauthorised().into());
    }
    let identity = hash(&[&owner.user, &request.member.claimed_device_id, &request.member.id]);
    issue(&app, &calls, owner, request.room_id, &request.slot_id, identity).await
}

#[derive(Deserialize)]
pub(super) struct Request {
    server_name: Option<String>,
    room_id: String,
    slot_id: String,
    member: Option<Member>,
    member_id: Option<String>,
}

/// `POST /_matrix/client/v1/rtc/livekit/get_token`, the latest endpoint.
pub(super) async fn token(
    State(app): State<App>,
    client: Client,
    Extension(calls): Extension<Calls>,
    JsonBody(request): JsonBody<Request>,
) -> Result {
    if request.server_name.is_some_and(|name| name != app.engine().server_name().as_str()) {
        return Err(Refusal::not_found(
            "request the token from the call service of that server, with an OpenID token",
        )
        .into());
    }
    let user = client.user.to_string();
    let identity = match (request.member, request.member_id) {
        (Some(member), _) => hash(&[&user, &member.claimed_device_id, &member.id]),
        (None, Some(member)) => hash(&[&user, &member]),
        (None, None) => return Err(Refusal::missing_param("`member` is missing").into()),
    };
    let owner = Owner { user, device: Some(client.device.clone()) };
    issue(&app, &calls, owner, request.room_id, &request.slot_id, identity).await
}

/// Issues a token to a member of the room. Without a public address, the response has no URL: the web client uses the
/// address of its page.
async fn issue(app: &App, calls: &Calls, owner: Owner, room: String, slot: &str, identity: String) -> Result {
    if [&room, slot, &identity].iter().any(|id| id.len() > ID_BYTES_MAX) {
        return Err(Refusal::invalid_param(format!("an id is longer than {ID_BYTES_MAX} bytes")).into());
    }
    if let Some(refusal) = find_refusal(app, &owner, &room).await? {
        return Err(refusal.into());
    }
    let conference = hash(&[&room, slot]);
    let grant = Grant::new(conference, server_of(&owner.user) == app.engine().server_name().as_str());
    let jwt = calls.tokens.issue(app.engine().now_ms(), owner, room, grant, identity);
    JsonResponse::from_value(&json!({ "url": socket_url(app), "jwt": jwt }))
}

/// Whether somebody may take part in the call of a room.
pub(crate) async fn may_take_part(
    app: &App,
    owner: &Owner,
    room: &str,
) -> std::result::Result<bool, Refusal> {
    Ok(find_refusal(app, owner, room).await?.is_none())
}

/// Returns why somebody may not take part. Only members learn that the room's class forbids calls.
async fn find_refusal(app: &App, owner: &Owner, room: &str) -> std::result::Result<Option<Refusal>, Refusal> {
    let (reading_app, owner, room) = (app.clone(), owner.clone(), room.to_owned());
    let read = app.engine().read(move |reader| match reader.room(&room)? {
        Some(room) if is_active_member(reader, &reading_app, &owner, room.nid)? => {
            Ok(reader.room_class(room.nid)?.and_then(|stored| check_class_allows_calls(&stored.class).err()))
        }
        _ => Ok(Some(unauthorised())),
    });
    read.await
}

/// Whether somebody is in a room, may use their account, and has not signed out the device. The user of another server
/// must be in the room, and that server must have access to it.
fn is_active_member(
    reader: &Reader<'_>,
    app: &App,
    Owner { user, device }: &Owner,
    room: i64,
) -> std::result::Result<bool, ReadError> {
    if reader.member(room, user)?.is_none_or(|member| member.membership != Membership::Join) {
        return Ok(false);
    }

    let user_id = UserId::parse(user).map_err(|error| Refusal::caused_by(&error))?;
    if user_id.server_name() != &**app.engine().server_name() {
        return shares_room(reader, app, room, user_id.server_name());
    }

    is_active_device(reader, user, device.as_deref())
}

/// Whether a local account may be used, and has not signed out the device.
pub(crate) fn is_active_device(
    reader: &Reader<'_>,
    user: &str,
    device: Option<&str>,
) -> std::result::Result<bool, ReadError> {
    let is_active = reader.account(user)?.is_some_and(|account| !account.locked && !account.deactivated);
    // Users of application services may have no device. Its id is then empty.
    let is_signed_in = match device.filter(|device| !device.is_empty()) {
        Some(device) => reader.device(user, device)?.is_some(),
        None => true,
    };
    Ok(is_active && is_signed_in)
}

/// Returns true if this server and another one are in a room, and data of the room may pass between them.
fn shares_room(
    reader: &Reader<'_>,
    app: &App,
    room: i64,
    server: &ServerName,
) -> std::result::Result<bool, ReadError> {
    let Some(federation) = app.federation() else { return Ok(false) };
    Ok(reader.is_server_in_room(room, app.engine().server_name().as_str())?
        && reader.is_server_in_room(room, server.as_str())?
        && federation.has_room_access(reader, room, server)?)
}

/// Asks another server to whom its OpenID token belongs. Anybody can cause this, so only servers in the room are asked.
async fn remote_owner(app: &App, token: &OpenIdResponse, room: &str) -> std::result::Result<Owner, Refusal> {
    #[derive(Deserialize)]
    struct UserInfo {
        sub: OwnedUserId,
    }
    let (Some(federation), Ok(server), Ok(room)) =
        (app.federation(), ServerName::parse(&token.matrix_server_name), RoomId::parse(room))
    else {
        return Err(unauthorised());
    };
    app.limits().check_caller("remote query")?;
    let audience = format!("call {} {room}", app.engine().server_name());
    let (reading_app, named) = (app.clone(), server.clone());
    let is_shared = app.engine().read(move |reader| match reader.room(room.as_str())? {
        Some(room) => shares_room(reader, &reading_app, room.nid, &named),
        None => Ok(false),
    });
    if token.access_token.len() > ID_BYTES_MAX || !is_shared.await? {
        return Err(unauthorised());
    }
    let path = format!(
        "/_matrix/federation/v1/openid/userinfo?access_token={}&io.alphorn.audience={}",
        encode_component(&token.access_token),
        encode_component(&audience)
    );
    let request =
        FederationRequest { response_bytes_max: USER_INFO_BYTES_MAX, ..FederationRequest::get(path) };
    match federation.fetch::<UserInfo>(&server, request).await {
        Ok(info) if info.sub.server_name() == &*server => {
            Ok(Owner { user: info.sub.to_string(), device: None })
        }
        Err(error @ FederationError::Unreachable(..)) => Err(error.into_refusal()),
        _ => Err(unauthorised()),
    }
}

/// Returns the user and device of an OpenID token.
async fn owner(app: &App, token: &OpenIdResponse, room: &str) -> std::result::Result<Owner, Refusal> {
    if token.matrix_server_name != app.engine().server_name().as_str() {
        return remote_owner(app, token, room).await;
    }
    let (hash, now) = (token_hash(&token.access_token), app.engine().now_ms());
    let token = app.engine().read(move |reader| Ok(reader.openid_token(&hash)?)).await?;
    let token = token.filter(|token| token.expires_at > now).ok_or_else(unauthorised)?;
    let OpenIdToken { user, device, .. } = token;
    Ok(Owner { user, device })
}

/// The error for all failures, which does not reveal whether a user or room exists.
fn unauthorised() -> Refusal {
    Refusal::new(ErrorCode::Unauthorized, "the request could not be authorised")
}

/// Returns the name of a conference or participant. It does not reveal the user or the room. Specification: MSC4195,
/// "Canonical JSON Serialization".
pub(crate) fn hash(parts: &[&str]) -> String {
    STANDARD_NO_PAD.encode(digest(&SHA256, json!(parts).to_string().as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_those_of_the_proposal() {
        let conference = hash(&["!roomid:example.com", "slot1234"]);
        assert_eq!(conference, "O8437W3+jmzMVjoIP3tNwbm+XxHQk2iKpOA7aqw3qSc");
        let identity = hash(&["@alice:example.com", "DEVICE123", "memberABC"]);
        assert_eq!(identity, "J+T45tGruxc+HrUOqJJlyQSV33m728Cme4+vt8/SWrU");
    }
}
