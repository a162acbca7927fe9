//! Alerts, with their timers and the messages that still have to be sent. Both are derived from the log, so that a
//! crash loses neither.

mod answers;
mod apply;
mod cap;
mod check_ins;
mod deliveries;
mod incidents;
mod merge;
mod providers;
mod recipients;
mod replies;
mod rotas;
mod setup;
mod sites;
mod sources;
mod state;
mod webhooks;

pub(super) use apply::{apply_alert, apply_progress};
pub use cap::StoredCapSource;
pub(super) use cap::apply_cap;
pub use deliveries::Delivery;
pub(super) use incidents::apply_incident;
pub use incidents::{Incident, IncidentRole, IncidentTask};
pub(crate) use merge::merge;
pub(super) use merge::{apply_journal, note_record};
pub use providers::day_before;
pub use recipients::{Recipient, RemoteDetails, recipient_handle};
pub(super) use replies::note_reply;
pub use rotas::StoredRota;
pub(super) use rotas::apply_rota;
pub use setup::RoleHolder;
pub(super) use setup::apply_setup;
pub use sites::SiteLink;
pub(super) use sources::apply_source;
pub use sources::{StoredSignal, StoredSource};
pub use state::Alert;
pub use webhooks::StoredWebhook;
pub(super) use webhooks::apply_webhook;
