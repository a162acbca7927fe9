//! A peer connection: its str0m instance, incoming streams, and media sections for outgoing tracks.

mod forwarding;

use std::collections::{HashMap, VecDeque};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::{Duration, Instant};

use str0m::bwe::{Bitrate, BweKind};
use str0m::change::{SdpAnswer, SdpOffer, SdpPendingOffer};
use str0m::channel::{ChannelConfig, ChannelId, Reliability};
use str0m::format::{Codec, FormatParams};
use str0m::media::{Direction, Frequency, KeyframeRequestKind, MediaKind, Mid, Pt, Rid};
use str0m::net::{Protocol, Receive, TcpType};
use str0m::rtp::Ssrc;
use str0m::{Candidate, Event, IceCreds, Input, Output, Reason, Rtc, RtcConfig};

use crate::bandwidth::{Bandwidth, FIRST_ESTIMATE};
use crate::budget::{Budget, stream_of};
use crate::codec::Forwarded;
use crate::congestion::{Congestion, SAMPLE_INTERVAL, Sample};
use crate::dependency_descriptor;
use crate::ids::{ParticipantId, TrackId};
use crate::loudness::LoudestVoice;
use crate::rewrite::Rewriter;
use crate::route::Route;
use crate::sdp;
use crate::settings::Settings;

pub(crate) use forwarding::{Feedback, Slot};

/// The number of packets that one connection may send before it is the turn of others.
const PACKETS_PER_TURN: usize = 64;

/// The pause that str0m's pacer asks for after each packet. Timers cannot wait less than a millisecond.
const PACER_PAUSE: Duration = Duration::from_micros(1);

/// While a connection sends no pictures, its bandwidth estimate can wait this long for the next packet.
const ESTIMATE_DELAY: Duration = Duration::from_millis(40);

/// The profile of H.264 that all browsers have: Constrained Baseline (RFC 7742, section 6.2).
const H264_PROFILE: u32 = 0x0042_e01f;

/// Largest message on a data channel.
const DATA_MESSAGE_BYTES_MAX: u32 = 64 * 1024;

/// Bytes that may wait on data channels.
const DATA_WAITING_BYTES_MAX: usize = 512 * 1024;

/// An error of a connection.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConnectionError {
    /// The client's description is not acceptable, or the connection failed.
    #[error(transparent)]
    Rtc(#[from] str0m::RtcError),
    /// The text is not valid SDP.
    #[error("the description cannot be parsed: {0}")]
    Sdp(String),
    /// The client has named too many streams, or its description is too complex.
    #[error("the client has exceeded a limit")]
    Limit,
    /// str0m panicked. Only this connection is closed.
    #[error("the WebRTC library panicked")]
    Panic,
}

/// Calls str0m, and turns its panics into errors.
fn contain<T>(run: impl FnOnce() -> Result<T, ConnectionError>) -> Result<T, ConnectionError> {
    catch_unwind(AssertUnwindSafe(run)).unwrap_or(Err(ConnectionError::Panic))
}

/// The two kinds of data channels.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Delivery {
    Reliable,
    Lossy,
}

impl Delivery {
    fn from_label(label: &str) -> Option<Self> {
        match label {
            "_reliable" => Some(Self::Reliable),
            "_lossy" => Some(Self::Lossy),
            _ => None,
        }
    }
}

/// The track and layer of an incoming stream.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Source {
    pub(crate) track: TrackId,
    pub(crate) layer: usize,
}

/// The server's offer that the client has not answered yet.
struct PendingOffer {
    id: u32,
    changes: SdpPendingOffer,
}

/// One peer connection.
pub(crate) struct Connection {
    pub(crate) participant: ParticipantId,
    /// The server's ICE fragment, which identifies the connection of the first packets.
    pub(crate) fragment: String,
    /// The verified addresses of the client.
    pub(crate) addresses: Vec<Route>,
    /// The number of addresses that the client has ever used.
    pub(crate) addresses_used: usize,
    /// The time at which str0m has to run again.
    pub(crate) deadline: Instant,
    pub(crate) sources: HashMap<Ssrc, Source>,
    pub(crate) slots: Vec<Slot>,
    pub(crate) bandwidth: Bandwidth,
    /// Whether str0m paces the packets, and estimates the bandwidth with probes.
    is_paced: bool,
    /// The media packets and the client's feedback that wait for [`Self::run_queued`].
    queued: Vec<(Mid, Arc<Forwarded>)>,
    feedback: Vec<Feedback>,
    /// The number of media packets that were sent and are not in the statistics yet.
    pub(crate) packets_sent: u64,
    /// The line from the client, and to it.
    pub(crate) uplink: Congestion,
    pub(crate) downlink: Congestion,
    /// The last receiver report. Without a pacer, it is all that a client says about the voices that it receives.
    last_report: Sample,
    loudest: LoudestVoice,
    /// The client has sent an offer.
    pub(crate) is_negotiated: bool,
    /// Packets were written that have not been sent.
    pub(crate) is_waiting: bool,
    pub(crate) budget: Budget,
    /// The client has completed the handshake, so that it can receive media.
    is_established: bool,
    desired: u64,
    channels: HashMap<Delivery, ChannelId>,
    pending: Option<PendingOffer>,
    last_offer: u32,
    first_sequence: u16,
    rtc: Rtc,
}

