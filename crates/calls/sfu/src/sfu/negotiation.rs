//! Offers and answers. Clients with one connection make all offers: the server requests an offer when it needs more
//! sections, and its answers describe the track in each section. For clients with two connections, the server offers
//! the second one.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use str0m::media::{Mid, Rid};

use super::{ConnectionId, ParticipantId, Sfu, TrackId};
use crate::codec;
use crate::layers::LAYERS;
use crate::protocol::{MediaSectionsRequirement, Response, SessionDescription};
use crate::sdp::{self, Content, Direction, Section};

/// The maximum size of a client's description. Browsers need about 5 kB for each video section.
const SDP_BYTES_MAX: usize = 512 * 1024;

/// The maximum number of sections through which a client receives.
const SLOTS_MAX: usize = 120;

/// The time after which the server repeats its request for an offer.
const OFFER_PATIENCE: Duration = Duration::from_secs(5);

impl Sfu {
    /// Starts negotiations with all participants whose sections do not match their subscriptions.
    pub(super) fn settle(&mut self, now: Instant) {
        for id in std::mem::take(&mut self.unsettled) {
            self.negotiate(id, now);
        }
    }

    fn negotiate(&mut self, id: ParticipantId, now: Instant) {
        let Some(participant) = self.participants.get(&id) else { return };
        if participant.has_one_connection() {
            self.request_offer(id, now);
        } else {
            self.offer(id, now);
        }
    }

    /// Requests an offer from the client, with more sections if necessary.
    fn request_offer(&mut self, id: ParticipantId, now: Instant) {
        let Some(participant) = self.participants.get_mut(&id) else { return };
        let Some(connection) = self.connections.get(&participant.subscriber) else { return };
        // The client sends its first offer without a request.
        if !connection.is_negotiated {
            return;
        }
        let waiting = participant.subscriptions.iter().filter(|(_, subscription)| subscription.mid.is_none());
        let waiting = waiting.filter_map(|(track, _)| self.tracks.get(track)).map(|track| track.is_video());
        let waiting = waiting.collect::<Vec<_>>();
        let is_stale = connection.slots.iter().any(|slot| slot.track.is_none() && slot.is_announced);
        let room = SLOTS_MAX.saturating_sub(connection.slots.len());
        let missing = |is_video: bool| {
            let waiting = waiting.iter().filter(|video| **video == is_video).count();
            // A section whose track has just ended needs an additional negotiation. A voice does not wait for that.
            let unused = connection.slots.iter().filter(|slot| {
                slot.track.is_none() && slot.is_video == is_video && (is_video || !slot.is_announced)
            });
            waiting.saturating_sub(unused.count()).min(room / 2)
        };
        let missing = [missing(false), missing(true)];
        let has_free = connection.slots.iter().any(|slot| slot.is_free() && waiting.contains(&slot.is_video));
        let changes_bitrate = participant.line.needs_low_bitrate != participant.line.has_low_bitrate;
        if missing == [0, 0] && !is_stale && !has_free && !changes_bitrate {
            return;
        }
        self.unsettled.insert(id);
        if participant.offer_requested.is_some_and(|at| now.saturating_duration_since(at) < OFFER_PATIENCE) {
            return;
        }
        participant.offer_requested = Some(now);
        let [num_audios, num_videos] = missing.map(|count| u32::try_from(count).unwrap_or_default());
        self.signal(
            id,
            Response::MediaSectionsRequirement(MediaSectionsRequirement { num_audios, num_videos }),
        );
    }

