//! Layer 1: calls through a phone system by SIP. `rsipstack` has the messages, transactions and digest authentication. This package
//! adds the connection to one system, and what an announcement needs of media: G.711 in one direction, and keys in the other.

mod account;
mod agent;
mod call;
mod rtp;
mod sdp;
#[cfg(test)]
mod tests;
mod transport;
mod trunk;

pub use account::{SipAccount, SipError, SipTransport};
pub use call::{Call, CallEvent};
pub use rtp::{KeyReader, key_of_info};
pub use sdp::RemoteAudio;
pub use trunk::Trunk;
