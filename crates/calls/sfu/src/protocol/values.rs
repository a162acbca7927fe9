//! Enumerations.

use prost::Enumeration;

/// The kind of a track.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Enumeration)]
#[repr(i32)]
pub enum TrackType {
    /// Audio.
    Audio = 0,
    /// Video.
    Video = 1,
    /// Data. Such tracks are not forwarded.
    Data = 2,
}

/// The source of a track.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Enumeration)]
#[repr(i32)]
pub enum TrackSource {
    /// Not specified.
    Unknown = 0,
    /// A camera.
    Camera = 1,
    /// A microphone.
    Microphone = 2,
    /// A shared screen.
    ScreenShare = 3,
    /// The audio of a shared screen.
    ScreenShareAudio = 4,
}

/// The layers of a video track, and `Off` for none of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Enumeration)]
#[repr(i32)]
pub enum VideoQuality {
    /// The smallest layer.
    Low = 0,
    /// The middle layer.
    Medium = 1,
    /// The largest layer.
    High = 2,
    /// No layer.
    Off = 3,
}

/// The state of a participant's connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Enumeration)]
#[repr(i32)]
pub enum ParticipantState {
    /// The WebSocket is being opened.
    Joining = 0,
    /// The participant has received the join response.
    Joined = 1,
    /// The participant can send and receive media.
    Active = 2,
    /// The participant left.
    Disconnected = 3,
}

/// The reason for which a participant left or must leave.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Enumeration)]
#[repr(i32)]
pub enum DisconnectReason {
    /// Not specified.
    Unknown = 0,
    /// The participant left.
    ClientInitiated = 1,
    /// The same identity joined again.
    DuplicateIdentity = 2,
    /// The server is shutting down.
    ServerShutdown = 3,
    /// The participant was removed.
    ParticipantRemoved = 4,
    /// The server does not know the participant.
    StateMismatch = 6,
    /// Joining failed.
    JoinFailure = 7,
    /// The WebSocket was closed.
    SignalClose = 9,
}

/// What a client does after [`Leave`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Enumeration)]
#[repr(i32)]
pub enum LeaveAction {
    /// It ends the call.
    Disconnect = 0,
    /// It resumes its session.
    Resume = 1,
    /// It joins again.
    Reconnect = 2,
}

/// The peer connection that a message is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Enumeration)]
#[repr(i32)]
pub enum SignalTarget {
    /// The one on which the client sends.
    Publisher = 0,
    /// The one on which the client receives.
    Subscriber = 1,
}

/// A setting that the server makes for clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Enumeration)]
#[repr(i32)]
pub enum ClientConfigSetting {
    /// The client decides.
    Unset = 0,
    /// Disabled.
    Disabled = 1,
    /// Enabled.
    Enabled = 2,
}

/// Whether the server sends a video track at present.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Enumeration)]
#[repr(i32)]
pub enum StreamState {
    /// The track is sent.
    Active = 0,
    /// The track is paused, because the bandwidth does not suffice.
    Paused = 1,
}

/// The quality of a participant's line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Enumeration)]
#[repr(i32)]
pub enum ConnectionQuality {
    /// People notice losses.
    Poor = 0,
    /// They notice none.
    Good = 1,
}
