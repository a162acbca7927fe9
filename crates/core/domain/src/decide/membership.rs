//! Membership changes. Specification: Client-Server API, "Room membership"; room version 8, restricted rooms; room
//! version 7, knocking.

mod restricted;
mod template;

pub use self::restricted::needs_authorising_user;
pub use self::template::{complete_template, decide_template};

use alphorn_model::fact::Transaction;
use alphorn_model::{ErrorCode, OwnedUserId, RawJson, Refusal, UserId};
use serde_json::{Map, Value};

use super::{Context, Decision, NewEvent, StepResult, authorise, build_event, check_room, into_decision};
use crate::RoomState;

/// The content of a membership event except for the membership.
#[derive(Debug, Clone, Default)]
pub struct MemberDetails {
    /// The member's display name.
    pub displayname: Option<String>,
    /// The member's avatar.
    pub avatar_url: Option<String>,
    /// The reason.
    pub reason: Option<String>,
    /// Whether the invite is for a direct chat.
    pub is_direct: bool,
    /// Additional fields of the content, such as `third_party_invite`.
    pub extra: Map<String, Value>,
    /// Whether this server has checked the `third_party_invite` in `extra`. That of a client is refused.
    pub is_third_party_invite_checked: bool,
    /// The client's transaction id.
    pub transaction: Option<Transaction>,
    /// The event's timestamp, if it is not the current time (application services).
    pub timestamp_ms: Option<u64>,
}

impl MemberDetails {
    /// Creates details with only a reason.
    #[must_use]
    pub fn reason(reason: Option<String>) -> Self {
        Self { reason, ..Self::default() }
    }
}

/// A membership change that a user of this server requests.
#[derive(Debug, Clone)]
pub enum MembershipChange {
    /// `user` joins, or changes the content of their membership event.
    Join {
        /// The user.
        user: OwnedUserId,
        /// Further content of the event.
        details: MemberDetails,
        /// Whether the user is a member of one of the rooms that a restricted join rule allows.
        allowed_by_rooms: bool,
    },
    /// `user` has a new profile. This changes the membership event of joined users only.
    UpdateProfile {
        /// The user.
        user: OwnedUserId,
        /// The display name.
        displayname: Option<String>,
        /// The avatar.
        avatar_url: Option<String>,
    },
    /// `sender` invites `target`.
    Invite {
        /// The user who invites.
        sender: OwnedUserId,
        /// The user who is invited.
        target: OwnedUserId,
        /// Further content of the event, with the profile of the target.
        details: MemberDetails,
    },
    /// `user` leaves, rejects an invite, or withdraws a knock.
    Leave {
        /// The user.
        user: OwnedUserId,
        /// Further content of the event.
        details: MemberDetails,
    },
    /// `sender` removes `target`, or revokes an invite.
    Kick {
        /// The user who removes.
        sender: OwnedUserId,
        /// The user who is removed.
        target: OwnedUserId,
        /// Further content of the event.
        details: MemberDetails,
    },
    /// `sender` bans `target`.
    Ban {
        /// The user who bans.
        sender: OwnedUserId,
        /// The user who is banned.
        target: OwnedUserId,
        /// Further content of the event.
        details: MemberDetails,
    },
    /// `sender` unbans `target`.
    Unban {
        /// The user who unbans.
        sender: OwnedUserId,
        /// The user who is unbanned.
        target: OwnedUserId,
        /// Further content of the event.
        details: MemberDetails,
    },
    /// `user` knocks.
    Knock {
        /// The user.
        user: OwnedUserId,
        /// Further content of the event.
        details: MemberDetails,
    },
}

/// Decides a membership change.
#[must_use]
pub fn decide_membership(state: &RoomState, change: MembershipChange, ctx: &Context<'_>) -> Decision {
    into_decision(change_membership(state, change, ctx))
}

fn change_membership(state: &RoomState, change: MembershipChange, ctx: &Context<'_>) -> StepResult<Decision> {
    use MembershipChange as Change;
    check_room(state)?;
    match change {
        Change::Join { user, details, allowed_by_rooms } => join(state, user, details, allowed_by_rooms, ctx),
        Change::UpdateProfile { user, displayname, avatar_url } => {
            let details = MemberDetails { displayname, avatar_url, ..MemberDetails::default() };
            update_profile(state, user, details, ctx)
        }
        Change::Leave { user, details } => leave(state, user, details, ctx),
        Change::Knock { user, details } => knock(state, user, details, ctx),
        Change::Invite { sender, target, details } => {
            change_other_member(state, "invite", sender, target, details, check_invite, ctx)
        }
        Change::Kick { sender, target, details } => {
            change_other_member(state, "leave", sender, target, details, check_kick, ctx)
        }
        Change::Ban { sender, target, details } => {
            change_other_member(state, "ban", sender, target, details, |_, _| Ok(()), ctx)
        }
        Change::Unban { sender, target, details } => {
            change_other_member(state, "leave", sender, target, details, check_unban, ctx)
        }
    }
}

