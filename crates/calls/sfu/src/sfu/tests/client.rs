//! A client as simple as possible: str0m on both ends, and a network in memory that loses packets from a seed.

use std::collections::{HashMap, HashSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

use alphorn_model::{Clock, SystemEntropy, TimestampMs};
use prost::Message as _;
use str0m::change::{SdpAnswer, SdpOffer, SdpPendingOffer};
use str0m::channel::ChannelId;
use str0m::format::Codec;
use str0m::media::{Direction, MediaKind, Mid, Simulcast, SimulcastLayer};
use str0m::net::{Protocol, Receive};
use str0m::rtp::RtpWrite;
use str0m::{Candidate, Event, Input, Output as RtcOutput, Rtc};

use crate::protocol::{
    AddTrack, LeaveAction, ParticipantInfo, Request, Response, SessionDescription, SignalRequest,
    SignalResponse, TrackType, VideoLayer,
};
use crate::{Certificate, ClusterSettings, Join, Output, ParticipantId, Settings, Sfu};

/// The address of a node.
fn address_of(node: usize) -> SocketAddr {
    SocketAddr::from(([10, 0, 0, u8::try_from(node).unwrap() + 1], 3478))
}

/// A clock that the simulation sets.
#[derive(Clone, Default)]
struct SimulatedClock(Arc<AtomicU64>);

impl Clock for SimulatedClock {
    fn now_ms(&self) -> TimestampMs {
        self.0.load(Relaxed)
    }
}

pub(super) fn certificate() -> Certificate {
    let key = rcgen::KeyPair::generate().unwrap();
    let certificate = rcgen::CertificateParams::new(Vec::new()).unwrap().self_signed(&key).unwrap();
    Certificate { certificate: certificate.der().to_vec(), private_key: key.serialize_der() }
}

/// A media packet that a client received.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Received {
    pub(super) sequence: u64,
    /// The sender's number and the layer, which are the content.
    pub(super) content: [u8; 2],
    pub(super) counter: u8,
}

/// One peer connection of a client.
struct Peer {
    address: SocketAddr,
    rtc: Rtc,
    deadline: Instant,
}

impl Peer {
    fn new(address: SocketAddr, now: Instant) -> Self {
        let mut rtc = Rtc::builder()
            .set_crypto_provider(Arc::new(crate::crypto::provider()))
            .set_dtls_cert(certificate())
            .set_rtp_mode(true)
            .clear_codecs()
            .enable_opus(true, false)
            .enable_vp8(true)
            .build(now);
        rtc.add_local_candidate(Candidate::host(address, Protocol::Udp).unwrap());
        Self { address, rtc, deadline: now }
    }
}

/// What a client sends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Sends {
    Listener,
    Nothing,
    Voice,
    Camera,
}

pub(super) struct Client {
    /// The index of the node to which the client is connected.
    pub(super) node: usize,
    pub(super) id: ParticipantId,
    number: u8,
    peers: Vec<Peer>,
    pending: Option<(u32, SdpPendingOffer)>,
    sends: Option<(Mid, Sends)>,
    /// Sections through which the client receives, if it makes the offers.
    receiving: Vec<Mid>,
    frames: u32,
    /// By the name of the track that the section carried.
    pub(super) received: HashMap<String, Vec<Received>>,
    tracks: HashMap<Mid, String>,
    pub(super) others: HashMap<String, ParticipantInfo>,
    pub(super) responses: Vec<Response>,
    pub(super) left: Option<LeaveAction>,
    channel: Option<ChannelId>,
    /// Data messages that were received.
    pub(super) messages: Vec<Vec<u8>>,
    /// Media sections of the last description of the server.
    pub(super) sections: usize,
    /// Packets of 1,000 to this client that get lost in addition.
    pub(super) downlink_loss: u64,
}

/// A datagram between nodes.
struct Travelling {
    arrives_at: Instant,
    source: usize,
    destination: usize,
    contents: Vec<u8>,
}

