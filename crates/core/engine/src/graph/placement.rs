//! Places new events in the graph of a room. The current state is always the resolution of the states after all forward
//! extremities, so it does not depend on the order of arrival. Specification: Server-Server API, "Checks performed on
//! receipt of a PDU", steps 4 to 7.

use std::{
    borrow::Cow,
    collections::{BTreeSet, HashSet},
    sync::Arc,
};

use alphorn_domain::{
    Pdu,
    graph::{StateChanges, VerifiedEvent, auth_keys, check_by_state},
};
use alphorn_model::{
    EventId, Fact, OwnedEventId,
    fact::{EventFact, GraphDetails, Placement, RoomFact, StateBefore, StateChange, Transaction},
};
use serde_json::{Map, Value};

use super::{
    arrival::{Arrival, ReportedState, Verdict, event_fact, new_event, received},
    room_graph::{RoomGraph, State, inconsistent},
    state::{change_of, to_list},
};
use crate::{ReadError, view::EventHead};

/// Most forward extremities that one server can add to a room. Each makes state resolution slower.
const EXTREMITIES_PER_SERVER_MAX: usize = 40;

/// Most soft-failed and rejected events that are followed to find the extremities before them.
const HIDDEN_EVENTS_MAX: usize = 1_000;

/// Where an event comes from.
pub(super) enum Source {
    /// Another server distributes it. It is stored whatever the verdict is.
    Received,
    /// This server distributes it, if it is accepted. A local client may have sent it in a transaction.
    Submitted(Option<Transaction>),
}

impl Source {
    /// Returns the event that an earlier request with the same transaction created.
    pub(super) fn first_attempt(
        &self,
        graph: &RoomGraph<'_>,
        event: &Pdu,
    ) -> Result<Option<OwnedEventId>, ReadError> {
        let Self::Submitted(Some(transaction)) = self else { return Ok(None) };
        let sent = event.redacts.as_ref().map_or(event.type_str(), |target| target.as_str());
        let first = graph.reader.transaction(transaction, graph.row.nid, sent)?;
        first.map(|id| EventId::parse(id).map_err(inconsistent)).transpose()
    }
}

/// The state before an event.
struct Before {
    state: State,
    /// How a fact describes it. `None`: it is the current state, and the event follows all extremities.
    description: Option<StateBefore>,
    /// Whether it rests on a state that another server reported.
    is_reported: bool,
}

/// Places the events of one record.
pub(super) struct Placer<'a> {
    graph: &'a RoomGraph<'a>,
    current: State,
    extremities: BTreeSet<OwnedEventId>,
    /// Whether `current` has not been resolved since the extremities changed.
    is_unresolved: bool,
    facts: Vec<Fact>,
}

impl<'a> Placer<'a> {
    pub(super) fn new(graph: &'a RoomGraph<'a>) -> Result<Self, ReadError> {
        let (current, extremities) = (State::stored(graph.current()?), graph.extremities()?);
        Ok(Self { graph, current, extremities, is_unresolved: false, facts: Vec::new() })
    }

    /// Returns the facts of all placed events.
    pub(super) fn finish(mut self) -> Result<Vec<Fact>, ReadError> {
        self.resolve_deferred()?;
        Ok(self.facts)
    }

    /// Returns how the current state changes if it is resolved again, together with a reported state.
    pub(super) fn repair(&self, reported: Option<&ReportedState>) -> Result<Vec<StateChange>, ReadError> {
        let reported = reported.map(|reported| self.graph.reported_state_after(reported)).transpose()?;
        Ok(to_list(self.resolve_extremities(reported)?))
    }

