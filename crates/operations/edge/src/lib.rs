//! Layer 4: the edge (`docs/decisions/0169-an-edge-forwards-tls-through-tunnels.md`).
//!
//! Each node of a site opens a *tunnel* to the edge: a TLS connection on which the edge is the HTTP/2 client. The edge reads the host
//! name at the start of a client's TLS handshake, and passes the unopened connection on as a `CONNECT` stream, with the client's
//! address. It also asks each node for its state, so that it follows a failover or a promotion.
//!
//! `relay.rs` and `tunnels.rs` run on the edge. `dial.rs` and `entrance.rs` run at the site, which does not trust the edge.

pub mod cli;
pub mod control;
mod dial;
mod entrance;
mod protocol;
mod relay;
mod route;
mod tunnels;

pub use dial::start;
pub use entrance::Entrance;
