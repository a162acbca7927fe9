//! Mozilla's push protocol, which Firefox speaks on a WebSocket. The id of a browser and the addresses of its subscriptions
//! are sealed values, so nothing is stored.

use std::{collections::VecDeque, net::IpAddr, time::Duration};

use alphorn_engine::{
    budget::Subject,
    push::{ENDPOINT_PATH, Subscription, channel_of},
};
use alphorn_http::{PeerAddr, Result};
use alphorn_model::{Aggregate, Fact, Refusal, fact::AccountFact, secret};
use axum::{
    Extension,
    extract::ws::{WebSocketUpgrade, rejection::WebSocketUpgradeRejection},
    response::Response,
};
use http::{HeaderMap, Uri};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::server::{
    PushServer,
    hub::Task,
    message::{Body, Message, MessageId},
    peers::PeerMessage,
    socket::{Socket, with_small_buffers},
    subscriber::{Request, Subscriber, pushers_of},
};

const BROWSER_PURPOSE: &str = "push browser";

const HELLO_TIMEOUT: Duration = Duration::from_secs(10);

/// Firefox recognises its last ten messages if they arrive again.
const MISSED_MAX: usize = 10;

const UNACKNOWLEDGED_MAX: usize = 64;

/// The code with which Firefox confirms that a service worker has received a message.
const DELIVERED: u16 = 100;

/// What a browser sends.
#[derive(Debug, Deserialize)]
#[serde(tag = "messageType", rename_all = "snake_case")]
pub enum Command {
    /// The first message.
    Hello {
        /// The id that the browser has received earlier.
        uaid: Option<String>,
    },
    /// Asks for the address of a new subscription.
    Register {
        /// The id of the subscription.
        #[serde(rename = "channelID")]
        id: String,
    },
    /// Ends a subscription.
    Unregister {
        /// The id of the subscription.
        #[serde(rename = "channelID")]
        id: String,
    },
    /// Confirms messages.
    Ack {
        /// The messages.
        updates: Vec<Update>,
    },
    /// Asks for an empty object. It is sent as one, too.
    Ping,
    /// Broadcasts and error reports, which need no response.
    #[serde(other)]
    Other,
}

/// A confirmed message.
#[derive(Debug, Deserialize)]
pub struct Update {
    version: String,
    code: Option<u16>,
}

impl Command {
    /// Parses a message; `None` if it is invalid.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        if text.trim() == "{}" {
            return Some(Self::Ping);
        }
        let command = alphorn_model::json::parse(text.as_bytes()).ok()?;
        let is_uuid =
            |id: &str| id.len() <= 36 && id.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-');
        match &command {
            Self::Register { id } | Self::Unregister { id } if !is_uuid(id) => None,
            _ => Some(command),
        }
    }
}

/// Accepts the WebSocket of a browser.
pub(crate) async fn socket(
    Extension(server): Extension<PushServer>,
    address: PeerAddr,
    headers: HeaderMap,
    uri: Uri,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
) -> Result<Response> {
    let upgrade = upgrade.map_err(|_| Refusal::invalid_param("expected a WebSocket"))?;
    // The connection counts for its network until it has said who it is.
    let share = server.connections.take(&Subject::address(address.ip()), 1);
    let share = share.map_err(|_| alphorn_http::rate_limited(30_000))?;
    let base_url = server.base_url(&headers, &uri);
    Ok(with_small_buffers(upgrade).protocols(["push-notification"]).on_upgrade(move |socket| async move {
        let mut socket = Socket::new(socket, server.settings.keepalive);
        let greeting =
            tokio::time::timeout(HELLO_TIMEOUT, Box::pin(greet(server, &mut socket, address.ip(), base_url)));
        let session = tokio::select! {
            session = greeting => session.ok().flatten(),
            () = share.revoked() => None,
        };
        drop(share);
        if let Some(session) = session {
            session.run(socket).await;
        }
    }))
}

