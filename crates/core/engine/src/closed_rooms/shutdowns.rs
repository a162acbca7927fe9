//! Completes the shutdowns of rooms (`docs/decisions/0093`). Every step can be repeated.

use alphorn_model::{
    Aggregate, Fact, OwnedRoomAliasId, OwnedRoomId, OwnedUserId, Refusal,
    fact::{Actor, AuditAction, DirectoryFact, RoomFact},
};
use alphorn_store::Shutdown;

use super::{ROOMS_PER_ROUND_MAX, unless_permanent};
use crate::{Engine, RoomCommand, member_details};

impl Engine {
    /// Completes some shutdowns. Returns true if there were any.
    pub(crate) async fn continue_shutdowns(&self) -> Result<bool, Refusal> {
        let shutdowns = self.read(|reader| Ok(reader.active_shutdowns(ROOMS_PER_ROUND_MAX)?)).await?;
        let mut failure = None;
        for shutdown in &shutdowns {
            // One room must not stop the others.
            failure = Box::pin(self.complete_shutdown(shutdown)).await.err().or(failure);
        }
        failure.map_or(Ok(!shutdowns.is_empty()), Err)
    }

    async fn complete_shutdown(&self, shutdown: &Shutdown) -> Result<(), Refusal> {
        let nid = shutdown.room;
        let row = self.read(move |reader| Ok(reader.room_by_nid(nid)?)).await?;
        let room =
            row.and_then(|row| OwnedRoomId::try_from(row.room_id).ok()).ok_or_else(|| Refusal::internal())?;
        let new_room = shutdown.new_room.as_deref().and_then(|id| OwnedRoomId::try_from(id).ok());
        if let Some(new_room) = &new_room {
            self.move_aliases(&room, new_room).await?;
        }
        self.remove_members(&room, nid, new_room.as_ref()).await?;
        let action = |name: &str| AuditAction::new(Actor::server(), name).on_target(room.as_str());
        let last = match (shutdown.purge, shutdown.block) {
            (true, _) => Some(RoomCommand::Purge { action: action("rooms.purge") }),
            (false, true) => None,
            (false, false) => Some(RoomCommand::Close {
                closed: false,
                remove_members: false,
                action: action("rooms.reopen"),
            }),
        };
        if let Some(command) = last {
            let result = self.room(&room).execute(command).await;
            unless_permanent(result.map(drop), &room, "purge or reopen a room after its shutdown")?;
        }
        let ended = Fact::Room(RoomFact::ShutdownEnded {});
        self.decide(Aggregate::Room(room.to_string()), move |_| Ok((vec![ended.clone()], ()))).await
    }

    /// Points the aliases of a room to another one.
    async fn move_aliases(&self, room: &OwnedRoomId, new_room: &OwnedRoomId) -> Result<(), Refusal> {
        loop {
            let (name, mut has_moved) = (room.to_string(), false);
            for alias in self.read(move |reader| Ok(reader.aliases_of(&name)?)).await? {
                let Ok(alias) = OwnedRoomAliasId::try_from(alias) else { continue };
                let (old, new) = (room.to_string(), new_room.clone());
                let moved = self.decide(Aggregate::Alias(alias.to_string()), move |reader| {
                    let found = reader.alias(alias.as_str())?.filter(|(target, _)| *target == old);
                    let Some(creator) = found.and_then(|(_, creator)| OwnedUserId::try_from(creator).ok())
                    else {
                        return Ok((Vec::new(), false));
                    };
                    let set = DirectoryFact::AliasSet { alias: alias.clone(), room: new.clone(), creator };
                    Ok((vec![Fact::Directory(set)], true))
                });
                has_moved |= moved.await?;
            }
            if !has_moved {
                return Ok(());
            }
        }
    }

    /// Lets a user join the room that replaces one which is shut down.
    pub(super) async fn enter_new_room(&self, room: &OwnedRoomId, user: OwnedUserId) -> Result<(), Refusal> {
        let name = user.to_string();
        let details = self.read(move |reader| member_details(reader, &name)).await?;
        self.room(room).execute(RoomCommand::Admit { user: user.clone(), details: details.clone() }).await?;
        self.room(room).execute(RoomCommand::Join { user, details }).await.map(drop)
    }
}
