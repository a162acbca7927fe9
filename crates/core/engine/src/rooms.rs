//! One task per active room. It batches waiting commands, decides them in order against in-memory state, and appends one
//! record per batch. So the throughput of a busy room is limited by decisions, and not by one disk flush per message.

mod accept;
mod admission;
pub(crate) mod archive;
mod batch;
mod canonical_alias;
pub(crate) mod classes;
mod closure;
mod decide;
mod expiry;
mod guests;
mod invite_permission;
mod join_rules;
mod loaded_room;
mod promotion;
mod relations;
mod remote;
mod sticky_budget;
mod task;
mod template;

use std::{
    num::NonZeroUsize,
    sync::{Arc, atomic::Ordering},
};

use alphorn_domain::{Context, MemberDetails, MembershipChange, NewEvent, NewRoom, decide_creation};
use alphorn_log::Outcome;
use alphorn_model::{
    Aggregate, ErrorCode, Fact, OwnedEventId, OwnedRoomAliasId, OwnedRoomId, OwnedServerName, OwnedUserId,
    Position, Refusal, TimestampMs,
    fact::{AuditAction, ComplianceFact, DirectoryFact, EventFact, Transaction},
};
use alphorn_store::{Membership, Reader};
use lru::LruCache;
use parking_lot::Mutex;
use serde_json::{Map, Value};
use tokio::sync::{mpsc, oneshot};

use crate::{Engine, ReadError, budget::Caller, writes::refusal_for};

pub use classes::direct_room_class;
pub use invite_permission::check as check_invite_permission;
pub use join_rules::{guests_can_join, is_allowed_by_rooms};
pub use remote::{RemoteMembership, RemoteRooms};

/// Most rooms that have a task.
const ROOMS_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(3_999);

/// Most commands that wait for one room.
const WAITING_COMMANDS_MAX: usize = 1_024;

/// Attempts to send a command to a room whose task has just ended.
const SEND_ATTEMPTS: usize = 3;

/// A request to change a room.
#[derive(Debug, Clone)]
pub enum RoomCommand {
    /// Sends an event. Membership events are decided like [`RoomCommand::Membership`].
    Event(NewEvent),
    /// Joins the room. The room's task checks guest access and the memberships that a restricted room requires.
    Join {
        /// The user.
        user: OwnedUserId,
        /// The content of the membership event.
        details: MemberDetails,
    },
    /// Invites a user in the name of a member who can do that, unless the user can join without an invite. For the rooms
    /// of groups.
    Admit {
        /// The user.
        user: OwnedUserId,
        /// The content of the membership event.
        details: MemberDetails,
    },
    /// Changes a membership in any other way.
    Membership(MembershipChange),
    /// Redacts an event.
    Redact {
        /// The user who redacts.
        sender: OwnedUserId,
        /// The event to redact.
        target: OwnedEventId,
        /// The reason.
        reason: Option<String>,
        /// Further fields of the content.
        further: Map<String, Value>,
        /// The client's transaction.
        transaction: Option<Transaction>,
    },
    /// Lists the room in the public directory, or removes it from there.
    Publish {
        /// The user, who needs permission; `None` for an administrator of the server, who needs none.
        by: Option<OwnedUserId>,
        /// Whether the room is listed.
        public: bool,
    },
    /// Closes the room, or opens it again, on behalf of an administrator of the server.
    Close {
        /// Whether the room is closed.
        closed: bool,
        /// Whether its members are removed.
        remove_members: bool,
        /// The entry for the audit log.
        action: AuditAction,
    },
    /// Makes a member an administrator of the room, in the name of a member who can grant that.
    MakeAdmin {
        /// The member.
        user: OwnedUserId,
        /// The entry for the audit log.
        action: AuditAction,
    },
    /// Removes the contents of old events.
    Expire {
        /// The last event, inclusive.
        up_to: Position,
        /// Whether the contents of state events are removed, too.
        with_state: bool,
    },
    /// Closes the room permanently and marks everything in it for deletion, on behalf of an administrator of the server.
    Purge {
        /// The entry for the audit log.
        action: AuditAction,
    },
    /// Marks the purge as complete.
    EndPurge,
}