    /// Answers a client's offer.
    pub(super) fn accept_offer(&mut self, id: ParticipantId, offer: &SessionDescription, now: Instant) {
        let Some(participant) = self.participants.get_mut(&id) else { return };
        participant.offer_requested = None;
        // The server cannot ask a client with two connections for the offer that restores the bit rate.
        let has_low_bitrate = participant.line.needs_low_bitrate && participant.has_one_connection();
        participant.line.has_low_bitrate = participant.line.needs_low_bitrate;
        let (publisher, has_one_connection) = (participant.publisher, participant.has_one_connection());
        let Some(connection) = self.connections.get_mut(&publisher) else { return };
        if offer.sdp.len() > SDP_BYTES_MAX {
            tracing::debug!(bytes = offer.sdp.len(), "the offer of a participant is too large");
            return;
        }
        let fragment = connection.fragment.clone();
        let answer = match connection.accept_offer(&offer.sdp) {
            Ok(answer) => sdp::configure_voices(&answer, has_low_bitrate),
            Err(error) => {
                tracing::debug!(%error, "the offer of a participant was refused");
                return self.send_away(id);
            }
        };
        connection.is_negotiated = true;
        if connection.fragment != fragment {
            self.by_fragment.remove(&fragment);
            self.by_fragment.insert(connection.fragment.clone(), publisher);
        }
        let sections = sdp::sections(&offer.sdp);
        self.match_tracks(id, &sections, now);
        let answer = self.select_codecs(id, answer);
        let mut contents = HashMap::new();
        if has_one_connection {
            self.find_slots(id, &sections);
            self.fill_slots(id);
            if let Some(connection) = self.connections.get_mut(&publisher) {
                for slot in &mut connection.slots {
                    slot.is_announced = slot.track.is_some();
                }
            }
            contents = self.contents(publisher);
            self.unsettled.insert(id);
        }
        let answer = SessionDescription {
            r#type: "answer".to_owned(),
            sdp: sdp::describe(&answer, &contents),
            id: offer.id,
            mid_to_track_id: track_ids(&contents),
        };
        self.signal(id, Response::Answer(answer));
        self.insist_on_muting(id);
        self.wake(publisher, now);
        self.choose_layers(id, publisher, now);
    }

    /// Returns an answer that makes the client send each picture in the codec that subscribers expect.
    fn select_codecs(&self, id: ParticipantId, mut answer: String) -> String {
        let own = self.participants.get(&id).map(|participant| participant.tracks.as_slice());
        for track in own.unwrap_or_default().iter().filter_map(|track| self.tracks.get(track)) {
            if track.is_video() {
                answer = sdp::prefer_codec(&answer, &track.info.mid, codec::subtype(&track.info.mime_type));
            }
        }
        answer
    }

    /// Stores the sections through which the client receives.
    fn find_slots(&mut self, id: ParticipantId, sections: &[Section]) {
        let Some(participant) = self.participants.get_mut(&id) else { return };
        let subscriber = participant.subscriber;
        let Some(connection) = self.connections.get_mut(&subscriber) else { return };
        for section in sections {
            let mid = Mid::from(section.mid.as_str());
            let is_slot = connection.slot(mid).is_some();
            let receives = section.direction == Direction::ReceiveOnly;
            if receives && !is_slot && connection.slots.len() < SLOTS_MAX {
                connection.add_slot(mid, section.is_video);
            }
            if let Some(slot) = connection.slot(mid) {
                slot.is_open = receives;
            }
            // The client now uses the section for a track of its own.
            if is_slot && matches!(section.direction, Direction::SendOnly | Direction::Both) {
                connection.slots.retain(|slot| slot.mid != mid);
                for (track, subscription) in &mut participant.subscriptions {
                    if subscription.mid.take_if(|used| *used == mid).is_some()
                        && let Some(track) = self.tracks.get_mut(track)
                    {
                        track.outlets.retain(|outlet| *outlet != (subscriber, mid));
                    }
                }
            }
        }
    }

    /// Assigns free sections to subscribed tracks.
    fn fill_slots(&mut self, id: ParticipantId) {
        let Some(participant) = self.participants.get_mut(&id) else { return };
        let Some(connection) = self.connections.get_mut(&participant.subscriber) else { return };
        for (id, subscription) in &mut participant.subscriptions {
            let Some(track) = self.tracks.get_mut(id).filter(|_| subscription.mid.is_none()) else {
                continue;
            };
            let fits =
                |slot: &&mut crate::connection::Slot| slot.is_free() && slot.is_video == track.is_video();
            if let Some(slot) = connection.slots.iter_mut().find(fits) {
                slot.track = Some(*id);
                subscription.mid = Some(slot.mid);
                track.outlets.push((participant.subscriber, slot.mid));
            }
        }
    }

