//! The graph of one room during a decision: the events in the store, and those that the decision adds.

use std::{
    borrow::Cow,
    cell::RefCell,
    collections::{BTreeSet, HashMap},
    rc::Rc,
    sync::Arc,
};

use alphorn_domain::{
    Pdu,
    graph::{ResolutionError, StateChanges, StateKey, VerifiedEvent, auth_event_ids, check_by_auth_events},
};
use alphorn_model::{
    EventId, OwnedEventId, OwnedRoomId, Position, Refusal, RoomId, RoomVersionId, fact::Placement,
};
use alphorn_store::{Reader, RoomRow, StateRef, StoreError};
use ruma_common::room_version_rules::RoomVersionRules;

use super::arrival::Verdict;
use crate::ReadError;

/// The number of events that are read at once for [`RoomGraph::authorised_by`].
const EDGES_PER_PAGE: usize = 32;

/// A stored state with changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct State {
    pub(super) base: StateRef,
    pub(super) changes: StateChanges,
}

impl State {
    pub(super) const fn stored(base: StateRef) -> Self {
        Self { base, changes: StateChanges::new() }
    }

    pub(super) fn apply(&mut self, changes: &StateChanges) {
        self.changes.extend(changes.clone());
    }
}

/// An event that was checked against its auth events. It can belong to another room.
pub(super) struct Node {
    pub(super) pdu: Arc<Pdu>,
    pub(super) placement: Placement,
    /// The state before the event, if it is known and the event belongs to this room.
    pub(super) before: Option<State>,
}

pub(super) struct RoomGraph<'a> {
    pub(super) reader: &'a Reader<'a>,
    pub(super) row: RoomRow,
    pub(super) id: OwnedRoomId,
    pub(super) rules: RoomVersionRules,
    nodes: RefCell<HashMap<OwnedEventId, Option<Rc<Node>>>>,
    entries: RefCell<HashMap<(StateRef, StateKey), Option<OwnedEventId>>>,
    /// The added state events, by their auth events.
    added_edges: RefCell<HashMap<OwnedEventId, BTreeSet<OwnedEventId>>>,
}

impl From<ResolutionError> for ReadError {
    fn from(error: ResolutionError) -> Self {
        tracing::error!(%error, "the state of a fork cannot be resolved");
        Refusal::internal().into()
    }
}

pub(super) fn inconsistent(error: impl std::fmt::Display) -> ReadError {
    StoreError::Inconsistent(error.to_string()).into()
}

impl<'a> RoomGraph<'a> {
    pub(super) fn open(reader: &'a Reader<'a>, id: &RoomId) -> Result<Self, ReadError> {
        let row = reader.room(id.as_str())?.ok_or_else(|| Refusal::not_found("unknown room"))?;
        let rules = RoomVersionId::try_from(row.version.as_str()).ok().and_then(|version| version.rules());
        let rules = rules.ok_or_else(|| inconsistent(format!("room {id} has version {}", row.version)))?;
        let (nodes, entries, added_edges) = Default::default();
        Ok(Self { reader, row, id: id.to_owned(), rules, nodes, entries, added_edges })
    }

    /// Returns an event, unless it is unknown, held or unverified.
    pub(super) fn node(&self, id: &EventId) -> Result<Option<Rc<Node>>, ReadError> {
        if let Some(node) = self.nodes.borrow().get(id) {
            return Ok(node.clone());
        }
        let node = self.load(id)?.map(Rc::new);
        self.nodes.borrow_mut().insert(id.to_owned(), node.clone());
        Ok(node)
    }

    fn load(&self, id: &EventId) -> Result<Option<Node>, ReadError> {
        let stored = self.reader.graph_event(id.as_str())?;
        let is_checked = |placement| !matches!(placement, Placement::Held | Placement::Unverified);
        let Some(stored) = stored.filter(|stored| is_checked(stored.placement)) else { return Ok(None) };
        let is_here = stored.event.room == self.row.nid;
        let room = match is_here {
            true => self.id.clone(),
            false => {
                let row = self.reader.room_by_nid(stored.event.room)?;
                RoomId::parse(row.map(|row| row.room_id).unwrap_or_default()).map_err(inconsistent)?
            }
        };
        let is_rejected = stored.placement == Placement::Rejected;
        let pdu = Pdu::parse(id.to_owned(), room, &stored.event.pdu, is_rejected).map_err(inconsistent)?;
        let before = stored.before.filter(|_| is_here).map(State::stored);
        Ok(Some(Node { pdu: Arc::new(pdu), placement: stored.placement, before }))
    }

    /// Returns an event of this room that is not rejected.
    pub(super) fn accepted(&self, id: &EventId) -> Result<Option<Arc<Pdu>>, ReadError> {
        let pdu = self.node(id)?.map(|node| Arc::clone(&node.pdu));
        Ok(pdu.filter(|pdu| !pdu.rejected && pdu.room_id == self.id))
    }

