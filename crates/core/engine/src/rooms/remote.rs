//! Commands that need other servers: memberships in rooms that this server is not in, and events that others must sign.

use std::sync::{Arc, Weak};

use alphorn_domain::{MemberDetails, MembershipChange, Pdu, RoomState, server_access::RESIDENCY};
use alphorn_model::{
    ErrorCode, Fact, OwnedEventId, OwnedRoomId, OwnedServerName, OwnedUserId, Position, RawJson, Refusal,
    ServerName,
    fact::{EventFact, RoomFact},
};
use alphorn_store::{Membership, Reader, index::outgoing::ALERT_PREFIX};
use futures_util::future::BoxFuture;
use serde_json::{Map, Value};

use super::{CommandResult, RoomCommand, RoomHandle};
use crate::{Engine, ReadError, budget::Caller};

/// A local user's request to join, knock or leave through a server that is in the room.
#[derive(Debug, Clone)]
pub struct RemoteMembership {
    /// The room.
    pub room: OwnedRoomId,
    /// The user.
    pub user: OwnedUserId,
    /// The requested membership.
    pub membership: Membership,
    /// The content of the membership event.
    pub details: MemberDetails,
    /// Servers that the client named.
    pub via: Vec<OwnedServerName>,
}

/// What rooms need from other servers. The package `alphorn-federation` implements it.
pub trait RemoteRooms: Send + Sync {
    /// Checks that the configuration allows a server.
    ///
    /// # Errors
    /// `M_FORBIDDEN`.
    fn check_server(&self, server: &ServerName) -> Result<(), Refusal>;

    /// Checks that this server has the labels in the content of a residency event.
    ///
    /// # Errors
    /// `M_FORBIDDEN`.
    fn check_residency(&self, content: &RawJson) -> Result<(), Refusal>;

    /// Changes a membership, and returns the event when it is durable here.
    fn change_membership(&self, request: RemoteMembership) -> BoxFuture<'_, Result<OwnedEventId, Refusal>>;

    /// Gets the signatures that an event of this server needs, places it in the graph, and returns its id.
    fn submit(&self, room: OwnedRoomId, event: EventFact) -> BoxFuture<'_, Result<OwnedEventId, Refusal>>;

    /// Fetches a part of the history from before this server joined a room. Returns true if the timeline grew.
    fn backfill(&self, room: OwnedRoomId) -> BoxFuture<'_, bool>;

    /// Fetches a part of what the hole at a position lacks. Returns false if a client should page past it.
    fn fill_hole(&self, room: OwnedRoomId, hole: Position) -> BoxFuture<'_, bool>;

    /// Fetches messages that a purge of history has removed, as far as other servers still have them.
    fn fetch_purged(&self, room: OwnedRoomId, messages: Vec<OwnedEventId>) -> BoxFuture<'_, ()>;

    /// After records were lost, waits briefly until another site has said what it has of a room. Fails if none does.
    fn await_restored<'a>(&'a self, room: &'a OwnedRoomId) -> BoxFuture<'a, Result<(), Refusal>>;
}

impl Engine {
    /// Enables federation, once, before commands are executed. The caller keeps `remote` alive.
    pub fn set_remote_rooms(&self, remote: Weak<dyn RemoteRooms>) {
        self.0.remote_rooms.get_or_init(|| remote);
    }

    /// The connection to other servers; `None` if federation is disabled.
    #[must_use]
    pub fn remote_rooms(&self) -> Option<Arc<dyn RemoteRooms>> {
        self.0.remote_rooms.get()?.upgrade()
    }

    pub(super) fn federates(&self) -> bool {
        self.0.remote_rooms.get().is_some()
    }
}

/// Refuses an event in a room whose residency excludes this server, because no other server would take it. Users can leave.
pub(super) fn check_residency(
    engine: &Engine,
    state: &RoomState,
    command: &RoomCommand,
) -> Result<(), Refusal> {
    let is_event = matches!(command, RoomCommand::Event(event) if event.event_type != "m.room.member" && event.event_type != RESIDENCY);
    let residency = state.state(RESIDENCY, "").filter(|_| is_event);
    match residency.and_then(|residency| Some((engine.remote_rooms()?, residency))) {
        Some((remote, residency)) => remote.check_residency(&residency.content),
        None => Ok(()),
    }
}

/// Takes the event of a decision if it cannot be appended as it is, but must pass [`RemoteRooms::submit`].
pub(super) fn take_deferred(
    engine: &Engine,
    state: &RoomState,
    command: &RoomCommand,
    facts: &mut Vec<Fact>,
) -> Option<EventFact> {
    let [Fact::Room(RoomFact::Event(fact))] = &facts[..] else { return None };
    let is_remote_invite = || {
        Pdu::parse(fact.event_id.clone(), state.room_id().to_owned(), &fact.pdu, false).is_ok_and(|event| {
            let server = alphorn_store::server_of(event.state_key.as_deref().unwrap_or_default());
            event.membership() == Some("invite") && server != engine.server_name().as_str()
        })
    };
    let is_special = || match command {
        RoomCommand::Event(event) if event.event_type == RESIDENCY => true,
        RoomCommand::Event(event) => event.event_type == "m.room.member" && is_remote_invite(),
        RoomCommand::Membership(MembershipChange::Invite { .. }) => is_remote_invite(),
        _ => false,
    };
    let is_deferred = engine.federates()
        && (state.state("m.room.policy", "").is_some() || !state.can_merge_extremities() || is_special());
    match facts.pop_if(|_| is_deferred) {
        Some(Fact::Room(RoomFact::Event(fact))) => Some(fact),
        _ => None,
    }
}

