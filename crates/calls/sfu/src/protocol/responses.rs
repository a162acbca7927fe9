//! Messages to clients, and session descriptions of both sides.

use std::collections::HashMap;

use prost::{Message, Oneof};

use super::{
    ClientConfigSetting, Codec, ConnectionQuality, DisconnectReason, LeaveAction, ParticipantInfo, Room,
    StreamState, TrackInfo, VideoQuality,
};

/// A message to a client.
#[derive(Clone, PartialEq, Message)]
pub struct SignalResponse {
    /// The message, which is always present.
    #[prost(oneof = "Response", tags = "1, 2, 3, 4, 5, 6, 8, 9, 10, 12, 13, 14, 17, 18, 20, 22, 25")]
    pub message: Option<Response>,
}

/// The kinds of messages to clients.
#[derive(Clone, PartialEq, Oneof)]
pub enum Response {
    /// The first message.
    #[prost(message, tag = "1")]
    Join(JoinResponse),
    /// An answer to the client's offer.
    #[prost(message, tag = "2")]
    Answer(SessionDescription),
    /// An offer for the connection on which the client receives.
    #[prost(message, tag = "3")]
    Offer(SessionDescription),
    /// An address of the server. Only LiveKit's own server sends this; ours lists them in its descriptions.
    #[prost(message, tag = "4")]
    Trickle(Trickle),
    /// Participants who joined, left or changed.
    #[prost(message, tag = "5")]
    Update(ParticipantUpdate),
    /// Confirms a track.
    #[prost(message, tag = "6")]
    TrackPublished(TrackPublished),
    /// Ends the session.
    #[prost(message, tag = "8")]
    Leave(Leave),
    /// Tells the client to mute one of its tracks.
    #[prost(message, tag = "9")]
    Mute(MuteTrack),
    /// Participants who started or stopped speaking.
    #[prost(message, tag = "10")]
    SpeakersChanged(SpeakersChanged),
    /// The lines of participants became weak, or recovered.
    #[prost(message, tag = "12")]
    ConnectionQuality(ConnectionQualityUpdate),
    /// Tracks that were paused or resumed.
    #[prost(message, tag = "13")]
    StreamStateUpdate(StreamStateUpdate),
    /// The layers that subscribers need.
    #[prost(message, tag = "14")]
    SubscribedQualityUpdate(SubscribedQualityUpdate),
    /// A track of the client ended.
    #[prost(message, tag = "17")]
    TrackUnpublished(TrackUnpublished),
    /// The server's time, in milliseconds since the Unix epoch.
    #[prost(int64, tag = "18")]
    Pong(i64),
    /// Answers [`Request::PingReq`].
    #[prost(message, tag = "20")]
    PongResp(Pong),
    /// Rejects a request.
    #[prost(message, tag = "22")]
    RequestResponse(RequestResponse),
    /// Requests an offer with more media sections. If both counts are 0, any offer will do.
    #[prost(message, tag = "25")]
    MediaSectionsRequirement(MediaSectionsRequirement),
}

/// An SDP offer or answer.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct SessionDescription {
    /// `offer` or `answer`.
    #[prost(string, tag = "1")]
    pub r#type: String,
    /// The SDP text.
    #[prost(string, tag = "2")]
    pub sdp: String,
    /// The id of the offer, which its answer repeats.
    #[prost(uint32, tag = "3")]
    pub id: u32,
    /// The ids of the tracks that the server sends, by media section.
    #[prost(map = "string, string", tag = "4")]
    pub mid_to_track_id: HashMap<String, String>,
}

/// Ends a session.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Leave {
    /// Whether to reconnect, for clients without support for `action`.
    #[prost(bool, tag = "1")]
    pub can_reconnect: bool,
    /// The reason.
    #[prost(enumeration = "DisconnectReason", tag = "2")]
    pub reason: i32,
    /// What the client should do next.
    #[prost(enumeration = "LeaveAction", tag = "3")]
    pub action: i32,
}

/// Answers [`Ping`].
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Pong {
    /// The time in the ping.
    #[prost(int64, tag = "1")]
    pub last_ping_timestamp: i64,
    /// The server's time in milliseconds since the Unix epoch.
    #[prost(int64, tag = "2")]
    pub timestamp: i64,
}

/// The response to a request with an id.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct RequestResponse {
    /// The request id.
    #[prost(uint32, tag = "1")]
    pub request_id: u32,
    /// The reason: 2 for a request that is not allowed.
    #[prost(int32, tag = "2")]
    pub reason: i32,
    /// A message for developers.
    #[prost(string, tag = "3")]
    pub message: String,
}

/// The first message to a client.
#[derive(Clone, PartialEq, Message)]
pub struct JoinResponse {
    /// The conference.
    #[prost(message, optional, tag = "1")]
    pub room: Option<Room>,
    /// The client itself.
    #[prost(message, optional, tag = "2")]
    pub participant: Option<ParticipantInfo>,
    /// The other participants.
    #[prost(message, repeated, tag = "3")]
    pub other_participants: Vec<ParticipantInfo>,
    /// The version of LiveKit with the same protocol.
    #[prost(string, tag = "4")]
    pub server_version: String,
    /// STUN and TURN servers. Without any, clients use public servers.
    #[prost(message, repeated, tag = "5")]
    pub ice_servers: Vec<IceServer>,
    /// Whether the client waits for the connection on which it receives.
    #[prost(bool, tag = "6")]
    pub subscriber_primary: bool,
    /// The configuration of the client.
    #[prost(message, optional, tag = "8")]
    pub client_configuration: Option<ClientConfiguration>,
    /// The number of seconds without a response after which the client joins again.
    #[prost(int32, tag = "10")]
    pub ping_timeout: i32,
    /// The number of seconds between pings.
    #[prost(int32, tag = "11")]
    pub ping_interval: i32,
    /// The server.
    #[prost(message, optional, tag = "12")]
    pub server_info: Option<ServerInfo>,
    /// A mark for frames that the server adds to encrypted streams. This server does not add any.
    #[prost(bytes = "vec", tag = "13")]
    pub sif_trailer: Vec<u8>,
    /// The codecs that clients may send.
    #[prost(message, repeated, tag = "14")]
    pub enabled_publish_codecs: Vec<Codec>,
}

