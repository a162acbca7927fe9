//! States of a room during a decision: comparing and resolving them.

use std::{collections::HashMap, sync::Arc, time::Duration};

use alphorn_domain::{
    Pdu,
    graph::{AuthGraph, Conflicts, StateChanges, StateKey, auth_keys, can_redact, resolve},
};
use alphorn_model::{EventId, OwnedEventId, RoomId, fact::StateChange};
use alphorn_store::Reader;

use super::{
    arrival::ReportedState,
    room_graph::{RoomGraph, State},
};
use crate::ReadError;

/// The time that a read must have left for a resolution. A read on a thread of the runtime has less, and is repeated on
/// another one before any work is wasted.
const RESOLUTION_TIME: Duration = Duration::from_millis(10);

/// Returns what an event changes: its own entry, if it is an accepted state event.
pub(super) fn change_of(event: &Pdu) -> StateChanges {
    event
        .key()
        .filter(|_| !event.rejected)
        .map(|key| (key, Some(event.event_id.clone())))
        .into_iter()
        .collect()
}

/// Converts changes for a fact.
pub(super) fn to_list(changes: StateChanges) -> Vec<StateChange> {
    changes.into_iter().map(|((kind, key), event)| (kind, key, event)).collect()
}

impl RoomGraph<'_> {
    pub(super) fn entry(&self, state: &State, key: &StateKey) -> Result<Option<OwnedEventId>, ReadError> {
        state.changes.get(key).map_or_else(|| self.stored_entry(state.base, key), |id| Ok(id.clone()))
    }

    pub(super) fn event_in(&self, state: &State, key: &StateKey) -> Result<Option<Arc<Pdu>>, ReadError> {
        self.entry(state, key)?.map_or(Ok(None), |id| self.accepted(&id))
    }

    /// Returns the events of a state that the authorisation rules read for an event.
    pub(super) fn auth_state(&self, state: &State, event: &Pdu) -> Result<Vec<Arc<Pdu>>, ReadError> {
        let keys = auth_keys(&self.rules, event);
        keys.iter().filter_map(|key| self.event_in(state, key).transpose()).collect()
    }

    /// Returns true for a redaction whose sender may redact the events of others, by its auth events and in all `states`.
    /// The auth events alone could be from before the sender lost that right.
    pub(super) fn can_redact(
        &self,
        event: &Pdu,
        auth: &[Arc<Pdu>],
        states: &[&State],
    ) -> Result<bool, ReadError> {
        let mut is_allowed = can_redact(&self.rules, event, auth);
        for state in states {
            is_allowed = is_allowed && can_redact(&self.rules, event, &self.auth_state(state, event)?);
        }
        Ok(is_allowed)
    }

    /// Returns true if the state before an event is the one that follows from its previous events. A state that another
    /// server reported need not be.
    pub(super) fn follows_previous(&self, event: &Pdu, before: &State) -> Result<bool, ReadError> {
        let states =
            event.prev_events.iter().map(|id| self.state_after(id)).collect::<Result<Option<Vec<_>>, _>>()?;
        let Some((first, others)) = states.as_deref().and_then(<[_]>::split_first) else { return Ok(false) };
        let mut resolved = first.clone();
        resolved.apply(&self.resolve(first, others)?);
        Ok(self.difference(&resolved, before)?.is_empty())
    }

    /// Returns the state after an event, if it is known.
    pub(super) fn state_after(&self, id: &EventId) -> Result<Option<State>, ReadError> {
        let Some(node) = self.node(id)? else { return Ok(None) };
        Ok(node.before.clone().map(|mut state| {
            state.apply(&change_of(&node.pdu));
            state
        }))
    }

    /// Returns the state after the event of a report. Rejected events and those of other rooms are left out.
    pub(super) fn reported_state_after(&self, reported: &ReportedState) -> Result<State, ReadError> {
        let base = self.current()?;
        let current = self.reader.state_in(self.row.nid, base)?;
        let mut unmatched: HashMap<_, _> =
            current.into_iter().map(|(key, position)| (position, key)).collect();
        let mut changes = StateChanges::new();
        for id in reported.state.iter() {
            // Most events are in the current state, and need not be read.
            if self
                .reader
                .fact_position(id.as_str())?
                .and_then(|position| unmatched.remove(&position))
                .is_none()
            {
                changes.extend(self.accepted(id)?.iter().flat_map(|event| change_of(event)));
            }
        }
        for key in unmatched.into_values() {
            changes.entry(key).or_insert(None);
        }
        changes.extend(self.accepted(&reported.event_id)?.iter().flat_map(|event| change_of(event)));
        Ok(State { base, changes })
    }

    fn conflicts(&self, states: &[&State]) -> Result<Conflicts, ReadError> {
        let bases: Vec<_> = states.iter().map(|state| state.base).collect();
        let mut keys = self.reader.differing_keys(self.row.nid, &bases)?;
        keys.extend(states.iter().flat_map(|state| state.changes.keys().cloned()));
        let mut conflicts = Conflicts::new();
        for key in keys {
            let events = states.iter().map(|state| self.entry(state, &key)).collect::<Result<Vec<_>, _>>()?;
            if events.iter().any(|event| Some(event) != events.first()) {
                conflicts.insert(key, events);
            }
        }
        Ok(conflicts)
    }

    /// Returns the changes that turn one state into another.
    pub(super) fn difference(&self, from: &State, to: &State) -> Result<StateChanges, ReadError> {
        Ok(self
            .conflicts(&[from, to])?
            .into_iter()
            .map(|(key, mut events)| (key, events.pop().flatten()))
            .collect())
    }

    /// Resolves states. Returns the changes that turn the first into the result.
    pub(super) fn resolve(&self, first: &State, others: &[State]) -> Result<StateChanges, ReadError> {
        let mut states = vec![first];
        for other in others {
            if !states.contains(&other) {
                states.push(other);
            }
        }
        if states.len() == 1 {
            return Ok(StateChanges::new());
        }
        let (conflicts, mut changes) = (self.conflicts(&states)?, StateChanges::new());
        if !conflicts.is_empty() {
            self.reader.require_time(RESOLUTION_TIME)?;
        }
        for (key, event) in resolve(&self.rules, &conflicts, &Fork { graph: self, first })? {
            if self.entry(first, &key)? != event {
                changes.insert(key, event);
            }
        }
        Ok(changes)
    }
}