/// Returns the request for a command with which users change their own membership.
pub(super) fn own_membership(room: &OwnedRoomId, command: &RoomCommand) -> Option<RemoteMembership> {
    let parsed;
    let (user, membership, details) = match command {
        RoomCommand::Event(event)
            if event.event_type == "m.room.member"
                && event.state_key.as_deref() == Some(event.sender.as_str()) =>
        {
            let extra: Map<String, Value> = serde_json::from_str(event.content.get()).ok()?;
            let membership = Membership::parse(extra.get("membership")?.as_str()?);
            let membership = membership
                .filter(|membership| !matches!(membership, Membership::Invite | Membership::Ban))?;
            parsed = MemberDetails { extra, ..MemberDetails::default() };
            (&event.sender, membership, &parsed)
        }
        RoomCommand::Join { user, details } => (user, Membership::Join, details),
        RoomCommand::Membership(MembershipChange::Knock { user, details }) => {
            (user, Membership::Knock, details)
        }
        RoomCommand::Membership(MembershipChange::Leave { user, details }) => {
            (user, Membership::Leave, details)
        }
        _ => return None,
    };
    Some(RemoteMembership {
        room: room.clone(),
        user: user.clone(),
        membership,
        details: details.clone(),
        via: Vec::new(),
    })
}

/// Who is in a room.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Residents {
    /// No other server, or the command needs none.
    OnlyHere,
    /// This server and others.
    HereAndElsewhere,
    /// Only other servers know the current state.
    OnlyElsewhere,
}

fn residents(
    reader: &Reader<'_>,
    own: &ServerName,
    request: &RemoteMembership,
) -> Result<Residents, ReadError> {
    let Some(row) = reader.room(request.room.as_str())? else {
        return Ok(if request.membership == Membership::Leave {
            Residents::OnlyHere
        } else {
            Residents::OnlyElsewhere
        });
    };
    let membership = reader.member(row.nid, request.user.as_str())?.map(|member| member.membership);
    if request.membership == Membership::Leave
        && !matches!(membership, Some(Membership::Invite | Membership::Knock))
    {
        return Ok(Residents::OnlyHere);
    }
    let servers = reader.room_servers(row.nid)?;
    Ok(match (servers.iter().any(|server| server == own.as_str()), servers.len()) {
        (true, 1) => Residents::OnlyHere,
        (true, _) => Residents::HereAndElsewhere,
        (false, 0) if !reader.extremities(row.nid)?.is_empty() => Residents::OnlyHere,
        (false, _) => Residents::OnlyElsewhere,
    })
}

impl RoomHandle<'_> {
    /// After a restore, a client's event must not rest on a state that the other sites have left behind. Alerts and what
    /// the server does by itself never wait.
    pub(super) async fn await_restored(self, command: &RoomCommand) -> Result<(), Refusal> {
        let creates_event = match command {
            RoomCommand::Event(event) => !event.event_type.starts_with(ALERT_PREFIX),
            RoomCommand::Join { .. } | RoomCommand::Membership(_) | RoomCommand::Redact { .. } => true,
            _ => false,
        };
        let is_from_client = Caller::current().is_some_and(|caller| caller.user().is_some());
        match self.engine.remote_rooms().filter(|_| creates_event && is_from_client) {
            Some(remote) => remote.await_restored(self.id).await,
            None => Ok(()),
        }
    }

    /// Executes a command with which users change their own membership, here or through another server.
    pub(super) async fn change_own_membership(
        self,
        command: RoomCommand,
        request: RemoteMembership,
    ) -> Result<CommandResult, Refusal> {
        let read = || {
            let (own, request) = (self.engine.server_name().clone(), request.clone());
            self.engine.read(move |reader| residents(reader, &own, &request))
        };
        let mut found = read().await?;
        if found == Residents::OnlyElsewhere {
            // Another node may have created or joined the room a moment ago.
            super::loaded_room::read_barrier(self.engine).await?;
            found = read().await?;
        }
        if found != Residents::OnlyElsewhere {
            match self.execute_here(command).await {
                Err(refusal)
                    if refusal.code == ErrorCode::UnableToAuthoriseJoin
                        && found == Residents::HereAndElsewhere => {}
                result => return result,
            }
        }
        Ok(self.result(self.remote()?.change_membership(request).await?))
    }

    pub(super) async fn submit(self, event: EventFact) -> Result<CommandResult, Refusal> {
        Ok(self.result(self.remote()?.submit(self.id.clone(), event).await?))
    }

    fn remote(self) -> Result<Arc<dyn RemoteRooms>, Refusal> {
        self.engine.remote_rooms().ok_or_else(|| Refusal::writes_unavailable("the server is stopping"))
    }

    fn result(self, event_id: OwnedEventId) -> CommandResult {
        CommandResult { event_id, position: Position::end_of(self.engine.notifier().applied()) }
    }
}
