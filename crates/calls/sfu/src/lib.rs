//! Layer 1: a selective forwarding unit (SFU), which forwards the media of calls. It speaks LiveKit's signalling
//! protocol, so Element Call works with it. It cannot see or hear anything: media is encrypted end to end.
//!
//! [`Sfu`] is a state machine. It has no sockets and no clock: the caller passes in datagrams, signalling messages and
//! the time, and sends what [`Sfu::poll`] returns. Tests can therefore drop packets and simulate hours.

mod bandwidth;
mod budget;
mod codec;
mod congestion;
mod connection;
mod crypto;
mod dependency_descriptor;
mod ids;
mod join_request;
mod layers;
mod loudness;
mod media_packet;
pub mod protocol;
mod relay;
mod rewrite;
mod route;
mod sdp;
mod settings;
mod sfu;
mod stun;
mod window;
mod workers;

pub use crypto::provider as crypto_provider;
pub use ids::ParticipantId;
pub use join_request::{BadJoinRequest, parse_join_request};
pub use relay::{ClusterSettings, NodeContact};
pub use route::Route;
pub use settings::{Certificate, SendDatagram, Settings};
pub use sfu::{
    InternalClient, InternalStatus, Join, JoinError, Output, ReceivedFrame, SentFrame, Sfu, Statistics,
    Voice, refusal,
};
pub use stun::local_fragment;
