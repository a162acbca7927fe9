//! Redactions. From room version 3 on, the authorisation rules allow every redaction, and servers decide whether it
//! takes effect. This server refuses redactions that would not. Specification: Client-Server API, "Redactions"; room
//! version 3, "Handling redactions".

use alphorn_model::fact::Transaction;
use alphorn_model::{OwnedEventId, OwnedUserId, RawJson, Refusal};
use serde_json::{Map, Value};

use super::{Context, Decision, NewEvent, StepResult, authorise, build_event, check_room, into_decision};
use crate::{Pdu, RoomState};

/// A redaction that a user of this server requests.
#[derive(Debug, Clone)]
pub struct Redaction<'a> {
    /// The user who redacts.
    pub sender: OwnedUserId,
    /// The event to redact.
    pub target: &'a Pdu,
    /// The reason.
    pub reason: Option<String>,
    /// Additional fields of the content.
    pub extra: Map<String, Value>,
    /// The client's transaction id.
    pub transaction: Option<Transaction>,
    /// The event's timestamp, if it is not the current time (application services).
    pub timestamp_ms: Option<u64>,
}

/// Decides a redaction. Users can redact their own events; redacting others requires the power level `redact`.
#[must_use]
pub fn decide_redaction(state: &RoomState, redaction: Redaction<'_>, ctx: &Context<'_>) -> Decision {
    into_decision(redact(state, redaction, ctx))
}

fn redact(state: &RoomState, redaction: Redaction<'_>, ctx: &Context<'_>) -> StepResult<Decision> {
    check_room(state)?;
    let target = redaction.target;
    if target.room_id != state.room_id() {
        return Err(Refusal::not_found("event not found in this room").into());
    }
    if target.type_str() == "m.room.create" {
        return Err(Refusal::forbidden("the creation event of a room cannot be redacted").into());
    }
    let Redaction { sender, mut extra, .. } = redaction;
    if target.sender != sender {
        require_redact_level(state, &sender)?;
    }
    if let Some(reason) = redaction.reason {
        extra.insert("reason".to_owned(), Value::String(reason));
    }
    let mut event = NewEvent {
        transaction: redaction.transaction,
        timestamp_ms: redaction.timestamp_ms,
        ..NewEvent::new(sender, "m.room.redaction", None, RawJson::default())
    };
    if state.rules().redaction.content_field_redacts {
        extra.insert("redacts".to_owned(), Value::String(target.event_id.to_string()));
    } else {
        extra.remove("redacts");
        event.redacts = Some(target.event_id.clone());
    }
    event.content = raw(&Value::Object(extra))?;
    build_event(state, event, ctx)
}

/// Decides a redaction whose target is not loaded. It requires the power level `redact`.
pub(super) fn without_target(
    state: &RoomState,
    mut event: NewEvent,
    ctx: &Context<'_>,
) -> StepResult<Decision> {
    require_redact_level(state, &event.sender)?;
    let mut content: Map<String, Value> = serde_json::from_str(event.content.get())
        .map_err(|_| Refusal::bad_json("the content must be an object"))?;
    let in_content =
        content.get("redacts").and_then(Value::as_str).and_then(|id| OwnedEventId::try_from(id).ok());
    let target = event.redacts.take().or(in_content);
    let target = target.ok_or_else(|| Refusal::missing_param("'redacts' must be an event id"))?;
    if state.rules().redaction.content_field_redacts {
        content.insert("redacts".to_owned(), Value::String(target.to_string()));
        event.content = raw(&Value::Object(content))?;
    } else {
        event.redacts = Some(target);
    }
    build_event(state, event, ctx)
}

fn require_redact_level(state: &RoomState, sender: &OwnedUserId) -> StepResult<()> {
    authorise::require(state, std::iter::once(sender.clone()))?;
    if state.member(sender).membership() != Some("join") {
        return Err(authorise::not_joined(sender).into());
    }
    let has_level = state.power_levels().is_some_and(|power| power.of_user(sender).reaches(power.redact));
    if has_level {
        Ok(())
    } else {
        Err(Refusal::forbidden("you can only redact your own events in this room").into())
    }
}

fn raw(value: &Value) -> Result<RawJson, Refusal> {
    RawJson::of(value).map_err(|error| Refusal::caused_by(&error))
}
