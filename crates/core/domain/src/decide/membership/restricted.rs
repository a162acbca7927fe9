//! Joins of restricted rooms: selects the local user who authorises them. Specification: room version 8, "Authorization
//! rules"; Client-Server API, "Restricted rooms".

use std::collections::BTreeSet;

use alphorn_model::{ErrorCode, OwnedUserId, Refusal, ServerName, UserId};

use super::super::{Context, StepResult, authorise};
use crate::{Pdu, PowerLevels, RoomState, UserPower};

/// The field of a membership event that contains the authorising user.
pub(super) const AUTHORISED_VIA: &str = "join_authorised_via_users_server";

/// Maximum number of users whose membership is checked.
const CANDIDATES_MAX: usize = 50;

/// Returns the user who authorises a join, if the join rules require one.
pub(super) fn find_authorising_user(
    state: &RoomState,
    user: &UserId,
    allowed_by_rooms: bool,
    ctx: &Context<'_>,
) -> StepResult<Option<OwnedUserId>> {
    let is_joined_or_invited = matches!(state.member(user).membership(), Some("join" | "invite"));
    if is_joined_or_invited || !state.is_restricted() {
        return Ok(None);
    }
    if !allowed_by_rooms {
        return Err(Refusal::forbidden("only members of certain other rooms can join this room").into());
    }
    let power = state.power_levels().ok_or_else(|| Refusal::internal())?;
    let candidates = candidates(state, power, ctx);
    for candidate in &candidates {
        if state.member(candidate).membership() == Some("join") {
            return Ok(Some(candidate.clone()));
        }
    }
    authorise::require(state, candidates.into_iter())?;
    Err(Refusal::new(ErrorCode::UnableToAuthoriseJoin, "no local member can authorise this join").into())
}

/// Whether any joined user of this server can authorise a restricted join, and none of them is in memory. Providing the
/// membership event of one such user before the decision lets more joins succeed.
#[must_use]
pub fn needs_authorising_user(state: &RoomState, server_name: &ServerName) -> bool {
    let everybody_may_invite = state.power_levels().is_some_and(|power| power.users_default >= power.invite);
    let is_local_member =
        |user: &UserId, event: &Pdu| user.server_name() == server_name && event.membership() == Some("join");
    state.is_restricted()
        && everybody_may_invite
        && !state.loaded_members().any(|(user, event)| is_local_member(user, event))
}

/// Returns the users of this server who could authorise the join if they are members, the most powerful first. Users
/// without a power level of their own are taken from the memberships and senders of state events in memory.
fn candidates(state: &RoomState, power: &PowerLevels, ctx: &Context<'_>) -> Vec<OwnedUserId> {
    let with_own_level = power.creators.iter().chain(power.users.keys());
    let senders = state.state_events().map(|event| &event.sender);
    let loaded = state.loaded_members().filter(|(_, event)| event.membership() == Some("join"));
    let authorised: BTreeSet<(std::cmp::Reverse<UserPower>, &OwnedUserId)> = with_own_level
        .chain(senders)
        .chain(loaded.map(|(user, _)| user))
        .filter(|user| user.server_name() == &**ctx.signer.server_name())
        .map(|user| (std::cmp::Reverse(power.of_user(user)), user))
        .filter(|(level, _)| level.0.reaches(power.invite))
        .collect();
    authorised.into_iter().take(CANDIDATES_MAX).map(|(_, user)| user.clone()).collect()
}
