//! Alert topics. The ntfy app displays their messages itself: it can ring until it is dismissed, override "do not disturb",
//! and answer with buttons.

use std::sync::Arc;

use alphorn_engine::{
    Engine, ReadError,
    budget::{Caller, Subject},
    push::{ALERT_TOPIC, Pusher, PusherKind, channel_of},
};
use alphorn_http::{Client, JsonResponse, Path, Result, empty_object};
use alphorn_model::{Aggregate, Fact, RawJson, Refusal, fact::AccountFact, secret};
use alphorn_store::Reader;
use axum::Extension;
use serde_json::json;
use tokio::sync::mpsc;

use crate::server::{
    PushServer,
    alert_message::{ANSWER_PURPOSE, AlertMessage, Button},
    message::{Body, Message, MessageId},
    subscriber::pushers_of,
};

const PREFIX: &str = "alerts-";
const SECRET_CHARS: usize = 24;

/// Topics that have ended, and whose phones were not told yet.
const ENDED_WAITING_MAX: usize = 1_024;

pub(crate) fn is_alert_topic(topic: &str) -> bool {
    topic.strip_prefix(PREFIX).is_some_and(|secret| secret.len() == SECRET_CHARS)
}

/// Gives a user a new alert topic, which replaces the previous one. The log contains only its hash.
pub(crate) async fn create(engine: &Engine, client: &Client) -> Result<String> {
    let topic = format!("{PREFIX}{}", secret::alphanumeric(engine.entropy(), SECRET_CHARS));
    let (user, channel) = (client.user.to_string(), channel_of(&topic));
    let pusher = json!({
        "kind": ALERT_TOPIC,
        "app_id": ALERT_TOPIC,
        "pushkey": channel,
        "app_display_name": "ntfy",
        "device_display_name": "",
        "lang": "en",
        "data": {},
        "io.alphorn.channel": channel,
    });
    let pusher = RawJson::of(&pusher).map_err(|error| Refusal::caused_by(&error))?;
    // It belongs to no device, because people set it up on a computer on which they sign out later.
    let set = AccountFact::PusherSet {
        app_id: ALERT_TOPIC.to_owned(),
        pushkey: channel,
        pusher,
        device: String::new(),
    };
    let decision = engine.decide(Aggregate::User(user.clone()), move |reader| {
        Ok((removals(reader, &user)?.into_iter().chain([Fact::Account(set.clone())]).collect(), ()))
    });
    decision.await?;
    Ok(topic)
}

pub(crate) async fn remove(engine: &Engine, client: &Client) -> Result<()> {
    let user = client.user.to_string();
    Ok(engine.decide(Aggregate::User(user.clone()), move |reader| Ok((removals(reader, &user)?, ()))).await?)
}

fn removals(reader: &Reader<'_>, user: &str) -> Result<Vec<Fact>, ReadError> {
    let topics =
        Pusher::of_user(reader, user)?.into_iter().filter(|pusher| pusher.kind == PusherKind::AlertTopic);
    Ok(topics
        .map(|Pusher { app_id, pushkey, .. }| Fact::Account(AccountFact::PusherRemoved { app_id, pushkey }))
        .collect())
}

/// Tells connected phones that their topic has ended, so that nobody goes on relying on it.
pub(crate) async fn announce_ends(server: &PushServer) {
    let (engine, (sender, mut channels)) = (server.engine(), mpsc::channel(ENDED_WAITING_MAX));
    engine.notifier().add_record_hook(move |record| {
        for fact in &record.facts {
            if let Fact::Account(AccountFact::PusherRemoved { app_id, pushkey }) = fact
                && app_id == ALERT_TOPIC
            {
                let _full = sender.try_send(pushkey.clone());
            }
        }
    });
    while let Some(channel) = channels.recv().await {
        // Anybody can set and remove an ordinary pusher with this app id and any push key.
        let channels = [channel.clone()];
        let pushers = engine.read(move |reader| pushers_of(reader, &channels)).await;
        if pushers.is_ok_and(|pushers| pushers.is_empty()) {
            let (id, body) = (MessageId::random(engine), Body::Alert(Box::new(AlertMessage::end_of_topic())));
            let time_ms = engine.now_ms();
            server.hub.send(&Arc::new(Message {
                id,
                channel,
                subscription: None,
                time_ms,
                body,
                rings: None,
            }));
        }
    }
}

/// Records the answer of a button. It works as long as its topic exists.
pub(crate) async fn answer(
    Extension(server): Extension<PushServer>,
    Path(token): Path<String>,
) -> Result<JsonResponse> {
    let (engine, unknown) = (server.engine(), || Refusal::not_found("this button is no longer valid"));
    let opened = engine.signer().secrets().open(ANSWER_PURPOSE, &token);
    let Button { channel, alert, choice } =
        opened.and_then(|bytes| serde_json::from_slice(&bytes).ok()).ok_or_else(unknown)?;
    // A genuine button does not share the budgets of unauthenticated clients, which strangers can use up.
    let name = format!("button {channel}");
    Caller::identify(&name);
    server.app.limits().check("alert answer", Subject::User(name))?;
    let channels = [channel.clone()];
    let pusher = engine.read(move |reader| pushers_of(reader, &channels)).await?.pop().ok_or_else(unknown)?;
    server.alerts.answer(&alert, &pusher.user, choice).await?;
    server.statuses.change(&channel, |status| status.confirmed_ms = Some(engine.now_ms()));
    empty_object()
}
