//! Participants join and leave, and the others are notified.

use std::collections::BTreeMap;
use std::time::Instant;

use prost::Message as _;
use str0m::IceCreds;

use super::layer_choice::DATA_BUDGET;
use super::line_quality::LineQuality;
use super::voices::{Turn, Voice};
use super::{Conference, ConnectionId, Output, Participant, ParticipantId, Sfu, Track};
use crate::codec::CODECS;
use crate::connection::Connection;
use crate::protocol::{
    AddTrack, ClientConfigSetting, ClientConfiguration, Codec, DisconnectReason, IceServer, JoinResponse,
    Leave, LeaveAction, ParticipantInfo, ParticipantState, ParticipantUpdate, Permission, Response, Room,
    ServerInfo, SessionDescription, SignalResponse, TrackInfo,
};

/// The version of LiveKit that is announced to clients. Some clients avoid features that older versions lack.
const LIVEKIT_VERSION: &str = "1.9.0";

/// The latest supported version of the signalling protocol.
const PROTOCOL_VERSION: i32 = 17;

/// The interval of a client's pings, and the time without a response after which it joins again, both in seconds.
const PING_INTERVAL: i32 = 1;
const PING_TIMEOUT: i32 = 10;

/// The timeout if another node can take over.
const CLUSTER_PING_TIMEOUT: i32 = 3;

/// Another server has the places of this many accounts.
const ACCOUNTS_PER_SERVER: usize = 4;

/// Those who join a call of fewer people get str0m's pacer, whose cost grows with the square of the call.
const PACED_PARTICIPANTS_MAX: usize = 8;

/// A request to join a conference. The caller has checked the token.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Join {
    /// The conference.
    pub conference: String,
    /// The identity. An earlier participant with the same identity is removed.
    pub identity: String,
    /// The account, which can take part in a limited number of calls at the same time.
    pub owner: String,
    /// Whether the owner is another server, which can invent accounts. Such participants get only a part of the places.
    pub is_external: bool,
    /// Whether the participant may send tracks and data.
    pub can_publish: bool,
    /// Whether the participant belongs to an audience: they send nothing, and others do not learn of them.
    pub is_listener: bool,
    /// Whether the participant becomes a listener if the call is full.
    pub may_listen: bool,
    /// When the participant is heard.
    pub voice: Voice,
    /// Whether there is only one connection, for which the client makes all offers (`/rtc/v1`). Otherwise the server
    /// offers a second one, on which the client receives (`/rtc`).
    pub one_connection: bool,
    /// Whether to subscribe to all tracks automatically.
    pub auto_subscribe: bool,
    /// Tracks that the first offer contains.
    pub tracks: Vec<AddTrack>,
    /// The first offer, if the client sent it already.
    pub offer: Option<SessionDescription>,
    /// TURN servers for a client that cannot connect directly.
    pub ice_servers: Vec<IceServer>,
}

/// The reason for which a participant cannot join.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum JoinError {
    /// The call has reached its maximum number of participants.
    #[error("the call is full")]
    CallFull,
    /// The account has reached its maximum number of calls.
    #[error("this account is in too many calls")]
    TooManyCalls,
    /// The server has reached its maximum number of participants.
    #[error("the server is busy with other calls")]
    ServerFull,
}

/// Returns the message for a client that cannot join.
#[must_use]
pub fn refusal() -> Vec<u8> {
    let leave = Leave {
        can_reconnect: false,
        reason: DisconnectReason::JoinFailure.into(),
        action: LeaveAction::Disconnect.into(),
    };
    SignalResponse { message: Some(Response::Leave(leave)) }.encode_to_vec()
}

impl Sfu {
    /// External participants get at most half of a call, and a quarter of this server.
    fn check_external_places(&self, conference: &str) -> Result<(), JoinError> {
        let external = self.participants.values().filter(|other| other.join.is_external);
        if external.clone().count() >= self.settings.participants_total_max.div_ceil(4) {
            return Err(JoinError::ServerFull);
        }
        if external.filter(|other| other.conference == conference).count()
            >= self.settings.participants_max.div_ceil(2)
        {
            return Err(JoinError::CallFull);
        }
        Ok(())
    }

