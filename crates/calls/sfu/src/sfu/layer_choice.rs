//! Selects the layers to forward by the size of tiles and the bandwidth, and tells publishers which layers are needed.

use std::time::Instant;

use super::{ConnectionId, ParticipantId, Sfu, Track, TrackId};
use crate::codec;
use crate::layers::{LAYERS, WatchedTrack, choose_layers};
use crate::protocol::{
    Response, StreamState, StreamStateInfo, StreamStateUpdate, SubscribedCodec, SubscribedQuality,
    SubscribedQualityUpdate, TrackInfo, VideoQuality,
};

/// The bit rate that is reserved for each open microphone, and the maximum number of those. There is always room for one.
const VOICE_BITRATE: u64 = 40_000;
const VOICES_MAX: usize = 5;

/// The number of bytes in data messages that a participant may send between two ticks.
pub(super) const DATA_BUDGET: usize = 128 * 1024;

impl Sfu {
    pub(super) fn choose_all_layers(&mut self, now: Instant) {
        let participants = self.participants.iter_mut().map(|(id, participant)| {
            participant.data_budget = DATA_BUDGET;
            (*id, participant.subscriber)
        });
        for (id, subscriber) in participants.collect::<Vec<_>>() {
            self.choose_layers(id, subscriber, now);
        }
        // Layers are enabled immediately, but disabled only after a delay, because they are often needed again.
        self.request_layers(self.ticks.is_multiple_of(50));
    }

    /// Selects the layers that a participant receives, and requests the necessary key frames.
    pub(super) fn choose_layers(&mut self, id: ParticipantId, subscriber: ConnectionId, now: Instant) {
        let Some(participant) = self.participants.get(&id) else { return };
        let Some(connection) = self.connections.get_mut(&subscriber) else { return };
        let mut videos = Vec::new();
        let mut voices: usize = 0;
        for slot in connection.slots.iter_mut().filter(|slot| slot.is_announced) {
            let Some(track_id) = slot.track else { continue };
            let Some((track, subscription)) =
                self.tracks.get(&track_id).zip(participant.subscriptions.get(&track_id))
            else {
                continue;
            };
            if !track.is_video() {
                slot.target = Some(0);
                voices += usize::from(!track.info.muted);
            } else if subscription.is_hidden {
                (slot.target, slot.current) = (None, None);
            } else {
                let area = subscription
                    .size
                    .map_or(u64::MAX, |(width, height)| u64::from(width) * u64::from(height));
                let bitrates = track.bitrates(now);
                let wanted = subscription.wanted_layer(&track.info);
                let watched = WatchedTrack { bitrates, wanted, current: slot.current };
                videos.push(((!track.is_screen(), std::cmp::Reverse(area), track_id), slot.mid, watched));
            }
        }
        videos.sort_by_key(|(importance, _, _)| *importance);
        let voice = u64::try_from(voices.clamp(1, VOICES_MAX)).unwrap_or_default() * VOICE_BITRATE;
        let watched = videos.iter().map(|(_, _, watched)| *watched).collect::<Vec<_>>();
        let is_thin = connection.downlink.is_thin();
        let budget = if is_thin { 0 } else { connection.bandwidth.estimate.saturating_sub(voice) };
        let chosen = choose_layers(budget, &watched);
        let mut missing = Vec::new();
        let mut paused = Vec::new();
        let mut desired = voice;
        for ((importance, mid, watched), layer) in videos.into_iter().zip(chosen) {
            let Some(slot) = connection.slot(mid) else { continue };
            let is_sent = watched.bitrates.iter().any(Option::is_some);
            // A camera that was off can start with any layer.
            slot.target = if is_sent { layer } else { slot.current.or(Some(0)) };
            slot.current = slot.current.filter(|_| slot.target.is_some());
            let track = importance.2;
            missing.extend(slot.missing_layer().filter(|_| is_sent).map(|layer| (track, layer)));
            paused.push((track, is_sent && layer.is_none()));
            desired += watched.bitrates.iter().take(watched.wanted + 1).flatten().max().copied().unwrap_or(0);
        }
        // On a thin line, probes for more bandwidth would displace the voice.
        if connection.set_desired_bitrate(if is_thin { 0 } else { desired * 5 / 4 }) {
            self.wake(subscriber, now);
        }
        for (track, layer) in missing {
            self.request_keyframe(track, layer, now);
        }
        self.report_paused(id, &paused);
    }

