//! The presence of syncing clients. Specification: Client-Server API, "Presence".

use alphorn_engine::PresenceState;
use alphorn_http::{App, Client};
use alphorn_model::Refusal;

/// Parses the parameter `set_presence`. The default is `online`.
pub(crate) fn parse(set_presence: Option<&str>) -> Result<PresenceState, Refusal> {
    let Some(name) = set_presence else { return Ok(PresenceState::Online) };
    PresenceState::parse(name)
        .ok_or_else(|| Refusal::invalid_param("`set_presence` must be `online`, `unavailable` or `offline`"))
}

/// Records that a device is syncing, and notifies the user's rooms if this changes their presence.
pub(crate) async fn record_sync(app: &App, client: &Client, state: PresenceState) {
    let engine = app.engine();
    if app.config().presence
        && engine.ephemeral().record_sync(client.user.as_str(), &client.device, state, engine.now_ms())
    {
        Box::pin(engine.notify_rooms_of(client.user.to_string())).await;
    }
}
