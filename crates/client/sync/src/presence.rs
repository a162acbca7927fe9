//! The presence of syncing clients. Specification: Client-Server API, "Presence".

use alphorn_engine::{Presence, PresenceState};
use alphorn_http::{App, Client};
use alphorn_model::Refusal;
use serde::Serialize;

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

/// The content of `m.presence`.
#[derive(Serialize)]
struct Content<'a> {
    presence: &'static str,
    currently_active: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_active_ago: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    status_msg: Option<&'a str>,
}

/// An event of the type `m.presence`.
#[derive(Serialize)]
#[serde(tag = "type", rename = "m.presence")]
pub(crate) struct PresenceEvent<'a> {
    pub(crate) sender: &'a str,
    content: Content<'a>,
}

impl<'a> PresenceEvent<'a> {
    pub(crate) fn new(sender: &'a str, presence: &'a Presence, now_ms: u64) -> Self {
        let content = Content {
            presence: presence.state.as_str(),
            currently_active: presence.state == PresenceState::Online,
            last_active_ago: (presence.last_active_ms > 0)
                .then(|| now_ms.saturating_sub(presence.last_active_ms)),
            status_msg: presence.status_msg.as_deref(),
        };
        Self { sender, content }
    }
}