    /// Tells a participant which tracks are paused because of its bandwidth.
    fn report_paused(&mut self, id: ParticipantId, paused: &[(TrackId, bool)]) {
        let mut states = Vec::new();
        for (track_id, is_paused) in paused {
            let Some(participant) = self.participants.get_mut(&id) else { return };
            let Some(subscription) = participant.subscriptions.get_mut(track_id) else { continue };
            if std::mem::replace(&mut subscription.is_paused, *is_paused) == *is_paused {
                continue;
            }
            let Some(track) = self.tracks.get(track_id) else { continue };
            let state = if *is_paused { StreamState::Paused } else { StreamState::Active };
            states.push(StreamStateInfo {
                participant_sid: self.participants[&track.publisher].sid.clone(),
                track_sid: track.info.sid.clone(),
                state: state.into(),
            });
        }
        if !states.is_empty() {
            self.signal(id, Response::StreamStateUpdate(StreamStateUpdate { stream_states: states }));
        }
    }

    /// Tells publishers and other nodes which layers are needed.
    fn request_layers(&mut self, may_reduce: bool) {
        let mut updates = Vec::new();
        let mut demands = Vec::new();
        // Clients always send their voice, but other nodes only on request.
        let has_choice = |track: &Track| track.mid.is_some() && (track.is_video() || track.origin.is_some());
        for (id, track) in self.tracks.iter_mut().filter(|(_, track)| has_choice(track)) {
            let subscribers =
                track.outlets.iter().filter_map(|(connection, _)| self.connections.get(connection));
            let subscribers =
                subscribers.filter_map(|connection| self.participants.get(&connection.participant));
            let subscriptions = subscribers.filter_map(|participant| participant.subscriptions.get(id));
            let watched = subscriptions.filter(|subscription| !subscription.is_hidden || !track.is_video());
            let layer = watched.map(|subscription| subscription.wanted_layer(&track.info)).max();
            let layer = layer.max(track.nodes.values().max().map(|layers| layers.saturating_sub(1)));
            let publisher = self.participants.get(&track.publisher);
            let has_internals = publisher.is_some_and(|it| self.internals.contains_key(&it.conference));
            let layer = layer.max((has_internals && !track.is_video()).then_some(0));
            let before = track.requested_layer;
            if layer == before || (layer < before && !may_reduce) {
                continue;
            }
            track.requested_layer = layer;
            match track.origin {
                Some(origin) => demands.push((origin, layer)),
                None => updates.push((track.publisher, quality_update(&track.info, layer))),
            }
        }
        for (origin, layer) in demands {
            self.demand(origin, layer);
        }
        for (publisher, update) in updates {
            self.signal(publisher, Response::SubscribedQualityUpdate(update));
        }
    }
}

fn quality_update(track: &TrackInfo, largest: Option<usize>) -> SubscribedQualityUpdate {
    let qualities = [VideoQuality::Low, VideoQuality::Medium, VideoQuality::High];
    let qualities = (0..LAYERS).zip(qualities).map(|(index, quality)| SubscribedQuality {
        quality: quality.into(),
        enabled: largest.is_some_and(|largest| index <= largest),
    });
    let qualities = qualities.collect::<Vec<_>>();
    SubscribedQualityUpdate {
        track_sid: track.sid.clone(),
        subscribed_codecs: vec![SubscribedCodec {
            codec: codec::subtype(&track.mime_type).to_ascii_lowercase(),
            qualities: qualities.clone(),
        }],
        subscribed_qualities: qualities,
    }
}
