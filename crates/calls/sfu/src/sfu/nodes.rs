//! Calls that span several nodes. Each participant is connected to one node, which tells all others about them. A node
//! requests from the others the tracks that its own participants receive, and each packet is sent to it once. No node is
//! responsible for a call, so none has to be replaced when it dies.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Instant;

use str0m::media::Mid;

use super::layer_choice::DATA_BUDGET;
use super::line_quality::LineQuality;
use super::track::{Layer, Origin, Track};
use super::voices::Turn;
use super::{ConnectionId, Home, Join, Participant, ParticipantId, Sfu, TrackId};
use crate::connection::Delivery;
use crate::layers::LAYERS;
use crate::loudness::Loudness;
use crate::protocol::{DisconnectReason, LeaveAction, ParticipantInfo, ParticipantState, TrackInfo};
use crate::relay::{
    Demand, KeyframeDemand, Kind, Link, LinkEvent, NodeContact, RelayedData, RelayedParticipant,
};

impl Sfu {
    /// Returns how other nodes reach this one. `None` if this server is not a node of a cluster.
    #[must_use]
    pub fn contact(&self) -> Option<NodeContact> {
        let cluster = self.settings.cluster.as_ref()?;
        Some(NodeContact { node: cluster.node, run: self.run, addresses: cluster.addresses.clone() })
    }

    /// Sets how the other nodes are reached. Nodes that are not in the list keep their last contact, because they may only
    /// be unknown for a moment.
    pub fn set_nodes(&mut self, now: Instant, contacts: &[NodeContact]) {
        let Some(cluster) = self.settings.cluster.clone() else { return };
        for contact in contacts.iter().filter(|contact| contact.node != cluster.node) {
            let node = contact.node;
            // A second connection to the same start would use the same keys and numbers again.
            if !self.runs.insert(contact.run) {
                if let Some(link) = self.links.get_mut(&node) {
                    link.update(contact);
                }
                continue;
            }
            if let Some(link) = Link::new(&cluster, &self.run, contact.clone(), now)
                && self.links.insert(node, link).is_some()
            {
                self.lose_node(node);
            }
        }
    }

    pub(super) fn receive_from_node(&mut self, now: Instant, node: u32, source: SocketAddr, datagram: &[u8]) {
        let link = self.links.get_mut(&node);
        let events = link.and_then(|link| link.receive(now, source, datagram, &mut self.datagrams));
        let Some(events) = events else {
            self.statistics.datagrams_dropped += 1;
            return;
        };
        for event in events {
            match event {
                LinkEvent::Connected => {
                    tracing::info!(node, "connected to another node for calls");
                    self.introduce_participants(node);
                }
                LinkEvent::Restarted => self.doubt_participants(node),
                LinkEvent::Message(message) => self.handle_node_message(node, message, now),
                LinkEvent::Media(number, packet) => {
                    self.statistics.packets_received_from_nodes += 1;
                    if let Some(track) = self.find_origin(Origin { node, number }) {
                        self.distribute(track, packet, now);
                    }
                }
            }
        }
    }

    /// Runs the tasks of the connections to other nodes that are due.
    pub(super) fn run_links(&mut self, now: Instant) {
        let mut lost = Vec::new();
        for (node, link) in self.links.iter_mut().filter(|(_, link)| link.deadline() <= now) {
            if link.handle_timeout(now, &mut self.datagrams) {
                lost.push(*node);
            }
        }
        for node in lost {
            tracing::info!(node, "the connection for calls to another node is interrupted");
            self.lose_node(node);
        }
    }

    /// Removes the participants of a node that does not respond.
    fn lose_node(&mut self, node: u32) {
        self.withdraw_demands(node);
        for id in self.participants_of(node) {
            self.forget(id, DisconnectReason::SignalClose);
        }
    }

    /// Handles that a node is going to list its participants again. Those that it does not list have left.
    fn doubt_participants(&mut self, node: u32) {
        self.withdraw_demands(node);
        for id in self.participants_of(node) {
            if let Some(participant) = self.participants.get_mut(&id) {
                participant.home = Some(Home { node, is_confirmed: false });
            }
        }
    }

    fn withdraw_demands(&mut self, node: u32) {
        for track in self.tracks.values_mut() {
            track.nodes.remove(&node);
        }
    }

    fn participants_of(&self, node: u32) -> Vec<ParticipantId> {
        let is_there = |participant: &Participant| participant.home.is_some_and(|home| home.node == node);
        let participants = self.participants.iter().filter(|(_, participant)| is_there(participant));
        participants.map(|(id, _)| *id).collect()
    }

    /// Returns the participants of this node.
    pub(super) fn own_participants(&self) -> Vec<ParticipantId> {
        let own = self.participants.iter().filter(|(_, participant)| participant.home.is_none());
        own.map(|(id, _)| *id).collect()
    }