    pub(super) fn place(&mut self, arrival: &Arrival, source: &Source) -> Result<Verdict, ReadError> {
        if let Some(verdict) = self.earlier_verdict(&arrival.event.pdu)? {
            return Ok(verdict);
        }
        let event = &*self.graph.best_copy(&arrival.event)?;
        let before = match self.state_before(arrival)? {
            Ok(before) => before,
            Err(missing) => return Ok(Verdict::MissingPrevious(missing)),
        };
        let mut details =
            GraphDetails { is_received: matches!(source, Source::Received), ..GraphDetails::default() };
        let stored = self.graph.node(&event.pdu.event_id)?.map(|node| node.placement);
        let is_early = stored == Some(Placement::Early);
        let verdict = match self.graph.authorise(&event.pdu)? {
            Ok(auth) => {
                details.can_redact =
                    self.graph.can_redact(&event.pdu, &auth, &[&before.state, &self.current])?;
                details.superseded = self.superseded(&event.pdu)?;
                let verdict = self.check(event, &auth, &before, &details.superseded)?;
                // A reported state can be false, and an outlier can be part of the current state.
                let is_doubtful = !is_early && (stored.is_some() || before.is_reported);
                if matches!(verdict, Verdict::Rejected(_)) && is_doubtful {
                    return self.keep_as_outlier(event, verdict);
                }
                verdict
            }
            Err(verdict) => verdict,
        };
        let placement = match verdict {
            Verdict::Accepted => Placement::Timeline,
            Verdict::SoftFailed(_) if details.is_received => {
                match withdraws_own_event(self.graph, &event.pdu)? {
                    true => Placement::Missed,
                    false => Placement::SoftFailed,
                }
            }
            Verdict::Rejected(_) if details.is_received => Placement::Rejected,
            _ => return Ok(verdict),
        };
        let is_linear = before.description.is_none();
        self.graph.add(&event.pdu, placement, Some(before.state));
        let resolved = match placement {
            Placement::Timeline => self.advance(&event.pdu, &details.superseded, is_linear)?,
            _ => StateChanges::new(),
        };
        let needs_state = placement == Placement::Rejected || is_early;
        details.before = before.description.or_else(|| needs_state.then(StateBefore::default));
        let placement =
            if is_early && placement == Placement::Timeline { Placement::Connected } else { placement };
        let transaction =
            if let Source::Submitted(transaction) = source { transaction.clone() } else { None };
        let fact =
            EventFact { transaction, resolved: to_list(resolved), ..new_event(event, placement, details) };
        self.facts.push(Fact::Room(RoomFact::Event(fact)));
        Ok(verdict)
    }

    /// Stores an event that a doubtful state rejects. It is not shown, and is checked again if it arrives again.
    fn keep_as_outlier(&mut self, event: &VerifiedEvent, verdict: Verdict) -> Result<Verdict, ReadError> {
        if self.graph.node(&event.pdu.event_id)?.is_none() {
            self.graph.add(&event.pdu, Placement::Outlier, None);
            self.facts.push(event_fact(event, Placement::Outlier, received()));
        }
        Ok(verdict)
    }

    /// Returns the verdict of an event that needs no other.
    fn earlier_verdict(&self, event: &Pdu) -> Result<Option<Verdict>, ReadError> {
        let Some(node) = self.graph.node(&event.event_id)? else {
            let is_creation = event.type_str() == "m.room.create" || event.prev_events.is_empty();
            return Ok(is_creation.then(|| Verdict::Rejected("the room has a beginning already".to_owned())));
        };
        let earlier = || "the event was received before".to_owned();
        Ok(match node.placement {
            _ if node.pdu.room_id != self.graph.id => {
                Some(Verdict::Rejected("another room has this event".to_owned()))
            }
            Placement::Timeline => Some(Verdict::Accepted),
            Placement::SoftFailed => Some(Verdict::SoftFailed(earlier())),
            Placement::Rejected if node.before.is_some() || event.prev_events.is_empty() => {
                Some(Verdict::Rejected(earlier()))
            }
            Placement::Rejected | Placement::Early => None,
            // An outlier from before this server joined is history.
            _ => {
                let joined_at =
                    self.graph.reader.entered_room(self.graph.row.nid)?.map_or(0, |room| room.depth);
                (event.prev_events.is_empty() || event.depth < joined_at).then_some(Verdict::Accepted)
            }
        })
    }

    /// Returns the state before an event, or the previous events at which the state is unknown.
    fn state_before(&mut self, arrival: &Arrival) -> Result<Result<Before, Vec<OwnedEventId>>, ReadError> {
        let previous: BTreeSet<_> = arrival.event.pdu.prev_events.iter().cloned().collect();
        if previous == self.extremities {
            self.resolve_deferred()?;
            return Ok(Ok(Before { state: self.current.clone(), description: None, is_reported: false }));
        }
        let (mut states, mut missing, mut base) = (Vec::new(), Vec::new(), None);
        for id in previous {
            if let Some(state) = self.graph.state_after(&id)? {
                states.insert(0, state);
                base = self.graph.node(&id)?;
            } else if let Some(reported) = arrival.states.iter().find(|reported| reported.event_id == id) {
                states.push(self.graph.reported_state_after(reported)?);
            } else {
                missing.push(id);
            }
        }
        let Some((first, others)) = states.split_first().filter(|_| missing.is_empty()) else {
            return Ok(Err(missing));
        };
        let (mut state, resolved) = (first.clone(), self.graph.resolve(first, others)?);
        state.apply(&resolved);
        let changes = match &base {
            Some(base) => change_of(&base.pdu).into_iter().chain(resolved).collect(),
            None => self.graph.difference(&self.current, &state)?,
        };
        let description =
            StateBefore { base: base.map(|base| base.pdu.event_id.clone()), changes: to_list(changes) };
        Ok(Ok(Before { state, description: Some(description), is_reported: !arrival.states.is_empty() }))
    }

