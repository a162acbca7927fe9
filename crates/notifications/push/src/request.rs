//! One request to a push gateway or a Web Push service.

use std::time::Duration;

use alphorn_egress::{Egress, retry_after};
use alphorn_engine::{Engine, push::vapid_authorization};
use alphorn_model::{
    Aggregate, Fact,
    fact::{AccountFact, GatewayFailure},
    text::shorten,
};
use bytes::Bytes;
use http::{Request, header};
use serde_json::Value;

use crate::{
    notification::{Notification, PusherKey, Transport},
    queues::Failure,
};

/// How long a Web Push service keeps a message for a device that is offline, in seconds (MSC4174).
const WEB_PUSH_TTL_S: u64 = 172_800;

/// The longest `Retry-After` that is followed.
const WAIT_MAX: Duration = Duration::from_secs(3_600);

const ERROR_CHARS_MAX: usize = 200;

/// Specification: Push Gateway API; RFC 8030, section 5.
fn build(engine: &Engine, notification: &Notification) -> Option<Request<Bytes>> {
    let mut request = Request::post(&notification.url);
    let Transport::WebPush(keys) = &notification.transport else {
        return request
            .header(header::CONTENT_TYPE, "application/json")
            .body(notification.body.clone().into())
            .ok();
    };

    if let Some(topic) = &notification.topic {
        request = request.header("topic", topic);
    }
    let lifetime_s =
        notification.expires_at.map_or(u64::MAX, |end| end.saturating_sub(engine.now_ms()) / 1_000);
    request
        .header(header::AUTHORIZATION, vapid_authorization(engine, &notification.url)?)
        .header(header::CONTENT_ENCODING, "aes128gcm")
        .header(header::CONTENT_TYPE, "application/octet-stream")
        .header("ttl", WEB_PUSH_TTL_S.min(lifetime_s))
        .header("urgency", if notification.is_urgent { "high" } else { "normal" })
        .body(Bytes::from(keys.as_ref()?.encrypt(&notification.body)?))
        .ok()
}

/// Sends a notification, and removes its pusher if the device is gone. Every error is worth another attempt: the
/// specification asks for that, and gateways use all kinds of statuses for their own troubles.
pub(crate) async fn send(
    engine: &Engine,
    egress: &Egress,
    notification: &Notification,
) -> Result<(), Failure> {
    let cause = |error: &str, is_outage| GatewayFailure {
        gateway: notification.gateway.clone(),
        error: shorten(error, ERROR_CHARS_MAX),
        is_outage,
    };
    let request = build(engine, notification).ok_or_else(|| Failure {
        cause: cause("the pusher is invalid", false),
        wait: None,
        is_refusal: true,
    })?;
    let response = egress.exchange(request).await;
    let response = response.map_err(|error| Failure {
        cause: cause(&error.to_string(), true),
        wait: None,
        is_refusal: false,
    })?;
    let is_gone = match (response.status().as_u16(), &notification.transport) {
        (200..300, _) => {
            let body: Value = alphorn_model::json::parse(response.body()).unwrap_or_default();
            body["rejected"]
                .as_array()
                .is_some_and(|keys| keys.iter().any(|key| *key == notification.key.pushkey))
        }
        (404 | 410, Transport::WebPush(_)) => true,
        (403, Transport::WebPush(_)) => {
            // Apple names the reason in one word. Anything else could quote the subscription.
            let body: Value = alphorn_model::json::parse(response.body()).unwrap_or_default();
            let word =
                body["reason"].as_str().filter(|word| word.bytes().all(|byte| byte.is_ascii_alphabetic()));
            let error = format!("it refuses this server's token ({})", word.unwrap_or("status 403"));
            return Err(Failure { cause: cause(&error, false), wait: None, is_refusal: true });
        }
        (status, _) => {
            return Err(Failure {
                cause: cause(&format!("it responds with status {status}"), status >= 500),
                wait: retry_after(response.headers()).map(|wait| wait.min(WAIT_MAX)),
                is_refusal: !matches!(status, 408 | 429 | 503),
            });
        }
    };
    if is_gone {
        let PusherKey { user, app_id, pushkey } = notification.key.clone();
        tracing::info!(
            gateway = notification.gateway,
            user,
            "a push gateway no longer knows a device: its pusher is removed"
        );
        let fact = Fact::Account(AccountFact::PusherRemoved { app_id, pushkey });
        if let Err(error) = engine.append_facts(Aggregate::User(user), vec![fact]).await {
            tracing::warn!(%error, "could not remove a rejected pusher");
        }
    }
    Ok(())
}