    /// Returns the contents of the sections through which a client receives.
    fn contents(&self, id: ConnectionId) -> HashMap<String, Content> {
        let slots =
            self.connections.get(&id).map(|connection| connection.slots.as_slice()).unwrap_or_default();
        let content = |track: Option<TrackId>| {
            let track = self.tracks.get(&track?)?;
            let publisher = self.participants.get(&track.publisher)?;
            let sid = &track.info.sid;
            Some(Content::Track { stream: format!("{}|{sid}", publisher.sid), track: sid.clone() })
        };
        slots
            .iter()
            .map(|slot| (slot.mid.to_string(), content(slot.track).unwrap_or(Content::Nothing)))
            .collect()
    }

    /// Finds the sections of the participant's own tracks, and notifies others of new and removed tracks.
    fn match_tracks(&mut self, id: ParticipantId, sections: &[Section], now: Instant) {
        let is_sending =
            |section: &&Section| matches!(section.direction, Direction::SendOnly | Direction::Both);
        let sending = sections.iter().filter(is_sending).collect::<Vec<_>>();
        let section_of = |mid: Mid| sending.iter().find(|section| Mid::from(section.mid.as_str()) == mid);
        let own =
            self.participants.get(&id).map(|participant| participant.tracks.clone()).unwrap_or_default();
        let announced = |sfu: &Self, cid: &Option<String>| {
            let tracks = own.iter().filter_map(|track| sfu.tracks.get(track));
            tracks.filter(|track| track.mid.is_none()).any(|track| Some(&track.cid) == cid.as_ref())
        };
        for track_id in &own {
            let Some(track) = self.tracks.get(track_id) else { continue };
            let Some(mid) = track.mid else { continue };
            let section = section_of(mid);
            let is_replaced = section.is_some_and(|section| {
                section.track.as_ref() != Some(&track.cid) && announced(self, &section.track)
            });
            if section.is_none() || is_replaced {
                self.unpublish(id, *track_id);
            }
        }
        let mut found = Vec::new();
        // Most browsers use the announced names of tracks. Other tracks are matched by their order.
        for is_exact in [true, false] {
            for section in &sending {
                let mid = Mid::from(section.mid.as_str());
                let tracks = || own.iter().filter_map(|id| Some((*id, self.tracks.get(id)?)));
                if tracks().any(|(_, track)| track.mid == Some(mid)) {
                    continue;
                }
                let fits = |track: &super::Track| {
                    track.mid.is_none()
                        && track.is_video() == section.is_video
                        && (!is_exact || section.track.as_ref() == Some(&track.cid))
                };
                let Some(id) = tracks().find(|(_, track)| fits(track)).map(|(id, _)| id) else { continue };
                self.locate_track(id, mid, section);
                found.push(id);
            }
        }
        if !found.is_empty() {
            self.publish(id, &found, now);
        }
    }

    fn locate_track(&mut self, id: TrackId, mid: Mid, section: &Section) {
        let Some(track) = self.tracks.get_mut(&id) else { return };
        track.mid = Some(mid);
        track.rids = layer_names(&section.rids);
        track.info.mid = mid.to_string();
        // Not all clients announce their codec, or have the one that they announced.
        if let Some(first) = section.codecs.first()
            && !section.codecs.contains(&track.info.mime_type.as_str())
        {
            track.info.mime_type = (*first).to_owned();
        }
        for codec in &mut track.info.codecs {
            codec.mime_type.clone_from(&track.info.mime_type);
            codec.mid = mid.to_string();
        }
    }

    pub(super) fn publish(&mut self, id: ParticipantId, tracks: &[TrackId], now: Instant) {
        self.announce(id);
        let Some(conference) = self.participants.get(&id).map(|participant| &participant.conference) else {
            return;
        };
        let has_voice =
            tracks.iter().filter_map(|track| self.tracks.get(track)).any(|track| !track.is_video());
        for other in self.conferences[conference].participants.clone() {
            let subscribes = self.participants.get(&other).is_some_and(|other| other.join.auto_subscribe);
            for track in tracks.iter().filter(|_| subscribes && other != id) {
                self.subscribe(other, *track);
            }
            // Pictures wait for the next tick, so that several of them share a negotiation.
            if has_voice && other != id && self.unsettled.remove(&other) {
                self.negotiate(other, now);
            }
        }
    }

