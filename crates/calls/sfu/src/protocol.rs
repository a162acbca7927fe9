//! The messages of LiveKit's signalling protocol that this server understands or sends. Decoding skips other messages
//! and fields. Definition: `livekit_rtc.proto` and `livekit_models.proto`.

mod data;
mod info;
mod requests;
mod responses;
mod values;

pub use data::{DataPacketAddressees, DataPacketSender};
pub use info::{Codec, CodecInfo, ParticipantInfo, Permission, Room, TrackInfo, VideoLayer};
pub use requests::{
    AddTrack, ConnectionSettings, JoinRequest, ParticipantTracks, Ping, Request, SignalRequest,
    SimulcastCodec, UpdateMetadata, UpdateSubscription, UpdateTrackSettings, WrappedJoinRequest,
};
pub use responses::{
    ClientConfiguration, ConnectionQualityInfo, ConnectionQualityUpdate, IceServer, JoinResponse, Leave,
    MediaSectionsRequirement, MuteTrack, ParticipantUpdate, Pong, RequestResponse, Response, ServerInfo,
    SessionDescription, SignalResponse, SpeakerInfo, SpeakersChanged, StreamStateInfo, StreamStateUpdate,
    SubscribedCodec, SubscribedQuality, SubscribedQualityUpdate, TrackPublished, TrackUnpublished, Trickle,
};
pub use values::{
    ClientConfigSetting, ConnectionQuality, DisconnectReason, LeaveAction, ParticipantState, SignalTarget,
    StreamState, TrackSource, TrackType, VideoQuality,
};
