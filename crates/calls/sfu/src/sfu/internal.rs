//! Participants within this program, such as telephones. They have no connection: they pass in the frames of one microphone, and
//! are handed those of the loudest others. Limits, muting and the forwarding between nodes treat them like any client.

use std::sync::Arc;
use std::time::Instant;

use str0m::media::Mid;

use super::{ConnectionId, Join, JoinError, Participant, ParticipantId, Sfu, TrackId};
use crate::loudness::{LoudestVoices, fades_at};
use crate::media_packet::MediaPacket;
use crate::protocol::{AddTrack, TrackSource, TrackType};

/// LiveKit's number for frames that are encrypted with AES-GCM.
const GCM: i32 = 1;

/// An encrypted frame of Opus that an internal participant sends.
pub struct SentFrame {
    /// The extended RTP sequence number.
    pub sequence: u64,
    /// The RTP timestamp.
    pub timestamp: u32,
    /// The volume in decibels relative to the maximum.
    pub level_db: i8,
    /// The content.
    pub payload: Arc<[u8]>,
}

/// An encrypted frame of Opus that an internal participant receives.
pub struct ReceivedFrame {
    /// The identity of its sender.
    pub identity: String,
    /// The number of its track.
    pub track: u64,
    /// The RTP timestamp.
    pub timestamp: u32,
    /// The content.
    pub payload: Arc<[u8]>,
}

/// The situation of an internal participant.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct InternalStatus {
    /// Nobody hears the participant.
    pub is_muted: bool,
    /// The participant belongs to an audience.
    pub is_listener: bool,
    /// Nobody else is in the call.
    pub is_alone: bool,
    /// Somebody's line is too thin for the usual bit rate.
    pub needs_low_bitrate: bool,
    /// This node is about to stop.
    pub is_draining: bool,
}

/// The receiving end of an internal participant. It must not block, and is dropped when the participant is removed.
pub trait InternalClient: Send + Sync {
    /// Takes a frame.
    fn receive(&self, frame: ReceivedFrame);

    /// Takes the status, ten times a second.
    fn update(&self, status: InternalStatus);

    /// Returns whether the participant has left.
    fn has_left(&self) -> bool;
}

pub(super) struct Internal {
    id: ParticipantId,
    client: Box<dyn InternalClient>,
    loudest: LoudestVoices,
}

impl Participant {
    pub(super) fn has_connection(&self) -> bool {
        self.publisher != ConnectionId::NONE
    }
}

impl Sfu {
    /// Adds an internal participant, with a microphone unless it is a listener.
    ///
    /// # Errors
    /// If a limit is reached.
    pub fn join_internal(
        &mut self,
        now: Instant,
        join: Join,
        client: Box<dyn InternalClient>,
    ) -> Result<ParticipantId, JoinError> {
        let participant = self.admit(Join { auto_subscribe: false, ..join })?;
        let id = ParticipantId(self.new_id());
        let internal = Internal { id, client, loudest: LoudestVoices::default() };
        self.internals.entry(participant.conference.clone()).or_default().push(internal);
        self.add_participant(id, Participant { is_active: true, ..participant });

        let microphone = AddTrack {
            r#type: TrackType::Audio.into(),
            source: TrackSource::Microphone.into(),
            encryption: GCM,
            ..AddTrack::default()
        };
        self.add_track(id, microphone);

        // A track counts as published once it has a media section.
        let tracks = self.participants[&id].tracks.clone();
        if let Some(track) = tracks.first().and_then(|track| self.tracks.get_mut(track)) {
            track.info.mid = "0".to_owned();
            track.mid = Some(Mid::from(track.info.mid.as_str()));
        }
        self.publish(id, &tracks, now);
        Ok(id)
    }

    /// Forwards a frame of an internal participant.
    pub fn send_internal(&mut self, now: Instant, id: ParticipantId, frame: SentFrame) {
        let Some(&track) = self.participants.get(&id).and_then(|sender| sender.tracks.first()) else {
            return;
        };
        let packet = MediaPacket {
            layer: 0,
            sequence: frame.sequence,
            timestamp: frame.timestamp,
            marker: false,
            audio_level: Some(frame.level_db),
            voice_activity: Some(false),
            orientation: None,
            dependencies: None,
            payload: frame.payload,
        };

        self.statistics.packets_received += 1;
        self.distribute(track, packet, now);
    }

    pub(super) fn update_internals(&mut self) {
        let mut leavers = Vec::new();
        for (conference, internals) in &self.internals {
            let everybody = &self.conferences[conference].participants;
            let needs_low_bitrate = everybody.iter().any(|id| self.participants[id].line.is_thin);

            for Internal { id, client, .. } in internals {
                let participant = &self.participants[id];
                client.update(InternalStatus {
                    is_muted: participant.is_silenced() || participant.join.is_listener,
                    is_listener: participant.join.is_listener,
                    is_alone: everybody.len() == 1,
                    needs_low_bitrate,
                    is_draining: self.drained_at.is_some(),
                });
                leavers.extend(client.has_left().then_some(*id));
            }
        }
        leavers.into_iter().for_each(|id| self.leave(id));
    }

    pub(super) fn forget_internal(&mut self, conference: &str, id: ParticipantId) {
        let Some(internals) = self.internals.get_mut(conference) else { return };
        internals.retain(|internal| internal.id != id);
        if internals.is_empty() {
            self.internals.remove(conference);
        }
    }
}

/// Hands a packet of sound to those internal participants for whom its track is among the loudest.
pub(super) fn deliver(
    internals: &mut [Internal],
    (publisher, identity): (ParticipantId, &str),
    track: TrackId,
    packet: &MediaPacket,
    now: Instant,
) {
    let fades_at = fades_at(packet.audio_level, now);
    for internal in internals {
        if internal.id != publisher && internal.loudest.admit(track, fades_at) {
            internal.client.receive(ReceivedFrame {
                identity: identity.to_owned(),
                track: track.0,
                timestamp: packet.timestamp,
                payload: Arc::clone(&packet.payload),
            });
        }
    }
}