/// Returns in how many entries the state after each forward extremity differs from the current state.
pub(crate) fn distances_from_current(
    reader: &Reader<'_>,
    room: &RoomId,
) -> Result<HashMap<OwnedEventId, usize>, ReadError> {
    let (graph, mut distances) = (RoomGraph::open(reader, room)?, HashMap::new());
    let current = State::stored(graph.current()?);
    for id in graph.extremities()? {
        if let Some(state) = graph.state_after(&id)? {
            distances.insert(id, graph.difference(&state, &current)?.len());
        }
    }
    Ok(distances)
}

/// The graph as state resolution reads it.
struct Fork<'a> {
    graph: &'a RoomGraph<'a>,
    first: &'a State,
}

impl AuthGraph for Fork<'_> {
    type Error = ReadError;

    fn event(&self, event_id: &EventId) -> Result<Option<Arc<Pdu>>, ReadError> {
        self.graph.reader.check_time()?;
        self.graph.accepted(event_id)
    }

    fn authorised_by(&self, event_id: &EventId, after: &str) -> Result<Vec<OwnedEventId>, ReadError> {
        self.graph.authorised_by(event_id, after)
    }

    fn common_entry(&self, key: &StateKey) -> Result<Option<OwnedEventId>, ReadError> {
        self.graph.entry(self.first, key)
    }
}
