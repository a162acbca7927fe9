//! What another server may read of a room. Specification: Server-Server API, "Backfilling and retrieving missing events",
//! "Retrieving events".

use std::collections::{BinaryHeap, HashSet};

use alphorn_domain::{HistoryVisibility, Pdu, prune, server_access::RESIDENCY};
use alphorn_model::{
    EventId, OwnedEventId, OwnedServerName, Position, RawJson, RoomId, ServerName, fact::Placement,
};
use alphorn_store::{GraphEvent, Membership, Reader};
use sha2::{Digest as _, Sha256};

use super::room_graph::{RoomGraph, inconsistent};
use crate::{ReadError, view::EventHead};

/// A response with history ends with the event that exceeds this size.
const HISTORY_BYTES_MAX: usize = 4 << 20;

/// The number of members from whom clients derive the name of a room.
const HEROES_MAX: usize = 5;

/// The types of state events that describe a room to a user who is invited or has knocked.
const DESCRIBING_TYPES: [&str; 8] = [
    "m.room.create",
    "m.room.name",
    "m.room.avatar",
    "m.room.topic",
    "m.room.join_rules",
    "m.room.canonical_alias",
    "m.room.encryption",
    RESIDENCY,
];

/// The state before an event.
#[derive(Debug, Default)]
pub struct StateResponse {
    /// The state events.
    pub state: Vec<(OwnedEventId, RawJson)>,
    /// Their auth events, recursively, and those of the event itself.
    pub auth_chain: Vec<(OwnedEventId, RawJson)>,
}

/// A room as one other server may see it. The caller has checked that the server has access to the room.
pub struct ServerView<'a> {
    graph: RoomGraph<'a>,
    server: OwnedServerName,
}

impl<'a> ServerView<'a> {
    /// Opens a room.
    ///
    /// # Errors
    /// `M_NOT_FOUND` for an unknown room. This and all other methods also fail if the store does.
    pub fn open(reader: &'a Reader<'a>, room: &RoomId, server: &ServerName) -> Result<Self, ReadError> {
        Ok(Self { graph: RoomGraph::open(reader, room)?, server: server.to_owned() })
    }

    /// Returns an event of the room that was checked. Rejected ones are included, because others can refer to them.
    fn find(&self, id: &EventId) -> Result<Option<GraphEvent>, ReadError> {
        let is_checked = |placement| !matches!(placement, Placement::Held | Placement::Unverified);
        let found = self.graph.reader.graph_event(id.as_str())?;
        Ok(found.filter(|found| found.event.room == self.graph.row.nid && is_checked(found.placement)))
    }

    fn parse(&self, found: &GraphEvent) -> Result<Pdu, ReadError> {
        Pdu::parse(found.event.event_id.clone(), self.graph.id.clone(), &found.event.pdu, false)
            .map_err(inconsistent)
    }

    fn json(&self, found: GraphEvent, is_visible: bool) -> Result<RawJson, ReadError> {
        // A redaction does not lift a residency.
        let is_residency = || {
            EventHead::parse(&found.event)
                .is_ok_and(|head| head.event_type == RESIDENCY && head.state_key.is_some())
        };
        if is_visible && (!found.is_redacted || is_residency()) {
            return Ok(found.event.pdu);
        }
        prune(&found.event.pdu, &self.graph.rules).map_err(inconsistent)
    }

    /// Returns true if the history visibility at an event allows the server to read its content.
    fn is_visible(&self, found: &GraphEvent, pdu: &Pdu) -> Result<bool, ReadError> {
        let reader = self.graph.reader;
        if pdu.sender.server_name() == self.server {
            return Ok(true);
        }
        if let Some(key) = pdu.key() {
            // A server needs the current state, whenever it was set.
            if self.graph.stored_entry(self.graph.current()?, &key)?.as_ref() == Some(&pdu.event_id) {
                return Ok(true);
            }
        } else {
            let is_erased = reader.account(pdu.sender.as_str())?.is_some_and(|account| account.erased);
            // The state at an outlier is unknown.
            if is_erased
                || matches!(found.placement, Placement::Outlier | Placement::Rejected)
                || (pdu.redacts.is_none() && reader.has_expired(&found.event)?)
            {
                return Ok(false);
            }
        }
        self.can_read_at(found.event.position)
    }