    /// Checks the limits of a call and of this server. Listeners have their own. `same` is going to be replaced.
    fn check_places(&self, join: &Join, same: Option<ParticipantId>) -> Result<(), JoinError> {
        let (call_max, total_max) = match join.is_listener {
            true => (self.settings.listeners_max, self.settings.listeners_total_max),
            false => (self.settings.participants_max, self.settings.participants_total_max),
        };
        let is_alike = |other: &Participant| other.join.is_listener == join.is_listener;
        if same.is_some_and(|same| is_alike(&self.participants[&same])) {
            return Ok(());
        }
        let others = self.participants.values().filter(|other| is_alike(other));
        if others.clone().filter(|other| other.conference == join.conference).count() >= call_max {
            return Err(JoinError::CallFull);
        }
        if others.filter(|other| other.home.is_none()).count() >= total_max {
            return Err(JoinError::ServerFull);
        }
        if join.is_external { self.check_external_places(&join.conference) } else { Ok(()) }
    }

    /// Checks the limits, and removes an earlier participant with the same identity. Returns the new one, without connections.
    pub(super) fn admit(&mut self, mut join: Join) -> Result<Participant, JoinError> {
        let same = self.find_identity(&join.conference, &join.identity);
        join.is_listener |= join.may_listen && self.check_places(&join, same).is_err();
        join.can_publish &= !join.is_listener;
        self.check_places(&join, same)?;
        let own = self
            .participants
            .iter()
            .filter(|(id, other)| other.join.owner == join.owner && Some(**id) != same);
        let accounts = if join.is_external { ACCOUNTS_PER_SERVER } else { 1 };
        if own.count() >= self.settings.participants_per_owner_max * accounts {
            return Err(JoinError::TooManyCalls);
        }
        let mut joined_at_ms = self.settings.clock.now_ms();
        if let Some(former) = same {
            // The newest participant wins on all nodes, also if their clocks differ.
            joined_at_ms = joined_at_ms.max(self.participants[&former].joined_at_ms.saturating_add(1));
            self.remove(former, DisconnectReason::DuplicateIdentity, LeaveAction::Disconnect);
        }
        Ok(Participant {
            sid: format!("PA_{}", self.random_text(12)),
            conference: join.conference.clone(),
            home: None,
            join,
            joined_at_ms,
            version: 1,
            is_active: false,
            publisher: ConnectionId::NONE,
            subscriber: ConnectionId::NONE,
            tracks: Vec::new(),
            subscriptions: BTreeMap::new(),
            offer_requested: None,
            data_budget: DATA_BUDGET,
            line: LineQuality::default(),
            turn: Turn::Idle,
        })
    }

    /// Adds a participant, and queues their first messages.
    ///
    /// # Errors
    /// If a limit is reached.
    pub fn join(&mut self, now: Instant, mut join: Join) -> Result<ParticipantId, JoinError> {
        let offer = join.offer.take();
        let tracks = std::mem::take(&mut join.tracks);
        let participant = self.admit(join)?;

        let id = ParticipantId(self.new_id());
        let size = self.conferences.get(&participant.conference).map_or(0, |call| call.participants.len());
        let is_paced = size < PACED_PARTICIPANTS_MAX && !participant.join.is_listener;
        let publisher = self.connect(id, is_paced, now);
        let subscriber =
            if participant.join.one_connection { publisher } else { self.connect(id, is_paced, now) };
        self.add_participant(id, Participant { publisher, subscriber, ..participant });

        self.subscribe_to_all(id);
        self.welcome(id);
        for track in tracks {
            self.add_track(id, track);
        }
        if let Some(offer) = offer {
            self.accept_offer(id, &offer, now);
        }
        self.announce(id);
        // The client waits for the connection on which it receives, even if there is nothing to receive.
        self.unsettled.insert(id);
        self.settle(now);
        Ok(id)
    }

    /// Returns the participant with this identity.
    pub(super) fn find_identity(&self, conference: &str, identity: &str) -> Option<ParticipantId> {
        let participants = &self.conferences.get(conference)?.participants;
        participants.iter().copied().find(|id| self.participants[id].join.identity == identity)
    }

