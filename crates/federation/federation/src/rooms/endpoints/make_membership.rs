//! `GET /make_join`, `GET /make_knock` and `GET /make_leave`. Specification: Server-Server API, "Joining Rooms", "Knocking
//! upon a room", "Leaving Rooms (Rejecting Invites)".

use alphorn_http::{JsonResponse, Path, Query, Result, federation::Origin};
use alphorn_model::{ErrorCode, OwnedRoomId, OwnedServerName, OwnedUserId, Refusal};
use alphorn_store::Membership;
use axum::extract::State;
use serde_json::json;

use super::values;
use crate::rooms::SharedRooms;

type Target = Path<(OwnedRoomId, OwnedUserId)>;
type Versions = Query<Vec<(String, String)>>;

pub(super) async fn make_join(
    State(rooms): State<SharedRooms>,
    Origin(origin): Origin,
    target: Target,
    versions: Versions,
) -> Result {
    make(&rooms, origin, target, Membership::Join, Some(versions)).await
}

pub(super) async fn make_knock(
    State(rooms): State<SharedRooms>,
    Origin(origin): Origin,
    target: Target,
    versions: Versions,
) -> Result {
    make(&rooms, origin, target, Membership::Knock, Some(versions)).await
}

pub(super) async fn make_leave(
    State(rooms): State<SharedRooms>,
    Origin(origin): Origin,
    target: Target,
) -> Result {
    make(&rooms, origin, target, Membership::Leave, None).await
}

async fn make(
    rooms: &SharedRooms,
    origin: OwnedServerName,
    Path((id, user)): Target,
    membership: Membership,
    versions: Option<Versions>,
) -> Result {
    if user.server_name() != origin {
        return Err(Refusal::forbidden("the user does not belong to your server").into());
    }
    let version = rooms.resident_room(&id, &origin).await?.room.version;
    if let Some(Query(query)) = versions {
        let offered: Vec<_> = values(&query, "ver").collect();
        if !(offered.contains(&version.as_str()) || (offered.is_empty() && version.as_str() == "1")) {
            let refusal = Refusal::new(
                ErrorCode::IncompatibleRoomVersion,
                "your server does not support the version of this room",
            );
            return Err(refusal.with("room_version", version.as_str()).into());
        }
    }
    let event = rooms.engine().room(&id).template(user, membership).await?;
    JsonResponse::from_value(&json!({ "room_version": version, "event": event }))
}