impl RoomCommand {
    /// The client's transaction, and what distinguishes it from others with the same id: repeated requests have the same
    /// path. Specification: Client-Server API, "Transaction identifiers".
    fn transaction(&self) -> Option<(&Transaction, &str)> {
        match self {
            Self::Event(event) => Some((event.transaction.as_ref()?, &event.event_type)),
            Self::Redact { transaction, target, .. } => Some((transaction.as_ref()?, target.as_str())),
            Self::Join { .. }
            | Self::Admit { .. }
            | Self::Membership(_)
            | Self::Publish { .. }
            | Self::Close { .. }
            | Self::MakeAdmin { .. }
            | Self::Expire { .. }
            | Self::Purge { .. }
            | Self::EndPurge => None,
        }
    }
}

/// The result of an accepted command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommandResult {
    /// The event; for a command without one, the room's creation event.
    pub event_id: OwnedEventId,
    /// A position at or after the event. Everything up to it is durable and readable.
    pub position: Position,
}

/// A command that waits for a room's task.
struct Request {
    command: RoomCommand,
    /// The caller, who is charged for the facts.
    caller: Option<Arc<Caller>>,
    response: oneshot::Sender<Result<Reply, Refusal>>,
}

/// The response of a room's task to an accepted command.
enum Reply {
    /// The command is executed.
    Executed(CommandResult),
    /// This event is not stored yet, because it must pass [`RemoteRooms::submit`].
    Deferred(Box<EventFact>),
}

/// The queues of active rooms.
pub(crate) struct RoomTasks(Mutex<LruCache<OwnedRoomId, mpsc::Sender<Request>>>);

impl Default for RoomTasks {
    fn default() -> Self {
        Self(Mutex::new(LruCache::new(ROOMS_MAX)))
    }
}

impl RoomTasks {
    /// Removes the queue of a task that has ended.
    fn remove(&self, room: &OwnedRoomId, queue: &mpsc::Sender<Request>) {
        let mut queues = self.0.lock();
        if queues.peek(room).is_some_and(|current| current.same_channel(queue)) {
            queues.pop(room);
        }
    }
}

/// Executes commands in one room.
#[derive(Clone, Copy)]
pub struct RoomHandle<'a> {
    engine: &'a Engine,
    id: &'a OwnedRoomId,
}

impl<'a> RoomHandle<'a> {
    pub(crate) const fn new(engine: &'a Engine, id: &'a OwnedRoomId) -> Self {
        Self { engine, id }
    }

    /// Executes a command. Returns when its result is durable and readable.
    ///
    /// # Errors
    /// The refusal of the room's rules, `M_NOT_FOUND` for an unknown room, or that nothing can be written now.
    pub async fn execute(self, command: RoomCommand) -> Result<CommandResult, Refusal> {
        self.execute_via(command, Vec::new()).await
    }

    /// Like [`RoomHandle::execute`]. If this server is not in the room, it asks those in `via` to join or knock.
    ///
    /// # Errors
    /// Those of [`RoomHandle::execute`], and the refusals of other servers.
    pub async fn execute_via(
        self,
        command: RoomCommand,
        via: Vec<OwnedServerName>,
    ) -> Result<CommandResult, Refusal> {
        if self.engine.federates() && self.engine.epochs().lost_records() {
            self.await_restored(&command).await?;
        }
        if self.engine.federates()
            && let Some(request) = remote::own_membership(self.id, &command)
        {
            return Box::pin(self.change_own_membership(command, RemoteMembership { via, ..request })).await;
        }
        self.execute_here(command).await
    }

    async fn execute_here(self, command: RoomCommand) -> Result<CommandResult, Refusal> {
        let (response, result) = oneshot::channel();
        let mut request = Request { command, caller: Caller::current(), response };
        for _ in 0..SEND_ATTEMPTS {
            let queue = self.queue();
            match queue.send(request).await {
                Ok(()) => {
                    let ended = "the room's task ended; it is unknown whether this was stored";
                    return match result.await.map_err(|_| Refusal::writes_unavailable(ended))?? {
                        Reply::Executed(result) => Ok(result),
                        Reply::Deferred(event) => Box::pin(self.submit(*event)).await,
                    };
                }
                // The task became idle and ended before it received the command. The next attempt starts another one.
                Err(mpsc::error::SendError(unsent)) => {
                    self.engine.0.rooms.remove(self.id, &queue);
                    request = unsent;
                }
            }
        }
        Err(Refusal::writes_unavailable("the room's task does not start"))
    }