    /// Tells a node what it has to know about this one.
    fn introduce_participants(&mut self, node: u32) {
        let participants = self.own_participants().into_iter().filter_map(|id| self.relayed(id));
        let mut messages = participants.map(Kind::Participant).collect::<Vec<_>>();
        for track in self.tracks.values() {
            if let Some((origin, layer)) = track.origin.zip(track.requested_layer)
                && origin.node == node
            {
                messages.push(demand(origin, Some(layer)));
            }
        }
        messages.push(Kind::Complete(0));
        if let Some(link) = self.links.get_mut(&node) {
            messages.into_iter().for_each(|message| link.send_message(message));
        }
    }

    fn relayed(&self, id: ParticipantId) -> Option<RelayedParticipant> {
        let participant = self.participants.get(&id).filter(|participant| participant.home.is_none())?;
        let is_published = |track: &&TrackId| self.tracks[*track].mid.is_some();
        Some(RelayedParticipant {
            conference: participant.conference.clone(),
            owner: participant.join.owner.clone(),
            is_line_weak: participant.line.is_weak,
            is_line_thin: participant.line.is_thin,
            is_listener: participant.join.is_listener,
            waits_since_ms: if let Turn::Waiting(since) = participant.turn { Some(since) } else { None },
            speaks_since_ms: if let Turn::Speaking(since) = participant.turn { Some(since) } else { None },
            info: Some(self.describe(participant, None)),
            tracks: participant.tracks.iter().filter(is_published).map(|track| track.0).collect(),
        })
    }

    /// Tells all nodes about a participant of this one who joined or changed.
    pub(super) fn tell_nodes(&mut self, id: ParticipantId) {
        if !self.links.is_empty()
            && let Some(participant) = self.relayed(id)
        {
            self.send_to_nodes(&Kind::Participant(participant));
        }
    }

    pub(super) fn tell_nodes_of_leaving(&mut self, sid: &str) {
        self.send_to_nodes(&Kind::Left(sid.to_owned()));
    }

    fn send_to_nodes(&mut self, message: &Kind) {
        for link in self.links.values_mut() {
            link.send_message(message.clone());
        }
    }

    fn handle_node_message(&mut self, node: u32, message: Kind, now: Instant) {
        match message {
            Kind::Participant(participant) => self.update_participant(node, participant, now),
            Kind::Left(sid) => {
                if let Some(id) = self.find_participant(node, &sid) {
                    self.forget(id, DisconnectReason::ClientInitiated);
                }
            }
            Kind::Complete(_) => {
                for id in self.participants_of(node) {
                    let home = self.participants.get(&id).and_then(|participant| participant.home);
                    if home.is_some_and(|home| !home.is_confirmed) {
                        self.forget(id, DisconnectReason::ClientInitiated);
                    }
                }
            }
            Kind::Demand(demand) => {
                let layers = usize::try_from(demand.layers).unwrap_or(LAYERS).min(LAYERS);
                if let Some(track) = self.own_track(demand.track).and_then(|id| self.tracks.get_mut(&id)) {
                    match layers {
                        0 => track.nodes.remove(&node),
                        _ => track.nodes.insert(node, layers),
                    };
                }
            }
            Kind::Keyframe(request) => {
                let layer = usize::try_from(request.layer).unwrap_or(LAYERS);
                if let Some(track) = self.own_track(request.track) {
                    self.request_keyframe(track, layer, now);
                }
            }
            Kind::Data(RelayedData { conference, is_reliable, contents }) => {
                let delivery = if is_reliable { Delivery::Reliable } else { Delivery::Lossy };
                self.deliver_data(&conference, None, delivery, &contents, now);
            }
        }
    }

    fn own_track(&self, number: u64) -> Option<TrackId> {
        let id = TrackId(number);
        self.tracks.get(&id).filter(|track| track.origin.is_none()).map(|_| id)
    }

    fn find_origin(&self, origin: Origin) -> Option<TrackId> {
        self.origins.get(&origin).copied()
    }

    fn find_participant(&self, node: u32, sid: &str) -> Option<ParticipantId> {
        let is_there = |participant: &Participant| participant.home.is_some_and(|home| home.node == node);
        let mut participants = self.participants.iter();
        let found = participants.find(|(_, participant)| participant.sid == sid && is_there(participant));
        found.map(|(id, _)| *id)
    }

    /// Handles that a participant of another node joined or changed.
    fn update_participant(&mut self, node: u32, relayed: RelayedParticipant, now: Instant) {
        let Some(info) = &relayed.info else { return };
        let known = self.find_participant(node, &info.sid);
        let Some(id) = known.or_else(|| self.admit_participant(node, &relayed, info)) else { return };
        let Some(participant) = self.participants.get_mut(&id) else { return };
        participant.home = Some(Home { node, is_confirmed: true });
        participant.is_active = info.state() == ParticipantState::Active;
        participant.version = info.version;
        participant.line.is_weak = relayed.is_line_weak;
        participant.line.is_thin = relayed.is_line_thin;
        let waiting = relayed.waits_since_ms.map(Turn::Waiting);
        participant.turn = relayed.speaks_since_ms.map(Turn::Speaking).or(waiting).unwrap_or_default();
        let sids = info.tracks.iter().map(|track| track.sid.as_str()).collect::<BTreeSet<_>>();
        for track in participant.tracks.clone() {
            if self.tracks.get(&track).is_some_and(|track| !sids.contains(track.info.sid.as_str())) {
                self.remove_track(track);
            }
        }
        let mut added = Vec::new();
        for (number, info) in relayed.tracks.iter().zip(&info.tracks) {
            let origin = Origin { node, number: *number };
            match self.find_origin(origin).and_then(|track| self.tracks.get_mut(&track)) {
                Some(track) => track.info = info.clone(),
                None => added.push(self.add_track_of_node(id, origin, info.clone())),
            }
        }
        self.publish(id, &added, now);
    }