/// The nodes, clients, and the network between them.
pub(super) struct World {
    pub(super) nodes: Vec<Sfu>,
    /// Nodes that do nothing any more.
    pub(super) dead: HashSet<usize>,
    /// Pairs of nodes that do not reach each other, the smaller index first.
    pub(super) cut: HashSet<(usize, usize)>,
    travelling: Vec<Travelling>,
    clock: SimulatedClock,
    pub(super) now: Instant,
    pub(super) clients: Vec<Client>,
    /// Packets of 1,000 that get lost.
    pub(super) loss: u64,
    random: u64,
}

impl World {
    pub(super) fn new(seed: u64, loss: u64) -> Self {
        Self::with_nodes(1, seed, loss)
    }

    pub(super) fn with_nodes(count: usize, seed: u64, loss: u64) -> Self {
        let now = Instant::now();
        let clock = SimulatedClock::default();
        let is_cluster = count > 1;
        let node = |index| {
            let cluster = ClusterSettings {
                node: u32::try_from(index).unwrap() + 1,
                secret: [7; 32],
                addresses: vec![address_of(index)],
            };
            let settings = Settings {
                certificate: certificate(),
                addresses: vec![address_of(index)],
                participants_max: if is_cluster { 10 } else { 4 },
                participants_per_owner_max: 2,
                participants_total_max: 5,
                listeners_max: 100,
                listeners_total_max: 100,
                threads: 3,
                send: None,
                cluster: is_cluster.then_some(cluster),
                clock: Arc::new(clock.clone()),
                entropy: Arc::new(SystemEntropy),
            };
            Sfu::new(settings, now)
        };
        let mut nodes = (0..count).map(node).collect::<Vec<_>>();
        let contacts = nodes.iter().filter_map(Sfu::contact).collect::<Vec<_>>();
        nodes.iter_mut().for_each(|node| node.set_nodes(now, &contacts));
        Self {
            nodes,
            dead: HashSet::new(),
            cut: HashSet::new(),
            travelling: Vec::new(),
            clock,
            now,
            clients: Vec::new(),
            loss,
            random: seed | 1,
        }
    }

    fn random(&mut self, limit: u64) -> u64 {
        self.random ^= self.random << 13;
        self.random ^= self.random >> 7;
        self.random ^= self.random << 17;
        self.random % limit
    }

    fn is_lost(&mut self) -> bool {
        self.random(1000) < self.loss
    }

    /// Lets a client join, and returns its index.
    pub(super) fn join(&mut self, identity: &str, one_connection: bool, sends: Sends) -> usize {
        self.join_at(0, identity, one_connection, sends)
    }

    /// Lets a client join through a node, and returns its index.
    pub(super) fn join_at(
        &mut self,
        node: usize,
        identity: &str,
        one_connection: bool,
        sends: Sends,
    ) -> usize {
        let number = u8::try_from(self.clients.len()).unwrap();
        let address = |port| SocketAddr::from(([10, 0, 1, number], port));
        let mut peer = Peer::new(address(1), self.now);
        let mut api = peer.rtc.sdp_api();
        api.add_channel("_reliable".to_owned());
        let name = Some(format!("track{number}"));
        let mid = match sends {
            Sends::Nothing | Sends::Listener => None,
            Sends::Voice => Some(api.add_media(MediaKind::Audio, Direction::SendOnly, None, name, None)),
            Sends::Camera => {
                let mut layers = Simulcast::new();
                for rid in ["q", "h", "f"] {
                    layers.add_send_layer(SimulcastLayer::new(rid));
                }
                Some(api.add_media(MediaKind::Video, Direction::SendOnly, None, name, Some(layers)))
            }
        };
        let kinds = [MediaKind::Audio, MediaKind::Video].into_iter().filter(|_| one_connection);
        let receiving =
            kinds.map(|kind| api.add_media(kind, Direction::RecvOnly, None, None, None)).collect();
        let (offer, changes) = api.apply().unwrap();
        let offer = SessionDescription {
            r#type: "offer".into(),
            sdp: offer.to_sdp_string(),
            id: 1,
            ..Default::default()
        };
        let join = Join {
            conference: "call".into(),
            identity: identity.into(),
            owner: identity.into(),
            is_listener: sends == Sends::Listener,
            can_publish: true,
            one_connection,
            auto_subscribe: true,
            tracks: announce(number, sends).into_iter().collect(),
            offer: Some(offer),
            ..Join::default()
        };
        let id = self.nodes[node].join(self.now, join).unwrap();
        let mut peers = vec![peer];
        if !one_connection {
            peers.push(Peer::new(address(2), self.now));
        }
        self.clients.push(Client {
            node,
            id,
            number,
            peers,
            pending: Some((1, changes)),
            sends: mid.map(|mid| (mid, sends)),
            receiving,
            frames: 0,
            received: HashMap::new(),
            tracks: HashMap::new(),
            others: HashMap::new(),
            responses: Vec::new(),
            left: None,
            channel: None,
            messages: Vec::new(),
            sections: 0,
            downlink_loss: 0,
        });
        usize::from(number)
    }