    /// The queue of the room's task, which is started if necessary.
    fn queue(self) -> mpsc::Sender<Request> {
        let mut queues = self.engine.0.rooms.0.lock();
        if let Some(queue) = queues.get(self.id)
            && !queue.is_closed()
        {
            return queue.clone();
        }
        let (queue, commands) = mpsc::channel(WAITING_COMMANDS_MAX);
        queues.put(self.id.clone(), queue.clone());
        drop(queues);
        tokio::spawn(task::run(self.engine.clone(), self.id.clone(), commands));
        queue
    }

    /// Points an alias to the room, on behalf of a member.
    ///
    /// # Errors
    /// `M_ROOM_IN_USE` if the alias points to another room, `M_NOT_FOUND` for an unknown room, `M_FORBIDDEN` if the user
    /// is not in the room, or that nothing can be written now.
    pub async fn add_alias(self, alias: OwnedRoomAliasId, user: OwnedUserId) -> Result<(), Refusal> {
        let (room, name) = (self.id.clone(), user.to_string());
        self.set_alias(alias, user, move |reader| {
            let row = reader.room(room.as_str())?.ok_or_else(|| Refusal::not_found("unknown room"))?;
            let member = reader.member(row.nid, &name)?;
            if member.is_some_and(|member| member.membership == Membership::Join) {
                return Ok(());
            }
            Err(Refusal::forbidden("you must be in the room to give it an alias").into())
        })
        .await
    }

    /// Points an alias to the room, on behalf of an application service, whose users need not be in the room.
    ///
    /// # Errors
    /// `M_ROOM_IN_USE` if the alias points to another room, `M_NOT_FOUND` for an unknown room, or that nothing can be
    /// written now.
    pub async fn add_service_alias(self, alias: OwnedRoomAliasId, user: OwnedUserId) -> Result<(), Refusal> {
        let room = self.id.clone();
        self.set_alias(alias, user, move |reader| {
            reader.room(room.as_str())?.ok_or_else(|| Refusal::not_found("unknown room"))?;
            Ok(())
        })
        .await
    }

    async fn set_alias(
        self,
        alias: OwnedRoomAliasId,
        creator: OwnedUserId,
        check: impl Fn(&Reader<'_>) -> Result<(), ReadError> + Send + Sync + 'static,
    ) -> Result<(), Refusal> {
        let room = self.id.clone();
        self.engine
            .decide(Aggregate::Alias(alias.to_string()), move |reader| {
                check(reader)?;
                if let Some((current, _)) = reader.alias(alias.as_str())?
                    && reader.room(&current)?.is_some()
                {
                    let refusal = Refusal::new(ErrorCode::RoomInUse, "alias already taken").with_status(409);
                    return Err(refusal.into());
                }
                let (alias, room, creator) = (alias.clone(), room.clone(), creator.clone());
                Ok((vec![Fact::Directory(DirectoryFact::AliasSet { alias, room, creator })], ()))
            })
            .await
    }
}

impl Engine {
    /// Creates a room with its alias, if it has one, and returns its id.
    /// Specification: Client-Server API, "Creation".
    ///
    /// # Errors
    /// The refusal of the rules, `M_ROOM_IN_USE` if the alias is taken, `M_INVITE_BLOCKED` if a user does not accept
    /// invites, or that nothing can be written now.
    pub async fn create_room(&self, mut room: NewRoom) -> Result<OwnedRoomId, Refusal> {
        let mut invites = Vec::new();
        if let Some(remote) = self.remote_rooms() {
            for (target, details) in
                room.invite.iter().filter(|(user, _)| user.server_name() != self.server_name())
            {
                remote.check_server(target.server_name())?;
                let details = MemberDetails { is_direct: room.is_direct, ..details.clone() };
                invites.push(MembershipChange::Invite {
                    sender: room.creator.clone(),
                    target: target.clone(),
                    details,
                });
            }
            room.skips_remote_invites = true;
        }
        let (creator, mut is_alone) = (room.creator.clone(), invites.len() == room.invite.len());
        let may_be_archived = room.class.is_some() || room.predecessor.is_some();
        let room_id = self.append_room(room).await?;
        // If this fails, the room accepts no messages until the follower of the archive has repeated it.
        if may_be_archived && let Err(refusal) = Box::pin(self.place_archive(&room_id)).await {
            tracing::warn!(room = %room_id, %refusal, "the archive could not enter a new room");
        }
        for invite in invites {
            if let Err(refusal) = Box::pin(self.room(&room_id).execute(RoomCommand::Membership(invite))).await
            {
                // The client does not learn the id, and every retry would add an empty room to the user's list.
                if is_alone {
                    let leave = MembershipChange::Leave { user: creator, details: MemberDetails::default() };
                    drop(Box::pin(self.room(&room_id).execute(RoomCommand::Membership(leave))).await);
                }
                return Err(refusal);
            }
            is_alone = false;
        }
        Ok(room_id)
    }