    /// Checks an event that its auth events allow against the state before it, and against the current state.
    fn check(
        &self,
        event: &VerifiedEvent,
        auth: &[Arc<Pdu>],
        before: &Before,
        superseded: &[OwnedEventId],
    ) -> Result<Verdict, ReadError> {
        let check = |state: &State| -> Result<_, ReadError> {
            let state = self.graph.auth_state(state, &event.pdu)?;
            let is_auth_event = |event: &Arc<Pdu>| auth.iter().any(|other| other.event_id == event.event_id);
            let is_same = state.len() == auth.len() && state.iter().all(is_auth_event);
            Ok(if is_same { Ok(()) } else { check_by_state(&self.graph.rules, &event.pdu, &state) })
        };
        if let Err(reason) = check(&before.state)? {
            return Ok(Verdict::Rejected(reason));
        }
        // After a gap, the current state can lack the join of the sender. A ban survives the resolution.
        let mut current = Cow::Borrowed(&self.current);
        if before.is_reported
            || (before.description.is_some() && self.lacks_auth_state(&event.pdu, &before.state)?)
        {
            current.to_mut().apply(&self.graph.resolve(&self.current, std::slice::from_ref(&before.state))?);
        }
        if before.description.is_some()
            && let Err(reason) = check(&current)?
        {
            return Ok(Verdict::SoftFailed(reason));
        }
        if !self.satisfies_policy(event)? {
            return Ok(Verdict::SoftFailed(
                "the policy server of the room has not signed the event".to_owned(),
            ));
        }
        if superseded.is_empty() && self.is_excessive_fork(&event.pdu)? {
            return Ok(Verdict::SoftFailed("the sender's server has too many forks in this room".to_owned()));
        }
        Ok(Verdict::Accepted)
    }