impl Connection {
    /// A connection that waits for the client's packets.
    pub(crate) fn new(
        settings: &Settings,
        participant: ParticipantId,
        credentials: IceCreds,
        first_sequence: u16,
        is_paced: bool,
        now: Instant,
    ) -> Self {
        let fragment = credentials.ufrag.clone();
        let mut rtc = with_codecs(Rtc::builder())
            .set_crypto_provider(Arc::new(crate::crypto::provider()))
            .set_dtls_cert(settings.certificate.clone())
            .set_local_ice_credentials(credentials)
            .set_ice_lite(true)
            .set_rtp_mode(true)
            .enable_bwe(is_paced.then_some(Bitrate::bps(FIRST_ESTIMATE)))
            .set_stats_interval(Some(SAMPLE_INTERVAL))
            .set_sctp_max_message_size(DATA_MESSAGE_BYTES_MAX)
            .set_sctp_max_buffered_amount(DATA_WAITING_BYTES_MAX)
            .build(now);
        for address in &settings.addresses {
            let tcp = Candidate::builder().tcp().host(*address).tcptype(TcpType::Passive).build();
            for candidate in [Candidate::host(*address, Protocol::Udp), tcp].into_iter().flatten() {
                rtc.add_local_candidate(candidate);
            }
        }
        Self {
            participant,
            fragment,
            addresses: Vec::new(),
            addresses_used: 0,
            deadline: now,
            sources: HashMap::new(),
            slots: Vec::new(),
            bandwidth: Bandwidth::default(),
            is_paced,
            queued: Vec::new(),
            feedback: Vec::new(),
            packets_sent: 0,
            uplink: Congestion::default(),
            downlink: Congestion::default(),
            last_report: Sample::default(),
            loudest: LoudestVoice::default(),
            is_negotiated: false,
            is_waiting: false,
            budget: Budget::new(now),
            is_established: false,
            desired: 0,
            channels: HashMap::new(),
            pending: None,
            last_offer: 0,
            first_sequence: first_sequence & 0x7fff,
            rtc,
        }
    }

    /// Returns whether a packet from an unknown address is for this connection. Its signature is verified.
    pub(crate) fn accepts(&self, now: Instant, packet: Receive<'_>) -> bool {
        contain(|| Ok(self.rtc.accepts(&Input::Receive(now, packet)))).unwrap_or(false)
    }

    /// Passes a packet or the time to str0m, and collects the packets to send in `sent`.
    ///
    /// # Errors
    /// If the connection failed.
    pub(crate) fn drive(
        &mut self,
        now: Instant,
        packet: Option<Receive<'_>>,
        sent: &mut VecDeque<(Route, Vec<u8>)>,
    ) -> Result<Vec<Event>, ConnectionError> {
        if self.budget.has_too_many_streams() {
            return Err(ConnectionError::Limit);
        }
        let mut input = packet.map_or(Input::Timeout(now), |packet| Input::Receive(now, packet));
        let mut events = Vec::new();
        // str0m's pacer releases one packet for each input.
        for _ in 0..PACKETS_PER_TURN {
            let before = sent.len();
            contain(|| self.step(input, sent, &mut events))?;
            if self.deadline > now + PACER_PAUSE || sent.len() == before {
                break;
            }
            input = Input::Timeout(now);
        }
        if self.rtc.last_timeout_reason() == Reason::BweDelayControl
            && !self.slots.iter().any(|slot| slot.is_video && slot.track.is_some())
        {
            self.deadline = self.deadline.max(now + ESTIMATE_DELAY);
        }
        for event in &events {
            self.note(event);
        }
        Ok(events)
    }

    /// Passes one input to str0m, and collects all its output.
    fn step(
        &mut self,
        input: Input<'_>,
        sent: &mut VecDeque<(Route, Vec<u8>)>,
        events: &mut Vec<Event>,
    ) -> Result<(), ConnectionError> {
        self.rtc.handle_input(input)?;
        loop {
            match self.rtc.poll_output()? {
                Output::Timeout(deadline) => {
                    self.deadline = deadline;
                    return Ok(());
                }
                Output::Transmit(packet) => {
                    if stream_of(&packet.contents).is_some() {
                        self.downlink.count_transmission();
                        // str0m pads to at least 40 kbit/s, which a thin line cannot carry.
                        if self.downlink.is_thin() && !self.is_voice(&packet.contents) {
                            continue;
                        }
                    }
                    sent.push_back((Route::new(packet.proto, packet.destination), packet.contents.into()));
                }
                Output::Event(event) => events.push(event),
            }
        }
    }

