//! Calls between two people. Their invitations are encrypted, but the server sees who joins the call of a room.

use std::sync::Arc;

use alphorn_engine::{ReadError, ignored_users};
use alphorn_model::{Aggregate, Fact, TimestampMs, fact::RoomFact};
use alphorn_store::{Membership, Reader};
use serde::{Deserialize, de::IgnoredAny};
use tokio::sync::mpsc;

use crate::{desktop_hub::RingingCall, people::Person, service::Alerts};

pub(super) const RING_MS: TimestampMs = 45_000;
const MEMBER: &str = "org.matrix.msc3401.call.member";
const EVENTS_WAITING_MAX: usize = 1_024;

#[derive(Deserialize)]
struct Event {
    #[serde(rename = "type")]
    kind: String,
    sender: String,
    content: Content,
}

#[derive(Deserialize)]
struct Content {
    /// Missing when the device leaves.
    application: Option<IgnoredAny>,
    /// Present when it prolongs its membership.
    created_ts: Option<IgnoredAny>,
}

pub(super) async fn follow(alerts: &Alerts) {
    let ((sender, mut events), hub) = (mpsc::channel(EVENTS_WAITING_MAX), Arc::clone(&alerts.desktops));
    alerts.engine.notifier().add_record_hook(move |record| {
        let Aggregate::Room(room) = &record.aggregate else { return };
        let is_ringing = hub.calls.lock().values().any(|call| call.room_id == *room);
        for fact in &record.facts {
            if let Fact::Room(RoomFact::Event(event)) = fact
                && (is_ringing || event.pdu.get().contains(MEMBER))
                && sender.try_send((room.clone(), event.pdu.clone(), record.time)).is_err()
            {
                tracing::warn!("too many calls at once: one may not ring in the desktop program");
            }
        }
    });
    while let Some((room_id, pdu, started_at)) = events.recv().await {
        let Ok(Event { kind, sender, content }) = serde_json::from_str(pdu.get()) else { continue };
        let (hub, leaves) = (&alerts.desktops, kind == MEMBER && content.application.is_none());
        // Whatever the called person sends there, such as a refusal, shows that they know.
        hub.calls.lock().retain(|called, call| {
            let has_ended = call.started_at + RING_MS < started_at
                || (call.room_id == room_id && (leaves || *called == sender));
            if has_ended {
                hub.wake(called);
            }
            !has_ended
        });
        if kind == MEMBER && !leaves && content.created_ts.is_none() {
            let room = room_id.clone();
            match alerts.read(move |reader| called_person(reader, &room, &sender)).await {
                Ok(Some((called, caller))) => {
                    hub.calls.lock().insert(called.clone(), RingingCall { room_id, caller, started_at });
                    hub.wake(&called);
                }
                Ok(None) => {}
                Err(error) => tracing::warn!(%error, "a call does not ring in the desktop program"),
            }
        }
    }
}

/// Returns the other person of a chat if they are not in its call, and the name of the caller.
fn called_person(
    reader: &Reader<'_>,
    room: &str,
    caller: &str,
) -> Result<Option<(String, String)>, ReadError> {
    let Some(room) = reader.room(room)? else { return Ok(None) };
    let mut others = reader.members_with_membership(room.nid, Membership::Join, 3)?;
    others.retain(|member| member.user != caller);
    let [called] = &others[..] else { return Ok(None) };
    for (key, _) in reader.current_state_of(room.nid, MEMBER)? {
        let event = reader
            .state_event(room.nid, MEMBER, &key)?
            .and_then(|event| serde_json::from_str::<Event>(event.pdu.get()).ok());
        if event.is_some_and(|event| event.sender == called.user && event.content.application.is_some()) {
            return Ok(None);
        }
    }
    let name = Person::find(reader, caller)?.name;
    Ok((!ignored_users(reader, &called.user)?.contains(caller)).then(|| (called.user.clone(), name)))
}
