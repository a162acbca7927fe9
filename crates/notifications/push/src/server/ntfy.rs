//! Subscriptions in ntfy's protocol: `GET /{topics}/ws`, `/{topics}/json` and `/{topics}/auth`. The topic is the secret, so
//! a login is ignored.

use std::{convert::Infallible, time::Duration};

use alphorn_engine::{
    budget::Subject,
    push::{channel_of, is_app_topic},
};
use alphorn_http::{Json, Path, PeerAddr, Query, Result};
use alphorn_model::{ErrorCode, Refusal};
use axum::{
    Extension,
    body::Body as HttpBody,
    extract::{FromRequestParts, ws::WebSocketUpgrade},
    response::{IntoResponse as _, Response},
};
use futures_util::{StreamExt as _, stream};
use http::{header, request::Parts};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::server::{
    PushServer,
    alert_topic::is_alert_topic,
    hub::Task,
    message::{Body, Message, MessageId},
    socket::{Socket, with_small_buffers},
    subscriber::{Request, Subscriber},
};

const TOPICS_MAX: usize = 64;
const TOPIC_CHARS_MAX: usize = 64;

/// After a gap, a pusher receives the newest message of this many rooms.
const MISSED_MAX: usize = 20;

/// The app gives up a stream of lines after 77 silent seconds.
const LINE_KEEPALIVE: Duration = Duration::from_secs(45);

const LINE_HEADERS: [(header::HeaderName, &str); 2] = [
    (header::CONTENT_TYPE, "application/x-ndjson; charset=utf-8"),
    // nginx would collect the lines otherwise.
    (header::HeaderName::from_static("x-accel-buffering"), "no"),
];

/// Parses a list of topics, and returns those that can receive messages. `None` if it is not a valid list.
#[must_use]
pub fn parse_topics(list: &str) -> Option<Vec<String>> {
    let is_valid = |topic: &str| {
        (1..=TOPIC_CHARS_MAX).contains(&topic.len())
            && topic.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
    };
    if list.split(',').count() > TOPICS_MAX || !list.split(',').all(is_valid) {
        return None;
    }
    // The app uses one connection for all its topics, so a topic that its owner has typed must not make it fail.
    let mut topics: Vec<_> = list
        .split(',')
        .filter(|topic| is_app_topic(topic) || is_alert_topic(topic))
        .map(str::to_owned)
        .collect();
    topics.sort();
    topics.dedup();
    Some(topics)
}

pub(crate) fn unrecognised() -> Refusal {
    Refusal::new(ErrorCode::Unrecognized, "unrecognised endpoint")
}

#[derive(Deserialize)]
struct Parameters {
    since: Option<String>,
    poll: Option<String>,
}

/// A subscription to some topics.
pub(crate) struct Session {
    server: PushServer,
    subscriber: Subscriber,
    /// The topics, and their channels.
    topics: Vec<(String, String)>,
    base_url: String,
    is_poll: bool,
}

impl Session {
    async fn open(server: PushServer, parts: &mut Parts) -> Result<Box<Self>> {
        let Path(list) = Path::<String>::from_request_parts(parts, &()).await?;
        let Query(Parameters { since, poll }) = Query::from_request_parts(parts, &()).await?;
        let Ok(address) = PeerAddr::from_request_parts(parts, &()).await;
        let topics = parse_topics(&list).ok_or_else(unrecognised)?;
        let channels: Vec<_> = topics.iter().map(|topic| channel_of(topic)).collect();
        let request = Request {
            address: address.ip(),
            channels: channels.clone(),
            since: since.as_deref().and_then(MessageId::parse),
            missed_max: MISSED_MAX,
        };
        let subscriber = Subscriber::open(&server, request).await?;
        if !subscriber.has_pusher() {
            // Phones with a pusher are exempt, because a whole hospital can share an address with somebody who guesses.
            server.app.limits().check("unknown push topic", Subject::address(address.ip()))?;
        }
        Ok(Box::new(Self {
            base_url: server.base_url(&parts.headers, &parts.uri),
            topics: topics.into_iter().zip(channels).collect(),
            is_poll: matches!(poll.as_deref(), Some("1" | "yes" | "true")),
            subscriber,
            server,
        }))
    }