    /// Returns whether an RTP packet has the payload type of a voice.
    fn is_voice(&self, packet: &[u8]) -> bool {
        let payload_type = packet.get(1).map(|byte| Pt::from(byte & 0x7f));
        self.slots.iter().any(|slot| !slot.is_video && slot.payload_type == payload_type)
    }

    fn note(&mut self, event: &Event) {
        match event {
            Event::ChannelOpen(id, label) => {
                if let Some(delivery) = Delivery::from_label(label) {
                    self.channels.insert(delivery, *id);
                }
            }
            Event::RtpPacket(packet) => self.uplink.count(packet.header.ext_vals.audio_level.is_none()),
            Event::PeerStats(stats) => {
                self.uplink.add_sample(Sample { loss: stats.ingress_loss_fraction, round_trip: None });
                let sample = Sample { loss: stats.egress_loss_fraction, round_trip: stats.rtt };
                if self.is_paced {
                    return self.downlink.add_sample(sample);
                }
                // Only pictures are confirmed one by one. Without them, str0m repeats an old round trip.
                let recent = sample.loss.is_some().then_some(sample);
                self.downlink.add_sample(recent.unwrap_or(self.last_report));
                self.bandwidth.add_sample(recent.unwrap_or_default(), stats.peer_bytes_tx, self.desired);
            }
            Event::MediaEgressStats(stats) if stats.loss.is_some() => {
                // A paused picture or a muted voice loses nothing, however bad the line is.
                let slot = self.slots.iter_mut().find(|slot| slot.mid == stats.mid);
                let before = slot.map(|slot| std::mem::replace(&mut slot.reported_packets, stats.packets));
                if before.is_some_and(|before| before != stats.packets) {
                    self.last_report = Sample { loss: stats.loss, round_trip: stats.rtt };
                }
            }
            Event::Connected => self.is_established = true,
            Event::ChannelClose(id) => self.channels.retain(|_, open| open != id),
            Event::EgressBitrateEstimate(BweKind::Twcc { estimate, .. }) => {
                self.bandwidth.estimate = estimate.as_u64();
            }
            _ => {}
        }
    }

    /// Returns the kind of a data channel.
    pub(crate) fn delivery(&self, channel: ChannelId) -> Option<Delivery> {
        self.channels.iter().find(|(_, id)| **id == channel).map(|(delivery, _)| *delivery)
    }

    /// Sends a data message. Returns false if the queue is full or the channel is not open.
    pub(crate) fn send_data(&mut self, delivery: Delivery, message: &[u8]) -> bool {
        let Some(id) = self.channels.get(&delivery) else { return false };
        let rtc = &mut self.rtc;
        contain(|| {
            Ok(rtc.channel(*id).is_some_and(|mut channel| channel.write(true, message).unwrap_or(false)))
        })
        .unwrap_or(false)
    }

    /// Returns the media section and layer of an incoming stream.
    pub(crate) fn locate(&mut self, ssrc: Ssrc) -> Option<(Mid, Option<Rid>)> {
        let mut api = self.rtc.direct_api();
        let stream = api.stream_rx(&ssrc)?;
        Some((stream.mid(), stream.rid()))
    }

    /// Asks the client for a key frame.
    pub(crate) fn request_keyframe(&mut self, mid: Mid, rid: Option<Rid>) {
        if let Some(stream) = self.rtc.direct_api().stream_rx_by_mid(mid, rid) {
            stream.request_keyframe(KeyframeRequestKind::Pli);
        }
    }

    /// Sets the bandwidth that subscriptions need, so that str0m probes for it. Returns false if it has hardly changed.
    pub(crate) fn set_desired_bitrate(&mut self, bits: u64) -> bool {
        let is_changed = bits.abs_diff(self.desired) > self.desired / 10;
        if is_changed {
            self.desired = bits;
            self.rtc.bwe().set_bitrate(Bitrate::bps(0), Bitrate::bps(bits));
        }
        is_changed && self.is_paced
    }

    /// Returns what str0m needs of a client's description, unless that would take too long.
    fn check_description(&mut self, sdp: &str) -> Result<String, ConnectionError> {
        let sdp = sdp::remove_candidates(sdp);
        self.budget.add_streams(sdp::streams(&sdp));
        if !sdp::is_short(&sdp) || self.budget.has_too_many_streams() {
            return Err(ConnectionError::Limit);
        }
        Ok(if self.is_paced { sdp } else { sdp::remove_voice_feedback(&sdp) })
    }

