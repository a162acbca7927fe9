//! Decides who is notified of what. The follower for gateways and the push server both use it, each for its own pushers.
//! Specification: Client-Server API, "Push Notifications"; Push Gateway API; MSC4076; MSC4174.

mod badge;
mod calls;
mod change;
mod content;
mod duty;
mod missed;
mod notification;
mod present_form;
mod pusher;
mod quiet_hours;
mod records;
mod timed_mute;
mod web_push;

pub use badge::Badges;
pub use duty::DutyTeam;
pub use missed::{missed_notifications, unread_notifications};
pub use notification::Notification;
pub use present_form::refreshed_body;
pub use pusher::{
    ALERT_TOPIC, ENDPOINT_PATH, Pusher, PusherKind, Subscription, WEB_PUSH, channel_of, is_app_topic,
    topic_of_url,
};
pub use quiet_hours::is_quiet;
pub use records::{PushRecords, read_records, record_notifications};
pub use timed_mute::TIMED_MUTE;
pub use web_push::{
    ACTIVATION_MS_MAX, AUTH_PURPOSE, WebPushKeys, activation_token, is_listed_service, vapid_authorization,
    vapid_public_key,
};