    /// Adds a participant to their conference, which starts with the first one.
    pub(super) fn add_participant(&mut self, id: ParticipantId, participant: Participant) {
        let sid = format!("RM_{}", self.random_text(12));
        let conference = self.conferences.entry(participant.conference.clone());
        let conference = conference.or_insert_with(|| Conference { sid, participants: Vec::new() });
        conference.participants.push(id);
        self.participants.insert(id, participant);
    }

    fn connect(&mut self, participant: ParticipantId, is_paced: bool, now: Instant) -> ConnectionId {
        let id = ConnectionId(self.new_id());
        let credentials = IceCreds { ufrag: self.random_text(12), pass: self.random_text(24) };
        let mut sequence = [0; 2];
        self.settings.entropy.fill(&mut sequence);
        let sequence = u16::from_be_bytes(sequence);
        let connection = Connection::new(&self.settings, participant, credentials, sequence, is_paced, now);
        self.by_fragment.insert(connection.fragment.clone(), id);
        self.deadlines.insert((connection.deadline, id));
        self.connections.insert(id, Box::new(connection));
        id
    }

    fn subscribe_to_all(&mut self, id: ParticipantId) {
        let Some(participant) =
            self.participants.get(&id).filter(|participant| participant.join.auto_subscribe)
        else {
            return;
        };
        let others = &self.conferences[&participant.conference].participants;
        let tracks =
            others.iter().filter(|other| **other != id).flat_map(|other| &self.participants[other].tracks);
        let tracks = tracks.copied().filter(|track| self.tracks[track].mid.is_some());
        for track in tracks.collect::<Vec<_>>() {
            self.subscribe(id, track);
        }
    }

    fn welcome(&mut self, id: ParticipantId) {
        let Some(participant) = self.participants.get(&id) else { return };
        let conference = &self.conferences[&participant.conference];
        let others = conference.participants.iter();
        let others = others.filter(|other| **other != id && !self.participants[other].join.is_listener);
        let codecs = || CODECS.map(|(_, mime)| Codec { mime: mime.to_owned() }).to_vec();
        let response = JoinResponse {
            room: Some(Room {
                sid: conference.sid.clone(),
                name: participant.conference.clone(),
                enabled_codecs: codecs(),
                num_participants: u32::try_from(conference.participants.len()).unwrap_or(u32::MAX),
            }),
            participant: Some(self.describe(participant, None)),
            other_participants: others.map(|other| self.describe(&self.participants[other], None)).collect(),
            server_version: LIVEKIT_VERSION.to_owned(),
            ice_servers: participant.join.ice_servers.clone(),
            subscriber_primary: !participant.has_one_connection(),
            // Clients that lost their connection join again, which is faster than finding out what they missed.
            client_configuration: Some(ClientConfiguration {
                resume_connection: ClientConfigSetting::Disabled.into(),
            }),
            ping_timeout: if self.links.is_empty() { PING_TIMEOUT } else { CLUSTER_PING_TIMEOUT },
            ping_interval: PING_INTERVAL,
            server_info: Some(ServerInfo { version: LIVEKIT_VERSION.to_owned(), protocol: PROTOCOL_VERSION }),
            sif_trailer: self.random_text(16).into_bytes(),
            enabled_publish_codecs: codecs(),
        };
        self.signal(id, Response::Join(response));
    }

    /// Returns the description of a participant for others.
    pub(super) fn describe(
        &self,
        participant: &Participant,
        left: Option<DisconnectReason>,
    ) -> ParticipantInfo {
        let tracks = participant.tracks.iter().map(|track| &self.tracks[track]);
        let describe = |track: &Track| TrackInfo {
            muted: track.info.muted || (!track.is_video() && participant.is_silenced()),
            ..track.info.clone()
        };
        let tracks = tracks.filter(|track| track.mid.is_some()).map(describe).collect::<Vec<_>>();
        let state = match (left, participant.is_active) {
            (Some(_), _) => ParticipantState::Disconnected,
            (None, true) => ParticipantState::Active,
            (None, false) => ParticipantState::Joined,
        };
        let can_publish = participant.join.can_publish;
        let joined_at_ms = i64::try_from(participant.joined_at_ms).unwrap_or(i64::MAX);
        ParticipantInfo {
            sid: participant.sid.clone(),
            identity: participant.join.identity.clone(),
            state: state.into(),
            is_publisher: !tracks.is_empty(),
            tracks: if left.is_some() { Vec::new() } else { tracks },
            metadata: participant.silence().to_owned(),
            joined_at: joined_at_ms / 1000,
            joined_at_ms,
            version: participant.version,
            permission: Some(Permission { can_subscribe: true, can_publish, can_publish_data: can_publish }),
            disconnect_reason: left.unwrap_or(DisconnectReason::Unknown).into(),
        }
    }