    /// Returns the stored copy of an event if the one that arrives lacks its content.
    pub(super) fn best_copy<'e>(
        &self,
        event: &'e VerifiedEvent,
    ) -> Result<Cow<'e, VerifiedEvent>, ReadError> {
        let stored =
            event.is_pruned.then(|| self.reader.graph_event(event.pdu.event_id.as_str())).transpose()?;
        let Some(stored) = stored.flatten().filter(|stored| stored.event.room == self.row.nid) else {
            return Ok(Cow::Borrowed(event));
        };
        VerifiedEvent::trusted(stored.event.event_id, &self.id, stored.event.pdu)
            .map(Cow::Owned)
            .map_err(inconsistent)
    }

    /// Adds an event, which later steps of the decision find.
    pub(super) fn add(&self, pdu: &Arc<Pdu>, placement: Placement, before: Option<State>) {
        let mut pdu = Arc::clone(pdu);
        if placement == Placement::Rejected {
            Arc::make_mut(&mut pdu).rejected = true;
        } else if pdu.state_key.is_some() {
            let mut edges = self.added_edges.borrow_mut();
            for auth in &pdu.auth_events {
                edges.entry(auth.clone()).or_default().insert(pdu.event_id.clone());
            }
        }
        self.nodes.borrow_mut().insert(pdu.event_id.clone(), Some(Rc::new(Node { pdu, placement, before })));
    }

    /// Checks an event against its auth events, and returns them.
    pub(super) fn authorise(&self, event: &Pdu) -> Result<Result<Vec<Arc<Pdu>>, Verdict>, ReadError> {
        let (mut auth, mut missing) = (Vec::new(), Vec::new());
        for id in auth_event_ids(&self.rules, event) {
            match self.node(&id)? {
                Some(node) => auth.push(Arc::clone(&node.pdu)),
                None => missing.push(id),
            }
        }
        if !missing.is_empty() {
            return Ok(Err(Verdict::MissingAuth(missing)));
        }
        // The server in the id of a room before version 12 can sign any number of creation events.
        let creation = self.stored_entry(self.current()?, &("m.room.create".to_owned(), String::new()))?;
        let is_other = |pdu: &Pdu| {
            pdu.type_str() == "m.room.create" && creation.as_ref().is_some_and(|id| *id != pdu.event_id)
        };
        if is_other(event) || auth.iter().any(|pdu: &Arc<Pdu>| is_other(pdu)) {
            return Ok(Err(Verdict::Rejected("the room has another creation event".to_owned())));
        }
        Ok(check_by_auth_events(&self.rules, event, &auth).map(|()| auth).map_err(Verdict::Rejected))
    }

    /// Returns the next accepted state events after the id `after` that name an event as auth event.
    pub(super) fn authorised_by(&self, id: &EventId, after: &str) -> Result<Vec<OwnedEventId>, ReadError> {
        let stored = self.reader.events_authorised_by(id.as_str(), after, EDGES_PER_PAGE)?;
        let mut events: BTreeSet<_> = stored.into_iter().filter_map(|id| EventId::parse(id).ok()).collect();
        let edges = self.added_edges.borrow();
        events.extend(edges.get(id).into_iter().flatten().filter(|id| id.as_str() > after).cloned());
        Ok(events.into_iter().take(EDGES_PER_PAGE).collect())
    }

    /// Returns an entry of a stored state.
    pub(super) fn stored_entry(
        &self,
        state: StateRef,
        key: &StateKey,
    ) -> Result<Option<OwnedEventId>, ReadError> {
        let cache_key = (state, key.clone());
        if let Some(id) = self.entries.borrow().get(&cache_key) {
            return Ok(id.clone());
        }
        let position = self.reader.state_position_in(self.row.nid, state, &key.0, &key.1)?;
        let id = position.map(|position| self.event_id_at(position)).transpose()?;
        self.entries.borrow_mut().insert(cache_key, id.clone());
        Ok(id)
    }

    pub(super) fn event_id_at(&self, position: Position) -> Result<OwnedEventId, ReadError> {
        EventId::parse(self.reader.event_id_at(position)?.unwrap_or_default()).map_err(inconsistent)
    }

    /// The current state before the decision.
    pub(super) fn current(&self) -> Result<StateRef, ReadError> {
        Ok(StateRef::current_at(Position::end_of(self.reader.applied()?)))
    }

    /// The forward extremities before the decision.
    pub(super) fn extremities(&self) -> Result<BTreeSet<OwnedEventId>, ReadError> {
        let stored = self.reader.extremities(self.row.nid)?;
        stored.into_iter().map(|(id, _)| EventId::parse(id).map_err(inconsistent)).collect()
    }
}
