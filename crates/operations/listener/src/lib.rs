//! Layer 4: accepts connections: HTTP and TLS, their limits, and the certificates.

pub mod acme;
pub mod certificates;
mod client_address;
pub mod doctor;
pub mod http_server;
pub mod proxy_probe;
pub mod reach;