    /// Returns true if this server has accepted a newer membership, power level or join rule for an event than the current state
    /// has. That happens when it joins a room again through a server that is behind, whose state replaces its own.
    fn lacks_auth_state(&self, event: &Pdu, before: &State) -> Result<bool, ReadError> {
        if self.graph.reader.entered_room(self.graph.row.nid)?.is_none() {
            return Ok(false);
        }
        for key in &auth_keys(&self.graph.rules, event) {
            if let Some(known) = self.graph.event_in(before, key)?
                && self.graph.event_in(&self.current, key)?.is_none_or(|current| current.depth < known.depth)
                && self
                    .graph
                    .node(&known.event_id)?
                    .is_some_and(|node| node.placement != Placement::SoftFailed)
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    pub(super) fn satisfies_policy(&self, event: &VerifiedEvent) -> Result<bool, ReadError> {
        let policy = self.graph.event_in(&self.current, &("m.room.policy".to_owned(), String::new()))?;
        let Some((server, policy)) = policy.and_then(|policy| Some((policy.policy_server()?, policy))) else {
            return Ok(true);
        };
        Ok(!self.graph.reader.is_server_in_room(self.graph.row.nid, server.as_str())?
            || event.satisfies_policy(&policy.content, &self.graph.rules))
    }

    fn is_excessive_fork(&self, event: &Pdu) -> Result<bool, ReadError> {
        if self.extremities.len() < EXTREMITIES_PER_SERVER_MAX
            || event.prev_events.iter().any(|id| self.extremities.contains(id))
        {
            return Ok(false);
        }
        let mut count = 0;
        for id in &self.extremities {
            let extremity = self.graph.accepted(id)?;
            count += usize::from(
                extremity.is_some_and(|other| other.sender.server_name() == event.sender.server_name()),
            );
        }
        Ok(count >= EXTREMITIES_PER_SERVER_MAX)
    }

    /// Returns the extremities that an event follows through soft-failed or rejected events. Their states must
    /// have contributed to the state before it, or a server could replace the current state by any other.
    fn superseded(&self, event: &Pdu) -> Result<Vec<OwnedEventId>, ReadError> {
        let mut seen: HashSet<_> = event.prev_events.iter().cloned().collect();
        let mut pending: Vec<_> = seen.iter().filter(|id| !self.extremities.contains(*id)).cloned().collect();
        let mut found = BTreeSet::new();
        while let Some(id) = pending.pop().filter(|_| seen.len() < HIDDEN_EVENTS_MAX) {
            if self.extremities.contains(&id) {
                found.insert(id);
            } else if let Some(node) = self.graph.node(&id)?
                && matches!(node.placement, Placement::SoftFailed | Placement::Rejected)
                && let Some(before) = &node.before
                && self.graph.follows_previous(&node.pdu, before)?
            {
                pending.extend(node.pdu.prev_events.iter().filter(|id| seen.insert((*id).clone())).cloned());
            }
        }
        Ok(found.into_iter().collect())
    }

    /// Makes an accepted event an extremity, and updates the current state. Returns the changes other than its own entry.
    fn advance(
        &mut self,
        event: &Pdu,
        superseded: &[OwnedEventId],
        is_linear: bool,
    ) -> Result<StateChanges, ReadError> {
        let continues_branch = matches!(&event.prev_events[..], [only] if self.extremities.contains(only));
        self.extremities.retain(|id| !event.prev_events.contains(id) && !superseded.contains(id));
        self.extremities.insert(event.event_id.clone());
        self.current.apply(&change_of(event));
        if is_linear || (continues_branch && event.state_key.is_none()) {
            return Ok(StateChanges::new());
        }
        // Changes of a sender's own membership are not power events, so one resolution can cover many of them.
        if continues_branch && event.is_state("m.room.member", event.sender.as_str()) {
            self.is_unresolved = true;
            return Ok(StateChanges::new());
        }
        self.resolve_current()
    }

    fn resolve_deferred(&mut self) -> Result<(), ReadError> {
        let changes = if self.is_unresolved { to_list(self.resolve_current()?) } else { Vec::new() };
        if !changes.is_empty() {
            self.facts.push(Fact::Room(RoomFact::StateResolved { changes }));
        }
        Ok(())
    }

    fn resolve_current(&mut self) -> Result<StateChanges, ReadError> {
        let changes = self.resolve_extremities(None)?;
        self.current.apply(&changes);
        self.is_unresolved = false;
        Ok(changes)
    }

    /// Returns the changes from the current state to the resolution of the states after all extremities, and another one.
    fn resolve_extremities(&self, other: Option<State>) -> Result<StateChanges, ReadError> {
        let states = self.extremities.iter().filter_map(|id| self.graph.state_after(id).transpose());
        let states = states.chain(other.map(Ok)).collect::<Result<Vec<_>, _>>()?;
        let Some((first, others)) = states.split_first() else { return Ok(StateChanges::new()) };
        let mut resolved = first.clone();
        resolved.apply(&self.graph.resolve(first, others)?);
        self.graph.difference(&self.current, &resolved)
    }
}

/// Returns true for a redaction that is shown although its sender has left. It can carry no message, and removes only an event
/// of its sender that is still there. So a banned user gains nothing by it.
fn withdraws_own_event(graph: &RoomGraph<'_>, event: &Pdu) -> Result<bool, ReadError> {
    let is_redaction = event.type_str() == "m.room.redaction" && event.state_key.is_none();
    let Some(target) = event.redacts.as_ref().filter(|_| is_redaction) else { return Ok(false) };

    let is_empty = |content: Map<String, Value>| {
        content.iter().all(|(key, value)| key == "redacts" && value == target.as_str())
    };
    if !serde_json::from_str(event.content.get()).is_ok_and(is_empty) {
        return Ok(false);
    }

    let Some(target) = graph.reader.redactable_event(target.as_str())? else { return Ok(false) };
    let head = EventHead::parse(&target)?;
    // Who has left must not change the settings of the room.
    let is_personal = head.state_key.as_deref().is_none_or(|key| key.contains(event.sender.as_str()));
    Ok(target.room == graph.row.nid
        && target.redacted_by.is_none()
        && head.sender == event.sender.as_str()
        && is_personal)
}
