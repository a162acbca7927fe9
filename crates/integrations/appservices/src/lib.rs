//! Layer 4: application services, such as bridges. Their registrations are on the log, and a follower for each service
//! sends it transactions. `docs/integrations/bridges.md` describes what administrators see. Specification: Application
//! Service API.

mod api;
pub mod config;
mod cursor;
mod doctor;
mod ephemeral;
mod interest;
mod metrics;
mod namespaces;
mod queries;
mod registration;
mod registry;
mod sender;
mod service;
mod setup;
pub mod start;
mod transaction;

pub use api::routes;
pub use registration::{InvalidRegistration, Registration};
pub use registry::{Registry, Statistics};
pub use sender::send_transactions;
pub use service::REQUEST_TIMEOUT;
pub use setup::RegistrationFiles;