    /// Sends an offer for the connection on which the client receives, if anything has changed.
    fn offer(&mut self, id: ParticipantId, now: Instant) {
        let Some(subscriber) = self.participants.get(&id).map(|participant| participant.subscriber) else {
            return;
        };
        if self.connections.get(&subscriber).is_none_or(|connection| connection.awaits_answer()) {
            // The answer triggers this function again.
            return;
        }
        self.fill_slots(id);
        let Some(participant) = self.participants.get_mut(&id) else { return };
        let Some(connection) = self.connections.get_mut(&subscriber) else { return };
        let waiting =
            participant.subscriptions.iter_mut().filter(|(_, subscription)| subscription.mid.is_none());
        let waiting = waiting.take(SLOTS_MAX.saturating_sub(connection.slots.len()));
        let waiting = waiting
            .filter_map(|(id, subscription)| Some((*id, subscription, self.tracks.get(id)?.is_video())))
            .collect::<Vec<_>>();
        let kinds = waiting.iter().map(|(_, _, is_video)| *is_video).collect::<Vec<_>>();
        let Some((offer_id, sdp, mids)) = connection.make_offer(&kinds) else { return };
        for ((id, subscription, is_video), mid) in waiting.into_iter().zip(mids) {
            connection.add_slot(mid, is_video);
            if let Some((slot, track)) = connection.slot(mid).zip(self.tracks.get_mut(&id)) {
                slot.track = Some(id);
                subscription.mid = Some(mid);
                track.outlets.push((subscriber, mid));
            }
        }
        for slot in &mut connection.slots {
            slot.is_offered = slot.track.is_some();
        }
        let contents = self.contents(subscriber);
        let offer = SessionDescription {
            r#type: "offer".to_owned(),
            sdp: sdp::describe(&sdp, &contents),
            id: offer_id,
            mid_to_track_id: track_ids(&contents),
        };
        self.signal(id, Response::Offer(offer));
        self.wake(subscriber, now);
    }

    /// Applies the answer to the server's offer.
    pub(super) fn accept_answer(&mut self, id: ParticipantId, answer: &SessionDescription, now: Instant) {
        let Some(participant) = self.participants.get(&id) else { return };
        let subscriber = participant.subscriber;
        let Some(connection) = self.connections.get_mut(&subscriber) else { return };
        if answer.sdp.len() > SDP_BYTES_MAX {
            return;
        }
        match connection.accept_answer(answer.id, &answer.sdp) {
            Ok(false) => return,
            Ok(true) => {}
            Err(error) => {
                tracing::debug!(%error, "the answer of a participant was refused");
                return self.send_away(id);
            }
        }
        for slot in &mut connection.slots {
            slot.is_announced = slot.is_offered;
        }
        self.wake(subscriber, now);
        self.choose_layers(id, subscriber, now);
        self.unsettled.insert(id);
    }
}

fn track_ids(contents: &HashMap<String, Content>) -> HashMap<String, String> {
    let track = |(mid, content): (&String, &Content)| match content {
        Content::Track { track, .. } => Some((mid.clone(), track.clone())),
        Content::Nothing => None,
    };
    contents.iter().filter_map(track).collect()
}

/// Returns the layers by size. LiveKit's clients call them `q`, `h` and `f` for a quarter, half and the full size.
fn layer_names(rids: &[String]) -> [Option<Rid>; LAYERS] {
    let mut names = [None; LAYERS];
    for (position, rid) in rids.iter().enumerate() {
        let index = ["q", "h", "f"].iter().position(|name| name == rid).unwrap_or(position);
        if let Some(name) = names.get_mut(index) {
            *name = Some(Rid::from(rid.as_str()));
        }
    }
    names
}
