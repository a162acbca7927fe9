//! Messages from clients.

use prost::{Message, Oneof};

use super::{Leave, MuteTrack, SessionDescription, TrackSource, TrackType, VideoLayer, VideoQuality};

/// A message from a client.
#[derive(Clone, PartialEq, Message)]
pub struct SignalRequest {
    /// The message; `None` for unsupported kinds.
    #[prost(oneof = "Request", tags = "1, 2, 4, 5, 6, 7, 8, 14, 15, 16")]
    pub message: Option<Request>,
}

/// The kinds of messages from clients.
#[derive(Clone, PartialEq, Oneof)]
pub enum Request {
    /// An offer for the connection on which the client sends.
    #[prost(message, tag = "1")]
    Offer(SessionDescription),
    /// An answer to the server's offer.
    #[prost(message, tag = "2")]
    Answer(SessionDescription),
    /// Announces a track.
    #[prost(message, tag = "4")]
    AddTrack(AddTrack),
    /// Mutes or unmutes a track of the client.
    #[prost(message, tag = "5")]
    Mute(MuteTrack),
    /// Subscribes to tracks, or unsubscribes.
    #[prost(message, tag = "6")]
    Subscription(UpdateSubscription),
    /// Sets the size at which a track is shown.
    #[prost(message, tag = "7")]
    TrackSetting(UpdateTrackSettings),
    /// Leaves the call.
    #[prost(message, tag = "8")]
    Leave(Leave),
    /// The client's time, in milliseconds since the Unix epoch.
    #[prost(int64, tag = "14")]
    Ping(i64),
    /// Changes the participant's name or metadata.
    #[prost(message, tag = "15")]
    UpdateMetadata(UpdateMetadata),
    /// Checks the connection.
    #[prost(message, tag = "16")]
    PingReq(Ping),
}

/// Announces a track that the next offer contains.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct AddTrack {
    /// The client's id of the track; its media section names it.
    #[prost(string, tag = "1")]
    pub cid: String,
    /// The display name.
    #[prost(string, tag = "2")]
    pub name: String,
    /// Audio or video.
    #[prost(enumeration = "TrackType", tag = "3")]
    pub r#type: i32,
    /// Width of the largest layer.
    #[prost(uint32, tag = "4")]
    pub width: u32,
    /// Height of the largest layer.
    #[prost(uint32, tag = "5")]
    pub height: u32,
    /// Whether the track is muted.
    #[prost(bool, tag = "6")]
    pub muted: bool,
    /// Whether silence is transmitted, too.
    #[prost(bool, tag = "7")]
    pub disable_dtx: bool,
    /// The source, for example a camera.
    #[prost(enumeration = "TrackSource", tag = "8")]
    pub source: i32,
    /// The layers of a video track.
    #[prost(message, repeated, tag = "9")]
    pub layers: Vec<VideoLayer>,
    /// The codecs that the client prefers.
    #[prost(message, repeated, tag = "10")]
    pub simulcast_codecs: Vec<SimulcastCodec>,
    /// Whether the audio is stereo.
    #[prost(bool, tag = "12")]
    pub stereo: bool,
    /// Whether redundant audio (RED) is disabled.
    #[prost(bool, tag = "13")]
    pub disable_red: bool,
    /// The type of end-to-end encryption, which receivers need to know.
    #[prost(int32, tag = "14")]
    pub encryption: i32,
    /// The name of the stream. Clients synchronise tracks of one stream.
    #[prost(string, tag = "15")]
    pub stream: String,
    /// The properties of an audio track.
    #[prost(int32, repeated, tag = "17")]
    pub audio_features: Vec<i32>,
}

/// One codec of a track.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct SimulcastCodec {
    /// The name, for example `vp8`.
    #[prost(string, tag = "1")]
    pub codec: String,
    /// The client's id of the track with this codec.
    #[prost(string, tag = "2")]
    pub cid: String,
}

/// Subscribes to tracks, or unsubscribes.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct UpdateSubscription {
    /// The tracks.
    #[prost(string, repeated, tag = "1")]
    pub track_sids: Vec<String>,
    /// Whether to subscribe. Otherwise the client unsubscribes.
    #[prost(bool, tag = "2")]
    pub subscribe: bool,
    /// Further tracks, by participant.
    #[prost(message, repeated, tag = "3")]
    pub participant_tracks: Vec<ParticipantTracks>,
}

/// The tracks of one participant.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct ParticipantTracks {
    /// The participant.
    #[prost(string, tag = "1")]
    pub participant_sid: String,
    /// The tracks.
    #[prost(string, repeated, tag = "2")]
    pub track_sids: Vec<String>,
}

/// The size and quality at which a client shows tracks.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct UpdateTrackSettings {
    /// The tracks.
    #[prost(string, repeated, tag = "1")]
    pub track_sids: Vec<String>,
    /// Whether the tracks are not visible.
    #[prost(bool, tag = "3")]
    pub disabled: bool,
    /// The largest layer to send, if the request has no size.
    #[prost(enumeration = "VideoQuality", tag = "4")]
    pub quality: i32,
    /// The width in pixels, or 0.
    #[prost(uint32, tag = "5")]
    pub width: u32,
    /// The height in pixels, or 0.
    #[prost(uint32, tag = "6")]
    pub height: u32,
}

/// Changes the name or metadata of a participant.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct UpdateMetadata {
    /// The request id.
    #[prost(uint32, tag = "4")]
    pub request_id: u32,
}

/// Checks the connection.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Ping {
    /// The client's time, in milliseconds since the Unix epoch.
    #[prost(int64, tag = "1")]
    pub timestamp: i64,
}

/// The parameters with which a client opens the WebSocket at `/rtc/v1`.
#[derive(Clone, PartialEq, Message)]
pub struct JoinRequest {
    /// The settings of the connection.
    #[prost(message, optional, tag = "2")]
    pub connection_settings: Option<ConnectionSettings>,
    /// Tracks that the offer contains.
    #[prost(message, repeated, tag = "5")]
    pub add_track_requests: Vec<AddTrack>,
    /// The first offer, which saves a round trip.
    #[prost(message, optional, tag = "6")]
    pub publisher_offer: Option<SessionDescription>,
    /// Whether the client wants to resume its session.
    #[prost(bool, tag = "7")]
    pub reconnect: bool,
}

/// The settings of a client's connection.
#[derive(Clone, Copy, PartialEq, Eq, Message)]
pub struct ConnectionSettings {
    /// Whether to subscribe to all tracks automatically.
    #[prost(bool, tag = "1")]
    pub auto_subscribe: bool,
}

/// A [`JoinRequest`], which may be compressed.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct WrappedJoinRequest {
    /// The compression: 0 for none, 1 for gzip.
    #[prost(int32, tag = "1")]
    pub compression: i32,
    /// The encoded request.
    #[prost(bytes = "vec", tag = "2")]
    pub join_request: Vec<u8>,
}
