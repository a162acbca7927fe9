//! Handles requests that clients send through their WebSocket.

use std::collections::BTreeMap;
use std::time::Instant;

use prost::Message as _;

use super::track::{Layer, Subscription, Track};
use super::{ParticipantId, Sfu, TrackId};
use crate::codec;
use crate::layers::LAYERS;
use crate::loudness::Loudness;
use crate::protocol::{
    AddTrack, CodecInfo, MuteTrack, Pong, Request, RequestResponse, Response, SignalRequest, TrackInfo,
    TrackPublished, TrackType, TrackUnpublished, UpdateSubscription, UpdateTrackSettings,
};

/// The maximum number of tracks of one participant.
const TRACKS_MAX: usize = 8;

/// The maximum length of a name or id from a client, in bytes.
const TEXT_BYTES_MAX: usize = 256;

/// LiveKit's reason for a request that is not allowed.
const NOT_ALLOWED: i32 = 2;

impl Sfu {
    /// Handles a message from a participant's WebSocket. Invalid messages are ignored.
    pub fn handle_message(&mut self, now: Instant, id: ParticipantId, message: &[u8]) {
        if !self.participants.contains_key(&id) {
            return;
        }
        let Some(request) = SignalRequest::decode(message).ok().and_then(|request| request.message) else {
            return;
        };
        match request {
            Request::Offer(offer) => self.accept_offer(id, &offer, now),
            Request::Answer(answer) => self.accept_answer(id, &answer, now),
            Request::AddTrack(track) => self.add_track(id, track),
            Request::Mute(mute) => self.mute(id, &mute),
            Request::Subscription(update) => self.update_subscriptions(id, &update, now),
            Request::TrackSetting(settings) => self.update_settings(id, &settings, now),
            Request::Leave(_) => self.leave(id),
            Request::Ping(_) => self.signal(id, Response::Pong(self.unix_ms())),
            Request::PingReq(ping) => {
                let pong = Pong { last_ping_timestamp: ping.timestamp, timestamp: self.unix_ms() };
                self.signal(id, Response::PongResp(pong));
            }
            Request::UpdateMetadata(update) => {
                let message = "names come from the homeserver".to_owned();
                let refusal = RequestResponse { request_id: update.request_id, reason: NOT_ALLOWED, message };
                self.signal(id, Response::RequestResponse(refusal));
            }
        }
    }

    fn unix_ms(&self) -> i64 {
        i64::try_from(self.settings.clock.now_ms()).unwrap_or(i64::MAX)
    }