fn join(
    state: &RoomState,
    user: OwnedUserId,
    mut details: MemberDetails,
    allowed_by_rooms: bool,
    ctx: &Context<'_>,
) -> StepResult<Decision> {
    authorise::require(state, std::iter::once(user.clone()))?;
    if state.member(&user).membership() == Some("ban") {
        return Err(Refusal::forbidden("you are banned from this room").into());
    }
    details.extra.remove(restricted::AUTHORISED_VIA);
    if let Some(authoriser) = restricted::find_authorising_user(state, &user, allowed_by_rooms, ctx)? {
        details.extra.insert(restricted::AUTHORISED_VIA.to_owned(), Value::String(authoriser.to_string()));
    }
    build_event(state, membership_event("join", user.clone(), user, details)?, ctx)
}

/// Fields that describe the join itself, and are not repeated when the profile changes.
const JOIN_ONLY_FIELDS: [&str; 7] = [
    "membership",
    "displayname",
    "avatar_url",
    "reason",
    "is_direct",
    "third_party_invite",
    restricted::AUTHORISED_VIA,
];

fn update_profile(
    state: &RoomState,
    user: OwnedUserId,
    mut details: MemberDetails,
    ctx: &Context<'_>,
) -> StepResult<Decision> {
    authorise::require(state, std::iter::once(user.clone()))?;
    let member = state.member(&user);
    let (Some("join"), Some(current)) = (member.membership(), member.event()) else {
        return Err(authorise::not_joined(&user).into());
    };
    let content: Map<String, Value> = serde_json::from_str(current.content.get()).unwrap_or_default();
    let text = |key: &str| content.get(key).and_then(Value::as_str);
    if text("displayname") == details.displayname.as_deref()
        && text("avatar_url") == details.avatar_url.as_deref()
    {
        return Ok(Decision::Existing(current.event_id.clone()));
    }
    details.extra = content;
    details.extra.retain(|key, _| !JOIN_ONLY_FIELDS.contains(&key.as_str()));
    build_event(state, membership_event("join", user.clone(), user, details)?, ctx)
}

fn leave(
    state: &RoomState,
    user: OwnedUserId,
    details: MemberDetails,
    ctx: &Context<'_>,
) -> StepResult<Decision> {
    authorise::require(state, std::iter::once(user.clone()))?;
    let member = state.member(&user);
    match (member.membership(), member.event()) {
        (Some("join" | "invite" | "knock"), _) => {
            build_event(state, membership_event("leave", user.clone(), user, details)?, ctx)
        }
        (Some("leave"), Some(left)) if left.sender == user => Ok(Decision::Existing(left.event_id.clone())),
        (Some("ban"), _) => Err(Refusal::forbidden("you are banned from this room").into()),
        _ => Err(authorise::not_joined(&user).into()),
    }
}

fn knock(
    state: &RoomState,
    user: OwnedUserId,
    details: MemberDetails,
    ctx: &Context<'_>,
) -> StepResult<Decision> {
    if !state.rules().authorization.knocking {
        return Err(Refusal::forbidden("rooms of this version do not support knocking").into());
    }
    authorise::require(state, std::iter::once(user.clone()))?;
    match state.member(&user).membership() {
        Some("ban") => return Err(Refusal::forbidden("you are banned from this room").into()),
        Some("join") => return Err(Refusal::forbidden("you are already in this room").into()),
        Some("invite") => return Err(Refusal::forbidden("you are already invited to this room").into()),
        _ => {}
    }
    build_event(state, membership_event("knock", user.clone(), user, details)?, ctx)
}

type TargetCheck = fn(&UserId, Option<&str>) -> Result<(), Refusal>;

