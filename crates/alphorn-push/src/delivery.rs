//! Delivers notifications to gateways and Web Push services. Each pusher has a short queue and its own task, so an
//! unreachable gateway does not delay others.

use std::{sync::Arc, time::Duration};

use alphorn_egress::Egress;
use alphorn_engine::{
    Engine,
    push::{WebPushKeys, is_listed_service, vapid_authorization},
};
use alphorn_model::{Aggregate, Fact, fact::AccountFact};
use bytes::Bytes;
use http::{Request, header};
use parking_lot::Mutex;
use serde::Deserialize;

use crate::{
    Settings,
    notification::{Notification, Transport},
    queues::{PusherKey, Queues},
};

/// Delays between attempts, in seconds. After the last one, the notification is dropped.
const RETRY_DELAYS_S: [u64; 6] = [1, 5, 20, 60, 300, 900];

/// How long the task of a pusher waits for another notification. Meanwhile it occupies one of the limited queues.
const IDLE_TIMEOUT: Duration = Duration::from_secs(1);

/// How long a Web Push service keeps a message for a device that is offline, in seconds (MSC4174).
const WEB_PUSH_TTL_S: u32 = 172_800;

/// The longest `Retry-After` that is followed, in seconds.
const RETRY_AFTER_S_MAX: u64 = 3_600;

/// The queues of all pushers.
#[derive(Clone)]
pub(crate) struct Deliveries {
    engine: Engine,
    egress: Arc<Egress>,
    queues: Arc<Mutex<Queues>>,
    web_push_services: Arc<[String]>,
}

impl Deliveries {
    /// Creates the queues.
    pub(crate) fn new(engine: Engine, egress: Arc<Egress>, settings: Settings) -> Self {
        let queues = Arc::new(Mutex::new(Queues::new(settings.queue_bytes_max)));
        Self { engine, egress, queues, web_push_services: settings.web_push_services }
    }

    /// Adds a notification to the queue of its pusher.
    pub(crate) fn send(&self, notification: Notification) {
        let key = PusherKey::of(&notification);
        let is_new_queue = self.queues.lock().put(notification);
        if is_new_queue {
            tokio::spawn(run_pusher(self.clone(), key));
        }
    }
}

/// Delivers the notifications of one pusher, until its queue is empty for a while.
async fn run_pusher(deliveries: Deliveries, key: PusherKey) {
    let queues = &deliveries.queues;
    loop {
        let next = queues.lock().take(&key);
        let mut queued = match next {
            Ok(queued) => queued,
            Err(Some(queue_changed)) => {
                let is_idle = tokio::time::timeout(IDLE_TIMEOUT, queue_changed.notified()).await.is_err();
                if is_idle && queues.lock().end(&key) {
                    return;
                }
                continue;
            }
            // The queue was removed to free memory.
            Err(None) => return,
        };
        let retry_delay = match Box::pin(deliver(&deliveries, &queued.notification)).await {
            Outcome::Done => None,
            Outcome::Failed => RETRY_DELAYS_S.get(queued.attempts).copied(),
            Outcome::Postponed(wait_s) => {
                RETRY_DELAYS_S.get(queued.attempts).map(|delay_s| wait_s.max(*delay_s))
            }
        };
        queued.attempts += 1;
        match retry_delay {
            None => queues.lock().release(&key, &queued.notification),
            Some(delay_s) => {
                // It returns to the queue, where it can be dropped like the others.
                queues.lock().put_back(&key, queued);
                tokio::time::sleep(Duration::from_secs(delay_s)).await;
            }
        }
    }
}

/// The result of an attempt.
enum Outcome {
    /// The gateway accepted or refused it.
    Done,
    /// A later attempt may succeed.
    Failed,
    /// The service asks to wait for this many seconds.
    Postponed(u64),
}

async fn deliver(deliveries: &Deliveries, notification: &Notification) -> Outcome {
    let Deliveries { engine, egress, web_push_services, .. } = deliveries;
    if !crate::notification::is_still_valid(engine, notification).await {
        return Outcome::Done;
    }
    match &notification.transport {
        Transport::Gateway => notify_gateway(engine, egress, notification).await,
        Transport::WebPush { keys: Some(keys), is_urgent }
            if is_listed_service(&notification.url, web_push_services) =>
        {
            send_web_push(engine, egress, notification, keys, *is_urgent).await
        }
        Transport::WebPush { .. } => Outcome::Done,
    }
}

/// Specification: RFC 8030, section 5.
async fn send_web_push(
    engine: &Engine,
    egress: &Egress,
    notification: &Notification,
    keys: &WebPushKeys,
    is_urgent: bool,
) -> Outcome {
    let request = || {
        Request::post(&notification.url)
            .header(header::AUTHORIZATION, vapid_authorization(engine, &notification.url)?)
            .header(header::CONTENT_ENCODING, "aes128gcm")
            .header(header::CONTENT_TYPE, "application/octet-stream")
            .header("ttl", WEB_PUSH_TTL_S)
            .header("urgency", if is_urgent { "high" } else { "normal" })
            .body(Bytes::from(keys.encrypt(&notification.body)?))
            .ok()
    };
    let Some(request) = request() else { return Outcome::Done };
    let response = match egress.exchange(request).await {
        Ok(response) => response,
        Err(error) => {
            tracing::debug!(%error, "could not reach a Web Push service");
            return Outcome::Failed;
        }
    };
    match response.status().as_u16() {
        403 | 404 | 410 => {
            remove_pusher(engine, notification).await;
            Outcome::Done
        }
        429 | 500..=599 => {
            let wait_s = response
                .headers()
                .get(header::RETRY_AFTER)
                .and_then(|value| value.to_str().ok()?.parse().ok());
            Outcome::Postponed(wait_s.unwrap_or(0_u64).min(RETRY_AFTER_S_MAX))
        }
        _ => Outcome::Done,
    }
}

async fn notify_gateway(engine: &Engine, egress: &Egress, notification: &Notification) -> Outcome {
    match egress.post_json(&notification.url, notification.body.clone()).await {
        Ok((200..=299, body)) => {
            remove_rejected_pusher(engine, notification, &body).await;
            return Outcome::Done;
        }
        // The gateway refused the notification, so repeating it is useless.
        Ok((400..=499, _)) => return Outcome::Done,
        Ok((status, _)) => tracing::debug!(status, "push gateway returned an error"),
        Err(error) => tracing::debug!(%error, "could not reach a push gateway"),
    }
    Outcome::Failed
}

/// Removes the pusher if the gateway rejected its push key.
async fn remove_rejected_pusher(engine: &Engine, notification: &Notification, body: &[u8]) {
    #[derive(Deserialize)]
    struct Response {
        #[serde(default)]
        rejected: Vec<String>,
    }
    let Ok(response) = serde_json::from_slice::<Response>(body) else { return };
    if response.rejected.contains(&notification.pushkey) {
        remove_pusher(engine, notification).await;
    }
}

async fn remove_pusher(engine: &Engine, notification: &Notification) {
    let fact = AccountFact::PusherRemoved {
        app_id: notification.app_id.clone(),
        pushkey: notification.pushkey.clone(),
    };
    if let Err(error) =
        engine.append_facts(Aggregate::User(notification.user.clone()), vec![Fact::Account(fact)]).await
    {
        tracing::warn!(%error, "could not remove a rejected pusher");
    }
}
