//! A participant of calls who speaks LiveKit's protocol through real sockets, for drills and measurements.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::{Arc, LazyLock};
use std::time::{Duration, Instant};

use alphorn_sfu::protocol::{
    AddTrack, ConnectionSettings, JoinRequest, ParticipantInfo, Request, Response, SessionDescription,
    SignalRequest, SignalResponse, TrackType, WrappedJoinRequest,
};
use alphorn_sfu::{Certificate, crypto_provider};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE;
use futures_util::{SinkExt as _, StreamExt as _};
use prost::Message as _;
use serde_json::json;
use str0m::change::{SdpAnswer, SdpPendingOffer};
use str0m::format::Codec;
use str0m::media::{Direction, MediaKind, Mid};
use str0m::net::{Protocol, Receive};
use str0m::rtp::RtpWrite;
use str0m::{Candidate, Event, Input, Output, Rtc};
use tokio::net::{TcpStream, UdpSocket};
use tokio::task::JoinHandle;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream, connect_async};

use crate::{User, segment};

/// The interval of voice packets.
const VOICE_INTERVAL: Duration = Duration::from_millis(20);
const VOICE_BYTES: usize = 80;

/// With every second voice packet, a camera sends a picture that fits into one packet: 200 kbit/s.
const PICTURE_BYTES: usize = 1_000;

/// The start of a VP8 key frame (RFC 7741), at which the server can begin to forward.
const KEY_FRAME: [u8; 2] = [0x10, 0];

const PING_INTERVAL: Duration = Duration::from_secs(5);

/// Each packet ends with the microseconds from this moment until it was sent.
static EPOCH: LazyLock<Instant> = LazyLock::new(Instant::now);

/// What a participant sends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// Nothing.
    Listener,
    /// A voice.
    Speaker,
    /// A voice and a picture.
    Camera,
}

impl Role {
    /// Returns the rate of media packets.
    #[must_use]
    pub const fn packets_per_second(self) -> f64 {
        match self {
            Self::Listener => 0.0,
            Self::Speaker => 50.0,
            Self::Camera => 75.0,
        }
    }

    const fn kinds(self) -> &'static [MediaKind] {
        match self {
            Self::Listener => &[],
            Self::Speaker => &[MediaKind::Audio],
            Self::Camera => &[MediaKind::Audio, MediaKind::Video],
        }
    }
}

/// A media packet that a participant received.
pub struct Arrival<'a> {
    /// The identity of the sender.
    pub sender: &'a str,
    /// The time since it was sent.
    pub delay: Duration,
}