/// A STUN or TURN server.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct IceServer {
    /// The addresses, for example `stun:192.0.2.1:3478`.
    #[prost(string, repeated, tag = "1")]
    pub urls: Vec<String>,
    /// The user name for TURN.
    #[prost(string, tag = "2")]
    pub username: String,
    /// The password for TURN.
    #[prost(string, tag = "3")]
    pub credential: String,
}

/// The configuration of a client.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct ClientConfiguration {
    /// Whether clients resume their session after a connection failure, instead of joining again.
    #[prost(enumeration = "ClientConfigSetting", tag = "3")]
    pub resume_connection: i32,
}

/// The server.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct ServerInfo {
    /// The version. Clients reject servers without one.
    #[prost(string, tag = "2")]
    pub version: String,
    /// The latest supported version of the protocol.
    #[prost(int32, tag = "3")]
    pub protocol: i32,
}

/// Participants who joined, left or changed.
#[derive(Clone, PartialEq, Message)]
pub struct ParticipantUpdate {
    /// Their current descriptions.
    #[prost(message, repeated, tag = "1")]
    pub participants: Vec<ParticipantInfo>,
}

/// Confirms a track.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct TrackPublished {
    /// The client's id of the track.
    #[prost(string, tag = "1")]
    pub cid: String,
    /// The description of the track.
    #[prost(message, optional, tag = "2")]
    pub track: Option<TrackInfo>,
}

/// A track of the client ended.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct TrackUnpublished {
    /// The track.
    #[prost(string, tag = "1")]
    pub track_sid: String,
}

/// Participants who started or stopped speaking.
#[derive(Clone, PartialEq, Message)]
pub struct SpeakersChanged {
    /// The participants whose state changed.
    #[prost(message, repeated, tag = "1")]
    pub speakers: Vec<SpeakerInfo>,
}

/// A speaker.
#[derive(Clone, PartialEq, Message)]
pub struct SpeakerInfo {
    /// The participant.
    #[prost(string, tag = "1")]
    pub sid: String,
    /// The audio level, from 0 to 1.
    #[prost(float, tag = "2")]
    pub level: f32,
    /// Whether the participant is speaking.
    #[prost(bool, tag = "3")]
    pub active: bool,
}

/// Tracks that were paused or resumed.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct StreamStateUpdate {
    /// The tracks whose state changed.
    #[prost(message, repeated, tag = "1")]
    pub stream_states: Vec<StreamStateInfo>,
}

/// Whether a track is sent.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct StreamStateInfo {
    /// The sender.
    #[prost(string, tag = "1")]
    pub participant_sid: String,
    /// The track.
    #[prost(string, tag = "2")]
    pub track_sid: String,
    /// Active or paused.
    #[prost(enumeration = "StreamState", tag = "3")]
    pub state: i32,
}

/// The layers that subscribers need of a client's track.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct SubscribedQualityUpdate {
    /// The track.
    #[prost(string, tag = "1")]
    pub track_sid: String,
    /// The layers, for older clients.
    #[prost(message, repeated, tag = "2")]
    pub subscribed_qualities: Vec<SubscribedQuality>,
    /// The layers of each codec.
    #[prost(message, repeated, tag = "3")]
    pub subscribed_codecs: Vec<SubscribedCodec>,
}

/// Whether subscribers need a layer.
#[derive(Clone, Copy, PartialEq, Eq, Message)]
pub struct SubscribedQuality {
    /// The layer.
    #[prost(enumeration = "VideoQuality", tag = "1")]
    pub quality: i32,
    /// Whether subscribers need it.
    #[prost(bool, tag = "2")]
    pub enabled: bool,
}

/// The layers of one codec.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct SubscribedCodec {
    /// The name, for example `vp8`.
    #[prost(string, tag = "1")]
    pub codec: String,
    /// The layers.
    #[prost(message, repeated, tag = "2")]
    pub qualities: Vec<SubscribedQuality>,
}

/// The media sections that the next offer must add.
#[derive(Clone, Copy, PartialEq, Eq, Message)]
pub struct MediaSectionsRequirement {
    /// The number of sections for audio.
    #[prost(uint32, tag = "1")]
    pub num_audios: u32,
    /// The number of sections for video.
    #[prost(uint32, tag = "2")]
    pub num_videos: u32,
}

/// The quality of participants' lines.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct ConnectionQualityUpdate {
    /// The participants whose line changed.
    #[prost(message, repeated, tag = "1")]
    pub updates: Vec<ConnectionQualityInfo>,
}

/// The quality of one participant's line.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct ConnectionQualityInfo {
    /// The participant.
    #[prost(string, tag = "1")]
    pub participant_sid: String,
    /// The quality.
    #[prost(enumeration = "ConnectionQuality", tag = "2")]
    pub quality: i32,
}

/// An ICE candidate.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Trickle {
    /// An `RTCIceCandidateInit`, as JSON.
    #[prost(string, tag = "1")]
    pub candidate_init: String,
}

/// Mutes or unmutes a track.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct MuteTrack {
    /// The track.
    #[prost(string, tag = "1")]
    pub sid: String,
    /// Whether the track is muted.
    #[prost(bool, tag = "2")]
    pub muted: bool,
}
