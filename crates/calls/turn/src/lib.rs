//! Layer 1: a STUN and TURN server for clients that cannot reach the media server, or each other, directly.
//! Specification: RFC 8489 and RFC 8656.
//!
//! It relays only to the media server in the same process, and between its own clients. Relayed addresses exist only in
//! its tables, so no client can make it send anything to another machine (`docs/decisions/0039`).
//!
//! [`Turn`] has no sockets: the caller passes in packets and the time, and carries out the returned [`Action`].

mod allocation;
mod budget;
mod credentials;
mod framing;
pub mod message;
mod server;

pub use allocation::{ClientAddress, is_relayed};
pub use credentials::{CREDENTIALS_LIFETIME, CredentialKey, Credentials, REALM};
pub use framing::Framing;
pub use server::{Action, Settings, Turn, is_for_turn};