    /// Confirms a track that the client's next offer contains.
    pub(super) fn add_track(&mut self, id: ParticipantId, request: AddTrack) {
        let Some(participant) = self.participants.get(&id) else { return };
        let is_media = matches!(TrackType::try_from(request.r#type), Ok(TrackType::Audio | TrackType::Video));
        let texts = [&request.cid, &request.name, &request.stream];
        let is_acceptable = participant.join.can_publish
            && participant.tracks.len() < TRACKS_MAX
            && is_media
            && texts.iter().all(|text| text.len() <= TEXT_BYTES_MAX)
            && request.layers.len() <= LAYERS
            && request.layers.iter().all(|layer| layer.rid.len() <= TEXT_BYTES_MAX)
            && request.audio_features.len() <= 16;
        if !is_acceptable {
            tracing::debug!("a participant of a call may not send this track");
            return;
        }
        let connection = participant.publisher;
        let sid = format!("TR_{}", self.random_text(12));
        let info = describe(&request, sid);
        let track = Track {
            origin: None,
            publisher: id,
            connection,
            cid: request.cid.clone(),
            info: info.clone(),
            mid: None,
            rids: [None; LAYERS],
            layers: [Layer::default(); LAYERS],
            loudness: Loudness::default(),
            outlets: Vec::new(),
            nodes: BTreeMap::new(),
            // Publishers send all layers until they are told otherwise.
            requested_layer: Some(LAYERS - 1),
        };
        let track_id = TrackId(self.new_id());
        self.track_sids.insert(track.info.sid.clone(), track_id);
        self.tracks.insert(track_id, track);
        if let Some(participant) = self.participants.get_mut(&id) {
            participant.tracks.push(track_id);
        }
        self.signal(id, Response::TrackPublished(TrackPublished { cid: request.cid, track: Some(info) }));
    }

    /// Removes a track from all subscribers.
    pub(super) fn remove_track(&mut self, id: TrackId) {
        let Some(track) = self.tracks.remove(&id) else { return };
        self.track_sids.remove(&track.info.sid);
        if let Some(origin) = track.origin {
            self.origins.remove(&origin);
        }
        if let Some(connection) = self.connections.get_mut(&track.connection) {
            connection.sources.retain(|_, source| source.track != id);
        }
        let Some(publisher) = self.participants.get_mut(&track.publisher) else { return };
        publisher.tracks.retain(|other| *other != id);
        for other in self.conferences[&publisher.conference].participants.clone() {
            self.unsubscribe(other, id, Some(&track));
        }
    }

    /// Removes a track that the client's offer no longer contains.
    pub(super) fn unpublish(&mut self, id: ParticipantId, track: TrackId) {
        let Some(track_sid) = self.tracks.get(&track).map(|track| track.info.sid.clone()) else { return };
        self.remove_track(track);
        self.tell_nodes(id);
        self.signal(id, Response::TrackUnpublished(TrackUnpublished { track_sid }));
    }

    fn mute(&mut self, id: ParticipantId, mute: &MuteTrack) {
        let Some(track) = self.find_track(&mute.sid).filter(|track| self.tracks[track].publisher == id)
        else {
            return;
        };
        if let Some(track) = self.tracks.get_mut(&track)
            && track.info.muted != mute.muted
        {
            track.info.muted = mute.muted;
            self.update_voice(id);
        }
    }

    /// Sends an update about a participant now, or with [`Self::announce_muting`] if there was one a moment ago.
    pub(super) fn announce_soon(&mut self, id: ParticipantId) {
        match self.muting.get_mut(&id) {
            Some(is_waiting) => *is_waiting = true,
            None => {
                self.muting.insert(id, false);
                self.announce(id);
            }
        }
    }

    /// Sends the latest changes of participants who mute and unmute tracks quickly. With an update for each change, one
    /// client could flood the queues of others, who would be removed from the call.
    pub(super) fn announce_muting(&mut self) {
        self.muting.retain(|_, is_waiting| *is_waiting);
        for id in self.muting.keys().copied().collect::<Vec<_>>() {
            self.muting.insert(id, false);
            self.announce(id);
        }
    }

    fn find_track(&self, sid: &str) -> Option<TrackId> {
        self.track_sids.get(sid).copied()
    }

    /// Returns the published tracks of other participants in the same call.
    fn find_others_tracks<'a>(
        &self,
        id: ParticipantId,
        sids: impl Iterator<Item = &'a String>,
    ) -> Vec<TrackId> {
        let conference =
            |id: &ParticipantId| self.participants.get(id).map(|participant| &participant.conference);
        let is_receivable = |track: &TrackId| {
            let track = &self.tracks[track];
            track.mid.is_some() && track.publisher != id && conference(&track.publisher) == conference(&id)
        };
        sids.take(1000).filter_map(|sid| self.find_track(sid)).filter(is_receivable).collect()
    }

    fn update_subscriptions(&mut self, id: ParticipantId, update: &UpdateSubscription, now: Instant) {
        let by_participant = update.participant_tracks.iter().flat_map(|tracks| &tracks.track_sids);
        for track in self.find_others_tracks(id, update.track_sids.iter().chain(by_participant)) {
            if update.subscribe {
                self.subscribe(id, track);
            } else {
                self.unsubscribe(id, track, None);
            }
        }
        self.settle(now);
    }

    /// Subscribes a participant to a track, which starts as soon as there is a section for it.
    pub(super) fn subscribe(&mut self, id: ParticipantId, track: TrackId) {
        let Some(participant) = self.participants.get_mut(&id) else { return };
        participant.subscriptions.entry(track).or_insert(Subscription::new());
        self.unsettled.insert(id);
        self.request_voice(track);
    }

    /// Unsubscribes a participant from a track. `removed` is the track if it has ended.
    fn unsubscribe(&mut self, id: ParticipantId, track: TrackId, removed: Option<&Track>) {
        let Some(participant) = self.participants.get_mut(&id) else { return };
        let Some(subscription) = participant.subscriptions.remove(&track) else { return };
        let subscriber = participant.subscriber;
        if removed.is_none()
            && let Some(track) = self.tracks.get_mut(&track)
        {
            track.outlets.retain(|(connection, _)| *connection != subscriber);
        }
        let slot = self.connections.get_mut(&subscriber).zip(subscription.mid);
        if let Some(slot) = slot.and_then(|(connection, mid)| connection.slot(mid)) {
            slot.release();
        }
        self.unsettled.insert(id);
    }

    fn update_settings(&mut self, id: ParticipantId, settings: &UpdateTrackSettings, now: Instant) {
        let tracks = self.find_others_tracks(id, settings.track_sids.iter());
        let Some(participant) = self.participants.get_mut(&id) else { return };
        for track in tracks {
            let Some(subscription) = participant.subscriptions.get_mut(&track) else { continue };
            subscription.is_hidden = settings.disabled;
            subscription.quality = settings.quality();
            subscription.size = (settings.width > 0).then_some((settings.width, settings.height));
        }
        let subscriber = participant.subscriber;
        self.choose_layers(id, subscriber, now);
    }
}

/// Returns the description of a track for others.
fn describe(request: &AddTrack, sid: String) -> TrackInfo {
    let is_video = request.r#type() == TrackType::Video;
    let preferred = request.simulcast_codecs.first().and_then(|it| codec::find(&it.codec));
    let mime_type = match preferred {
        _ if !is_video => "audio/opus",
        Some((codec, mime_type)) if codec.is_video() => mime_type,
        _ => "video/VP8",
    };
    let codec = CodecInfo {
        mime_type: mime_type.to_owned(),
        mid: String::new(),
        cid: request.cid.clone(),
        layers: request.layers.clone(),
    };
    TrackInfo {
        sid,
        r#type: request.r#type,
        name: request.name.clone(),
        muted: request.muted,
        width: request.width,
        height: request.height,
        simulcast: request.layers.len() > 1,
        disable_dtx: request.disable_dtx,
        source: request.source,
        layers: request.layers.clone(),
        mime_type: mime_type.to_owned(),
        mid: String::new(),
        codecs: vec![codec],
        stereo: request.stereo,
        disable_red: true,
        // Without this, receivers would not decrypt the track and people would hear noise.
        encryption: request.encryption,
        stream: request.stream.clone(),
        audio_features: request.audio_features.clone(),
    }
}