    fn can_read_at(&self, at: Position) -> Result<bool, ReadError> {
        let (reader, room) = (self.graph.reader, self.graph.row.nid);
        let had = |membership| reader.had_member_at(room, self.server.as_str(), membership, at);
        if had(Membership::Join)? {
            return Ok(true);
        }
        let setting = reader.state_event_at(room, "m.room.history_visibility", "", at)?;
        let content = setting.as_ref().map(EventHead::parse).transpose()?.map(|head| head.content);
        Ok(match HistoryVisibility::from_content(content) {
            HistoryVisibility::WorldReadable | HistoryVisibility::Shared => true,
            HistoryVisibility::Invited => had(Membership::Invite)?,
            HistoryVisibility::Joined => false,
        })
    }

    /// Returns an event, redacted if the server may not read it.
    ///
    /// # Errors
    /// If the store fails.
    pub fn event(&self, id: &EventId) -> Result<Option<RawJson>, ReadError> {
        let Some(found) = self.find(id)? else { return Ok(None) };
        let is_visible = self.is_visible(&found, &self.parse(&found)?)?;
        self.json(found, is_visible).map(Some)
    }

    /// Returns the previous events of those among `ids` that the room has.
    ///
    /// # Errors
    /// If the store fails.
    pub fn previous_events(&self, ids: &[OwnedEventId]) -> Result<Vec<OwnedEventId>, ReadError> {
        let mut previous = Vec::new();
        for found in ids.iter().filter_map(|id| self.find(id).transpose()) {
            previous.extend(self.parse(&found?)?.prev_events);
        }
        Ok(previous)
    }

    /// Returns at most `limit` events, deepest first: those in `from` and their predecessors, without passing those in
    /// `known` or below `min_depth`.
    ///
    /// # Errors
    /// If the store fails.
    pub fn history(
        &self,
        mut from: Vec<OwnedEventId>,
        mut known: HashSet<OwnedEventId>,
        min_depth: u64,
        limit: usize,
    ) -> Result<Vec<RawJson>, ReadError> {
        let (mut candidates, mut events, mut size_bytes) = (BinaryHeap::new(), Vec::new(), 0);
        while events.len() < limit && size_bytes < HISTORY_BYTES_MAX {
            for id in from.drain(..).filter(|id| known.insert(id.clone())) {
                if let Some(found) = self.find(&id)?.filter(|found| found.placement != Placement::Outlier) {
                    candidates.push((self.parse(&found)?.depth, found.event.position, id));
                }
            }
            let Some((.., id)) = candidates.pop().filter(|(depth, ..)| *depth >= min_depth) else { break };
            let Some(found) = self.find(&id)? else { continue };
            let pdu = self.parse(&found)?;
            let is_visible = self.is_visible(&found, &pdu)?;
            let json = self.json(found, is_visible)?;
            size_bytes += json.get().len();
            events.push(json);
            from = pdu.prev_events;
        }
        Ok(events)
    }

    /// Returns the auth events of an event, recursively. `None` if the event is unknown or was rejected.
    ///
    /// # Errors
    /// If the store fails.
    pub fn auth_chain(&self, id: &EventId) -> Result<Option<Vec<(OwnedEventId, RawJson)>>, ReadError> {
        // A rejected event can name any event, also one that the server may not read.
        let found = self.find(id)?.filter(|found| found.placement != Placement::Rejected);
        found
            .map(|found| {
                self.chain(alphorn_domain::graph::auth_event_ids(&self.graph.rules, &self.parse(&found)?))
            })
            .transpose()
    }

    fn chain(&self, mut pending: Vec<OwnedEventId>) -> Result<Vec<(OwnedEventId, RawJson)>, ReadError> {
        let (mut seen, mut chain) = (HashSet::new(), Vec::new());
        while let Some(id) = pending.pop() {
            if seen.insert(id.clone())
                && let Some(found) = self.find(&id)?
            {
                pending.extend(self.parse(&found)?.auth_events);
                chain.push((id, self.json(found, true)?));
            }
        }
        Ok(chain)
    }

