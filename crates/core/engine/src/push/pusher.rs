//! Stored pushers, and the addresses of this server's own push server.

use alphorn_model::{Position, TimestampMs};
use alphorn_store::{Reader, StoredPusher};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use serde::Deserialize;
use serde_json::{Map, Value, json};
use sha2::{Digest as _, Sha256};

use crate::{Engine, ReadError};

/// The kind `webpush` of MSC4174, under a name of our own until the proposal is accepted.
pub const WEB_PUSH: &str = "io.alphorn.webpush";

/// The kind of pushers that deliver alerts to a topic of the ntfy app.
pub const ALERT_TOPIC: &str = "io.alphorn.alert_topic";

/// The path of the addresses that browsers receive from this server, without the token.
pub const ENDPOINT_PATH: &str = "/_alphorn/v1/push/endpoint/";

const ENDPOINT_PURPOSE: &str = "push endpoint";

/// The application id of the web client.
const WEB_CLIENT: &str = "io.alphorn.web";

/// How a pusher is notified.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
pub enum PusherKind {
    /// With the JSON of the Push Gateway API.
    #[serde(rename = "http")]
    Http,
    /// With the same JSON, encrypted for the device.
    #[serde(rename = "io.alphorn.webpush")]
    WebPush,
    /// With alerts only, which the ntfy app displays itself.
    #[serde(rename = "io.alphorn.alert_topic")]
    AlertTopic,
}

/// A pusher.
#[derive(Debug, Clone, Deserialize)]
pub struct Pusher {
    /// The user id.
    #[serde(skip)]
    pub user: String,
    /// The device that set it; empty for alert topics.
    #[serde(skip)]
    pub device: String,
    /// The position of its last change.
    #[serde(skip)]
    pub position: Position,
    /// The id of the application.
    pub app_id: String,
    /// The push key.
    pub pushkey: String,
    /// The kind.
    pub kind: PusherKind,
    /// The name of the application.
    #[serde(default)]
    pub app_display_name: String,
    /// The name of the device.
    #[serde(default)]
    pub device_display_name: String,
    /// What the client has set for the gateway.
    pub data: Map<String, Value>,
    /// Whether a Web Push subscription has proven that it belongs to the client.
    #[serde(default)]
    pub activated: bool,
    /// Whether the app calculates the count on its icon itself.
    #[serde(default, rename = "org.matrix.msc4076.disable_badge_count")]
    pub disable_badge_count: bool,
    /// The channel of the device, if it connects to this server's push server.
    #[serde(default, rename = "io.alphorn.channel")]
    pub channel: Option<String>,
    /// The id of a browser's subscription within that channel.
    #[serde(default, rename = "io.alphorn.subscription")]
    pub subscription: Option<String>,
}

impl Pusher {
    /// Parses a stored pusher; `None` if its kind is not supported.
    #[must_use]
    pub fn parse(stored: StoredPusher) -> Option<Self> {
        let StoredPusher { user, device, pusher, position } = stored;
        Some(Self { user, device, position, ..serde_json::from_str(pusher.get()).ok()? })
    }

    /// Returns the pushers of a user.
    ///
    /// # Errors
    /// If the store fails.
    pub fn of_user(reader: &Reader<'_>, user: &str) -> Result<Vec<Self>, ReadError> {
        Ok(reader.pushers_of_user(user)?.into_iter().filter_map(Self::parse).collect())
    }

    /// The URL of the gateway or subscription.
    #[must_use]
    pub fn url(&self) -> &str {
        self.data.get("url").and_then(Value::as_str).unwrap_or_default()
    }

    /// The host of that URL, with its port. The rest can contain a secret.
    #[must_use]
    pub fn gateway(&self) -> &str {
        let authority = self.url().split(['/', '?', '#']).nth(2).unwrap_or_default();
        authority.rsplit('@').next().unwrap_or_default()
    }

    /// Returns when the pusher was last changed.
    ///
    /// # Errors
    /// If the store fails.
    pub fn set_at_ms(&self, reader: &Reader<'_>) -> Result<TimestampMs, ReadError> {
        Ok(reader.record(self.position.seq())?.map_or(0, |record| record.time))
    }

    /// Returns true for a Web Push subscription that receives nothing but its activation token.
    #[must_use]
    pub fn needs_activation(&self) -> bool {
        self.kind == PusherKind::WebPush && !self.activated
    }

    /// Browsers have to display something for each push, so they receive no updates of the count.
    pub(super) fn accepts_count_updates(&self) -> bool {
        self.kind == PusherKind::Http && !self.disable_badge_count
    }

    /// Everybody who knows a topic can read it, so its unencrypted messages contain only ids.
    pub(super) fn accepts_content(&self) -> bool {
        let is_readable_topic = self.kind == PusherKind::Http && self.channel.is_some();
        !is_readable_topic && self.data.get("format").is_none_or(|format| format != "event_id_only")
    }

    /// The notifications of the web client follow edits and deletions. Other apps get what the specification says.
    #[must_use]
    pub fn follows_changes(&self) -> bool {
        self.kind == PusherKind::WebPush && self.app_id == WEB_CLIENT && self.accepts_content()
    }

    /// Returns the `device` object of a notification.
    pub(super) fn gateway_device(&self, reader: &Reader<'_>) -> Result<Value, ReadError> {
        let mut data = self.data.clone();
        data.remove("url");
        if self.kind == PusherKind::WebPush {
            data.remove("auth");
        }
        let set_at = self.set_at_ms(reader)? / 1_000;
        Ok(json!({ "app_id": self.app_id, "pushkey": self.pushkey, "pushkey_ts": set_at, "data": data }))
    }
}

/// Returns the channel for the secret of a device, such as a topic. The channel does not reveal the secret.
#[must_use]
pub fn channel_of(secret: &str) -> String {
    URL_SAFE_NO_PAD.encode(Sha256::digest(secret).get(..16).unwrap_or_default())
}

/// Returns true for a topic of the form that the ntfy app creates for other apps.
#[must_use]
pub fn is_app_topic(topic: &str) -> bool {
    topic.len() == 14 && topic.starts_with("up") && topic.bytes().all(|byte| byte.is_ascii_alphanumeric())
}

/// Returns the authority and the topic of a URL such as `https://example.org/upAbCdEfGh1234?up=1`.
#[must_use]
pub fn topic_of_url(url: &str) -> Option<(&str, &str)> {
    let rest = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"))?;
    let (authority, path) = rest.split_once('/')?;
    let topic = path.split('?').next()?;
    is_app_topic(topic).then_some((authority, topic))
}

/// A subscription of a browser that connects to this server. Its address contains it, sealed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Subscription {
    /// The channel of the browser.
    pub channel: String,
    /// The id that the browser has chosen.
    pub id: String,
}

impl Subscription {
    /// Returns the token that follows [`ENDPOINT_PATH`].
    #[must_use]
    pub fn seal(&self, engine: &Engine) -> String {
        let text = format!("{} {}", self.channel, self.id);
        engine.signer().secrets().seal(ENDPOINT_PURPOSE, text.as_bytes(), engine.entropy())
    }

    /// Returns the subscription of a token; `None` if this server has not issued it.
    #[must_use]
    pub fn open(engine: &Engine, token: &str) -> Option<Self> {
        let text = String::from_utf8(engine.signer().secrets().open(ENDPOINT_PURPOSE, token)?).ok()?;
        let (channel, id) = text.split_once(' ')?;
        Some(Self { channel: channel.to_owned(), id: id.to_owned() })
    }
}
