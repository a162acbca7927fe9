//! The presence of syncing clients. Specification: Client-Server API, "Presence".

use std::sync::Arc;

use alphorn_engine::{Presence, PresenceState};
use alphorn_http::{App, Client};
use alphorn_model::Refusal;
use parking_lot::Mutex;
use serde::Serialize;
use serde_json::value::{RawValue, to_raw_value};

/// How long clients receive the same `last_active_ago`.
const EVENT_LIFETIME_MS: u64 = 1_000;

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
struct PresenceEvent<'a> {
    sender: &'a str,
    content: Content<'a>,
}

impl<'a> PresenceEvent<'a> {
    fn new(sender: &'a str, presence: &'a Presence, now_ms: u64) -> Self {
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

/// A presence whose event is serialised once for all who receive it at about the same time.
pub(crate) struct SharedPresence {
    presence: Presence,
    /// The latest event, and when it was made.
    event: Mutex<Option<(u64, Arc<RawValue>)>>,
}

impl SharedPresence {
    pub(crate) const fn new(presence: Presence) -> Self {
        Self { presence, event: Mutex::new(None) }
    }

    pub(crate) fn event(&self, sender: &str, now_ms: u64) -> Result<Arc<RawValue>, Refusal> {
        let mut latest = self.event.lock();
        if let Some((made_at, event)) = &*latest
            && made_at.abs_diff(now_ms) < EVENT_LIFETIME_MS
        {
            return Ok(Arc::clone(event));
        }

        let event = to_raw_value(&PresenceEvent::new(sender, &self.presence, now_ms));
        let event = Arc::from(event.map_err(|error| Refusal::caused_by(&error))?);
        *latest = Some((now_ms, Arc::clone(&event)));
        Ok(event)
    }
}
