//! Forwards media and data messages, and handles requests for key frames.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Instant;

use prost::Message as _;
use str0m::Event;
use str0m::channel::ChannelData;
use str0m::media::KeyframeRequest;
use str0m::rtp::{RtpPacket, Ssrc};

use super::{ConnectionId, Participant, ParticipantId, Sfu, TrackId, internal};
use crate::codec::{self, Forwarded};
use crate::connection::{Delivery, Source};
use crate::media_packet::MediaPacket;
use crate::protocol::{DataPacketAddressees, DataPacketSender, Response, SpeakerInfo, SpeakersChanged};

/// The maximum number of streams that one connection may send, including retransmissions.
const SOURCES_MAX: usize = 64;

/// With the server's headers, a much larger payload would not fit into the buffer of a subscriber's connection.
const PAYLOAD_BYTES_MAX: usize = 1_500;

impl Sfu {
    pub(super) fn handle_event(
        &mut self,
        id: ConnectionId,
        participant: ParticipantId,
        event: Event,
        now: Instant,
    ) {
        match event {
            Event::RtpPacket(packet) => self.forward(id, packet, now),
            Event::KeyframeRequest(request) => self.pass_on_keyframe_request(id, &request, now),
            Event::ChannelData(data) => self.forward_data(id, participant, &data, now),
            Event::Connected => self.activate(id, participant),
            _ => {}
        }
    }

    /// Handles that the client can now receive media.
    fn activate(&mut self, id: ConnectionId, participant_id: ParticipantId) {
        if let Some(participant) = self.participants.get_mut(&participant_id)
            && participant.subscriber == id
            && !participant.is_active
        {
            participant.is_active = true;
            self.announce(participant_id);
        }
    }

    /// Forwards a packet of a client.
    fn forward(&mut self, id: ConnectionId, packet: RtpPacket, now: Instant) {
        self.statistics.packets_received += 1;
        let ssrc = packet.header.ssrc;
        let known = self.connections.get(&id).and_then(|connection| connection.sources.get(&ssrc)).copied();
        if let Some(source) = known.or_else(|| self.find_source(id, ssrc)) {
            self.distribute(source.track, MediaPacket::new(packet, source.layer), now);
        }
    }

    /// Sends a packet of a track to all subscribers and nodes that need its layer.
    pub(super) fn distribute(&mut self, id: TrackId, packet: MediaPacket, now: Instant) {
        let Some(track) = self.tracks.get_mut(&id) else { return };
        if packet.layer > 0 && !track.is_video() {
            return;
        }
        if !track.is_video() && self.participants.get(&track.publisher).is_none_or(Participant::is_silenced) {
            return;
        }
        if let Some(layer) = track.layers.get_mut(packet.layer) {
            layer.count(packet.payload.len(), now);
        }
        if let Some(level) = packet.audio_level {
            track.loudness.count(level);
        }
        // Browsers send empty packets to measure the bandwidth.
        if packet.payload.is_empty() || packet.payload.len() > PAYLOAD_BYTES_MAX || track.is_flooding() {
            return;
        }
        for (node, layers) in &track.nodes {
            if let Some(link) = self.links.get_mut(node).filter(|_| packet.layer < *layers) {
                link.send_media(id.0, &packet, &mut self.datagrams);
                self.statistics.packets_sent_to_nodes += 1;
            }
        }
        if !track.is_video()
            && let Some(publisher) = self.participants.get(&track.publisher)
            && let Some(internals) = self.internals.get_mut(&publisher.conference)
        {
            internal::deliver(internals, (track.publisher, &publisher.join.identity), id, &packet, now);
        }
        let Some((codec, _)) = codec::find(&track.info.mime_type) else { return };
        let forwarded = Arc::new(Forwarded::new(packet, codec));
        let send_at = now.max(self.media_at);
        for (outlet, mid) in &track.outlets {
            let Some(connection) = self.connections.get_mut(outlet) else { continue };
            if connection.queue(*mid, &forwarded) {
                if !std::mem::replace(&mut connection.is_waiting, true) {
                    self.waiting.push(*outlet);
                }
                self.flush_at = Some(self.flush_at.map_or(send_at, |at| at.min(send_at)));
                self.has_media = true;
            }
        }
    }

    /// Finds the track of a new stream.
    fn find_source(&mut self, id: ConnectionId, ssrc: Ssrc) -> Option<Source> {
        let connection = self.connections.get_mut(&id)?;
        let (mid, rid) = connection.locate(ssrc)?;
        let participant = self.participants.get(&connection.participant)?;
        let tracks = participant.tracks.iter().filter_map(|track| Some((*track, self.tracks.get(track)?)));
        let (track, layer) = tracks
            .filter(|(_, track)| track.mid == Some(mid))
            .find_map(|(id, track)| Some((id, track.layer(rid)?)))?;
        let source = Source { track, layer };
        if connection.sources.len() >= SOURCES_MAX {
            connection.sources.clear();
        }
        connection.sources.insert(ssrc, source);
        Some(source)
    }