    /// Lets time pass.
    pub(super) fn run(&mut self, duration: Duration) {
        let end = self.now + duration;
        while self.now < end {
            self.now += Duration::from_millis(2);
            self.clock.0.fetch_add(2, Relaxed);
            for index in self.living() {
                let node = &mut self.nodes[index];
                if node.deadline().is_some_and(|deadline| deadline <= self.now) {
                    node.handle_timeout(self.now);
                }
            }
            for index in 0..self.clients.len() {
                self.clients[index].send_media(self.now);
                self.drive(index);
            }
            for node in self.living() {
                self.deliver(node);
            }
            self.deliver_to_nodes();
        }
    }

    fn living(&self) -> Vec<usize> {
        (0..self.nodes.len()).filter(|node| !self.dead.contains(node)).collect()
    }

    /// Delivers what nodes sent to each other. Datagrams overtake each other.
    fn deliver_to_nodes(&mut self) {
        let now = self.now;
        for it in self.travelling.extract_if(.., |it| it.arrives_at <= now) {
            if !self.dead.contains(&it.destination) {
                self.nodes[it.destination].receive(now, address_of(it.source), &it.contents);
            }
        }
    }

    fn send_to_node(&mut self, source: usize, destination: usize, contents: Vec<u8>) {
        let pair = (source.min(destination), source.max(destination));
        if !self.cut.contains(&pair) && !self.is_lost() {
            let arrives_at = self.now + Duration::from_millis(1 + self.random(12));
            self.travelling.push(Travelling { arrives_at, source, destination, contents });
        }
    }

    /// What a node sends.
    fn deliver(&mut self, node: usize) {
        while let Some(output) = self.nodes[node].poll() {
            match output {
                Output::Datagram { destination, contents } => {
                    let (_, destination) = destination.parts();
                    if let Some(other) = (0..self.nodes.len()).find(|it| address_of(*it) == destination) {
                        self.send_to_node(node, other, contents);
                        continue;
                    }
                    let client = self.clients.iter().position(|client| client.peer(destination).is_some());
                    let loss = client.map_or(0, |index| self.clients[index].downlink_loss);
                    if loss > 0 && self.random(1000) < loss {
                        continue;
                    }
                    if let Some(index) = client.filter(|_| !self.is_lost()) {
                        let now = self.now;
                        let peer = self.clients[index].peer_mut(destination);
                        let source = address_of(node);
                        let packet = Receive::new(Protocol::Udp, source, destination, &contents).unwrap();
                        peer.rtc.handle_input(Input::Receive(now, packet)).unwrap();
                        self.drive(index);
                    }
                }
                Output::Signal { participant, message } => {
                    let response = SignalResponse::decode(message.as_slice()).unwrap().message.unwrap();
                    if let Some(index) =
                        self.clients.iter().position(|it| (it.node, it.id) == (node, participant))
                    {
                        let requests = self.clients[index].handle(response, self.now);
                        for request in requests {
                            self.send(index, request);
                        }
                    }
                }
                Output::Close { .. } => {}
            }
        }
    }

    pub(super) fn send(&mut self, client: usize, request: Request) {
        let message = SignalRequest { message: Some(request) }.encode_to_vec();
        let Client { node, id, .. } = self.clients[client];
        self.nodes[node].handle_message(self.now, id, &message);
    }

    /// Sends a data message.
    pub(super) fn send_data(&mut self, client: usize, message: &[u8]) {
        // A lost message of SCTP's handshake is repeated only after seconds.
        for _ in 0..20 {
            if self.clients[client].channel.is_none() {
                self.run(Duration::from_secs(1));
            }
        }
        let client = &mut self.clients[client];
        let channel = client.channel.unwrap();
        assert!(client.peers[0].rtc.channel(channel).unwrap().write(true, message).unwrap());
        client.peers[0].deadline = self.now;
    }