async fn greet(
    server: PushServer,
    socket: &mut Socket,
    address: IpAddr,
    base_url: String,
) -> Option<Box<Session>> {
    let Command::Hello { uaid } = Command::parse(&socket.receive().await?)? else { return None };
    let (engine, secrets) = (server.engine(), server.engine().signer().secrets());
    // A new id makes the browser drop the subscriptions that it had with another push service.
    let known = uaid.filter(|uaid| secrets.open(BROWSER_PURPOSE, uaid).is_some());
    let uaid = known.unwrap_or_else(|| {
        secrets.seal(BROWSER_PURPOSE, secret::alphanumeric(engine.entropy(), 8).as_bytes(), engine.entropy())
    });
    let channel = channel_of(&uaid);
    let since = server.statuses.get(&channel).acknowledged;
    let request = Request { address, channels: vec![channel.clone()], since, missed_max: MISSED_MAX };
    let subscriber = Subscriber::open(&server, request).await.ok()?;
    if !subscriber.has_pusher() {
        server.app.limits().check("unknown push topic", Subject::address(address)).ok()?;
    }
    let hello =
        json!({ "messageType": "hello", "uaid": uaid, "status": 200, "use_webpush": true, "broadcasts": {} });
    socket.send(hello.to_string()).await?;
    Some(Box::new(Session { server, subscriber, channel, base_url, unacknowledged: VecDeque::new() }))
}

struct Session {
    server: PushServer,
    subscriber: Subscriber,
    channel: String,
    base_url: String,
    unacknowledged: VecDeque<MessageId>,
}

impl Session {
    async fn run(mut self: Box<Self>, mut socket: Socket) -> Option<()> {
        loop {
            let response = tokio::select! {
                task = self.subscriber.wait() => match task {
                    Task::Send(message) => Some(self.render(&message)),
                    Task::CatchUp => {
                        Box::pin(self.subscriber.catch_up()).await.ok()?;
                        None
                    }
                    Task::Close => return None,
                },
                text = socket.receive() => Box::pin(self.execute(Command::parse(&text?)?)).await,
            };
            if let Some(response) = response {
                socket.send(response.to_string()).await?;
            }
        }
    }

    fn render(&mut self, message: &Message) -> Value {
        if self.unacknowledged.len() >= UNACKNOWLEDGED_MAX {
            self.unacknowledged.pop_front();
        }
        self.unacknowledged.push_back(message.id);
        let version = message.id.to_string();
        let mut update =
            json!({ "messageType": "notification", "channelID": message.subscription, "version": version });
        if let Body::Binary(data) = &message.body
            && !data.is_empty()
        {
            update["data"] = data.trim_end_matches('=').replace('+', "-").replace('/', "_").into();
            update["headers"] = json!({ "encoding": "aes128gcm" });
        }
        update
    }

    /// Returns the response, if the command has one.
    async fn execute(&mut self, command: Command) -> Option<Value> {
        match command {
            Command::Ping => Some(json!({})),
            Command::Register { id } => {
                let token =
                    Subscription { channel: self.channel.clone(), id: id.clone() }.seal(self.server.engine());
                let endpoint = format!("{}{ENDPOINT_PATH}{token}", self.base_url);
                Some(
                    json!({ "messageType": "register", "channelID": id, "status": 200, "pushEndpoint": endpoint }),
                )
            }
            Command::Unregister { id } => {
                let removal = remove_pushers(&self.server, self.channel.clone(), &id);
                let is_removed = !self.subscriber.has_pusher()
                    || self.subscriber.charged_to_network(removal).await.is_ok();
                let status = if is_removed { 200 } else { 503 };
                Some(json!({ "messageType": "unregister", "channelID": id, "status": status }))
            }
            Command::Ack { updates } => {
                updates.iter().for_each(|update| self.acknowledge(update));
                None
            }
            Command::Hello { .. } | Command::Other => None,
        }
    }

    fn acknowledge(&mut self, update: &Update) {
        let id = MessageId::parse(&update.version);
        let index = self.unacknowledged.iter().position(|sent| Some(*sent) == id);
        if let Some(id) = index.and_then(|index| self.unacknowledged.remove(index)) {
            let is_delivered = update.code.is_none_or(|code| code == DELIVERED);
            self.server.announce(PeerMessage::Acknowledged {
                channel: self.channel.clone(),
                id,
                is_delivered,
            });
        }
    }
}

async fn remove_pushers(server: &PushServer, channel: String, subscription: &str) -> Result<(), Refusal> {
    let pushers =
        server.engine().read_short(move |reader| pushers_of(reader, std::slice::from_ref(&channel))).await?;
    for pusher in pushers.into_iter().filter(|pusher| pusher.subscription.as_deref() == Some(subscription)) {
        let fact = AccountFact::PusherRemoved { app_id: pusher.app_id, pushkey: pusher.pushkey };
        server.engine().append_facts(Aggregate::User(pusher.user), vec![Fact::Account(fact)]).await?;
    }
    Ok(())
}
