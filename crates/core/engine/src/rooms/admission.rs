//! Inviting a user in the name of a member who can do that, so that the members of a group can join its rooms.

use alphorn_domain::{Decision, Member, MemberDetails, MembershipChange, PowerLevels, RoomState};
use alphorn_model::{OwnedUserId, Refusal, UserId};
use alphorn_store::{Membership, Reader};
use serde::Deserialize;

use super::{RoomHandle, accept::accept, loaded_room::LoadedRoom};
use crate::ReadError;

/// Members that are examined to find one who can invite.
const INVITERS_MAX: usize = 50;

/// The invite that a user of this server needs to join a room. `Err` is the decision without an invite.
pub(super) fn invite(
    reader: &Reader<'_>,
    nid: i64,
    state: &RoomState,
    user: &OwnedUserId,
    details: &MemberDetails,
) -> Result<Result<MembershipChange, Decision>, ReadError> {
    let refuse = |message: &str| Ok(Err(Decision::Refuse(Refusal::forbidden(message))));
    match state.member(user) {
        Member::Unknown => return Ok(Err(Decision::Missing(vec![user.clone()]))),
        member if matches!(member.membership(), Some("join" | "invite")) || is_public(state) => {
            return Ok(Err(accept(state, Vec::new())));
        }
        _ => {}
    }
    let Some(power) = state.power_levels() else { return refuse("the room has invalid power levels") };
    let may_invite = |member: &OwnedUserId| {
        member.server_name() == user.server_name() && power.of_user(member).reaches(power.invite)
    };
    let is_joined = |member: &OwnedUserId| state.member(member).membership() == Some("join");
    let with_own_level = power.creators.iter().chain(power.users.keys());
    let mut inviters: Vec<OwnedUserId> =
        with_own_level.filter(|member| may_invite(member)).take(INVITERS_MAX).cloned().collect();
    if power.users_default >= power.invite && !inviters.iter().any(is_joined) {
        let members = reader.members_with_membership(nid, Membership::Join, INVITERS_MAX)?;
        inviters
            .extend(members.iter().filter_map(|member| UserId::parse(&member.user).ok()).filter(may_invite));
    }
    if let Some(sender) = inviters.iter().find(|member| is_joined(member)) {
        let (sender, target, details) = (sender.clone(), user.clone(), details.clone());
        return Ok(Ok(MembershipChange::Invite { sender, target, details }));
    }
    inviters.retain(|member| matches!(state.member(member), Member::Unknown));
    if inviters.is_empty() {
        return refuse("no local member of the room can invite people");
    }
    Ok(Err(Decision::Missing(inviters)))
}

fn is_public(state: &RoomState) -> bool {
    #[derive(Deserialize)]
    struct Content {
        join_rule: String,
    }
    let rules = state.state("m.room.join_rules", "");
    let content: Option<Content> = rules.and_then(|event| serde_json::from_str(event.content.get()).ok());
    content.is_some_and(|content| content.join_rule == "public")
}

impl RoomHandle<'_> {
    /// Returns the current power levels.
    ///
    /// # Errors
    /// `M_FORBIDDEN` if they are invalid, or `M_NOT_FOUND` for an unknown room.
    pub async fn power_levels(self) -> Result<PowerLevels, Refusal> {
        let room = LoadedRoom::load(self.engine, self.id).await?;
        room.state
            .power_levels()
            .cloned()
            .ok_or_else(|| Refusal::forbidden("the room has invalid power levels"))
    }

    /// Checks that a user is in the room and can invite others.
    ///
    /// # Errors
    /// `M_FORBIDDEN`, or `M_NOT_FOUND` for an unknown room.
    pub async fn check_inviter(self, user: &OwnedUserId) -> Result<(), Refusal> {
        let room = LoadedRoom::load(self.engine, self.id).await?;
        let (nid, name) = (room.nid, user.to_string());
        let member = self.engine.read(move |reader| Ok(reader.member(nid, &name)?)).await?;
        if room.state.is_closed() {
            return Err(Refusal::forbidden("this room was closed by an administrator of the server"));
        }
        if member.is_none_or(|member| member.membership != Membership::Join) {
            return Err(Refusal::forbidden("you are not in this room"));
        }
        if room.state.power_levels().is_none_or(|power| !power.of_user(user).reaches(power.invite)) {
            return Err(Refusal::forbidden("your power level does not allow inviting people to this room"));
        }
        Ok(())
    }
}