    /// Returns the state before an event, with all memberships or only those that name the room. `None` if that is
    /// unknown, or the event was rejected. Entries from a history that the server may not read are redacted.
    ///
    /// # Errors
    /// If the store fails.
    pub fn state_before(&self, id: &EventId, with_members: bool) -> Result<Option<StateResponse>, ReadError> {
        let found = self.find(id)?.filter(|found| found.placement != Placement::Rejected);
        let Some((before, found)) = found.and_then(|found| Some((found.before?, found))) else {
            return Ok(None);
        };
        let mut entries = self.graph.reader.state_in(self.graph.row.nid, before)?;
        if !with_members {
            let is_named = entries.keys().any(|(kind, key)| {
                key.is_empty() && matches!(kind.as_str(), "m.room.name" | "m.room.canonical_alias")
            });
            let heroes = if is_named { Vec::new() } else { self.heroes()? };
            entries.retain(|(kind, key), _| kind != "m.room.member" || heroes.contains(key));
        }
        let event = self.parse(&found)?;
        let mut auth = alphorn_domain::graph::auth_event_ids(&self.graph.rules, &event);
        let sees_all = event.sender.server_name() == self.server || self.can_read_at(found.event.position)?;
        let mut state = Vec::new();
        for id in self.event_ids(entries.into_values().collect()) {
            let id = id?;
            let Some(found) = self.find(&id)? else { continue };
            let entry = self.parse(&found)?;
            let is_visible = sees_all || self.is_visible(&found, &entry)?;
            auth.extend(entry.auth_events);
            state.push((id, self.json(found, is_visible)?));
        }
        let mut auth_chain = self.chain(auth)?;
        if !with_members {
            let in_state: HashSet<_> = state.iter().map(|(id, _)| id).collect();
            auth_chain.retain(|(id, _)| !in_state.contains(id));
        }
        Ok(Some(StateResponse { state, auth_chain }))
    }

    /// Returns the first users who are joined or invited. Specification: Server-Server API, `omit_members` of `send_join`.
    fn heroes(&self) -> Result<Vec<String>, ReadError> {
        let mut members = Vec::new();
        for membership in [Membership::Join, Membership::Invite] {
            members.extend(self.graph.reader.members_with_membership(
                self.graph.row.nid,
                membership,
                HEROES_MAX,
            )?);
        }
        members.sort_by_key(|member| member.position);
        Ok(members.into_iter().take(HEROES_MAX).map(|member| member.user).collect())
    }

    fn event_ids(
        &self,
        mut positions: Vec<Position>,
    ) -> impl Iterator<Item = Result<OwnedEventId, ReadError>> {
        // In this order, each record is decoded once.
        positions.sort_unstable();
        positions.into_iter().map(|position| self.graph.event_id_at(position))
    }

    /// Returns the current state events that describe the room to an invited or knocking user, and a member's event.
    ///
    /// # Errors
    /// If the store fails.
    pub fn description(&self, member: Option<&str>) -> Result<Vec<RawJson>, ReadError> {
        let keys = DESCRIBING_TYPES
            .map(|kind| (kind, ""))
            .into_iter()
            .chain(member.map(|user| ("m.room.member", user)));
        let mut events = Vec::new();
        for (kind, key) in keys {
            if let Some(id) =
                self.graph.stored_entry(self.graph.current()?, &(kind.to_owned(), key.to_owned()))?
            {
                events.extend(self.event(&id)?);
            }
        }
        Ok(events)
    }

    /// Returns a hash of the current state that is the same on all servers that agree on it.
    ///
    /// # Errors
    /// If the store fails.
    pub fn state_hash(&self) -> Result<String, ReadError> {
        let entries = self.graph.reader.current_state(self.graph.row.nid, true)?;
        let ids = self.event_ids(entries.into_iter().map(|(.., position)| position).collect());
        let mut ids = ids.collect::<Result<Vec<_>, _>>()?;
        ids.sort_unstable();
        let hash =
            ids.iter().fold(Sha256::new(), |hash, id| hash.chain_update(id.as_bytes()).chain_update("\n"));
        Ok(hex::encode(hash.finalize()))
    }
}
