//! Tells the members of a room where else its messages go.

use alphorn_engine::budget::Subject;
use alphorn_http::{App, Client, Json, Path, Result};
use alphorn_model::{OwnedRoomId, Position, Refusal};
use alphorn_store::Membership;
use axum::{Extension, extract::State};
use schemars::JsonSchema;
use serde::Serialize;

use super::Services;
use crate::interest::Interest;

/// The services that receive the messages of a room.
#[derive(Serialize, JsonSchema)]
pub(super) struct RoomBridges {
    /// Their names. Paused services are included, because they receive the messages later.
    names: Vec<String>,
}

pub(super) async fn get(
    State(app): State<App>,
    Extension(registry): Services,
    client: Client,
    Path(room): Path<OwnedRoomId>,
) -> Result<Json<RoomBridges>> {
    app.limits().check("room bridges", Subject::User(client.user.to_string()))?;
    let services = registry.services();
    let names = app.engine().read(move |reader| {
        let not_joined = || Refusal::forbidden("you are not a member of this room");
        let room = reader.room(room.as_str())?.ok_or_else(not_joined)?;
        let member = reader.member(room.nid, client.user.as_str())?;
        member.filter(|member| member.membership == Membership::Join).ok_or_else(not_joined)?;
        let (now, mut names) = (Position::end_of(reader.applied()?), Vec::new());
        for service in services.iter().filter(|service| service.registration.url().is_some()) {
            if Interest::new(reader, service).has_room(&room, now)? {
                names.push(service.registration.display_name());
            }
        }
        Ok(names)
    });
    Ok(Json(RoomBridges { names: names.await? }))
}
