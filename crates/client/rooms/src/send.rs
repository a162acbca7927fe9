//! Sending events. Specification: Client-Server API, "Sending events to a room", "Redactions".

pub(crate) mod delayed;
mod redact;
mod remote_aliases;
mod send_event;
mod set_state;
mod tombstone;

use alphorn_engine::budget::Subject;
use alphorn_http::App;
use alphorn_http::{Client, Result};
use alphorn_model::Refusal;
use alphorn_model::fact::Transaction;
use alphorn_model::ids::ID_BYTES_MAX;
use alphorn_model::sticky::DURATION_MS_MAX;
use axum::Router;
use axum::routing::{post, put};
use serde::Deserialize;

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route("/rooms/{room_id}/send/{event_type}", post(send_event::without_transaction))
        .route("/rooms/{room_id}/redact/{event_id}", post(redact::without_transaction))
        .route("/rooms/{room_id}/redact/{event_id}/{txn_id}", put(redact::redact))
        .route("/rooms/{room_id}/state/{event_type}", put(set_state::without_key))
        .route("/rooms/{room_id}/state/{event_type}/", put(set_state::without_key))
        .route("/rooms/{room_id}/state/{event_type}/{state_key}", put(set_state::with_key))
}

/// Returns the routes of the most frequent write. They have whole paths, because a nested route parses its URI twice.
pub(crate) fn message_routes() -> Router<App> {
    Router::new()
        .route("/_matrix/client/v3/rooms/{room_id}/send/{event_type}/{txn_id}", put(send_event::put))
        .route("/_matrix/client/r0/rooms/{room_id}/send/{event_type}/{txn_id}", put(send_event::put))
}

/// The query parameters of a request that sends an event.
#[derive(Deserialize)]
struct SendQuery {
    /// The timestamp that an application service sets. Specification: Application Service API, "Timestamp massaging".
    ts: Option<u64>,
    /// The server sends the event after so many milliseconds. Specification: MSC4140, in its older form.
    #[serde(rename = "org.matrix.msc4140.delay")]
    delay_ms: Option<u64>,
    /// The time for which the event is sticky, in milliseconds. Specification: MSC4354.
    #[serde(rename = "org.matrix.msc4354.sticky_duration_ms")]
    sticky_duration_ms: Option<u64>,
}

impl SendQuery {
    fn timestamp_ms(&self, client: &Client) -> Option<u64> {
        self.ts.filter(|_| client.appservice.is_some())
    }

    /// Returns for how long an event of this type is to be sticky.
    fn sticky_ms(&self, event_type: &str) -> Result<Option<u64>, Refusal> {
        let Some(duration_ms) = self.sticky_duration_ms else { return Ok(None) };
        if duration_ms > DURATION_MS_MAX {
            return Err(Refusal::invalid_param(format!("the sticky duration exceeds {DURATION_MS_MAX} ms")));
        }
        if matches!(event_type, "m.room.member" | "m.room.redaction") {
            return Err(Refusal::invalid_param("events of this type cannot be sticky"));
        }
        Ok(Some(duration_ms))
    }
}

/// Checks whether the client can send events now.
async fn check_may_send(app: &App, client: &Client) -> Result<()> {
    client.require_not_suspended()?;
    app.limits().check("message", Subject::User(client.user.to_string()))?;
    app.record_activity(client).await;
    Ok(())
}

fn transaction(client: &Client, id: String) -> Result<Transaction, Refusal> {
    if id.len() > ID_BYTES_MAX {
        return Err(Refusal::invalid_param(format!("the transaction id exceeds {ID_BYTES_MAX} bytes")));
    }
    Ok(Transaction { user: client.user.clone(), device: client.device.clone(), id })
}
