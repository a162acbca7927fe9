//! How the sealed archive enters and leaves rooms (`docs/records/how-the-archive-works.md`).

use alphorn_domain::{MemberDetails, MembershipChange, NewEvent};
use alphorn_model::{OwnedRoomId, OwnedUserId, RawJson, Refusal, TimestampMs, fact::Transaction};
use alphorn_store::{Membership, Reader};
use serde_json::{Value, json};

use crate::{
    Engine, ReadError, RoomCommand, member_details,
    rooms::archive::{
        ArchiveAccount, FUNCTIONAL_MEMBERS, archive_accounts, archived_class, required_content,
    },
};

/// The field that marks the messages of the archive for clients.
pub const ARCHIVE_FIELD: &str = "io.alphorn.archive";

/// For how long after its join the archive repeats its notice. Transaction ids prevent duplicates for longer.
const NOTICE_PERIOD_MS: TimestampMs = 24 * 3_600_000;

/// Members that are examined to find one who can send a state event.
const SENDERS_MAX: usize = 50;

/// What the accounts of the archive have to do in a room.
#[derive(Default)]
struct Tasks {
    join: Vec<(OwnedUserId, MemberDetails)>,
    leave: Vec<OwnedUserId>,
}

fn parse_user(user: &str) -> Result<OwnedUserId, Refusal> {
    OwnedUserId::try_from(user).map_err(|error| Refusal::caused_by(&error))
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

/// Returns the accounts of the archive for the class of a room.
fn accounts_for(reader: &Reader<'_>, nid: i64) -> Result<Vec<ArchiveAccount>, ReadError> {
    archive_accounts(reader, archived_class(reader, nid)?.map(|stored| stored.class).as_ref())
}

fn find_tasks(reader: &Reader<'_>, room_id: &str) -> Result<Tasks, ReadError> {
    let mut tasks = Tasks::default();
    let Some(room) = reader.room(room_id)?.filter(|room| !room.closed && room.joined > 0) else {
        return Ok(tasks);
    };
    for ArchiveAccount { user_id, is_required } in accounts_for(reader, room.nid)? {
        let membership = reader.member(room.nid, &user_id)?.map(|member| member.membership);
        if is_required {
            tasks.join.push((parse_user(&user_id)?, member_details(reader, &user_id)?));
        } else if matches!(membership, Some(Membership::Join | Membership::Invite))
            // The archive creates rooms of its own for notices.
            && !is_room_creator(reader, room.nid, &user_id)?
        {
            tasks.leave.push(parse_user(&user_id)?);
        }
    }
    Ok(tasks)
}

/// The content of the functional members with the accounts of the archive, if a room lacks that.
fn missing_members(reader: &Reader<'_>, nid: i64) -> Result<Option<RawJson>, ReadError> {
    let event = state_json(reader, nid, FUNCTIONAL_MEMBERS)?;
    let content = event.map_or_else(|| "{}".to_owned(), |event| event["content"].to_string());
    Ok(required_content(&accounts_for(reader, nid)?, FUNCTIONAL_MEMBERS, &content))
}

/// Returns the text with which an account announces that it has joined, and the value of [`ARCHIVE_FIELD`].
fn notice_of(reader: &Reader<'_>, user: &str) -> Result<Option<(String, &'static str)>, ReadError> {
    Ok(match reader.supervisor_notice(user)? {
        Some(notice) => Some((notice, "supervised")),
        None => reader.archive()?.map(|setup| (setup.notice, "joined")),
    })
}

impl Engine {
    /// Lets the archive and the supervisor join a room if its class requires them, and leave it otherwise. It changes nothing
    /// if that has happened.
    ///
    /// # Errors
    /// If the rules of the room do not admit them, or nothing can be written now.
    pub async fn place_archive(&self, room: &OwnedRoomId) -> Result<(), Refusal> {
        let room_id = room.to_string();
        let Tasks { join, leave } = self.read(move |reader| find_tasks(reader, &room_id)).await?;
        for user in leave {
            let leave = MembershipChange::Leave { user, details: MemberDetails::default() };
            self.execute_boxed(room, RoomCommand::Membership(leave)).await?;
        }
        // The notice of the supervisor replaces that of the archive, which says that only officers can read.
        let Some(speaker) = join.last().map(|(user, _)| user.clone()) else { return Ok(()) };
        // Clients then never name the room after the archive.
        let state = Box::pin(self.complete_archived_state(room, &speaker)).await;
        for (user, details) in join {
            let admit = RoomCommand::Admit { user: user.clone(), details: details.clone() };
            self.execute_boxed(room, admit).await?;
            self.execute_boxed(room, RoomCommand::Join { user, details }).await?;
        }
        Box::pin(self.announce_archive(room, speaker)).await.and(state)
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
        let room_id = room.to_string();
        let found = self.read(move |reader| {
            let nid = reader.room(&room_id)?.ok_or_else(|| Refusal::not_found("unknown room"))?.nid;
            Ok((nid, missing_members(reader, nid)?))
        });
        let (nid, missing) = found.await?;
        if let Some(content) = missing {
            let event_type = FUNCTIONAL_MEMBERS;
            let power = self.room(room).power_levels().await?;
            let archive = archive.clone();
            let sender = self.read(move |reader| {
                let members = reader.members_with_membership(nid, Membership::Join, SENDERS_MAX)?;
                let members = members.iter().filter_map(|member| parse_user(&member.user).ok());
                let own = archive_accounts(reader, None)?;
                let required = power.required_level(event_type, true);
                let candidates = power.creators.iter().chain(power.users.keys()).cloned().chain(members);
                for user in candidates.filter(|user| {
                    user.server_name() == archive.server_name()
                        && own.iter().all(|account| account.user_id != user.as_str())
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
        let (room_id, name, now) = (room.to_string(), user.to_string(), self.now_ms());
        let due = self.read(move |reader| {
            let (Some(notice), Some(room)) = (notice_of(reader, &name)?, reader.room(&room_id)?) else {
                return Ok(None);
            };
            let Some(member) = reader.member(room.nid, &name)? else { return Ok(None) };
            let joined_at = reader.record(member.position.seq())?.map_or(0, |record| record.time);
            Ok((now < joined_at.saturating_add(NOTICE_PERIOD_MS)).then_some((member.position, notice)))
        });
        let Some((join, (body, kind))) = due.await? else { return Ok(()) };
        let content = json!({ "msgtype": "m.notice", "body": body, ARCHIVE_FIELD: kind });
        let content = RawJson::of(&content).map_err(|error| Refusal::caused_by(&error))?;
        let mut event = NewEvent::new(user.clone(), "m.room.message", None, content);
        event.transaction =
            Some(Transaction { user, device: String::new(), id: format!("joined-{}", join.0) });
        self.execute_boxed(room, RoomCommand::Event(event)).await
    }
}
