//! How the sealed archive enters and leaves rooms (`docs/archive.md`).

use alphorn_domain::{MemberDetails, MembershipChange, NewEvent};
use alphorn_model::{OwnedRoomId, OwnedUserId, RawJson, Refusal, TimestampMs, fact::Transaction};
use alphorn_store::{Membership, Reader};
use serde_json::{Value, json};

use crate::{
    Engine, ReadError, RoomCommand, member_details,
    rooms::archive::{FUNCTIONAL_MEMBERS, archived_class, required_content},
};

/// The field that marks the messages of the archive for clients.
pub const ARCHIVE_FIELD: &str = "io.alphorn.archive";

/// For how long after its join the archive repeats its notice. Transaction ids prevent duplicates for longer.
const NOTICE_PERIOD_MS: TimestampMs = 24 * 3_600_000;

/// Members that are examined to find one who can send a state event.
const SENDERS_MAX: usize = 50;

/// What the archive has to do in a room.
enum Task {
    Nothing,
    Join(OwnedUserId, MemberDetails),
    Leave(OwnedUserId),
}

fn parse_user(user: &str) -> Result<OwnedUserId, Refusal> {
    OwnedUserId::try_from(user).map_err(|_| Refusal::internal())
}

/// Returns true if a user created a room.
///
/// # Errors
/// If the store fails.
pub fn is_room_creator(reader: &Reader<'_>, nid: i64, user: &str) -> Result<bool, ReadError> {
    Ok(state_json(reader, nid, "m.room.create")?.is_some_and(|event| event["sender"] == user))
}

fn state_json(reader: &Reader<'_>, nid: i64, event_type: &str) -> Result<Option<Value>, ReadError> {
    let event = reader.state_event(nid, event_type, "")?;
    Ok(event.and_then(|event| serde_json::from_str(event.pdu.get()).ok()))
}

fn find_task(reader: &Reader<'_>, room_id: &str) -> Result<Task, ReadError> {
    let Some(user) = reader.archive_user()? else { return Ok(Task::Nothing) };
    let Some(room) = reader.room(room_id)?.filter(|room| !room.closed && room.joined > 0) else {
        return Ok(Task::Nothing);
    };
    if archived_class(reader, room.nid)?.is_some() {
        return Ok(Task::Join(parse_user(&user)?, member_details(reader, &user)?));
    }
    let membership = reader.member(room.nid, &user)?.map(|member| member.membership);
    // The archive creates rooms of its own for notices.
    if matches!(membership, Some(Membership::Join | Membership::Invite))
        && !is_room_creator(reader, room.nid, &user)?
    {
        return Ok(Task::Leave(parse_user(&user)?));
    }
    Ok(Task::Nothing)
}

/// The content of the functional members with the archive, if a room lacks that.
fn missing_members(reader: &Reader<'_>, nid: i64, archive: &str) -> Result<Option<RawJson>, ReadError> {
    let event = state_json(reader, nid, FUNCTIONAL_MEMBERS)?;
    let content = event.map_or_else(|| "{}".to_owned(), |event| event["content"].to_string());
    Ok(required_content(archive, FUNCTIONAL_MEMBERS, &content))
}

impl Engine {
    /// Lets the archive join a room if it is archived, and leave it otherwise. It changes nothing if that has happened.
    ///
    /// # Errors
    /// If the rules of the room do not admit the archive, or nothing can be written now.
    pub async fn place_archive(&self, room: &OwnedRoomId) -> Result<(), Refusal> {
        let room_id = room.to_string();
        match self.read(move |reader| find_task(reader, &room_id)).await? {
            Task::Nothing => Ok(()),
            Task::Leave(user) => {
                let leave = MembershipChange::Leave { user, details: MemberDetails::default() };
                self.execute_boxed(room, RoomCommand::Membership(leave)).await
            }
            Task::Join(user, details) => {
                // Clients then never name the room after the archive.
                let state = Box::pin(self.complete_archived_state(room, &user)).await;
                let admit = RoomCommand::Admit { user: user.clone(), details: details.clone() };
                self.execute_boxed(room, admit).await?;
                self.execute_boxed(room, RoomCommand::Join { user: user.clone(), details }).await?;
                Box::pin(self.announce_archive(room, user)).await.and(state)
            }
        }
    }

    async fn execute_boxed(&self, room: &OwnedRoomId, command: RoomCommand) -> Result<(), Refusal> {
        Box::pin(self.room(room).execute(command)).await.map(drop)
    }

    /// Lists the archive as a functional member, in the name of a local member who can do that.
    async fn complete_archived_state(
        &self,
        room: &OwnedRoomId,
        archive: &OwnedUserId,
    ) -> Result<(), Refusal> {
        let (room_id, name) = (room.to_string(), archive.to_string());
        let found = self.read(move |reader| {
            let nid = reader.room(&room_id)?.ok_or_else(|| Refusal::not_found("unknown room"))?.nid;
            Ok((nid, missing_members(reader, nid, &name)?))
        });
        let (nid, missing) = found.await?;
        if let Some(content) = missing {
            let event_type = FUNCTIONAL_MEMBERS;
            let power = self.room(room).power_levels().await?;
            let archive = archive.clone();
            let sender = self.read(move |reader| {
                let members = reader.members_with_membership(nid, Membership::Join, SENDERS_MAX)?;
                let members = members.iter().filter_map(|member| parse_user(&member.user).ok());
                let required = power.required_level(event_type, true);
                let candidates = power.creators.iter().chain(power.users.keys()).cloned().chain(members);
                for user in candidates.filter(|user| {
                    user.server_name() == archive.server_name()
                        && *user != archive
                        && power.of_user(user).reaches(required)
                }) {
                    if reader
                        .member(nid, user.as_str())?
                        .is_some_and(|member| member.membership == Membership::Join)
                    {
                        return Ok(user);
                    }
                }
                Err(Refusal::forbidden(format!("no local member of the room can send `{event_type}`")).into())
            });
            let event = NewEvent::new(sender.await?, event_type, Some(String::new()), content);
            self.execute_boxed(room, RoomCommand::Event(event)).await?;
        }
        Ok(())
    }

    /// Tells the members once that the archive has joined, in a message that every client shows.
    async fn announce_archive(&self, room: &OwnedRoomId, user: OwnedUserId) -> Result<(), Refusal> {
        let (room_id, now) = (room.to_string(), self.now_ms());
        let due = self.read(move |reader| {
            let (Some(setup), Some(room)) = (reader.archive()?, reader.room(&room_id)?) else {
                return Ok(None);
            };
            let Some(member) = reader.member(room.nid, &setup.user_id)? else { return Ok(None) };
            let joined_at = reader.record(member.position.seq())?.map_or(0, |record| record.time);
            Ok((now < joined_at.saturating_add(NOTICE_PERIOD_MS)).then_some((member.position, setup.notice)))
        });
        let Some((join, body)) = due.await? else { return Ok(()) };
        let content = json!({ "msgtype": "m.notice", "body": body, ARCHIVE_FIELD: "joined" });
        let content = RawJson::of(&content).map_err(|_| Refusal::internal())?;
        let mut event = NewEvent::new(user.clone(), "m.room.message", None, content);
        event.transaction =
            Some(Transaction { user, device: String::new(), id: format!("joined-{}", join.0) });
        self.execute_boxed(room, RoomCommand::Event(event)).await
    }
}