    /// What a client sends.
    fn drive(&mut self, index: usize) {
        let now = self.now;
        for peer in 0..self.clients[index].peers.len() {
            let mut datagrams = Vec::new();
            let client = &mut self.clients[index];
            if client.peers[peer].deadline <= now {
                client.peers[peer].rtc.handle_input(Input::Timeout(now)).unwrap();
            }
            loop {
                match client.peers[peer].rtc.poll_output().unwrap() {
                    RtcOutput::Timeout(deadline) => {
                        client.peers[peer].deadline = deadline;
                        break;
                    }
                    RtcOutput::Transmit(packet) => datagrams.push(packet.contents.to_vec()),
                    RtcOutput::Event(Event::RtpPacket(packet)) => client.receive(&packet),
                    RtcOutput::Event(Event::ChannelOpen(channel, _)) if peer == 0 => {
                        client.channel = Some(channel);
                    }
                    RtcOutput::Event(Event::ChannelData(data)) => client.messages.push(data.data),
                    RtcOutput::Event(_) => {}
                }
            }
            let (source, node) = (client.peers[peer].address, client.node);
            for datagram in datagrams {
                if !self.is_lost() && !self.dead.contains(&node) {
                    self.nodes[node].receive(now, source, &datagram);
                }
            }
        }
    }
}

/// Announces the track that a client is about to offer.
fn announce(number: u8, sends: Sends) -> Option<AddTrack> {
    let layer = |(quality, width)| VideoLayer { quality, width, height: width / 2, ..VideoLayer::default() };
    let (kind, layers) = match sends {
        Sends::Nothing | Sends::Listener => return None,
        Sends::Voice => (TrackType::Audio, Vec::new()),
        Sends::Camera => (TrackType::Video, [(0, 320), (1, 640), (2, 1280)].map(layer).to_vec()),
    };
    Some(AddTrack {
        cid: format!("track{number}"),
        r#type: kind.into(),
        layers,
        encryption: 1,
        ..AddTrack::default()
    })
}

impl Client {
    /// Returns the number of voice packets that were sent so far.
    pub(super) fn sent_count(&self) -> u64 {
        u64::from(self.frames / 10)
    }

    /// Where the client sends from.
    pub(super) fn address(&self) -> SocketAddr {
        self.peers[0].address
    }

    fn peer(&self, address: SocketAddr) -> Option<&Peer> {
        self.peers.iter().find(|peer| peer.address == address)
    }

    fn peer_mut(&mut self, address: SocketAddr) -> &mut Peer {
        self.peers.iter_mut().find(|peer| peer.address == address).unwrap()
    }

    fn receive(&mut self, packet: &str0m::rtp::RtpPacket) {
        let receiver = self.peers.last_mut().unwrap();
        let mut api = receiver.rtc.direct_api();
        let Some(mid) = api.stream_rx(&packet.header.ssrc).map(|stream| stream.mid()) else { return };
        let Some(track) = self.tracks.get(&mid) else { return };
        let [.., number, layer, counter] = *packet.payload else { return };
        let received = Received { sequence: *packet.seq_no, content: [number, layer], counter };
        self.received.entry(track.clone()).or_default().push(received);
    }

