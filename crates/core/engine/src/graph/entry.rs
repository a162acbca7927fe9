//! How this server comes into a room of others: invites and knocks, and the state that a join brings.

use std::{collections::BTreeMap, sync::Arc};

use alphorn_domain::graph::{StateKey, VerifiedEvent, auth_keys, check_by_state};
use alphorn_model::{
    Aggregate, Fact, OwnedEventId, RawJson, Refusal, RoomVersionId,
    fact::{GraphDetails, Placement, RoomFact},
};

use super::{
    arrival::{Verdict, event_fact, received},
    entry_parts,
    handle::GraphHandle,
    room_graph::RoomGraph,
};
use crate::ReadError;

/// Most state events that one record stages.
const STAGED_PER_RECORD_MAX: usize = 2_000;

/// The state before a join.
type JoinState = BTreeMap<StateKey, OwnedEventId>;

impl GraphHandle<'_> {
    /// Prepares the store for the events of a room that a local user is about to join.
    ///
    /// # Errors
    /// `M_FORBIDDEN` if the room is closed, or this server has been in it with another version.
    pub async fn open(self, version: &RoomVersionId) -> Result<(), Refusal> {
        let (id, version) = (self.id.clone(), version.to_string());
        let decision = self.engine.decide(Aggregate::Room(id.to_string()), move |reader| {
            match reader.room(id.as_str())? {
                Some(row) if row.closed => Err(closed()),
                Some(row) if row.version == version => Ok((Vec::new(), ())),
                Some(row) if !reader.extremities(row.nid)?.is_empty() => {
                    Err(Refusal::forbidden(format!("this room has version {}", row.version)).into())
                }
                _ => Ok((vec![Fact::Room(RoomFact::Opened { version: version.clone() })], ())),
            }
        });
        decision.await
    }

    /// Makes the state before a join the current one, and appends the join. The events of the state must be stored and
    /// accepted. Nobody sees a part of it. Returns false if this server is in the room already.
    ///
    /// # Errors
    /// `M_FORBIDDEN` if the state does not allow the join or belongs to another room; see also [`GraphHandle`].
    pub async fn enter(self, join: VerifiedEvent, state: JoinState) -> Result<bool, Refusal> {
        let (join_id, own) = (join.pdu.event_id.clone(), self.engine.server_name().clone());
        let (ids, count) = (self.in_log_order(state.values().cloned().collect()).await?, state.len());
        let state = Arc::new(state);
        for events in ids.chunks(STAGED_PER_RECORD_MAX) {
            let staged = RoomFact::StateStaged { join: join_id.clone(), events: events.to_vec() };
            if !self.decide_step(&join, &state, move |_| Ok(vec![Fact::Room(staged.clone())])).await? {
                return Ok(false);
            }
        }
        drop(ids);
        let plan = self.decide(move |graph| {
            Ok((Vec::new(), entry_parts::plan(graph.reader, graph.row.nid, &join_id, &own)?))
        });
        for part in plan.await? {
            if !self.decide_step(&join, &state, move |_| Ok(vec![Fact::Room(part.clone())])).await? {
                return Ok(false);
            }
        }
        let event = join.clone();
        self.decide_step(&join, &state, move |graph| {
            let pdu = &event.pdu;
            if graph.reader.staged_count(graph.row.nid, pdu.event_id.as_str())? != count {
                return Err(
                    Refusal::writes_unavailable("another user joined and left at the same time").into()
                );
            }
            let entered = RoomFact::Entered {
                join: pdu.event_id.clone(),
                depth: pdu.depth,
                missing: pdu.prev_events.clone(),
            };
            Ok(vec![Fact::Room(entered), event_fact(&event, Placement::Timeline, received())])
        })
        .await
    }

    /// Decides a record of a join, if that is still allowed. Returns false, and writes nothing, if this server is in the room.
    async fn decide_step(
        self,
        join: &VerifiedEvent,
        state: &Arc<JoinState>,
        decide: impl Fn(&RoomGraph<'_>) -> Result<Vec<Fact>, ReadError> + Send + Sync + 'static,
    ) -> Result<bool, Refusal> {
        let (join, state, own) = (join.clone(), Arc::clone(state), self.engine.server_name().clone());
        self.decide(move |graph| {
            if graph.reader.is_server_in_room(graph.row.nid, own.as_str())? {
                return Ok((Vec::new(), false));
            }
            check_join(graph, &join, &state)?;
            Ok((decide(graph)?, true))
        })
        .await
    }

    /// Sorts stored events by their position. Otherwise the store would decode all their records for each part of a state.
    async fn in_log_order(self, mut ids: Vec<OwnedEventId>) -> Result<Vec<OwnedEventId>, Refusal> {
        if ids.len() <= STAGED_PER_RECORD_MAX {
            return Ok(ids);
        }
        let read = self.engine.read(move |reader| {
            // In this order, each page of the index is read once.
            ids.sort_unstable();
            let mut positions = Vec::with_capacity(ids.len());
            for id in ids {
                positions.push((reader.fact_position(id.as_str())?, id));
            }
            positions.sort_unstable();
            Ok(positions.into_iter().map(|(_, id)| id).collect())
        });
        read.await
    }

    /// Stores the membership of a local user in a room that this server is not in, with the state that describes the room.
    /// If this server is in the room, the event arrives like all others, and nothing is stored.
    ///
    /// # Errors
    /// `M_FORBIDDEN` if the room is closed, or no other server can be in it; see also [`GraphHandle`].
    pub async fn set_unverified_membership(
        self,
        version: &RoomVersionId,
        event: VerifiedEvent,
        stripped_state: Vec<RawJson>,
    ) -> Result<(), Refusal> {
        let (id, version, own) = (self.id.clone(), version.to_string(), self.engine.server_name().clone());
        let decision = self.engine.decide(Aggregate::Room(id.to_string()), move |reader| {
            let details = GraphDetails { stripped_state: stripped_state.clone(), ..received() };
            let fact = event_fact(&event, Placement::Unverified, details);
            let Some(row) = reader.room(id.as_str())? else {
                return Ok((vec![Fact::Room(RoomFact::Opened { version: version.clone() }), fact], ()));
            };
            if reader.is_server_in_room(row.nid, own.as_str())?
                || reader.graph_event(event.pdu.event_id.as_str())?.is_some()
            {
                return Ok((Vec::new(), ()));
            }
            if row.closed && event.pdu.membership() != Some("leave") {
                return Err(closed());
            }
            // This server would decide a join itself, and must not trust an invite that it could not check.
            if !reader.extremities(row.nid)?.is_empty() && reader.room_servers(row.nid)?.is_empty() {
                return Err(Refusal::forbidden("everybody has left this room").into());
            }
            Ok((vec![fact], ()))
        });
        decision.await
    }
}

fn closed() -> ReadError {
    crate::closed_room::refusal().into()
}

fn check_join(graph: &RoomGraph<'_>, join: &VerifiedEvent, state: &JoinState) -> Result<(), ReadError> {
    let refuse = |reason: &str| {
        Err(Refusal::forbidden(format!("the state of the room does not allow the join: {reason}")).into())
    };
    if graph.row.closed {
        return Err(closed());
    }
    match graph.authorise(&join.pdu)? {
        Ok(_) => {}
        Err(Verdict::Rejected(reason)) => return refuse(&reason),
        Err(_) => return refuse("an auth event is missing"),
    }
    let ids = auth_keys(&graph.rules, &join.pdu).into_iter().filter_map(|key| state.get(&key));
    let auth = ids.filter_map(|id| graph.accepted(id).transpose()).collect::<Result<Vec<_>, _>>()?;
    check_by_state(&graph.rules, &join.pdu, &auth).or_else(|reason| refuse(&reason))
}