    async fn append_room(&self, mut room: NewRoom) -> Result<OwnedRoomId, Refusal> {
        let has_members =
            !room.invite.is_empty() || room.initial_state.iter().any(|(kind, ..)| kind == "m.room.member");
        if room.class.is_some() || room.predecessor.is_some() || has_members {
            let own = self.server_name().clone();
            let prepare = move |reader: &Reader<'_>| {
                classes::prepare_creation(reader, &own, &mut room)?;
                archive::prepare_creation(reader, &mut room).map(|()| room)
            };
            room = Box::pin(self.read(prepare)).await?;
        }
        let class = room.class.take();
        let (alias, creator) = (room.alias.clone(), room.creator.clone());
        let invited: Vec<_> = room.invite.iter().map(|(user, _)| user.clone()).collect();
        if !invited.is_empty() {
            let check = move |reader: &Reader<'_>| {
                invited.iter().try_for_each(|user| invite_permission::check(reader, user))
            };
            self.read(check).await?;
        }
        let context = Context { now_ms: self.unique_room_time(), ..self.context() };
        let (room_id, mut facts) = decide_creation(room, &context)?;
        if class.is_some() {
            let room = room_id.to_string();
            facts.push(Fact::Compliance(ComplianceFact::RoomClassified { room, class, destroy_from: 0 }));
        }
        if facts.len() >= alphorn_model::position::FACTS_PER_RECORD_MAX {
            return Err(Refusal::new(ErrorCode::TooLarge, "too many events for a new room"));
        }
        if let Some(alias) = &alias {
            self.room(&room_id).set_alias(alias.clone(), creator, |_| Ok(())).await?;
        }
        let outcome = self.append_charged(Aggregate::Room(room_id.to_string()), Some(0), facts).await;
        let refusal = match &outcome {
            Ok(Outcome::Committed(_)) => return Ok(room_id),
            Ok(outcome) => refusal_for(outcome),
            Err(refusal) => refusal.clone(),
        };
        if let (Some(alias), Err(_) | Ok(Outcome::NotCommitted(_) | Outcome::Conflict)) = (alias, &outcome) {
            let removed = Fact::Directory(DirectoryFact::AliasRemoved { alias: alias.clone() });
            // If this fails too, the alias points to no room and can be taken again.
            if let Err(error) = self.append_facts(Aggregate::Alias(alias.to_string()), vec![removed]).await {
                tracing::warn!(%error, "could not remove the alias of a room that was not created");
            }
        }
        Err(refusal)
    }

    /// Returns the current time, or a slightly later one if another room has it. Since room version 12, two rooms that
    /// somebody creates at the same time would have the same id.
    fn unique_room_time(&self) -> TimestampMs {
        let now = self.now_ms();
        let next = |last: TimestampMs| now.max(last.saturating_add(1));
        let last =
            self.0.last_room_ms.try_update(Ordering::Relaxed, Ordering::Relaxed, |last| Some(next(last)));
        last.map_or(now, next)
    }
}
