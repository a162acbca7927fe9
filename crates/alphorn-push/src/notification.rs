//! Notifications that wait for a gateway or a Web Push service.

use alphorn_engine::{
    Engine, ReadError,
    push::{self, PusherKind, WebPushKeys},
};
use alphorn_store::Reader;

/// How a notification is sent.
#[derive(Clone)]
pub(crate) enum Transport {
    /// To a push gateway.
    Gateway,
    /// To a Web Push service. Without keys, it cannot be sent.
    WebPush { keys: Option<Box<WebPushKeys>>, is_urgent: bool },
}

/// A notification for one pusher.
#[derive(Clone)]
pub(crate) struct Notification {
    pub(crate) user: String,
    pub(crate) app_id: String,
    pub(crate) pushkey: String,
    pub(crate) url: String,
    pub(crate) body: String,
    /// The event; `None` if the notification only contains counts.
    pub(crate) event_id: Option<String>,
    pub(crate) transport: Transport,
    /// Keeps the saved cursor before this notification until it is dropped.
    pub(crate) _batch: Option<crate::unconfirmed::BatchRef>,
}

impl Notification {
    pub(crate) fn new(engine: &Engine, found: push::Notification) -> Self {
        let pusher = &found.pusher;
        let transport = match pusher.kind {
            PusherKind::WebPush => Transport::WebPush {
                keys: WebPushKeys::of(engine, pusher).map(Box::new),
                is_urgent: found.is_urgent(),
            },
            PusherKind::Http | PusherKind::AlertTopic => Transport::Gateway,
        };
        Self {
            user: pusher.user.clone(),
            app_id: pusher.app_id.clone(),
            pushkey: pusher.pushkey.clone(),
            url: pusher.url().to_owned(),
            body: found.body(),
            event_id: found.event_id,
            transport,
            _batch: None,
        }
    }
}

/// Checks whether a notification is still valid, because it may have waited for a long time. The device may have been
/// signed out, the account locked, or the message deleted.
pub(crate) async fn is_still_valid(engine: &Engine, notification: &Notification) -> bool {
    let notification = notification.clone();
    let is_valid = engine.read(move |reader| {
        let pushers = reader.pushers(&notification.user)?;
        let has_pusher =
            pushers.iter().any(|(app, key, ..)| *app == notification.app_id && *key == notification.pushkey);
        let has_event = match &notification.event_id {
            // An invite from another server is in no timeline.
            Some(id) => {
                let event =
                    reader.fact_position(id)?.map(|position| reader.event_at(position)).transpose()?;
                event.flatten().is_some_and(|event| event.redacted_by.is_none())
            }
            None => true,
        };
        Ok(has_pusher && has_event && is_active(reader, &notification.user)?)
    });
    // If the store cannot be read, a redundant notification is better than none.
    is_valid.await.unwrap_or(true)
}

/// Whether an account is neither locked nor deactivated.
fn is_active(reader: &Reader<'_>, user: &str) -> Result<bool, ReadError> {
    Ok(reader.account(user)?.is_none_or(|account| !account.locked && !account.deactivated))
}
