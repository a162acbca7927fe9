//! `PUT /_matrix/client/v3/directory/list/appservice/{networkId}/{roomId}`. Specification: Application Service API,
//! "Published room directories".

use alphorn_http::{Client, JsonBody, Path, Result, empty_object};
use alphorn_model::{
    Aggregate, ErrorCode, Fact, OwnedRoomId, Position, Refusal, fact::AppserviceFact, ids::ID_BYTES_MAX,
};
use alphorn_store::instance_id;
use axum::Extension;
use serde::Deserialize;

use super::Services;
use crate::queries::Queries as _;
use crate::{interest::Interest, registry::Registry};

/// The rooms in all directories of one service. Each page of a directory sorts them.
const ROOMS_MAX: u64 = 5_000;

#[derive(Deserialize, PartialEq, Eq)]
#[serde(rename_all = "snake_case")]
enum Visibility {
    Public,
    Private,
}

#[derive(Deserialize)]
pub(super) struct Body {
    visibility: Visibility,
}

pub(super) async fn put(
    Extension(registry): Services,
    client: Client,
    Path((network, room)): Path<(String, OwnedRoomId)>,
    JsonBody(body): JsonBody<Body>,
) -> Result {
    set_listed(&registry, client, network, room, body.visibility == Visibility::Public).await
}

/// This method is not specified, but Synapse has it.
pub(super) async fn delete(
    Extension(registry): Services,
    client: Client,
    Path((network, room)): Path<(String, OwnedRoomId)>,
) -> Result {
    set_listed(&registry, client, network, room, false).await
}

async fn set_listed(
    registry: &Registry,
    client: Client,
    network: String,
    room: OwnedRoomId,
    listed: bool,
) -> Result {
    let id = client
        .0
        .appservice
        .ok_or_else(|| Refusal::forbidden("only application services have such directories"))?;
    if network.len() > ID_BYTES_MAX {
        return Err(Refusal::invalid_param(format!("the network id exceeds {ID_BYTES_MAX} bytes")).into());
    }
    let service = registry.service(&id)?;
    registry.engine.read_barrier().await?;
    let decision = registry.engine.decide(Aggregate::Server, move |reader| {
        let row = reader.room(room.as_str())?.ok_or_else(|| Refusal::not_found("room not found"))?;
        if reader.is_room_in_network(&instance_id(&id, &network), row.nid)? == listed {
            return Ok((Vec::new(), ()));
        }
        let now = Position::end_of(reader.applied()?);
        if listed && !service.is_from_file() && !Interest::new(reader, &service).has_room(&row, now)? {
            return Err(Refusal::forbidden("the application service has no user in this room").into());
        }
        if listed && reader.appservice_rooms_count(&id)? >= ROOMS_MAX {
            let message = format!("an application service can list at most {ROOMS_MAX} rooms");
            return Err(Refusal::new(ErrorCode::TooLarge, message).into());
        }
        let fact = AppserviceFact::RoomListed {
            id: id.clone(),
            network: network.clone(),
            room: room.clone(),
            listed,
        };
        Ok((vec![Fact::Appservice(fact)], ()))
    });
    decision.await?;
    empty_object()
}
