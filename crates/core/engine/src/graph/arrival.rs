//! Received events, their verdicts and their facts.

use std::sync::Arc;

use alphorn_domain::graph::VerifiedEvent;
use alphorn_model::{
    Fact, OwnedEventId,
    fact::{EventFact, GraphDetails, Placement, RoomFact},
};

/// An event from another server.
#[derive(Debug, Clone)]
pub struct Arrival {
    /// The event.
    pub event: VerifiedEvent,
    /// The states at those previous events whose own past is missing.
    pub states: Vec<ReportedState>,
}

impl From<VerifiedEvent> for Arrival {
    fn from(event: VerifiedEvent) -> Self {
        Self { event, states: Vec::new() }
    }
}

/// The state before an event, as another server reported it. All its events are stored.
#[derive(Debug, Clone)]
pub struct ReportedState {
    /// The event.
    pub event_id: OwnedEventId,
    /// The state events.
    pub state: Arc<[OwnedEventId]>,
}

/// The result of checking an event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verdict {
    /// The event is stored as valid, now or earlier.
    Accepted,
    /// The current state does not allow the event, for this reason.
    SoftFailed(String),
    /// The authorisation rules reject the event, for this reason.
    Rejected(String),
    /// Nothing was stored, because the state at these previous events is unknown.
    MissingPrevious(Vec<OwnedEventId>),
    /// Nothing was stored, because these auth events are unknown.
    MissingAuth(Vec<OwnedEventId>),
}

impl Verdict {
    /// Returns true if the event is stored.
    #[must_use]
    pub const fn is_final(&self) -> bool {
        !matches!(self, Self::MissingPrevious(_) | Self::MissingAuth(_))
    }
}

pub(super) fn received() -> GraphDetails {
    GraphDetails { is_received: true, ..GraphDetails::default() }
}

pub(super) fn new_event(event: &VerifiedEvent, placement: Placement, graph: GraphDetails) -> EventFact {
    let fact = EventFact::new(event.pdu.event_id.clone(), (*event.json).clone());
    EventFact { placement, graph: Some(Box::new(graph)), ..fact }
}

pub(super) fn event_fact(event: &VerifiedEvent, placement: Placement, graph: GraphDetails) -> Fact {
    Fact::Room(RoomFact::Event(new_event(event, placement, graph)))
}
