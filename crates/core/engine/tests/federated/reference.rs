//! The states of a room's graph, computed by ruma from complete states and auth chains, without any shortcut.

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
};

use alphorn_domain::{
    Pdu,
    graph::{VerifiedEvent, auth_event_ids, check_by_auth_events, check_by_state, sort_topologically},
};
use alphorn_model::{OwnedEventId, RoomVersionId};
use ruma_common::room_version_rules::RoomVersionRules;
use ruma_state_res::StateMap;

use crate::server::State;

type Map = StateMap<OwnedEventId>;

pub(crate) struct Reference {
    rules: RoomVersionRules,
    events: HashMap<OwnedEventId, Arc<Pdu>>,
    before: HashMap<OwnedEventId, Map>,
}

impl Reference {
    pub(crate) fn new(version: &RoomVersionId, events: &[VerifiedEvent]) -> Self {
        let mut all =
            Self { rules: version.rules().unwrap(), events: HashMap::new(), before: HashMap::new() };
        for event in sort_topologically(events.to_vec()) {
            let before = all.resolve(&event.pdu.prev_events);
            let auth: Vec<_> =
                auth_event_ids(&all.rules, &event.pdu).iter().map(|id| all.events[id].clone()).collect();
            let state: Vec<_> = before.values().map(|id| all.events[id].clone()).collect();
            let mut pdu = Pdu::clone(&event.pdu);
            pdu.rejected = check_by_auth_events(&all.rules, &pdu, &auth)
                .and(check_by_state(&all.rules, &pdu, &state))
                .is_err();
            all.before.insert(pdu.event_id.clone(), before);
            all.events.insert(pdu.event_id.clone(), Arc::new(pdu));
        }
        all
    }

    /// `None` for a rejected event.
    pub(crate) fn state_before(&self, id: &OwnedEventId) -> Option<State> {
        (!self.events[id].rejected).then(|| self.before[id].values().cloned().collect())
    }

    pub(crate) fn resolution_after(&self, ids: &[OwnedEventId]) -> State {
        self.resolve(ids).into_values().collect()
    }

    fn after(&self, id: &OwnedEventId) -> Map {
        let (mut state, event) = (self.before[id].clone(), &self.events[id]);
        state.extend(
            event
                .key()
                .filter(|_| !event.rejected)
                .map(|(kind, key)| ((kind.as_str().into(), key), id.clone())),
        );
        state
    }

    /// Returns events with their auth chains.
    fn chain<'e>(&self, ids: impl IntoIterator<Item = &'e OwnedEventId>) -> HashSet<OwnedEventId> {
        let (mut chain, mut pending) = (HashSet::new(), ids.into_iter().cloned().collect::<Vec<_>>());
        while let Some(id) = pending.pop() {
            if chain.insert(id.clone()) {
                pending.extend(self.events[&id].auth_events.clone());
            }
        }
        chain
    }

    fn resolve(&self, ids: &[OwnedEventId]) -> Map {
        let states: Vec<_> = ids.iter().map(|id| self.after(id)).collect();
        let chains = states.iter().map(|state| self.chain(state.values()).into_iter().collect()).collect();
        let subgraph = |conflicts: &StateMap<Vec<OwnedEventId>>| {
            let conflicted: HashSet<_> = conflicts.values().flatten().cloned().collect();
            Some(
                self.chain(&conflicted)
                    .into_iter()
                    .filter(|id| !self.chain([id]).is_disjoint(&conflicted))
                    .collect(),
            )
        };
        let (rules, event) = (self.rules.state_res.v2_rules().unwrap(), |id: &alphorn_model::EventId| {
            self.events.get(id).cloned()
        });
        ruma_state_res::resolve(&self.rules.authorization, rules, &states, chains, event, subgraph).unwrap()
    }
}