type ArrivalHandler = Box<dyn FnMut(Arrival<'_>) + Send>;

/// A participant, who leaves when the value is dropped.
pub struct Caller {
    task: JoinHandle<()>,
}

impl Drop for Caller {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Requests a token for the call of a room, as Element Call does.
pub async fn request_token(user: &User, room: &str) -> String {
    let path = format!("/_matrix/client/v3/user/{}/openid/request_token", segment(&user.user_id));
    let openid = user.post(&path, json!({})).await.expect_ok();
    let body = json!({"room": room, "openid_token": openid, "device_id": "PHONE"});
    let answer = user.post("/_alphorn/v1/calls/sfu/get", body).await.expect_ok();
    answer["jwt"].as_str().unwrap().to_owned()
}

impl Caller {
    /// Joins a call through this node.
    pub async fn join(
        node: SocketAddr,
        token: &str,
        role: Role,
        on_arrival: impl FnMut(Arrival<'_>) + Send + 'static,
    ) -> Self {
        Self::join_at(&format!("ws://{node}/_alphorn/v1/calls"), token, role, on_arrival).await
    }

    /// Joins a call through any server that speaks LiveKit's protocol at this WebSocket URL.
    pub async fn join_at(
        url: &str,
        token: &str,
        role: Role,
        on_arrival: impl FnMut(Arrival<'_>) + Send + 'static,
    ) -> Self {
        let socket = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let (connection, offer) = Connection::new(socket.local_addr().unwrap(), role, Box::new(on_arrival));
        let announce = |kind: &MediaKind| {
            let track_type = if kind.is_video() { TrackType::Video } else { TrackType::Audio };
            AddTrack {
                cid: kind.to_string(),
                r#type: track_type.into(),
                encryption: 1,
                ..AddTrack::default()
            }
        };
        let request = JoinRequest {
            add_track_requests: role.kinds().iter().map(announce).collect(),
            publisher_offer: Some(offer),
            connection_settings: Some(ConnectionSettings { auto_subscribe: true }),
            ..JoinRequest::default()
        };
        let request = WrappedJoinRequest { join_request: request.encode_to_vec(), ..Default::default() };
        let request = URL_SAFE.encode(request.encode_to_vec()).replace('=', "%3D");
        let url = format!("{url}/rtc/v1?access_token={token}&join_request={request}");
        let (signalling, _) = connect_async(url).await.unwrap();
        Self { task: tokio::spawn(connection.run(socket, signalling)) }
    }

    /// Returns whether the node has closed the connection.
    #[must_use]
    pub fn has_ended(&self) -> bool {
        self.task.is_finished()
    }
}

struct Connection {
    address: SocketAddr,
    rtc: Box<Rtc>,
    pending: Option<(u32, SdpPendingOffer)>,
    sending: Vec<(MediaKind, Mid)>,
    receiving: Vec<Mid>,
    offers: u32,
    packets: u32,
    /// The track of each section, and the speaker of each track.
    tracks: HashMap<String, String>,
    speakers: HashMap<String, String>,
    on_arrival: ArrivalHandler,
}

impl Connection {
    fn new(address: SocketAddr, role: Role, on_arrival: ArrivalHandler) -> (Self, SessionDescription) {
        let key = rcgen::KeyPair::generate().unwrap();
        let certificate = rcgen::CertificateParams::new(Vec::new()).unwrap().self_signed(&key).unwrap();
        let certificate =
            Certificate { certificate: certificate.der().to_vec(), private_key: key.serialize_der() };
        let mut rtc = Rtc::builder()
            .set_crypto_provider(Arc::new(crypto_provider()))
            .set_dtls_cert(certificate)
            .set_rtp_mode(true)
            .clear_codecs()
            .enable_opus(true, false)
            .enable_vp8(true)
            .build(Instant::now());
        rtc.add_local_candidate(Candidate::host(address, Protocol::Udp).unwrap());
        let mut api = rtc.sdp_api();
        let mut send =
            |kind: MediaKind| api.add_media(kind, Direction::SendOnly, None, Some(kind.to_string()), None);
        let sending = role.kinds().iter().map(|kind| (*kind, send(*kind))).collect();
        let receiving = vec![api.add_media(MediaKind::Audio, Direction::RecvOnly, None, None, None)];
        let (offer, changes) = api.apply().unwrap();
        let connection = Self {
            address,
            rtc: Box::new(rtc),
            pending: Some((1, changes)),
            sending,
            receiving,
            offers: 1,
            packets: 0,
            tracks: HashMap::new(),
            speakers: HashMap::new(),
            on_arrival,
        };
        (connection, describe("offer", offer.to_sdp_string(), 1))
    }

    /// Takes part until the node closes the WebSocket.
    async fn run(mut self, socket: UdpSocket, mut signalling: WebSocketStream<MaybeTlsStream<TcpStream>>) {
        let mut voice = tokio::time::interval(VOICE_INTERVAL);
        let mut ping = tokio::time::interval(PING_INTERVAL);
        let mut datagram = vec![0; 2_048];
        loop {
            let deadline = self.poll(&socket).await;
            tokio::select! {
                _ = voice.tick(), if !self.sending.is_empty() => self.send_media(),
                _ = ping.tick() => {
                    let _closed = signalling.send(encode(Request::Ping(0))).await;
                }
                () = tokio::time::sleep_until(deadline.into()) => {
                    self.rtc.handle_input(Input::Timeout(Instant::now())).unwrap();
                }
                received = socket.recv_from(&mut datagram) => {
                    // Errors concern datagrams to a node that was killed.
                    let Ok((length, source)) = received else { continue };
                    if let Ok(packet) = Receive::new(Protocol::Udp, source, self.address, &datagram[..length]) {
                        self.rtc.handle_input(Input::Receive(Instant::now(), packet)).unwrap();
                    }
                }
                message = signalling.next() => {
                    let Some(Ok(message)) = message else { return };
                    let Message::Binary(message) = message else { continue };
                    let response = SignalResponse::decode(message).unwrap();
                    if let Some(request) = response.message.and_then(|response| self.handle(response)) {
                        let _closed = signalling.send(encode(request)).await;
                    }
                }
            }
        }
    }

    /// Sends all waiting datagrams, and returns the next deadline.
    async fn poll(&mut self, socket: &UdpSocket) -> Instant {
        loop {
            match self.rtc.poll_output().unwrap() {
                Output::Timeout(deadline) => return deadline,
                Output::Transmit(packet) => {
                    let _lost = socket.send_to(&packet.contents, packet.destination).await;
                }
                Output::Event(Event::RtpPacket(packet)) => self.hear(&packet),
                Output::Event(_) => {}
            }
        }
    }

    fn hear(&mut self, packet: &str0m::rtp::RtpPacket) {
        let mut api = self.rtc.direct_api();
        let section = api.stream_rx(&packet.header.ssrc).map(|stream| stream.mid().to_string());
        let speaker = section.and_then(|section| self.speakers.get(self.tracks.get(&section)?));
        if let Some((sender, sent)) = speaker.zip(packet.payload.last_chunk()) {
            let delay = EPOCH.elapsed().saturating_sub(Duration::from_micros(u64::from_be_bytes(*sent)));
            (self.on_arrival)(Arrival { sender, delay });
        }
    }

    fn send_media(&mut self) {
        if !self.rtc.is_connected() {
            return;
        }
        self.packets += 1;
        let now = Instant::now();
        for (kind, mid) in &self.sending {
            let (codec, number, ticks, bytes) = match kind {
                MediaKind::Audio => (Codec::Opus, self.packets, 960, VOICE_BYTES),
                MediaKind::Video if self.packets.is_multiple_of(2) => {
                    (Codec::Vp8, self.packets / 2, 3_600, PICTURE_BYTES)
                }
                MediaKind::Video => continue,
            };
            let mut payload = KEY_FRAME.to_vec();
            payload.resize(bytes - size_of::<u64>(), 0);
            payload.extend(u64::try_from(EPOCH.elapsed().as_micros()).unwrap().to_be_bytes());
            let payload_type =
                self.rtc.codec_config().find(|params| params.spec().codec == codec).unwrap().pt();
            let packet = RtpWrite::new(
                payload_type,
                u64::from(number).into(),
                number.wrapping_mul(ticks),
                now,
                payload,
            );
            self.rtc.direct_api().stream_tx_by_mid(*mid, None).unwrap().write_rtp(packet);
        }
        self.rtc.handle_input(Input::Timeout(now)).unwrap();
    }

    fn handle(&mut self, response: Response) -> Option<Request> {
        match response {
            Response::Join(join) => self.note_participants(&join.other_participants),
            Response::Update(update) => self.note_participants(&update.participants),
            Response::Trickle(trickle) => {
                self.rtc.add_remote_candidate(serde_json::from_str(&trickle.candidate_init).ok()?);
            }
            Response::Answer(answer) => {
                let (_, changes) = self.pending.take_if(|(id, _)| *id == answer.id)?;
                let parsed = SdpAnswer::from_sdp_string(&answer.sdp).unwrap();
                self.rtc.sdp_api().accept_answer(changes, parsed).unwrap();
                self.tracks = answer.mid_to_track_id;
            }
            Response::MediaSectionsRequirement(required) => {
                self.offers += 1;
                let mut api = self.rtc.sdp_api();
                for mid in &self.receiving {
                    api.set_direction(*mid, Direction::RecvOnly);
                }
                let audios = (0..required.num_audios).map(|_| MediaKind::Audio);
                for kind in audios.chain((0..required.num_videos).map(|_| MediaKind::Video)) {
                    self.receiving.push(api.add_media(kind, Direction::RecvOnly, None, None, None));
                }
                // str0m makes no offer without a change.
                if !api.has_changes() {
                    api.ice_restart(true);
                }
                let (offer, changes) = api.apply().unwrap();
                self.pending = Some((self.offers, changes));
                return Some(Request::Offer(describe("offer", offer.to_sdp_string(), self.offers)));
            }
            _ => {}
        }
        None
    }

    fn note_participants(&mut self, participants: &[ParticipantInfo]) {
        for participant in participants {
            for track in &participant.tracks {
                self.speakers.insert(track.sid.clone(), participant.identity.clone());
            }
        }
    }
}

fn encode(request: Request) -> Message {
    Message::Binary(SignalRequest { message: Some(request) }.encode_to_vec().into())
}

fn describe(kind: &str, sdp: String, id: u32) -> SessionDescription {
    SessionDescription { r#type: kind.to_owned(), sdp, id, ..SessionDescription::default() }
}
