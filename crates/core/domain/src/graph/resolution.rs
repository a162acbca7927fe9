//! State resolution. ruma's algorithm expects complete states and auth chains. It gets only the entries and events that
//! can influence the result, so the cost grows with the conflict, and not with the room. Specification: room versions 2
//! and 12, "State resolution".

mod version_1;

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet, HashMap, HashSet},
    sync::Arc,
};

use alphorn_model::{EventId, OwnedEventId};
use ruma_common::room_version_rules::{RoomVersionRules, StateResolutionVersion};
use ruma_state_res::{StateMap, utils::event_id_set::EventIdSet};

use super::{StateChanges, StateKey, auth_keys};
use crate::Pdu;

/// The entries in which states differ, each with its event in every state.
pub type Conflicts = BTreeMap<StateKey, Vec<Option<OwnedEventId>>>;

/// The states cannot be resolved, because an event is malformed or missing.
#[derive(Debug, thiserror::Error)]
#[error("state resolution failed: {0}")]
pub struct ResolutionError(String);

/// The events of a room, and the entries in which the states agree.
pub trait AuthGraph {
    /// Why a lookup failed.
    type Error: From<ResolutionError>;

    /// Returns an event. Every accepted event has all its auth events, unless its history was imported with gaps.
    ///
    /// # Errors
    /// If the lookup fails.
    fn event(&self, event_id: &EventId) -> Result<Option<Arc<Pdu>>, Self::Error>;

    /// Returns the next accepted state events after the id `after` that name an event as auth event, ordered by id.
    ///
    /// # Errors
    /// If the lookup fails.
    fn authorised_by(&self, event_id: &EventId, after: &str) -> Result<Vec<OwnedEventId>, Self::Error>;

    /// Returns an entry that is not a conflict.
    ///
    /// # Errors
    /// If the lookup fails.
    fn common_entry(&self, key: &StateKey) -> Result<Option<OwnedEventId>, Self::Error>;
}

/// Resolves states. The result has an entry for each conflict, and for other entries if they change.
///
/// # Errors
/// Those of the graph, and [`ResolutionError`].
pub fn resolve<G: AuthGraph>(
    rules: &RoomVersionRules,
    conflicts: &Conflicts,
    graph: &G,
) -> Result<StateChanges, G::Error> {
    if conflicts.is_empty() {
        return Ok(StateChanges::new());
    }
    let StateResolutionVersion::V2(algorithm) = &rules.state_res else {
        return version_1::resolve(rules, conflicts, graph);
    };
    let resolver = Resolver { graph, conflicts };
    let chains = resolver.chains()?;
    let difference = resolver.auth_difference(&chains)?;
    let subgraph = if algorithm.consider_conflicted_state_subgraph {
        resolver.subgraph(&chains)
    } else {
        HashSet::new()
    };
    let conflicted = conflicts.values().flatten().flatten();
    let common = resolver.common_entries(rules, conflicted.chain(&difference).chain(&subgraph))?;
    let failure = RefCell::new(None);
    let resolved = ruma_state_res::resolve(
        &rules.authorization,
        algorithm,
        &resolver.state_maps(&common),
        vec![difference.into_iter().collect(), EventIdSet::new()],
        |id| graph.event(id).unwrap_or_else(|error| failure.replace(Some(error)).and(None)),
        |_| Some(subgraph.iter().cloned().collect()),
    );
    if let Some(error) = failure.into_inner() {
        return Err(error);
    }
    let resolved = resolved.map_err(|error| ResolutionError(error.to_string()))?;
    let mut changes: StateChanges = conflicts.keys().map(|key| (key.clone(), None)).collect();
    let entries = resolved.into_iter().map(|((kind, key), event)| ((kind.to_string(), key), Some(event)));
    changes.extend(entries.filter(|(key, _)| !common.contains_key(key)));
    Ok(changes)
}

/// Events by id.
type Chain = HashMap<OwnedEventId, Arc<Pdu>>;

struct Resolver<'a, G> {
    graph: &'a G,
    conflicts: &'a Conflicts,
}

