//! The rooms of new groups, whether an administrator creates them or an import does.

use alphorn_engine::NewGroupRooms;
use alphorn_http::{App, Result};
use alphorn_model::{Refusal, RoomVersionId};

/// Which rooms a new group gets.
pub(crate) fn new_group_rooms(app: &App, with_room: bool) -> Result<NewGroupRooms> {
    if !with_room {
        return Ok(NewGroupRooms::None);
    }
    let version = RoomVersionId::try_from(app.config().default_room_version.as_str());
    Ok(NewGroupRooms::OfSameName(version.map_err(|error| Refusal::caused_by(&error))?))
}
