//! The state event that shows a telephone in a call. A delayed event clears it unless this node keeps postponing that, so it also
//! vanishes when the node dies. Specification: MSC4143, MSC4140.

use std::time::Duration;

use alphorn_client_calls::SERVICE;
use alphorn_client_calls::internal::{Ended, RoomDevice};
use alphorn_domain::NewEvent;
use alphorn_engine::{DelayedEventAction, Engine, RoomCommand};
use alphorn_model::{ErrorCode, Refusal, TimestampMs, fact::DelayedEvent, secret};
use serde_json::json;
use tokio::runtime::Handle;

use crate::mailbox::raw;
use crate::roster::CALL_MEMBER;

const LEAVE_DELAY_MS: TimestampMs = 15_000;
const POSTPONE_INTERVAL: Duration = Duration::from_secs(4);
/// Longer than the account of a guest lasts.
const LIFETIME_MS: TimestampMs = 24 * 3_600_000;
const DELAY_ID_LENGTH: usize = 32;

/// Dropping it clears the event.
pub(crate) struct Membership {
    engine: Engine,
    own: RoomDevice,
    service_url: String,
    delay_id: Option<String>,
    is_published: bool,
}

impl Membership {
    pub(crate) fn new(engine: Engine, own: RoomDevice, service_url: Option<String>) -> Self {
        let service_url = service_url.unwrap_or_else(|| format!("https://{}{SERVICE}", engine.server_name()));
        Self { engine, own, service_url, delay_id: None, is_published: false }
    }

    /// Postpones the leaving, and sends whichever of the two events is missing.
    pub(crate) async fn publish(&mut self) -> Result<(), Refusal> {
        if !self.postpone().await? {
            self.is_published = false;
            self.schedule_leaving().await?;
        }
        if self.is_published {
            return Ok(());
        }

        let RoomDevice { user, device, room } = &self.own;
        let content = json!({
            "application": "m.call",
            "call_id": "",
            "scope": "m.room",
            "device_id": device,
            "membershipID": format!("{user}:{device}"),
            "expires": LIFETIME_MS,
            "m.call.intent": "audio",
            "focus_active": { "type": "livekit", "focus_selection": "multi_sfu" },
            "foci_preferred": [{ "type": "livekit", "livekit_service_url": self.service_url, "livekit_alias": room }],
        });
        let event = NewEvent::new(user.clone(), CALL_MEMBER, Some(self.state_key()), raw(&content)?);
        self.engine.room(room).execute(RoomCommand::Event(event)).await?;
        self.is_published = true;
        Ok(())
    }

    /// Keeps the membership until the room refuses it.
    pub(crate) async fn keep(&mut self) -> Ended {
        loop {
            tokio::time::sleep(POSTPONE_INTERVAL).await;
            match self.publish().await {
                Ok(()) => {}
                Err(refusal) if refusal.code == ErrorCode::Forbidden => return Ended::Removed,
                Err(error) => {
                    tracing::warn!(%error, "a telephone cannot renew its call membership, retrying");
                }
            }
        }
    }

    fn state_key(&self) -> String {
        format!("_{}_{}_m.call", self.own.user, self.own.device)
    }

    /// Returns false if no leaving is scheduled.
    async fn postpone(&self) -> Result<bool, Refusal> {
        let Some(id) = &self.delay_id else { return Ok(false) };
        match self.engine.change_delayed_event(None, id, DelayedEventAction::Restart).await {
            Err(refusal) if refusal.code == ErrorCode::NotFound => Ok(false),
            outcome => outcome.map(|()| true),
        }
    }

    async fn schedule_leaving(&mut self) -> Result<(), Refusal> {
        // The id is kept first, because a write that seems to fail can succeed.
        let id = secret::alphanumeric(self.engine.entropy(), DELAY_ID_LENGTH);
        self.delay_id = Some(id.clone());

        let event = DelayedEvent {
            id,
            device: self.own.device.clone(),
            transaction: None,
            room: self.own.room.clone(),
            event_type: CALL_MEMBER.to_owned(),
            state_key: Some(self.state_key()),
            content: raw(&json!({}))?,
            delay_ms: LEAVE_DELAY_MS,
            sticky_ms: None,
        };
        self.engine.account(&self.own.user).schedule_event(event).await.map(drop)
    }
}

impl Drop for Membership {
    fn drop(&mut self) {
        let Some((id, runtime)) = self.delay_id.take().zip(Handle::try_current().ok()) else { return };
        let engine = self.engine.clone();
        runtime.spawn(async move {
            if let Err(error) = engine.change_delayed_event(None, &id, DelayedEventAction::Send).await {
                tracing::debug!(%error, "the call membership of a telephone is left to its delayed event");
            }
        });
    }
}
