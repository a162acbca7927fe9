//! Removes the members of rooms that an administrator closed or shut down. They leave in their own names, in the
//! background. The store knows which rooms are pending, so that a restart loses none.

mod shutdowns;

use std::collections::HashSet;

use alphorn_domain::{MemberDetails, MembershipChange};
use alphorn_model::{Fact, OwnedRoomId, OwnedUserId, Position, Refusal, ServerName, fact::RoomFact};
use alphorn_store::{Member, Membership, Reader};
use alphorn_worker::{NextRound, Worker};
use futures_util::future::join_all;
use serde_json::{Map, Value};

use crate::{Engine, ReadError, RoomCommand, account_follow_ups::is_temporary};

/// The field of a leave event that tells clients that the room was closed, and that the member did not choose to leave.
const ROOM_CLOSED: &str = "io.alphorn.room_closed";

/// Rooms processed in one round.
const ROOMS_PER_ROUND_MAX: usize = 10;

/// Members of a room that are examined at once.
const MEMBERS_PER_STEP_MAX: usize = 200;

/// Returns true if a user of this server has joined a room, or is invited.
pub(crate) fn has_local_members(reader: &Reader<'_>, nid: i64, own: &ServerName) -> Result<bool, ReadError> {
    let has = |membership| reader.had_member_at(nid, own.as_str(), membership, Position::END);
    Ok(has(Membership::Join)? || has(Membership::Invite)?)
}

impl Engine {
    /// Removes the members of closed rooms until the future is dropped.
    pub(crate) async fn empty_closed_rooms(&self) {
        let changes = self.changes(|fact| matches!(fact, Fact::Room(RoomFact::ClosureChanged { .. })));

        // Members of other servers stay, so a room can be listed although nothing is left to do.
        let round = || async {
            let mut finished = HashSet::new();
            while self.empty_some_rooms(&mut finished).await? {}
            Ok(NextRound::OnTrigger)
        };
        Worker::new("closed rooms").on_change(&changes).run(round).await;
    }

    /// Empties some rooms. Returns true if there may be more.
    async fn empty_some_rooms(&self, finished: &mut HashSet<i64>) -> Result<bool, Refusal> {
        let limit = finished.len() + ROOMS_PER_ROUND_MAX;
        let mut rooms = self.read(move |reader| Ok(reader.rooms_to_empty(limit)?)).await?;
        rooms.retain(|row| !finished.contains(&row.nid));
        for row in &rooms {
            let (nid, own) = (row.nid, self.server_name().clone());
            if let Ok(room) = OwnedRoomId::try_from(row.room_id.as_str())
                && self.read(move |reader| has_local_members(reader, nid, &own)).await?
            {
                self.remove_members(&room, nid, None).await?;
            }
            finished.insert(nid);
        }
        Ok(!rooms.is_empty())
    }

    /// Removes the local members of a room while it is closed. Those who have joined it enter `new_room` first.
    async fn remove_members(
        &self,
        room: &OwnedRoomId,
        nid: i64,
        new_room: Option<&OwnedRoomId>,
    ) -> Result<(), Refusal> {
        let mut after = String::new();
        loop {
            let read = self.read(move |reader| {
                if reader.room_by_nid(nid)?.is_none_or(|row| !row.closed) {
                    return Ok(Vec::new());
                }
                Ok(reader.members_after_user(nid, &after, MEMBERS_PER_STEP_MAX)?)
            });
            let members = read.await?;
            let Some(last) = members.last() else { return Ok(()) };
            after = last.user.clone();
            let mut removals = Vec::new();
            for member in members {
                removals.push(self.remove_member(room, member, new_room));
            }
            join_all(removals).await.into_iter().collect::<Result<(), Refusal>>()?;
        }
    }

    /// Fails only if a repetition may succeed.
    async fn remove_member(
        &self,
        room: &OwnedRoomId,
        member: Member,
        new_room: Option<&OwnedRoomId>,
    ) -> Result<(), Refusal> {
        let Ok(user) = OwnedUserId::try_from(member.user) else { return Ok(()) };
        if user.server_name() != self.server_name()
            || matches!(member.membership, Membership::Leave | Membership::Ban)
        {
            return Ok(());
        }
        if let Some(new_room) = new_room.filter(|_| member.membership == Membership::Join) {
            let entered = Box::pin(self.enter_new_room(new_room, user.clone())).await;
            unless_permanent(entered, new_room, "move a member to the new room")?;
        }
        let details = MemberDetails {
            reason: Some("This room was closed.".to_owned()),
            extra: Map::from_iter([(ROOM_CLOSED.to_owned(), Value::Bool(true))]),
            ..MemberDetails::default()
        };
        let leave = RoomCommand::Membership(MembershipChange::Leave { user, details });
        let left = Box::pin(self.room(room).execute(leave)).await;
        unless_permanent(left.map(drop), room, "remove a member from a closed room")
    }
}

/// Logs a refusal that a repetition would not change, and returns any other.
fn unless_permanent(result: Result<(), Refusal>, room: &OwnedRoomId, step: &str) -> Result<(), Refusal> {
    match result {
        Err(refusal) if !is_temporary(&refusal) => {
            tracing::warn!(%room, %refusal, "could not {step}");
            Ok(())
        }
        result => result,
    }
}
