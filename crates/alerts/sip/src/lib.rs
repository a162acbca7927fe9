//! Layer 1: calls to and from one phone system by SIP, with G.711 and keys. `rsipstack` parses the messages.
//!
//! `transport` receives messages, and `router` hands each to its subscriber. `dialog` writes requests, and `transaction` sends them
//! until they have a response. `connect` chooses the way to the system. `outgoing` and `incoming` set up a `session`, which is the task
//! behind a [`Call`].

mod account;
mod agent;
mod call;
mod connect;
mod dialog;
mod digest;
mod flow;
mod incoming;
mod link;
mod media;
mod message;
mod outgoing;
mod recorder;
mod registration;
mod router;
mod rtp;
mod sdp;
mod session;
mod syntax;
#[cfg(test)]
mod tests;
mod timers;
mod transaction;
mod transport;
mod trunk;

pub use account::{SipAccount, SipError, SipTransport};
pub use call::{Call, CallEvent};
pub use incoming::IncomingCall;
#[doc(hidden)]
pub use incoming::numbers_in;
pub use outgoing::Dialling;
pub use recorder::decode_recording;
pub use rtp::{KeyReader, key_of_info};
pub use sdp::RemoteAudio;
pub use trunk::Trunk;
