//! Descriptions of conferences, participants and tracks.

use prost::Message;

use super::{DisconnectReason, ParticipantState, TrackSource, TrackType, VideoQuality};

/// A conference.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Room {
    /// The id, which is new each time the conference starts.
    #[prost(string, tag = "1")]
    pub sid: String,
    /// The name from the token.
    #[prost(string, tag = "2")]
    pub name: String,
    /// The supported codecs.
    #[prost(message, repeated, tag = "7")]
    pub enabled_codecs: Vec<Codec>,
    /// The number of participants.
    #[prost(uint32, tag = "9")]
    pub num_participants: u32,
}

/// A codec.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Codec {
    /// The MIME type, for example `video/VP8`.
    #[prost(string, tag = "1")]
    pub mime: String,
}

/// A participant.
#[derive(Clone, PartialEq, Message)]
pub struct ParticipantInfo {
    /// The id, which is new each time the participant joins.
    #[prost(string, tag = "1")]
    pub sid: String,
    /// The identity from the token.
    #[prost(string, tag = "2")]
    pub identity: String,
    /// The state of the connection.
    #[prost(enumeration = "ParticipantState", tag = "3")]
    pub state: i32,
    /// The tracks.
    #[prost(message, repeated, tag = "4")]
    pub tracks: Vec<TrackInfo>,
    /// Why the participant is not heard: `muted`, `waiting`, or empty.
    #[prost(string, tag = "5")]
    pub metadata: String,
    /// When the participant joined, in seconds since the Unix epoch.
    #[prost(int64, tag = "6")]
    pub joined_at: i64,
    /// A number that increases with each change, so that clients ignore outdated updates.
    #[prost(uint32, tag = "10")]
    pub version: u32,
    /// The permissions.
    #[prost(message, optional, tag = "11")]
    pub permission: Option<Permission>,
    /// Whether the participant has tracks.
    #[prost(bool, tag = "13")]
    pub is_publisher: bool,
    /// The reason for which the participant left.
    #[prost(enumeration = "DisconnectReason", tag = "16")]
    pub disconnect_reason: i32,
    /// When the participant joined, in milliseconds since the Unix epoch.
    #[prost(int64, tag = "17")]
    pub joined_at_ms: i64,
}

/// The permissions of a participant.
#[derive(Clone, Copy, PartialEq, Eq, Message)]
pub struct Permission {
    /// Whether they may receive tracks.
    #[prost(bool, tag = "1")]
    pub can_subscribe: bool,
    /// Whether they may send tracks.
    #[prost(bool, tag = "2")]
    pub can_publish: bool,
    /// Whether they may send data messages.
    #[prost(bool, tag = "3")]
    pub can_publish_data: bool,
}

/// A track.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct TrackInfo {
    /// The id.
    #[prost(string, tag = "1")]
    pub sid: String,
    /// Audio or video.
    #[prost(enumeration = "TrackType", tag = "2")]
    pub r#type: i32,
    /// The display name.
    #[prost(string, tag = "3")]
    pub name: String,
    /// Whether the track is muted.
    #[prost(bool, tag = "4")]
    pub muted: bool,
    /// Width of the largest layer.
    #[prost(uint32, tag = "5")]
    pub width: u32,
    /// Height of the largest layer.
    #[prost(uint32, tag = "6")]
    pub height: u32,
    /// Whether there are several layers.
    #[prost(bool, tag = "7")]
    pub simulcast: bool,
    /// Whether silence is transmitted, too.
    #[prost(bool, tag = "8")]
    pub disable_dtx: bool,
    /// The source, for example a camera.
    #[prost(enumeration = "TrackSource", tag = "9")]
    pub source: i32,
    /// The layers.
    #[prost(message, repeated, tag = "10")]
    pub layers: Vec<VideoLayer>,
    /// The codec.
    #[prost(string, tag = "11")]
    pub mime_type: String,
    /// The media section in the sender's SDP.
    #[prost(string, tag = "12")]
    pub mid: String,
    /// The properties for each codec.
    #[prost(message, repeated, tag = "13")]
    pub codecs: Vec<CodecInfo>,
    /// Whether the audio is stereo.
    #[prost(bool, tag = "14")]
    pub stereo: bool,
    /// Whether redundant audio (RED) is disabled.
    #[prost(bool, tag = "15")]
    pub disable_red: bool,
    /// The type of end-to-end encryption.
    #[prost(int32, tag = "16")]
    pub encryption: i32,
    /// The name of the stream. Clients synchronise tracks of one stream.
    #[prost(string, tag = "17")]
    pub stream: String,
    /// The properties of an audio track.
    #[prost(int32, repeated, tag = "19")]
    pub audio_features: Vec<i32>,
}

/// One codec of a track.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct CodecInfo {
    /// The MIME type, for example `video/VP8`.
    #[prost(string, tag = "1")]
    pub mime_type: String,
    /// The media section in the sender's SDP.
    #[prost(string, tag = "2")]
    pub mid: String,
    /// The client's id of the track.
    #[prost(string, tag = "3")]
    pub cid: String,
    /// The layers.
    #[prost(message, repeated, tag = "4")]
    pub layers: Vec<VideoLayer>,
}

/// One layer of a video track.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct VideoLayer {
    /// The quality.
    #[prost(enumeration = "VideoQuality", tag = "1")]
    pub quality: i32,
    /// Width in pixels.
    #[prost(uint32, tag = "2")]
    pub width: u32,
    /// Height in pixels.
    #[prost(uint32, tag = "3")]
    pub height: u32,
    /// The maximum bit rate, in bits per second.
    #[prost(uint32, tag = "4")]
    pub bitrate: u32,
    /// The name in SDP (`rid`).
    #[prost(string, tag = "7")]
    pub rid: String,
}