/// Changes the membership of another user.
fn change_other_member(
    state: &RoomState,
    membership: &str,
    sender: OwnedUserId,
    target: OwnedUserId,
    details: MemberDetails,
    check: TargetCheck,
    ctx: &Context<'_>,
) -> StepResult<Decision> {
    authorise::require(state, [sender.clone(), target.clone()].into_iter())?;
    // A third-party invite is valid by its signature, even if the inviter has left.
    let is_third_party_invite = membership == "invite" && details.extra.contains_key("third_party_invite");
    // Members choose the keys of such invites, so they could sign one after their own removal.
    if is_third_party_invite && !details.is_third_party_invite_checked {
        return Err(Refusal::forbidden("only the server can set `third_party_invite`").into());
    }
    if !is_third_party_invite && state.member(&sender).membership() != Some("join") {
        return Err(authorise::not_joined(&sender).into());
    }
    check(&target, state.member(&target).membership())?;
    build_event(state, membership_event(membership, sender, target, details)?, ctx)
}

fn check_invite(target: &UserId, membership: Option<&str>) -> Result<(), Refusal> {
    match membership {
        Some("join") => Err(Refusal::forbidden(format!("{target} is already in the room"))),
        Some("ban") => Err(Refusal::forbidden(format!("{target} is banned from the room"))),
        _ => Ok(()),
    }
}

fn check_kick(target: &UserId, membership: Option<&str>) -> Result<(), Refusal> {
    match membership {
        Some("join" | "invite" | "knock") => Ok(()),
        _ => Err(Refusal::forbidden(format!("{target} is not in the room"))),
    }
}

fn check_unban(target: &UserId, membership: Option<&str>) -> Result<(), Refusal> {
    match membership {
        Some("ban") => Ok(()),
        _ => {
            let message = format!("{target} is not banned from the room");
            Err(Refusal::new(ErrorCode::BadState, message).with_status(403))
        }
    }
}

/// Decides a membership event that was sent as a regular state event.
pub(super) fn from_event(state: &RoomState, event: NewEvent, ctx: &Context<'_>) -> StepResult<Decision> {
    let target = event.state_key.as_deref().and_then(|key| UserId::parse(key).ok());
    let target = target.ok_or_else(|| Refusal::invalid_param("the state key is not a user id"))?;
    let mut extra: Map<String, Value> = serde_json::from_str(event.content.get())
        .map_err(|_| Refusal::bad_json("the content must be an object"))?;
    let Some(Value::String(membership)) = extra.remove("membership") else {
        return Err(Refusal::bad_json("'membership' must be a string").into());
    };
    let details = MemberDetails {
        extra,
        transaction: event.transaction,
        timestamp_ms: event.timestamp_ms,
        ..MemberDetails::default()
    };
    let sender = event.sender;
    let change = match membership.as_str() {
        "join" if sender == target => {
            MembershipChange::Join { user: target, details, allowed_by_rooms: false }
        }
        "join" => return Err(Refusal::forbidden("cannot join on behalf of another user").into()),
        "knock" if sender == target => MembershipChange::Knock { user: target, details },
        "knock" => return Err(Refusal::forbidden("cannot knock on behalf of another user").into()),
        "leave" if sender == target => MembershipChange::Leave { user: target, details },
        "leave" => {
            authorise::require(state, std::iter::once(target.clone()))?;
            match state.member(&target).membership() {
                Some("ban") => MembershipChange::Unban { sender, target, details },
                _ => MembershipChange::Kick { sender, target, details },
            }
        }
        "invite" => MembershipChange::Invite { sender, target, details },
        "ban" => MembershipChange::Ban { sender, target, details },
        other => return Err(Refusal::bad_json(format!("'{other}' is not a valid membership")).into()),
    };
    change_membership(state, change, ctx)
}

fn membership_event(
    membership: &str,
    sender: OwnedUserId,
    target: OwnedUserId,
    details: MemberDetails,
) -> Result<NewEvent, Refusal> {
    let MemberDetails { displayname, avatar_url, reason, is_direct, extra: mut content, .. } = details;
    if membership != "join" {
        content.remove(restricted::AUTHORISED_VIA);
    }
    content.insert("membership".to_owned(), Value::String(membership.to_owned()));
    for (key, value) in [("displayname", displayname), ("avatar_url", avatar_url), ("reason", reason)] {
        if let Some(value) = value {
            content.insert(key.to_owned(), Value::String(value));
        }
    }
    if is_direct {
        content.insert("is_direct".to_owned(), Value::Bool(true));
    }
    let content = RawJson::of(&Value::Object(content)).map_err(|error| Refusal::caused_by(&error))?;
    Ok(NewEvent {
        transaction: details.transaction,
        timestamp_ms: details.timestamp_ms,
        ..NewEvent::new(sender, "m.room.member", Some(target.to_string()), content)
    })
}