    /// Adds a participant of another node, unless the same identity joined later elsewhere.
    fn admit_participant(
        &mut self,
        node: u32,
        relayed: &RelayedParticipant,
        info: &ParticipantInfo,
    ) -> Option<ParticipantId> {
        let joined_at_ms = u64::try_from(info.joined_at_ms).unwrap_or_default();
        if let Some(other) = self.find_identity(&relayed.conference, &info.identity) {
            let rival = &self.participants[&other];
            if (rival.joined_at_ms, &rival.sid) > (joined_at_ms, &info.sid) {
                return None;
            }
            self.remove(other, DisconnectReason::DuplicateIdentity, LeaveAction::Disconnect);
        }
        let id = ParticipantId(self.new_id());
        let join = Join {
            conference: relayed.conference.clone(),
            identity: info.identity.clone(),
            owner: relayed.owner.clone(),
            can_publish: info.permission.is_some_and(|permission| permission.can_publish),
            is_listener: relayed.is_listener,
            ..Join::default()
        };
        let participant = Participant {
            sid: info.sid.clone(),
            conference: relayed.conference.clone(),
            home: Some(Home { node, is_confirmed: true }),
            join,
            joined_at_ms,
            version: info.version,
            is_active: false,
            publisher: ConnectionId::NONE,
            subscriber: ConnectionId::NONE,
            tracks: Vec::new(),
            subscriptions: BTreeMap::new(),
            offer_requested: None,
            data_budget: DATA_BUDGET,
            line: LineQuality::default(),
            turn: Turn::Idle,
        };
        self.add_participant(id, participant);
        Some(id)
    }

    fn add_track_of_node(&mut self, publisher: ParticipantId, origin: Origin, info: TrackInfo) -> TrackId {
        let id = TrackId(self.new_id());
        self.track_sids.insert(info.sid.clone(), id);
        self.origins.insert(origin, id);
        let track = Track {
            origin: Some(origin),
            publisher,
            connection: ConnectionId::NONE,
            cid: String::new(),
            mid: Some(Mid::from(info.mid.as_str())),
            info,
            rids: [None; LAYERS],
            layers: [Layer::default(); LAYERS],
            loudness: Loudness::default(),
            outlets: Vec::new(),
            nodes: BTreeMap::new(),
            requested_layer: None,
        };
        self.tracks.insert(id, track);
        if let Some(publisher) = self.participants.get_mut(&publisher) {
            publisher.tracks.push(id);
        }
        id
    }

    /// Tells another node which layers of a track this one needs.
    pub(super) fn demand(&mut self, origin: Origin, layer: Option<usize>) {
        if let Some(link) = self.links.get_mut(&origin.node) {
            link.send_message(demand(origin, layer));
        }
    }

    /// Requests a voice from another node as soon as somebody subscribes to it, so that nothing is missed while the client
    /// prepares to receive it.
    pub(super) fn request_voice(&mut self, track: TrackId) {
        let Some(track) = self.tracks.get_mut(&track) else { return };
        if let Some(origin) = track.origin.filter(|_| !track.is_video() && track.requested_layer.is_none()) {
            track.requested_layer = Some(0);
            self.demand(origin, Some(0));
        }
    }

    pub(super) fn request_keyframe_from_node(&mut self, origin: Origin, layer: usize) {
        let layer = u32::try_from(layer).unwrap_or_default();
        if let Some(link) = self.links.get_mut(&origin.node) {
            link.send_message(Kind::Keyframe(KeyframeDemand { track: origin.number, layer }));
        }
    }

    /// Sends a data message to the nodes of other participants.
    pub(super) fn send_data_to_nodes(&mut self, conference: String, delivery: Delivery, contents: Vec<u8>) {
        let Some(participants) = self.conferences.get(&conference).map(|call| &call.participants) else {
            return;
        };
        let homes = participants.iter().filter_map(|id| self.participants.get(id)?.home);
        let nodes = homes.map(|home| home.node).collect::<BTreeSet<_>>();
        let is_reliable = delivery == Delivery::Reliable;
        let message = Kind::Data(RelayedData { conference, is_reliable, contents });
        for node in nodes {
            if let Some(link) = self.links.get_mut(&node) {
                link.send_message(message.clone());
            }
        }
    }
}

fn demand(origin: Origin, layer: Option<usize>) -> Kind {
    let layers = layer.map_or(0, |layer| u32::try_from(layer + 1).unwrap_or(u32::MAX));
    Kind::Demand(Demand { track: origin.number, layers })
}
