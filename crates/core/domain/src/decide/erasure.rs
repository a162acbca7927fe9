//! The redaction that announces an erased event (`docs/decisions/0175`). Its sender is the erased person, who has left the
//! room. So it follows an event at which they were still a member, and the authorisation rules allow it there.

use std::sync::Arc;

use alphorn_model::fact::{EventFact, Placement};
use alphorn_model::{OwnedEventId, OwnedRoomId, OwnedUserId, RawJson, Refusal};
use ruma_common::room_version_rules::RoomVersionRules;
use ruma_common::{CanonicalJsonObject, CanonicalJsonValue as Json};
use ruma_events::TimelineEventType;

use super::assemble::{Draft, sign_event};
use super::{Context, authorise};
use crate::{Pdu, graph::check_by_state, room::DEPTH_MAX};

/// A place in a room's graph at which a user was a member.
#[derive(Debug, Clone)]
pub struct FormerMembership {
    /// The event that the redaction follows.
    pub previous: Arc<Pdu>,
    /// The creation event, the power levels and the user's join in the state after that event.
    pub state: Vec<Arc<Pdu>>,
}

/// An erased event to announce.
#[derive(Debug, Clone)]
pub struct ErasedEvent<'a> {
    /// The room.
    pub room_id: OwnedRoomId,
    /// The erased person.
    pub user: OwnedUserId,
    /// The event.
    pub event_id: OwnedEventId,
    /// Where the person was last a member, if they were one.
    pub membership: Option<&'a FormerMembership>,
}

/// Builds the redaction for an erased event. If the rules do not allow it, it has no previous events, and only the devices
/// of this server receive it.
///
/// # Errors
/// If it cannot be signed.
pub fn announce_erasure(
    rules: &RoomVersionRules,
    erased: &ErasedEvent<'_>,
    ctx: &Context<'_>,
) -> Result<EventFact, Refusal> {
    let mut draft = draft_redaction(rules, erased, ctx)?;

    if let Some(FormerMembership { previous, state }) = erased.membership {
        let id = authorise::provisional_id(&draft).map_err(Refusal::bad_json)?;
        if check_by_state(rules, &draft.to_pdu(id), state).is_ok() {
            let is_implied = |event: &Pdu| {
                rules.authorization.room_create_event_id_as_room_id && event.type_str() == "m.room.create"
            };
            draft.auth = state.iter().filter(|event| !is_implied(event)).cloned().collect();
            draft.prev = vec![(previous.event_id.clone(), previous.reference_hash.clone())];
            draft.depth = previous.depth.saturating_add(1).min(DEPTH_MAX);
        }
    }

    Ok(EventFact { placement: Placement::Missed, ..sign_event(rules, draft, ctx)? })
}

/// Returns a redaction without a place in the graph.
fn draft_redaction(
    rules: &RoomVersionRules,
    erased: &ErasedEvent<'_>,
    ctx: &Context<'_>,
) -> Result<Draft, Refusal> {
    let is_in_content = rules.redaction.content_field_redacts;
    let target = is_in_content.then(|| ("redacts".to_owned(), Json::String(erased.event_id.to_string())));
    let object = CanonicalJsonObject::from_iter(target);

    Ok(Draft {
        room_id: erased.room_id.clone(),
        sender: erased.user.clone(),
        event_type: TimelineEventType::RoomRedaction,
        type_text: "m.room.redaction".to_owned(),
        state_key: None,
        content: RawJson::of(&object).map_err(|error| Refusal::caused_by(&error))?,
        object,
        redacts: (!is_in_content).then(|| erased.event_id.clone()),
        transaction: None,
        timestamp_ms: ctx.now_ms,
        sticky_ms: None,
        depth: 1,
        prev: Vec::new(),
        auth: Vec::new(),
        has_room_id: true,
    })
}
