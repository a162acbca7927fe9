//! Notifications that wait for a gateway or a Web Push service.

use std::sync::Arc;

use alphorn_engine::{
    Engine, ReadError,
    push::{self, Pusher, PusherKind, WebPushKeys, refreshed_body, unread_notifications},
};
use alphorn_host::premises::ServiceKind;
use alphorn_model::{Position, Refusal, TimestampMs, text::shorten};
use alphorn_store::Reader;
use alphorn_store::StoredEvent;
use serde_json::Value;

use crate::alerts::AlertLookup;

/// Most notifications that wait in memory for one pusher.
pub(crate) const QUEUE_LENGTH_MAX: usize = 200;

/// The positions `(after, up_to]`.
pub(crate) type LogRange = (Position, Position);

const GATEWAY_CHARS_MAX: usize = 100;

/// How a notification is sent.
#[derive(Clone)]
pub(crate) enum Transport {
    /// To a push gateway.
    Gateway,
    /// To a Web Push service. Without keys, it cannot be sent.
    WebPush(Option<Box<WebPushKeys>>),
}

/// Identifies a pusher.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct PusherKey {
    pub(crate) user: String,
    pub(crate) app_id: String,
    pub(crate) pushkey: String,
}

/// A notification for one pusher.
#[derive(Clone)]
pub(crate) struct Notification {
    pub(crate) key: PusherKey,
    /// The position of the last change of the pusher.
    pub(crate) pusher: Position,
    /// The position of its cause.
    pub(crate) position: Position,
    /// When it was created.
    pub(crate) time_ms: TimestampMs,
    pub(crate) url: String,
    /// The host of that URL.
    pub(crate) gateway: String,
    pub(crate) body: String,
    pub(crate) event_id: Option<String>,
    /// The topic by which a Web Push service replaces it.
    pub(crate) topic: Option<String>,
    /// The end of its message's lifetime.
    pub(crate) expires_at: Option<TimestampMs>,
    /// Whether it only updates the number of unread rooms.
    pub(crate) is_count: bool,
    pub(crate) is_urgent: bool,
    /// Whether it is an alert or a priority message.
    pub(crate) is_priority: bool,
    pub(crate) transport: Transport,
}

impl Notification {
    pub(crate) fn new(engine: &Engine, found: push::Notification) -> Self {
        let pusher = &found.pusher;
        let transport = match pusher.kind {
            PusherKind::WebPush => Transport::WebPush(WebPushKeys::of(engine, pusher).map(Box::new)),
            PusherKind::Http | PusherKind::AlertTopic => Transport::Gateway,
        };
        Self {
            key: PusherKey {
                user: pusher.user.clone(),
                app_id: pusher.app_id.clone(),
                pushkey: pusher.pushkey.clone(),
            },
            pusher: pusher.position,
            position: found.position,
            time_ms: engine.now_ms(),
            url: pusher.url().to_owned(),
            gateway: shorten(pusher.gateway(), GATEWAY_CHARS_MAX),
            body: found.body(),
            is_count: found.event_id.is_none() && found.unread.is_some(),
            is_urgent: found.is_urgent(),
            is_priority: found.is_priority,
            topic: found.topic(),
            expires_at: found.expires_at(),
            event_id: found.event_id,
            transport,
        }
    }
}

/// Reads the notifications of a range again, as far as their events are unread.
pub(crate) async fn read_again(
    engine: &Engine,
    alerts: &'static dyn AlertLookup,
    key: PusherKey,
    range: LogRange,
) -> Result<Vec<Notification>, Refusal> {
    let inner = engine.clone();
    let read = engine.read(move |reader| {
        let is_wanted = |pusher: &Pusher| {
            pusher.app_id == key.app_id && pusher.pushkey == key.pushkey && pusher.channel.is_none()
        };
        let Some(pusher) = Pusher::of_user(reader, &key.user)?.into_iter().find(is_wanted) else {
            return Ok(Vec::new());
        };
        let alert_room = alerts.room(reader, &pusher.user)?;
        let found = unread_notifications(
            &inner,
            reader,
            &Arc::new(pusher),
            alert_room,
            range,
            (usize::MAX, QUEUE_LENGTH_MAX / 2),
        )?;
        Ok(found.into_iter().map(|found| Notification::new(&inner, found)).collect())
    });
    read.await
}

/// Checks whether a notification is still valid, because it may have waited for a long time. The device may have been
/// signed out, the account locked, or the message deleted.
pub(crate) async fn is_still_valid(
    engine: &Engine,
    alerts: &'static dyn AlertLookup,
    notification: &Notification,
) -> bool {
    let (key, event_id) = (notification.key.clone(), notification.event_id.clone());
    let gateway = notification.gateway.clone();
    let is_valid = engine.read(move |reader| {
        let pushers = reader.pushers(&key.user)?;
        let has_pusher =
            pushers.iter().any(|(app, pushkey, ..)| *app == key.app_id && *pushkey == key.pushkey);
        let has_event = match &event_id {
            // An invite from another server is in no timeline.
            Some(id) => {
                let event =
                    reader.fact_position(id)?.map(|position| reader.event_at(position)).transpose()?;
                match event.flatten() {
                    Some(event) => {
                        event.redacted_by.is_none()
                            && !is_left_out(alerts, reader, &event, &key.user, &gateway)?
                    }
                    None => false,
                }
            }
            None => true,
        };
        Ok(has_pusher && has_event && is_active(reader, &key.user)?)
    });
    // If the store cannot be read, a redundant notification is better than none.
    is_valid.await.unwrap_or(true)
}

/// Returns the body that is sent. The message may have been edited while the notification waited.
pub(crate) async fn present_body(engine: &Engine, notification: &Notification) -> String {
    if matches!(notification.transport, Transport::Gateway) {
        return notification.body.clone();
    }
    let (inner, user, body) = (engine.clone(), notification.key.user.clone(), notification.body.clone());
    let refreshed = engine.read(move |reader| refreshed_body(&inner, reader, &user, &body)).await;

    // If the store cannot be read, the push of the edit corrects this one.
    refreshed.ok().flatten().unwrap_or_else(|| notification.body.clone())
}

/// Returns true if an event belongs to the rehearsal of an outage, and the gateway needs the Internet.
fn is_left_out(
    alerts: &dyn AlertLookup,
    reader: &Reader<'_>,
    event: &StoredEvent,
    user: &str,
    gateway: &str,
) -> Result<bool, ReadError> {
    if alerts.room(reader, user)? != Some(event.room) {
        return Ok(false);
    }
    let event: Value = serde_json::from_str(event.pdu.get()).unwrap_or_default();
    let id = event["content"]["io.alphorn.alert"]["id"].as_str().unwrap_or_default();
    alerts.leaves_out(reader, id, ServiceKind::Push.id(gateway))
}

/// Whether an account is neither locked nor deactivated.
fn is_active(reader: &Reader<'_>, user: &str) -> Result<bool, ReadError> {
    Ok(reader.account(user)?.is_none_or(|account| !account.locked && !account.deactivated))
}