    /// Sends an update about a participant to the whole call, or only to themselves if they are a listener.
    pub(super) fn announce(&mut self, id: ParticipantId) {
        let Some(participant) = self.participants.get_mut(&id) else { return };
        // The participant's own node counts the versions.
        participant.version = participant.version.saturating_add(u32::from(participant.home.is_none()));
        let participant = &self.participants[&id];
        let update = ParticipantUpdate { participants: vec![self.describe(participant, None)] };
        let everybody = &self.conferences[&participant.conference].participants;
        for other in if participant.join.is_listener { vec![id] } else { everybody.clone() } {
            self.signal(other, Response::Update(update.clone()));
        }
        self.tell_nodes(id);
    }

    /// Removes a participant who left, or whose WebSocket closed.
    pub fn leave(&mut self, id: ParticipantId) {
        self.forget(id, DisconnectReason::ClientInitiated);
    }

    /// Removes a participant who is no longer allowed to take part.
    pub fn expel(&mut self, id: ParticipantId) {
        self.remove(id, DisconnectReason::ParticipantRemoved, LeaveAction::Disconnect);
    }

    /// Tells all participants to join again, on another server or after a restart.
    pub fn stop(&mut self) {
        for id in self.own_participants() {
            self.move_away(id);
        }
    }

    /// Tells a participant to join again on another node.
    pub(super) fn move_away(&mut self, id: ParticipantId) {
        self.remove(id, DisconnectReason::ServerShutdown, LeaveAction::Reconnect);
    }

    /// Tells a participant to join again, because their connection has failed or their role has changed.
    pub fn send_away(&mut self, id: ParticipantId) {
        self.remove(id, DisconnectReason::StateMismatch, LeaveAction::Reconnect);
    }

    pub(super) fn remove(&mut self, id: ParticipantId, reason: DisconnectReason, action: LeaveAction) {
        if !self.participants.contains_key(&id) {
            return;
        }
        let can_reconnect = action != LeaveAction::Disconnect;
        self.signal(
            id,
            Response::Leave(Leave { can_reconnect, reason: reason.into(), action: action.into() }),
        );
        self.forget(id, reason);
    }

    pub(super) fn forget(&mut self, id: ParticipantId, reason: DisconnectReason) {
        for track in
            self.participants.get(&id).map(|participant| participant.tracks.clone()).unwrap_or_default()
        {
            self.remove_track(track);
        }
        let Some(mut participant) = self.participants.remove(&id) else { return };
        self.unsettled.remove(&id);
        self.forget_internal(&participant.conference, id);
        for track in participant.subscriptions.keys() {
            if let Some(track) = self.tracks.get_mut(track) {
                track.outlets.retain(|(connection, _)| *connection != participant.subscriber);
            }
        }
        for connection in [participant.publisher, participant.subscriber] {
            self.disconnect(connection);
        }
        if participant.home.is_none() {
            self.signals.push_back(Output::Close { participant: id });
            self.tell_nodes_of_leaving(&participant.sid);
        }
        participant.version = participant.version.saturating_add(1);
        participant.tracks.clear();
        let update = ParticipantUpdate { participants: vec![self.describe(&participant, Some(reason))] };
        let Some(conference) = self.conferences.get_mut(&participant.conference) else { return };
        conference.participants.retain(|other| *other != id);
        if conference.participants.is_empty() {
            self.conferences.remove(&participant.conference);
            return;
        }
        for other in if participant.join.is_listener { Vec::new() } else { conference.participants.clone() } {
            self.signal(other, Response::Update(update.clone()));
        }
    }

    fn disconnect(&mut self, id: ConnectionId) {
        let Some(connection) = self.connections.remove(&id) else { return };
        self.deadlines.remove(&(connection.deadline, id));
        self.by_fragment.remove(&connection.fragment);
        for address in &connection.addresses {
            self.by_address.remove(address);
        }
    }
}