    /// Sends a voice packet every 20 ms, or a picture of each layer. Each 50th is a key frame.
    fn send_media(&mut self, now: Instant) {
        let Some((mid, sends)) = self.sends.filter(|_| self.peers[0].rtc.is_connected()) else { return };
        self.frames += 1;
        if !self.frames.is_multiple_of(10) {
            return;
        }
        let frame = self.frames / 10;
        let rtc = &mut self.peers[0].rtc;
        let codec = if sends == Sends::Voice { Codec::Opus } else { Codec::Vp8 };
        let payload_type = rtc.codec_config().find(|params| params.spec().codec == codec).unwrap().pt();
        let rids: &[_] = if sends == Sends::Voice { &[None] } else { &[Some("q"), Some("h"), Some("f")] };
        for (layer, rid) in (0_u8..).zip(rids) {
            let counter = frame.to_be_bytes()[3];
            let mut payload = vec![];
            if sends == Sends::Camera {
                let picture = (frame & 0x7fff).to_be_bytes();
                // RFC 7741: a descriptor with a picture id, then the first byte of a picture.
                payload.extend([
                    0x90,
                    0x80,
                    0x80 | picture[2],
                    picture[3],
                    u8::from(!frame.is_multiple_of(50)),
                ]);
            }
            payload.extend([0; 100]);
            payload.extend([self.number, layer, counter]);
            let mut api = rtc.direct_api();
            let stream = api.stream_tx_by_mid(mid, rid.map(Into::into)).unwrap();
            let packet = RtpWrite::new(payload_type, u64::from(frame).into(), frame * 1800, now, payload)
                .marker(true)
                .nackable(sends == Sends::Camera);
            stream.write_rtp(packet);
        }
        rtc.handle_input(Input::Timeout(now)).unwrap();
    }

    /// Does what LiveKit's clients do with a message.
    fn handle(&mut self, response: Response, now: Instant) -> Vec<Request> {
        let mut requests = Vec::new();
        match &response {
            Response::Join(join) => self.note_participants(&join.other_participants),
            Response::Update(update) => self.note_participants(&update.participants),
            Response::Answer(answer) => {
                let Some((_, changes)) = self.pending.take_if(|(id, _)| *id == answer.id) else {
                    return requests;
                };
                let parsed = SdpAnswer::from_sdp_string(&answer.sdp).unwrap();
                self.peers[0].rtc.sdp_api().accept_answer(changes, parsed).unwrap();
                if self.peers.len() == 1 {
                    self.note_tracks(answer);
                }
            }
            Response::Offer(offer) => {
                let parsed = SdpOffer::from_sdp_string(&offer.sdp).unwrap();
                let answer = self.peers[1].rtc.sdp_api().accept_offer(parsed).unwrap().to_sdp_string();
                self.note_tracks(offer);
                let answer = SessionDescription {
                    r#type: "answer".into(),
                    sdp: answer,
                    id: offer.id,
                    ..Default::default()
                };
                requests.push(Request::Answer(answer));
            }
            Response::MediaSectionsRequirement(required) => {
                let id = self.frames + 2;
                let mut api = self.peers[0].rtc.sdp_api();
                // Browsers stay ready to receive through all sections that they made for it.
                for mid in &self.receiving {
                    api.set_direction(*mid, Direction::RecvOnly);
                }
                let audios = (0..required.num_audios).map(|_| MediaKind::Audio);
                for kind in audios.chain((0..required.num_videos).map(|_| MediaKind::Video)) {
                    self.receiving.push(api.add_media(kind, Direction::RecvOnly, None, None, None));
                }
                // str0m makes no offer without a change, so that ICE is restarted, which must work as well.
                if !api.has_changes() {
                    api.ice_restart(true);
                }
                let (offer, changes) = api.apply().unwrap();
                self.pending = Some((id, changes));
                let sdp = offer.to_sdp_string();
                requests.push(Request::Offer(SessionDescription {
                    r#type: "offer".into(),
                    sdp,
                    id,
                    ..Default::default()
                }));
            }
            Response::Leave(leave) => self.left = Some(leave.action()),
            _ => {}
        }
        for peer in &mut self.peers {
            peer.deadline = now;
        }
        self.responses.push(response);
        requests
    }

    fn note_participants(&mut self, participants: &[ParticipantInfo]) {
        for participant in participants {
            self.others.insert(participant.identity.clone(), participant.clone());
        }
    }

    fn note_tracks(&mut self, description: &SessionDescription) {
        self.sections = description.sdp.matches("\nm=").count();
        self.tracks = description
            .mid_to_track_id
            .iter()
            .map(|(mid, track)| (mid.as_str().into(), track.clone()))
            .collect();
    }

    /// Returns the packets that were received from another client's track.
    pub(super) fn received_from(&self, identity: &str) -> &[Received] {
        let track = self.others.get(identity).and_then(|other| other.tracks.first());
        track.and_then(|track| self.received.get(&track.sid)).map(Vec::as_slice).unwrap_or_default()
    }
}