    /// Returns an event without a message.
    fn signal(&self, event: &str) -> String {
        let engine = self.server.engine();
        let topics: Vec<_> = self.topics.iter().map(|(topic, _)| topic.as_str()).collect();
        let id = MessageId::random(engine).to_string();
        json!({ "id": id, "time": engine.now_ms() / 1_000, "event": event, "topic": topics.join(",") })
            .to_string()
    }

    fn render(&self, message: &Message) -> String {
        let mut event = match &message.body {
            Body::Text(text) => json!({ "event": "message", "message": text }),
            Body::Binary(text) => json!({ "event": "message", "message": text, "encoding": "base64" }),
            Body::Alert(alert) => alert.render(&self.base_url),
            // The subscriber has encrypted these.
            Body::Unencrypted(..) => json!({ "event": "keepalive" }),
        };
        let topic = self.topics.iter().find(|(_, channel)| *channel == message.channel);
        event["topic"] = topic.map(|(topic, _)| topic.as_str()).into();
        event["id"] = message.id.to_string().into();
        event["time"] = (message.time_ms / 1_000).into();
        event.to_string()
    }

    async fn run_socket(mut self: Box<Self>, mut socket: Socket) -> Option<()> {
        socket.send(self.signal("open")).await?;
        loop {
            let task = tokio::select! {
                task = self.subscriber.wait() => task,
                text = socket.receive() => {
                    text?;
                    continue;
                }
            };
            match task {
                Task::Send(message) => socket.send(self.render(&message)).await?,
                Task::CatchUp => Box::pin(self.subscriber.catch_up()).await.ok()?,
                Task::Close => return None,
            }
        }
    }

    async fn next_line(&mut self) -> Option<String> {
        let interval = LINE_KEEPALIVE.min(self.server.settings.keepalive);
        loop {
            match tokio::time::timeout(interval, self.subscriber.wait()).await {
                Ok(Task::Send(message)) => return Some(self.render(&message)),
                Ok(Task::CatchUp) => Box::pin(self.subscriber.catch_up()).await.ok()?,
                Ok(Task::Close) => return None,
                Err(_) => return Some(self.signal("keepalive")),
            }
        }
    }
}

/// Sends messages over a WebSocket.
pub(crate) async fn socket(Extension(server): Extension<PushServer>, mut parts: Parts) -> Result<Response> {
    let upgrade = WebSocketUpgrade::from_request_parts(&mut parts, &()).await.map_err(|_| unrecognised())?;
    let keepalive = server.settings.keepalive;
    let session = Session::open(server, &mut parts).await?;
    Ok(with_small_buffers(upgrade).on_upgrade(move |socket| async move {
        session.run_socket(Socket::new(socket, keepalive)).await;
    }))
}

/// Sends one message in each line. A poll ends after the missed ones.
pub(crate) async fn lines(Extension(server): Extension<PushServer>, mut parts: Parts) -> Result<Response> {
    let mut session = Session::open(server, &mut parts).await?;
    if session.is_poll {
        let mut text = String::new();
        while let Some(message) = session.subscriber.take_missed() {
            text += &(session.render(&message) + "\n");
        }
        return Ok((LINE_HEADERS, text).into_response());
    }
    let first = stream::iter([session.signal("open")]);
    let rest =
        stream::unfold(session, |mut session| async move { Some((session.next_line().await?, session)) });
    let lines = first.chain(rest).map(|line| Ok::<_, Infallible>(line + "\n"));
    Ok((LINE_HEADERS, HttpBody::from_stream(lines)).into_response())
}

/// Tells the app that it needs no login.
pub(crate) async fn auth(Path(list): Path<String>) -> Result<Json<Value>> {
    parse_topics(&list).ok_or_else(unrecognised)?;
    Ok(Json(json!({ "success": true })))
}
