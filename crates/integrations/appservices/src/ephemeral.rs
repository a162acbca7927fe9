//! Transactions with typing and presence. These are not on the log, so they are sent once and can be lost.
//! Specification: Application Service API, "Pushing ephemeral data".

use alphorn_engine::{Engine, PresenceState, ReadError};
use alphorn_model::Position;
use alphorn_store::Reader;
use serde_json::json;

use crate::{interest::Interest, service::Service, transaction::Transaction};

/// Rooms and users that are examined for one transaction.
const CHANGES_MAX: usize = 500;

/// Returns the transaction with the changes after `since`.
pub(crate) fn build(
    engine: &Engine,
    reader: &Reader<'_>,
    service: &Service,
    since: u64,
) -> Result<Transaction, ReadError> {
    let (state, now) = (engine.ephemeral(), Position::end_of(reader.applied()?));
    let (mut interest, mut transaction) = (Interest::new(reader, service), Transaction::default());
    for room_id in state.typing_rooms_since(since, CHANGES_MAX) {
        if !transaction.is_full()
            && let Some(room) = reader.room(&room_id)?
            && interest.has_room(&room, now)?
            && let Some((users, _)) = state.typing(&room_id)
        {
            transaction.add_ephemeral(
                json!({ "type": "m.typing", "room_id": room_id, "content": { "user_ids": users } }),
            );
        }
    }
    for (user, presence) in state.presence_since(since, CHANGES_MAX) {
        if transaction.is_full() || !interest.knows_user(&user, now)? {
            continue;
        }
        let mut content = json!({
            "presence": presence.state.as_str(),
            "currently_active": presence.state == PresenceState::Online,
            "last_active_ago": engine.now_ms().saturating_sub(presence.last_active_ms),
        });
        if let Some(message) = presence.status_msg {
            content["status_msg"] = message.into();
        }
        transaction.add_ephemeral(json!({ "type": "m.presence", "sender": user, "content": content }));
    }
    Ok(transaction)
}
