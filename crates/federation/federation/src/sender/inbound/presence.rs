//! The EDU `m.presence`. Specification: Server-Server API, "Presence".

use alphorn_engine::{EphemeralUpdate, PresenceState};
use alphorn_http::federation::Edu;
use alphorn_model::{OwnedUserId, Refusal, ServerName, TimestampMs};
use serde::Deserialize;
use serde_json::Value;

use super::{Inbound, contents};
use crate::sender::access::Access;

/// Most updates of one transaction, and the longest status message in characters.
const UPDATES_MAX: usize = 1_000;
const STATUS_CHARS_MAX: usize = 1_000;

#[derive(Deserialize)]
struct Content {
    push: Vec<Value>,
}

#[derive(Deserialize)]
pub(super) struct Update {
    user_id: OwnedUserId,
    presence: PresenceState,
    status_msg: Option<String>,
    last_active_ago: Option<TimestampMs>,
}

pub(super) fn parse(edus: &[Edu], origin: &ServerName) -> Vec<Update> {
    contents::<Content>(edus, "m.presence")
        .flat_map(|content| content.push)
        .filter_map(|update| serde_json::from_value::<Update>(update).ok())
        .filter(|update| update.user_id.server_name() == origin)
        .map(|update| {
            let status_msg =
                update.status_msg.map(|message| message.chars().take(STATUS_CHARS_MAX).collect());
            Update { status_msg, ..update }
        })
        .take(UPDATES_MAX)
        .collect()
}

/// Applies updates, unless the presence has changed since the change `received_at`. Returns those of users who share no
/// room with this server.
pub(super) async fn apply(
    inbound: &Inbound,
    updates: Vec<Update>,
    received_at: Option<u64>,
) -> Result<Vec<Update>, Refusal> {
    if updates.is_empty() || !inbound.app.config().presence {
        return Ok(Vec::new());
    }
    let (engine, inbound) = (inbound.app.engine(), inbound.clone());
    let sorted = engine.read(move |reader| {
        let mut access = Access::new(reader, &*inbound.federation, &inbound.origin);
        let (mut accepted, mut unknown) = (Vec::new(), Vec::new());
        for update in updates {
            let list =
                if access.shares_room(update.user_id.as_str())? { &mut accepted } else { &mut unknown };
            list.push(update);
        }
        Ok((accepted, unknown))
    });
    let (accepted, unknown) = sorted.await?;
    for Update { user_id, presence: state, status_msg, last_active_ago: last_active_ago_ms } in accepted {
        let version = engine.ephemeral().presence(user_id.as_str()).map(|known| known.version);
        if received_at.is_some() && version > received_at {
            continue;
        }
        let update =
            EphemeralUpdate::Reported { user: user_id.into(), state, status_msg, last_active_ago_ms };
        if let Some(user) = engine.ephemeral().apply(update, engine.now_ms()) {
            engine.notify_rooms_of(user).await;
        }
    }
    Ok(unknown)
}
