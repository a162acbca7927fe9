//! The messages between nodes.

use prost::{Message, Oneof};

use crate::protocol::ParticipantInfo;

/// A message between nodes.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct RelayMessage {
    /// The message; `None` for kinds of newer versions.
    #[prost(oneof = "Kind", tags = "1, 2, 3, 4, 5, 6")]
    pub(crate) kind: Option<Kind>,
}

/// The kinds of messages.
#[derive(Clone, PartialEq, Oneof)]
pub(crate) enum Kind {
    /// A participant of the sending node joined or changed.
    #[prost(message, tag = "1")]
    Participant(RelayedParticipant),
    /// The participant with this id left.
    #[prost(string, tag = "2")]
    Left(String),
    /// The sending node has listed all its participants since it started again. The number has no meaning.
    #[prost(uint32, tag = "3")]
    Complete(u32),
    /// The sending node needs a track of the receiving one.
    #[prost(message, tag = "4")]
    Demand(Demand),
    /// The sending node needs a key frame.
    #[prost(message, tag = "5")]
    Keyframe(KeyframeDemand),
    /// A data message for participants of the receiving node.
    #[prost(message, tag = "6")]
    Data(RelayedData),
}

/// A participant of the sending node.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct RelayedParticipant {
    #[prost(string, tag = "1")]
    pub(crate) conference: String,
    /// The account, whose number of calls is limited.
    #[prost(string, tag = "2")]
    pub(crate) owner: String,
    #[prost(message, optional, tag = "3")]
    pub(crate) info: Option<ParticipantInfo>,
    /// The sending node's number of each track in `info`.
    #[prost(uint64, repeated, tag = "4")]
    pub(crate) tracks: Vec<u64>,
    #[prost(bool, tag = "5")]
    pub(crate) is_line_weak: bool,
    /// The participant can only receive a voice with a low bit rate.
    #[prost(bool, tag = "6")]
    pub(crate) is_line_thin: bool,
    #[prost(bool, tag = "7")]
    pub(crate) is_listener: bool,
    /// With push-to-talk: since when the participant waits, or speaks.
    #[prost(uint64, optional, tag = "8")]
    pub(crate) waits_since_ms: Option<u64>,
    #[prost(uint64, optional, tag = "9")]
    pub(crate) speaks_since_ms: Option<u64>,
}

/// The layers of a track that a node needs.
#[derive(Clone, Copy, PartialEq, Eq, Message)]
pub(crate) struct Demand {
    #[prost(uint64, tag = "1")]
    pub(crate) track: u64,
    /// The number of layers, the smallest first. 0 if the track is not needed any more.
    #[prost(uint32, tag = "2")]
    pub(crate) layers: u32,
}

/// A request for a key frame.
#[derive(Clone, Copy, PartialEq, Eq, Message)]
pub(crate) struct KeyframeDemand {
    #[prost(uint64, tag = "1")]
    pub(crate) track: u64,
    #[prost(uint32, tag = "2")]
    pub(crate) layer: u32,
}

/// A data message.
#[derive(Clone, PartialEq, Eq, Message)]
pub(crate) struct RelayedData {
    #[prost(string, tag = "1")]
    pub(crate) conference: String,
    /// Whether clients expect it on the reliable channel.
    #[prost(bool, tag = "2")]
    pub(crate) is_reliable: bool,
    #[prost(bytes = "vec", tag = "3")]
    pub(crate) contents: Vec<u8>,
}
