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

use rusqlite::{Row, types::Type};
use serde::{Serialize, de::DeserializeOwned};

use crate::{Result, StoreError};

pub(super) use apply::{apply_alert, apply_progress};
pub use cap::StoredCapSource;
pub(super) use cap::apply_cap;
pub use deliveries::Delivery;
pub(super) use incidents::apply_incident;
pub use incidents::{Incident, IncidentRole, IncidentTask};
pub(crate) use merge::merge;
pub(super) use merge::{apply_journal, note_record};
pub use providers::ProviderHealth;
pub use recipients::{Recipient, RecipientCount, RemoteDetails, recipient_handle};
pub use replies::Reply;
pub(super) use replies::note_reply;
pub(super) use rotas::apply_rota;
pub use rotas::{RotaMessage, StoredRota};
pub use setup::RoleHolder;
pub(super) use setup::apply_setup;
pub use sites::SiteLink;
pub(super) use sources::apply_source;
pub use sources::{StoredSignal, StoredSource};
pub use state::Alert;
pub(super) use webhooks::apply_webhook;
pub use webhooks::{StoredWebhook, WebhookDelivery};

/// Reads a column with JSON.
pub(super) fn from_json<T: DeserializeOwned>(row: &Row<'_>, column: usize) -> rusqlite::Result<T> {
    serde_json::from_str(row.get_ref(column)?.as_str()?)
        .map_err(|error| rusqlite::Error::FromSqlConversionFailure(column, Type::Text, Box::new(error)))
}

/// Returns the text for a column with JSON.
pub(super) fn to_json(value: &impl Serialize) -> Result<String> {
    serde_json::to_string(value).map_err(|error| StoreError::Inconsistent(error.to_string()))
}