impl<G: AuthGraph> Resolver<'_, G> {
    /// Returns the conflicted events of each state.
    fn sides(&self) -> impl Iterator<Item = impl Iterator<Item = (&StateKey, &OwnedEventId)>> {
        let count = self.conflicts.values().next().map_or(0, Vec::len);
        (0..count).map(move |index| {
            self.conflicts.iter().filter_map(move |(key, events)| Some((key, events.get(index)?.as_ref()?)))
        })
    }

    /// Returns the conflicted events of each state with their auth chains.
    fn chains(&self) -> Result<Vec<Chain>, G::Error> {
        let chain = |mut pending: Vec<OwnedEventId>| {
            let mut chain = Chain::new();
            while let Some(id) = pending.pop() {
                if !chain.contains_key(&id)
                    && let Some(event) = self.graph.event(&id)?
                {
                    pending.extend(event.auth_events.iter().cloned());
                    chain.insert(id, event);
                }
            }
            Ok(chain)
        };
        self.sides().map(|side| chain(side.map(|(_, id)| id.clone()).collect())).collect()
    }

    /// Returns the events that are not in the auth chain of every state. As in Synapse, a chain includes the state itself.
    fn auth_difference(&self, chains: &[Chain]) -> Result<HashSet<OwnedEventId>, G::Error> {
        let is_partial = |id: &&OwnedEventId| !chains.iter().all(|chain| chain.contains_key(*id));
        let candidates: BTreeSet<_> = chains.iter().flat_map(HashMap::keys).filter(is_partial).collect();
        let (mut difference, mut outside) = (HashSet::new(), HashSet::new());
        for id in candidates {
            if !self.is_in_common_chain(id, &mut outside)? {
                difference.insert(id.clone());
            }
        }
        Ok(difference)
    }

    /// Returns true if an event is a common entry, or in the auth chain of one. `outside` collects those that are not.
    fn is_in_common_chain(
        &self,
        id: &OwnedEventId,
        outside: &mut HashSet<OwnedEventId>,
    ) -> Result<bool, G::Error> {
        if outside.contains(id) {
            return Ok(false);
        }
        if self.is_common(id)? {
            return Ok(true);
        }
        let (mut seen, mut pending) = (HashSet::from([id.clone()]), vec![(id.clone(), String::new())]);
        while let Some((auth, after)) = pending.pop() {
            let page = self.graph.authorised_by(&auth, &after)?;
            pending.extend(page.last().map(|last| (auth, last.to_string())));
            for event in page {
                if !outside.contains(&event) && seen.insert(event.clone()) {
                    if self.is_common(&event)? {
                        return Ok(true);
                    }
                    pending.push((event, String::new()));
                }
            }
        }
        outside.extend(seen);
        Ok(false)
    }

    fn is_common(&self, id: &OwnedEventId) -> Result<bool, G::Error> {
        let Some(key) = self.graph.event(id)?.and_then(|event| event.key()) else { return Ok(false) };
        Ok(!self.conflicts.contains_key(&key) && self.graph.common_entry(&key)?.as_ref() == Some(id))
    }

    /// Returns the events on the paths of auth events between any two conflicted events.
    fn subgraph(&self, chains: &[Chain]) -> HashSet<OwnedEventId> {
        let events: HashMap<_, _> = chains.iter().flatten().collect();
        let mut successors: HashMap<&OwnedEventId, Vec<&OwnedEventId>> = HashMap::new();
        for (id, event) in events {
            event.auth_events.iter().for_each(|auth| successors.entry(auth).or_default().push(id));
        }
        let mut pending: Vec<_> = self.conflicts.values().flatten().flatten().collect();
        let mut subgraph = HashSet::new();
        while let Some(id) = pending.pop() {
            if subgraph.insert(id.clone()) {
                pending.extend(successors.get(id).into_iter().flatten().copied());
            }
        }
        subgraph
    }

    /// Returns the common entries that checking these events reads or could overwrite.
    fn common_entries<'e>(
        &self,
        rules: &RoomVersionRules,
        events: impl Iterator<Item = &'e OwnedEventId>,
    ) -> Result<BTreeMap<StateKey, OwnedEventId>, G::Error> {
        let mut keys = BTreeSet::new();
        for id in events {
            if let Some(event) = self.graph.event(id)? {
                keys.extend(auth_keys(rules, &event).into_iter().chain(event.key()));
            }
        }
        let mut entries = BTreeMap::new();
        for key in keys.into_iter().filter(|key| !self.conflicts.contains_key(key)) {
            entries.extend(self.graph.common_entry(&key)?.map(|event| (key, event)));
        }
        Ok(entries)
    }

    fn state_maps(&self, common: &BTreeMap<StateKey, OwnedEventId>) -> Vec<StateMap<OwnedEventId>> {
        let entry = |((kind, key), event): (&StateKey, &OwnedEventId)| {
            ((kind.as_str().into(), key.clone()), event.clone())
        };
        self.sides().map(|side| side.chain(common).map(entry).collect()).collect()
    }
}
