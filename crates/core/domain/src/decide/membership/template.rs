//! Templates of membership events, with which a server changes the membership of its user in a room that it is not in.
//! Specification: Server-Server API, "Joining Rooms", "Knocking upon a room", "Leaving Rooms (Rejecting Invites)".

use alphorn_model::{OwnedUserId, Refusal, RoomId, UserId, fact::EventFact};
use ruma_common::{CanonicalJsonObject, CanonicalJsonValue as Json, room_version_rules::RoomVersionRules};

use super::{MemberDetails, membership_event, restricted};
use crate::RoomState;
use crate::decide::{Context, Decision, assemble, authorise, check_room, content, draft_event};

/// Creates the unsigned event with which a user of another server joins, knocks or leaves.
///
/// # Errors
/// The refusal, or the membership events that must be loaded first.
pub fn decide_template(
    state: &RoomState,
    user: &OwnedUserId,
    membership: &str,
    allowed_by_rooms: bool,
    ctx: &Context<'_>,
) -> Result<CanonicalJsonObject, Decision> {
    check_room(state)?;
    authorise::require(state, std::iter::once(user.clone()))?;
    let mut details = MemberDetails::default();
    if membership == "join"
        && let Some(authoriser) = restricted::find_authorising_user(state, user, allowed_by_rooms, ctx)?
    {
        details.extra.insert(restricted::AUTHORISED_VIA.to_owned(), authoriser.as_str().into());
    }
    let draft = draft_event(state, membership_event(membership, user.clone(), user.clone(), details)?, ctx)?;
    Ok(assemble::serialize_event(state.rules(), draft)?)
}

/// Creates the signed membership event of a local user from another server's template. Only the event's place in the
/// graph and the authorising user are taken from it, so that server cannot choose what this one signs.
///
/// # Errors
/// `M_BAD_JSON` if the template is incomplete or describes another event, or the details are invalid.
pub fn complete_template(
    mut template: CanonicalJsonObject,
    (room, rules): (&RoomId, &RoomVersionRules),
    (user, membership): (&UserId, &str),
    mut details: MemberDetails,
    ctx: &Context<'_>,
) -> Result<EventFact, Refusal> {
    let offered =
        template.remove("content").and_then(|content| content.as_object().cloned()).unwrap_or_default();
    if offered.get("membership").and_then(Json::as_str).is_some_and(|offered| offered != membership) {
        return Err(Refusal::bad_json("the template has another membership"));
    }
    details.extra.remove(restricted::AUTHORISED_VIA);
    if let Some(authoriser) = offered.get(restricted::AUTHORISED_VIA).and_then(Json::as_str) {
        // The signature of this server must not authorise its own join.
        if UserId::parse(authoriser).is_ok_and(|other| other.server_name() == user.server_name()) {
            return Err(Refusal::bad_json("the template names an authorising user of this server"));
        }
        details.extra.insert(restricted::AUTHORISED_VIA.to_owned(), authoriser.into());
    }
    let new = membership_event(membership, user.to_owned(), user.to_owned(), details)?;
    let mut event = CanonicalJsonObject::from([
        ("content".to_owned(), Json::Object(content::parse(&new.content)?)),
        ("origin_server_ts".to_owned(), assemble::integer(ctx.now_ms)?),
    ]);
    let names = [
        ("room_id", room.as_str()),
        ("sender", user.as_str()),
        ("state_key", user.as_str()),
        ("type", "m.room.member"),
    ];
    for (field, value) in names {
        if template.get(field).is_some_and(|offered| offered.as_str() != Some(value)) {
            return Err(Refusal::bad_json(format!("the template has another `{field}`")));
        }
        event.insert(field.to_owned(), Json::String(value.to_owned()));
    }
    for field in ["auth_events", "prev_events", "depth"] {
        let value = template
            .remove(field)
            .ok_or_else(|| Refusal::bad_json(format!("the template has no `{field}`")))?;
        event.insert(field.to_owned(), value);
    }
    assemble::sign_object(rules, event, ctx)
}
