//! Starts shutdowns of rooms (`docs/decisions/0093`).

use alphorn_domain::{MemberDetails, NewEvent, NewRoom};
use alphorn_model::{
    Aggregate, Fact, OwnedRoomId, OwnedUserId, RawJson, Refusal, RoomVersionId, fact::RoomFact,
};
use alphorn_store::{Purge, Reader, RoomRow};
use serde_json::json;

use super::Admin;
use crate::{ReadError, RoomCommand, member_details};

/// The power level of those who are moved to a new room. It does not allow sending.
const MOVED_MEMBERS_LEVEL: i64 = -10;

/// How a room is shut down.
#[derive(Debug, Clone)]
pub struct ShutdownOptions {
    /// The room to create for the members and aliases.
    pub notice: Option<NoticeRoom>,
    /// Whether the room stays closed.
    pub block: bool,
    /// Whether the room is purged, which also closes it permanently.
    pub purge: bool,
}

/// A room that tells the members of another one why it was shut down.
#[derive(Debug, Clone)]
pub struct NoticeRoom {
    /// The local user who creates it, and sends the message.
    pub creator: OwnedUserId,
    /// The room version.
    pub version: RoomVersionId,
    /// The name.
    pub name: String,
    /// The message.
    pub message: String,
}

/// Returns a room if it can be shut down.
fn check_room(reader: &Reader<'_>, room: &str, purge: bool) -> Result<RoomRow, ReadError> {
    let row = reader.room(room)?.ok_or_else(|| Refusal::not_found("unknown room"))?;
    if row.purge != Purge::None || reader.shutdown(row.nid)?.is_some_and(|shutdown| shutdown.is_active) {
        return Err(Refusal::invalid_param("this room was purged, or is already being shut down").into());
    }
    if purge && (reader.class_lifetime(&row)?.is_some() || reader.is_room_awaited(&row)?) {
        let why = "a class or the journal keeps the messages of this room: shut it down without a purge";
        return Err(Refusal::forbidden(why).into());
    }
    Ok(row)
}

/// Returns the profile of a user in whose name a room can be created.
fn creator_profile(reader: &Reader<'_>, user: &str) -> Result<MemberDetails, ReadError> {
    crate::archive_account::check_is_not_archive(reader, user)?;
    let is_active =
        reader.account(user)?.is_some_and(|it| !(it.deactivated || it.locked || it.suspended || it.guest));
    if !is_active {
        return Err(Refusal::invalid_param("the creator of the new room needs an active account").into());
    }
    member_details(reader, user)
}

impl Admin {
    /// Closes a room. In the background, its local members then leave it, and move with its aliases to a new room if the
    /// options have one.
    ///
    /// # Errors
    /// `M_NOT_FOUND` for an unknown room, `M_FORBIDDEN` if it must not be purged or the creator is an account of the
    /// archive, `M_INVALID_PARAM` if it is purged or being shut down or the creator has no active account, or that nothing
    /// can be written now.
    pub async fn shut_down_room(&self, room: &OwnedRoomId, options: ShutdownOptions) -> Result<(), Refusal> {
        let ShutdownOptions { notice, block, purge } = options;
        let mut action = self.action("rooms.shut_down").on_target(room.as_str());
        action = action.with("block", block).with("purge", purge);
        let mut new_room = None;
        if let Some(notice) = notice {
            action = action.with("creator", notice.creator.as_str());
            match Box::pin(self.create_notice_room(room, notice, purge)).await {
                Ok(id) => {
                    action = action.with("new_room", id.as_str());
                    new_room = Some(id);
                }
                Err(refusal) => return Err(self.audit_refusal(action, refusal).await),
            }
        }
        let name = room.to_string();
        self.execute(Aggregate::Room(room.to_string()), action, move |reader| {
            // A shutdown does not reopen a room that was closed before.
            let block = check_room(reader, &name, purge)?.closed || block;
            let facts = [
                RoomFact::ClosureChanged { closed: true, remove_members: false },
                RoomFact::DirectoryVisibility { public: false },
                RoomFact::ShutdownBegan { new_room: new_room.clone(), block, purge },
            ];
            Ok((facts.into_iter().map(Fact::Room).collect(), ()))
        })
        .await
    }

    /// Creates the new room with its message, unless the old one cannot be shut down.
    async fn create_notice_room(
        &self,
        old: &OwnedRoomId,
        notice: NoticeRoom,
        purge: bool,
    ) -> Result<OwnedRoomId, Refusal> {
        let (name, user) = (old.to_string(), notice.creator.to_string());
        let read = self.engine.read(move |reader| {
            check_room(reader, &name, purge)?;
            creator_profile(reader, &user)
        });
        let mut room = NewRoom::new(notice.creator.clone(), notice.version);
        (room.creator_profile, room.name) = (read.await?, Some(notice.name));
        room.power_level_content_override.insert("users_default".to_owned(), MOVED_MEMBERS_LEVEL.into());
        let id = self.engine.create_room(room).await?;
        let content = json!({ "msgtype": "m.text", "body": notice.message });
        let content = RawJson::of(&content).map_err(|error| Refusal::caused_by(&error))?;
        let message = NewEvent::new(notice.creator, "m.room.message", None, content);
        self.engine.room(&id).execute(RoomCommand::Event(message)).await?;
        Ok(id)
    }
}