    /// Answers the client's offer.
    ///
    /// # Errors
    /// If the offer is not acceptable.
    pub(crate) fn accept_offer(&mut self, sdp: &str) -> Result<String, ConnectionError> {
        let sdp = &self.check_description(sdp)?;
        let rtc = &mut self.rtc;
        let answer = contain(|| {
            let offer =
                SdpOffer::from_sdp_string(sdp).map_err(|error| ConnectionError::Sdp(error.to_string()))?;
            Ok(rtc.sdp_api().accept_offer(offer)?)
        })?;
        // A client that restarts ICE makes str0m choose another fragment.
        self.fragment = self.rtc.direct_api().local_ice_credentials().ufrag;
        self.forget_payload_types();
        Ok(answer.to_sdp_string())
    }

    /// Creates an offer with new sections for `added` tracks (true for video), and returns its id, its text and the new
    /// sections. `None` if the client has not answered the last offer, or if nothing has changed.
    pub(crate) fn make_offer(&mut self, added: &[bool]) -> Option<(u32, String, Vec<Mid>)> {
        if self.pending.is_some() {
            return None;
        }
        let mut api = self.rtc.sdp_api();
        if self.last_offer == 0 {
            api.add_channel("_reliable".to_owned());
            api.add_channel_with_config(ChannelConfig {
                label: "_lossy".to_owned(),
                ordered: false,
                reliability: Reliability::MaxRetransmits { retransmits: 0 },
                ..ChannelConfig::default()
            });
        }
        for slot in &self.slots {
            let direction = if slot.track.is_some() { Direction::SendOnly } else { Direction::Inactive };
            api.set_direction(slot.mid, direction);
        }
        let kind = |is_video: &bool| if *is_video { MediaKind::Video } else { MediaKind::Audio };
        let mids =
            added.iter().map(|is_video| api.add_media(kind(is_video), Direction::SendOnly, None, None, None));
        let mids = mids.collect();
        let (offer, changes) = contain(|| Ok(api.apply())).ok()??;
        self.last_offer += 1;
        self.pending = Some(PendingOffer { id: self.last_offer, changes });
        Some((self.last_offer, offer.to_sdp_string(), mids))
    }

    /// Applies the client's answer. Returns false if it answers an older offer.
    ///
    /// # Errors
    /// If the answer does not match the offer.
    pub(crate) fn accept_answer(&mut self, id: u32, sdp: &str) -> Result<bool, ConnectionError> {
        let Some(pending) = self.pending.take_if(|pending| id == 0 || pending.id == id) else {
            return Ok(false);
        };
        let sdp = &self.check_description(sdp)?;
        let rtc = &mut self.rtc;
        contain(|| {
            let answer =
                SdpAnswer::from_sdp_string(sdp).map_err(|error| ConnectionError::Sdp(error.to_string()))?;
            Ok(rtc.sdp_api().accept_answer(pending.changes, answer)?)
        })?;
        self.forget_payload_types();
        Ok(true)
    }

    /// Returns whether the client has not answered the last offer yet.
    pub(crate) const fn awaits_answer(&self) -> bool {
        self.pending.is_some()
    }

    fn forget_payload_types(&mut self) {
        for slot in &mut self.slots {
            slot.payload_type = None;
        }
    }

    /// Adds a section through which the client receives.
    pub(crate) fn add_slot(&mut self, mid: Mid, is_video: bool) {
        let clock_rate = if is_video { 90_000 } else { 48_000 };
        self.slots.push(Slot {
            mid,
            is_video,
            track: None,
            is_announced: false,
            is_offered: false,
            is_open: true,
            current: None,
            target: None,
            rewriter: Rewriter::new(clock_rate, self.first_sequence),
            payload_type: None,
            reported_packets: 0,
        });
    }

    /// Returns the section with this name.
    pub(crate) fn slot(&mut self, mid: Mid) -> Option<&mut Slot> {
        self.slots.iter_mut().find(|slot| slot.mid == mid)
    }
}

/// Enables one profile of each codec, so that a receiver who has the codec can decode every sender.
fn with_codecs(config: RtcConfig) -> RtcConfig {
    let mut config = config.clear_codecs().enable_opus(true, false).enable_vp8(true).enable_av1(true);
    let codecs = config.codec_config();
    codecs.add_h264(108.into(), Some(109.into()), true, H264_PROFILE);
    let vp9 = FormatParams { profile_id: Some(0), ..FormatParams::default() };
    codecs.add_config(98.into(), Some(99.into()), Codec::Vp9, Frequency::NINETY_KHZ, None, vp9);
    config.set_extension(12, dependency_descriptor::extension())
}
