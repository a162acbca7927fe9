//! Messages for devices, and their ids.

use std::{fmt, sync::Arc};

use alphorn_engine::{
    Engine, ReadError,
    push::{Notification, Pusher, PusherKind, WebPushKeys},
};
use alphorn_model::{Position, TimestampMs};
use alphorn_store::Reader;
use base64::{
    Engine as _,
    engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD},
};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::alerts::AlertLookup;
use crate::server::alert_message::AlertMessage;

/// The id of a message: 48 bits of its position in the log, 4 of the epoch, and 20 that distinguish recipients. All nodes
/// calculate the same id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageId([u8; 9]);

impl MessageId {
    fn of(engine: &Engine, notification: &Notification) -> Self {
        let (pusher, event) = (&notification.pusher, notification.event_id.as_deref().unwrap_or_default());
        let hash = Sha256::digest(format!("{} {} {} {event}", pusher.user, pusher.app_id, pusher.pushkey));
        let [x, y, z] = hash.first_chunk().copied().unwrap_or([0; 3]);
        let [_, _, a, b, c, d, e, f] = notification.position.0.to_be_bytes();
        Self([a, b, c, d, e, f, (epoch_bits(engine) << 4) | (x & 0x0f), y, z])
    }

    /// Creates the id of a message that does not come from the log. Its first bit is set, and the others are random.
    pub(crate) fn random(engine: &Engine) -> Self {
        let mut bytes = [0; 9];
        engine.entropy().fill(&mut bytes);
        bytes[0] = 0x80 | (bytes[0] & 0x3f);
        Self(bytes)
    }

    /// Parses an id; `None` for other texts.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        URL_SAFE_NO_PAD.decode(text).ok()?.try_into().ok().map(Self)
    }

    /// Returns the position of the message's cause; `None` if it has none, or one in another epoch.
    pub(crate) fn position(self, engine: &Engine) -> Option<Position> {
        let [a, b, c, d, e, f, epoch, ..] = self.0;
        (a < 0x80 && epoch >> 4 == epoch_bits(engine))
            .then(|| Position(i64::from_be_bytes([0, 0, a, b, c, d, e, f])))
    }
}

fn epoch_bits(engine: &Engine) -> u8 {
    engine.epochs().current().to_le_bytes()[0] & 0x0f
}

impl fmt::Display for MessageId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&URL_SAFE_NO_PAD.encode(self.0))
    }
}

/// A message for the devices of a channel.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Message {
    pub(crate) id: MessageId,
    pub(crate) channel: String,
    /// The subscription within the channel of a browser.
    pub(crate) subscription: Option<String>,
    pub(crate) time_ms: TimestampMs,
    pub(crate) body: Body,
    /// The user and device that should wake up.
    #[serde(skip)]
    pub(crate) rings: Option<(String, String)>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) enum Body {
    Text(String),
    /// Bytes in padded base64.
    Binary(String),
    #[serde(skip)]
    Alert(Box<AlertMessage>),
    /// A text that the connection still has to encrypt for a pusher. That is too slow for the follower.
    #[serde(skip)]
    Unencrypted(String, Arc<Pusher>),
}

impl Body {
    pub(crate) fn binary(bytes: &[u8]) -> Self {
        Self::Binary(STANDARD.encode(bytes))
    }

    pub(crate) fn size_bytes(&self) -> usize {
        match self {
            Self::Text(text) | Self::Binary(text) | Self::Unencrypted(text, _) => text.len(),
            Self::Alert(_) => 0,
        }
    }
}

impl Message {
    /// Returns the message as it is sent; `None` if the keys of its pusher are invalid.
    pub(crate) fn encrypt(self: Arc<Self>, engine: &Engine) -> Option<Arc<Self>> {
        let Body::Unencrypted(text, pusher) = &self.body else { return Some(self) };
        let body = Body::binary(&WebPushKeys::of(engine, pusher)?.encrypt(text)?);
        Some(Arc::new(Self { body, ..Self::clone(&self) }))
    }

    /// Returns the message for a notification; `None` if there is nothing to send.
    pub(crate) fn of(
        engine: &Engine,
        alerts: &'static dyn AlertLookup,
        reader: &Reader<'_>,
        notification: &Notification,
    ) -> Result<Option<Self>, ReadError> {
        let pusher = &notification.pusher;
        let body = match pusher.kind {
            PusherKind::Http => Some(Body::Text(notification.body())),
            PusherKind::WebPush => Some(Body::Unencrypted(notification.body(), Arc::clone(pusher))),
            PusherKind::AlertTopic => AlertMessage::of(engine, alerts, reader, notification)?
                .map(|alert| Body::Alert(Box::new(alert))),
        };
        let rings = notification.event_id.is_some() && pusher.kind != PusherKind::AlertTopic;
        Ok(body.zip(pusher.channel.clone()).map(|(body, channel)| Self {
            id: MessageId::of(engine, notification),
            channel,
            subscription: pusher.subscription.clone(),
            time_ms: notification.time_ms,
            body,
            rings: rings.then(|| (pusher.user.clone(), pusher.device.clone())),
        }))
    }
}
