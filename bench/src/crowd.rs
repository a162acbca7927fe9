//! An organisation whose people are all online. Each person sends the requests of the web client, which
//! `web/e2e/record-morning.mjs` records. Ciphertexts are random bytes of the real length.
//!
//! All people run as tasks of one thread, and share a [`World`](world::World) that knows what was sent and what arrived.

mod audit;
mod connection;
mod deployment;
pub(crate) mod keys;
pub(crate) mod morning;
mod newcomers;
mod organisation;
pub(crate) mod overload;
mod person;
mod receiving;
mod signing_in;
mod syncing;
mod world;
mod writing;

const CLIENT: &str = "/_matrix/client/v3";
const DEHYDRATED_DEVICE: &str = "/_matrix/client/unstable/org.matrix.msc3814.v1/dehydrated_device";
