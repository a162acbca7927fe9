//! Templates of membership events for users of other servers. Specification: Server-Server API, "Joining Rooms",
//! "Restricted rooms".

use alphorn_domain::{Decision, decide_template};
use alphorn_model::{ErrorCode, OwnedRoomId, OwnedUserId, Refusal};
use alphorn_store::{Membership, Reader};
use ruma_common::CanonicalJsonObject;

use super::{
    RoomHandle,
    decide::{MEMBERSHIP_ROUNDS_MAX, load_authorising_user, load_members},
    is_allowed_by_rooms,
    loaded_room::LoadedRoom,
};
use crate::{Engine, ReadError};

impl RoomHandle<'_> {
    /// Returns the unsigned event with which a user of another server gets a membership.
    ///
    /// # Errors
    /// The refusal of the room's rules, `M_NOT_FOUND` for an unknown room, or that another server must be asked:
    /// `M_UNABLE_TO_AUTHORISE_JOIN`, `M_UNABLE_TO_GRANT_JOIN`.
    pub async fn template(
        self,
        user: OwnedUserId,
        membership: Membership,
    ) -> Result<CanonicalJsonObject, Refusal> {
        let (engine, id) = (self.engine.clone(), self.id.clone());
        self.engine.read(move |reader| template(&engine, reader, &id, &user, membership)).await
    }
}

fn template(
    engine: &Engine,
    reader: &Reader<'_>,
    id: &OwnedRoomId,
    user: &OwnedUserId,
    membership: Membership,
) -> Result<CanonicalJsonObject, ReadError> {
    let mut room = LoadedRoom::read(reader, id)?;
    if room.state.is_closed() && membership != Membership::Leave {
        return Err(crate::closed_room::refusal().into());
    }
    let is_member = reader.member(room.nid, user.as_str())?.is_some_and(|member| {
        matches!(member.membership, Membership::Join | Membership::Invite | Membership::Ban)
    });
    let is_allowed = is_allowed_by_rooms(reader, room.nid, user.as_str())?;
    if membership == Membership::Join && !is_member && !is_allowed {
        for other in room.state.allowed_rooms() {
            let nid = reader.room(other.as_str())?.map_or(-1, |row| row.nid);
            if !reader.is_server_in_room(nid, engine.server_name().as_str())? {
                let message = "this server is not in all rooms whose members can join";
                return Err(Refusal::new(ErrorCode::UnableToAuthoriseJoin, message).into());
            }
        }
    }
    load_authorising_user(engine, reader, &mut room)?;
    for _ in 0..MEMBERSHIP_ROUNDS_MAX {
        match decide_template(&room.state, user, membership.as_str(), is_allowed, &engine.context()) {
            Ok(template) => return Ok(template),
            Err(Decision::Missing(users)) => load_members(reader, &mut room, users)?,
            Err(Decision::Refuse(refusal)) if refusal.code == ErrorCode::UnableToAuthoriseJoin => {
                return Err(Refusal::new(ErrorCode::UnableToGrantJoin, refusal.message).into());
            }
            Err(Decision::Refuse(refusal)) => return Err(refusal.into()),
            Err(_) => break,
        }
    }
    Err(Refusal::internal().into())
}