    /// Handles a subscriber's request for a key frame.
    fn pass_on_keyframe_request(&mut self, id: ConnectionId, request: &KeyframeRequest, now: Instant) {
        let slot = self.connections.get_mut(&id).and_then(|connection| connection.slot(request.mid));
        let wanted = slot.and_then(|slot| Some((slot.track?, slot.target?)));
        if let Some((track, layer)) = wanted {
            self.request_keyframe(track, layer, now);
        }
    }

    /// Requests a key frame from the publisher, unless there was a recent request.
    pub(super) fn request_keyframe(&mut self, track: TrackId, layer: usize, now: Instant) {
        let Some(track) = self.tracks.get_mut(&track) else { return };
        let rid = track.rids.get(layer).copied().flatten();
        let is_due = track.layers.get_mut(layer).is_some_and(|layer| layer.request_keyframe(now));
        let (connection, mid) = (track.connection, track.mid);
        if let Some(origin) = track.origin.filter(|_| is_due) {
            return self.request_keyframe_from_node(origin, layer);
        }
        if let Some((publisher, mid)) = self.connections.get_mut(&connection).zip(mid).filter(|_| is_due) {
            publisher.request_keyframe(mid, rid);
            self.wake(connection, now);
        }
    }

    /// Forwards a data message to its addressees.
    fn forward_data(&mut self, id: ConnectionId, sender_id: ParticipantId, data: &ChannelData, now: Instant) {
        let delivery = self.connections.get(&id).and_then(|connection| connection.delivery(data.id));
        let Some((delivery, sender)) = delivery.zip(self.participants.get_mut(&sender_id)) else { return };
        if DataPacketAddressees::decode(data.data.as_slice()).is_err() {
            return;
        }
        let Some(left) = sender.data_budget.checked_sub(data.data.len()).filter(|_| sender.join.can_publish)
        else {
            return;
        };
        sender.data_budget = left;
        let mut message = data.data.clone();
        let author = DataPacketSender {
            participant_identity: sender.join.identity.clone(),
            participant_sid: sender.sid.clone(),
        };
        message.extend(author.encode_to_vec());
        let conference = sender.conference.clone();
        self.deliver_data(&conference, Some(sender_id), delivery, &message, now);
        self.send_data_to_nodes(conference, delivery, message);
    }

    /// Sends a data message to its addressees on this node.
    pub(super) fn deliver_data(
        &mut self,
        conference: &str,
        sender: Option<ParticipantId>,
        delivery: Delivery,
        message: &[u8],
        now: Instant,
    ) {
        let Ok(packet) = DataPacketAddressees::decode(message) else { return };
        let Some(conference) = self.conferences.get(conference) else { return };
        let addressees = packet.destination_identities.iter().collect::<HashSet<_>>();
        for other in conference.participants.clone() {
            let Some(participant) = self.participants.get(&other).filter(|_| Some(other) != sender) else {
                continue;
            };
            if !addressees.is_empty() && !addressees.contains(&participant.join.identity) {
                continue;
            }
            let subscriber = participant.subscriber;
            if self.connections.get_mut(&subscriber).is_some_and(|it| it.send_data(delivery, message)) {
                self.wake(subscriber, now);
            }
        }
    }

    /// Tells participants who speaks.
    pub(super) fn report_speakers(&mut self) {
        for conference in
            self.conferences.values().map(|conference| conference.participants.clone()).collect::<Vec<_>>()
        {
            let mut speakers = Vec::new();
            for id in &conference {
                let Some(participant) = self.participants.get(id) else { continue };
                let mut loudest = None;
                for track in &participant.tracks {
                    let level = self.tracks.get_mut(track).and_then(|track| track.loudness.evaluate());
                    loudest = level.into_iter().chain(loudest).reduce(f32::max);
                }
                if let Some(level) = loudest {
                    speakers.push(SpeakerInfo { sid: participant.sid.clone(), level, active: level > 0.0 });
                }
            }
            if speakers.is_empty() {
                continue;
            }
            for id in conference {
                self.signal(id, Response::SpeakersChanged(SpeakersChanged { speakers: speakers.clone() }));
            }
        }
    }

    /// Measures the bit rate of each layer.
    pub(super) fn measure_layers(&mut self, now: Instant) {
        for layer in self.tracks.values_mut().flat_map(|track| &mut track.layers) {
            layer.measure(now);
        }
    }
}
