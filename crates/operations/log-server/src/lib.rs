//! The NATS server of this machine, if Alphorn manages it. `alphorn cluster create` and `join` set it up, and `alphorn
//! cluster log-server` runs it, as a service of its own: the log continues while the node restarts.
//!
//! The machines of a cluster reach each other at three ports. The third one serves machines that join, and lets log
//! servers find out whether their disk is older than it should be. Standby sites connect at a fourth one.

mod attempts;
mod blocks;
mod certificate;
pub mod cli;
mod client;
pub mod doctor;
mod exchange;
pub mod failover;
pub mod fault;
pub mod files;
pub mod loading;
mod marks;
mod nats_config;
pub mod node_connection;
mod outward;
mod process;
pub mod replica;
mod salvage;
mod scrub;
mod site;
pub mod space;
pub mod standby_sites;
mod state;
mod supervisor;
mod tls_files;
pub mod token;

/// Nodes connect to log servers at this port.
pub(crate) const CLIENT_PORT: u16 = 4222;
/// Log servers connect to each other at this port.
pub(crate) const ROUTE_PORT: u16 = 6222;
/// Machines join and compare their state at this port.
pub(crate) const MACHINE_PORT: u16 = 8449;
/// The log servers of standby sites connect at this port.
pub(crate) const SITE_PORT: u16 = 7422;
/// All of them, with their purpose.
pub(crate) const PORTS: [(u16, &str); 4] = [
    (CLIENT_PORT, "log"),
    (ROUTE_PORT, "log servers"),
    (SITE_PORT, "standby sites"),
    (MACHINE_PORT, "machines of the cluster"),
];
