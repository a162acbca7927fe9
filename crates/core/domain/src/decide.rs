//! Decides commands against a room's current state. Pure: the same state, command and context result in the same facts.

mod assemble;
mod authorise;
mod content;
mod creation;
mod erasure;
mod membership;
mod redaction;

use alphorn_model::fact::{RoomFact, Transaction};
use alphorn_model::{Entropy, ErrorCode, Fact, OwnedEventId, OwnedUserId, RawJson, Refusal};
use ruma_events::TimelineEventType;

pub use self::creation::{NewRoom, Preset, choose_room_id, decide_creation};
pub use self::erasure::{ErasedEvent, FormerMembership, announce_erasure};
pub use self::membership::{
    MemberDetails, MembershipChange, complete_template, decide_membership, decide_template,
    needs_authorising_user,
};
pub use self::redaction::{Redaction, decide_redaction};

use self::assemble::Draft;
use crate::{RoomState, Signer};

/// What a decision needs besides the state and the command.
#[derive(Clone, Copy)]
pub struct Context<'a> {
    /// Signs events of this server.
    pub signer: &'a Signer,
    /// Milliseconds since the Unix epoch.
    pub now_ms: u64,
    /// Randomness for ids.
    pub entropy: &'a dyn Entropy,
}

/// The result of a command.
#[derive(Debug, Clone)]
pub enum Decision {
    /// The command is accepted as these facts. The event id is that of the requested event, which is the last one.
    Accept(Vec<Fact>, OwnedEventId),
    /// Nothing needs to change, because this existing event has the same effect.
    Existing(OwnedEventId),
    /// The command is refused.
    Refuse(Refusal),
    /// The decision depends on the membership events of these users. The caller must load and provide them, and decide
    /// again.
    Missing(Vec<OwnedUserId>),
}

impl From<Refusal> for Decision {
    fn from(refusal: Refusal) -> Self {
        Self::Refuse(refusal)
    }
}

/// The result of one step of a decision. `Err` contains the decision if it is made early.
type StepResult<T> = Result<T, Decision>;

fn into_decision(result: StepResult<Decision>) -> Decision {
    result.unwrap_or_else(|decision| decision)
}

/// An event that a user of this server wants to send.
#[derive(Debug, Clone)]
pub struct NewEvent {
    /// The sender.
    pub sender: OwnedUserId,
    /// The event type.
    pub event_type: String,
    /// The state key, if it is a state event.
    pub state_key: Option<String>,
    /// The content: a JSON object.
    pub content: RawJson,
    /// The event to redact, if the content does not contain it.
    pub redacts: Option<OwnedEventId>,
    /// The client's transaction id.
    pub transaction: Option<Transaction>,
    /// The event's timestamp, if it is not the current time (application services).
    pub timestamp_ms: Option<u64>,
    /// For how many milliseconds the event is sticky. Specification: MSC4354.
    pub sticky_ms: Option<u64>,
}

impl NewEvent {
    /// Creates an event without a transaction id and with the current time.
    pub fn new(
        sender: OwnedUserId,
        event_type: impl Into<String>,
        state_key: Option<String>,
        content: RawJson,
    ) -> Self {
        Self {
            sender,
            event_type: event_type.into(),
            state_key,
            content,
            redacts: None,
            transaction: None,
            timestamp_ms: None,
            sticky_ms: None,
        }
    }
}

/// Decides an event against the current state. Membership events are decided like in [`decide_membership`]. A redaction
/// requires the power level to redact events of other users, because its target is not known here; [`decide_redaction`]
/// knows it.
///
/// Specification: Client-Server API, "Sending events to a room"; Server-Server API, "Authorization
/// rules".
#[must_use]
pub fn decide_event(state: &RoomState, event: NewEvent, ctx: &Context<'_>) -> Decision {
    into_decision(decide_by_type(state, event, ctx))
}

fn decide_by_type(state: &RoomState, event: NewEvent, ctx: &Context<'_>) -> StepResult<Decision> {
    check_room(state)?;
    if event.event_type == "m.room.create" {
        return Err(Refusal::invalid_param("a room has only one creation event").into());
    }
    if event.state_key.is_some() {
        // Invalid content is reported first, whatever the sender's permissions are.
        content::check(&event.event_type, true, &content::parse(&event.content)?)?;
    }
    match (event.event_type.as_str(), &event.state_key) {
        ("m.room.member", Some(_)) => membership::from_event(state, event, ctx),
        ("m.room.redaction", _) => redaction::without_target(state, event, ctx),
        _ => build_event(state, NewEvent { redacts: None, ..event }, ctx),
    }
}

/// Whether the content is valid for state events of this type.
#[must_use]
pub fn is_valid_state(event_type: &str, content: &RawJson) -> bool {
    content::parse(content).is_ok_and(|content| content::check(event_type, true, &content).is_ok())
}

/// Checks an event that is sent later: whatever the room's state will be, nobody could send it if this fails.
///
/// # Errors
/// If the names or the content are invalid, or the event may become too large.
pub fn check_later_event(
    event_type: &str,
    state_key: Option<&str>,
    content: &RawJson,
) -> Result<(), Refusal> {
    content::check_names(event_type, state_key)?;
    assemble::check_size(content)?;
    content::check(event_type, state_key.is_some(), &content::parse(content)?)
}

/// Checks that the room exists and has a supported version.
fn check_room(state: &RoomState) -> Result<(), Refusal> {
    if !state.is_open() {
        return Err(Refusal::not_found("room not found"));
    }
    if !state.is_supported() {
        return Err(Refusal::new(ErrorCode::UnsupportedRoomVersion, "unsupported room version"));
    }
    Ok(())
}

/// Checks an event, appends it after the newest events of the room, and signs it.
fn build_event(state: &RoomState, event: NewEvent, ctx: &Context<'_>) -> StepResult<Decision> {
    if event.sender.server_name() != &**ctx.signer.server_name() {
        return Err(Refusal::forbidden("the sender is a user of another server").into());
    }
    let draft = draft_event(state, event, ctx)?;
    // Repeating a sticky event prolongs it.
    if draft.sticky_ms.is_none()
        && let Some(existing) = content::find_identical_state(state, &draft)
    {
        return Ok(Decision::Existing(existing));
    }
    let transaction = draft.transaction.clone();
    let fact = assemble::sign_event(state.rules(), draft, ctx)?;
    let event_id = fact.event_id.clone();
    let fact = alphorn_model::fact::EventFact { transaction, ..fact };
    Ok(Decision::Accept(vec![Fact::Room(RoomFact::Event(fact))], event_id))
}

/// Checks an event, and places it after the newest events of the room.
fn draft_event(state: &RoomState, event: NewEvent, ctx: &Context<'_>) -> StepResult<Draft> {
    content::check_names(&event.event_type, event.state_key.as_deref())?;
    let object = content::parse(&event.content)?;
    content::check(&event.event_type, event.state_key.is_some(), &object)?;
    content::check_creators(state, &event.event_type, &object)?;
    let event_type = TimelineEventType::from(event.event_type.as_str());
    authorise::require_members(state, &event, &event_type)?;
    let auth = authorise::select(state, &event, &event_type)?;
    let draft = Draft::new(state, event, event_type, object, auth, ctx);
    authorise::check(state, &draft)?;
    Ok(draft)
}
