//! State resolution of room version 1, which ruma does not have. Specification: room version 1, "State resolution".

use std::{cmp::Reverse, sync::Arc};

use ruma_common::room_version_rules::RoomVersionRules;
use sha1::{Digest as _, Sha1};

use super::{AuthGraph, Conflicts};
use crate::Pdu;
use crate::graph::{StateChanges, auth_keys, check_by_state};

/// The types that influence authorisation, in the order in which they are resolved.
const AUTH_TYPES: [&str; 3] = ["m.room.power_levels", "m.room.join_rules", "m.room.member"];

pub(super) fn resolve<G: AuthGraph>(
    rules: &RoomVersionRules,
    conflicts: &Conflicts,
    graph: &G,
) -> Result<StateChanges, G::Error> {
    let (mut resolved, mut open) = (StateChanges::new(), Vec::new());
    for (key, ids) in conflicts {
        let mut events = Vec::new();
        for id in ids.iter().flatten() {
            events.extend(graph.event(id)?);
        }
        events.sort_by_key(|event| (event.depth, Reverse(Sha1::digest(event.event_id.as_bytes()))));
        events.dedup_by(|a, b| a.event_id == b.event_id);
        // An entry that only some states have is no conflict in this version.
        let only = events.first().filter(|_| events.len() == 1).map(|event| event.event_id.clone());
        if only.is_none() {
            open.push((key, events));
        }
        resolved.insert(key.clone(), only);
    }
    for pass in AUTH_TYPES.map(Some).into_iter().chain([None]) {
        let mut winners = Vec::new();
        for (key, events) in &open {
            if AUTH_TYPES.into_iter().find(|kind| *kind == key.0) == pass {
                let checker = Checker { rules, graph, resolved: &resolved };
                let winner =
                    if pass.is_some() { checker.last_of_chain(events)? } else { checker.deepest(events)? };
                winners.push(((*key).clone(), winner.map(|event| event.event_id.clone())));
            }
        }
        resolved.extend(winners);
    }
    Ok(resolved)
}

/// Checks events against the state that is resolved so far.
struct Checker<'a, G> {
    rules: &'a RoomVersionRules,
    graph: &'a G,
    resolved: &'a StateChanges,
}

impl<G: AuthGraph> Checker<'_, G> {
    /// Returns the last event of the longest beginning in which each event is allowed after the one before.
    fn last_of_chain<'e>(&self, events: &'e [Arc<Pdu>]) -> Result<Option<&'e Arc<Pdu>>, G::Error> {
        let mut winner = events.first();
        for event in events.iter().skip(1) {
            if !self.is_allowed(event, winner)? {
                break;
            }
            winner = Some(event);
        }
        Ok(winner)
    }

    /// Returns the deepest event that is allowed. If there is none, servers agree on the least deep one.
    fn deepest<'e>(&self, events: &'e [Arc<Pdu>]) -> Result<Option<&'e Arc<Pdu>>, G::Error> {
        for event in events.iter().rev() {
            if self.is_allowed(event, None)? {
                return Ok(Some(event));
            }
        }
        Ok(events.first())
    }

    fn is_allowed(&self, event: &Pdu, replaced: Option<&Arc<Pdu>>) -> Result<bool, G::Error> {
        let mut state: Vec<_> = replaced.into_iter().cloned().collect();
        for key in auth_keys(self.rules, event) {
            let id = match self.resolved.get(&key) {
                Some(id) => id.clone(),
                None => self.graph.common_entry(&key)?,
            };
            state.extend(id.map(|id| self.graph.event(&id)).transpose()?.flatten());
        }
        Ok(check_by_state(self.rules, event, &state).is_ok())
    }
}
