//! The WebSocket on which Asterisk reports what happens in the calls of one application.

use std::{collections::HashMap, sync::Arc, time::Duration};

use alphorn_egress::Stream;
use futures_util::{SinkExt as _, StreamExt as _};
use parking_lot::Mutex;
use serde_json::Value;
use tokio::{sync::mpsc, task::JoinHandle};
use tokio_tungstenite::{WebSocketStream, tungstenite::Message};

/// After this silence, Asterisk is pinged. After twice that, the connection is given up.
const PING_INTERVAL: Duration = Duration::from_secs(10);

/// Events that wait for one call. Keys can use half of that, so that they cannot displace the end of the call.
const EVENTS_MAX: usize = 64;

/// What happened in a call.
#[derive(Debug, PartialEq, Eq)]
pub enum Event {
    /// The phone rings.
    Ringing,
    /// The carrier plays something: a ringing tone, or an announcement that the call has failed.
    Progress,
    /// A person or a machine has picked up.
    PickedUp,
    /// A key was pressed. Keys without a digit are 0.
    Key(u8),
    /// A recording has ended.
    PlaybackEnded {
        /// The id of the playback.
        id: String,
        /// Whether it was not played to its end.
        failed: bool,
    },
    /// The call has ended, with a cause of ITU-T Q.850.
    HungUp(u64),
}

/// Returns the id of the call and the event, if a message of Asterisk matters.
#[must_use]
pub fn parse_event(message: &[u8]) -> Option<(String, Event)> {
    let message: Value = alphorn_model::json::parse(message).ok()?;
    let text = |pointer| message.pointer(pointer).and_then(Value::as_str);
    let event = match text("/type")? {
        "Dial" if text("/dialstatus")? == "RINGING" => Event::Ringing,
        "Dial" if text("/dialstatus")? == "PROGRESS" => Event::Progress,
        "ChannelStateChange" if text("/channel/state")? == "Ringing" => Event::Ringing,
        "StasisStart" => Event::PickedUp,
        "ChannelDtmfReceived" => Event::Key(text("/digit")?.parse().unwrap_or(0)),
        "PlaybackFinished" => Event::PlaybackEnded {
            id: text("/playback/id")?.to_owned(),
            failed: text("/playback/state")? == "failed",
        },
        "StasisEnd" | "ChannelDestroyed" => Event::HungUp(message["cause"].as_u64().unwrap_or(0)),
        _ => return None,
    };
    let call = text("/channel/id").or(text("/peer/id"));
    Some((call.or_else(|| text("/playback/target_uri")?.strip_prefix("channel:"))?.to_owned(), event))
}

/// The queues of calls by their ids; `None` when the connection has ended.
type Listeners = Arc<Mutex<Option<HashMap<String, mpsc::Sender<Event>>>>>;

/// A connection. It is closed when this value is dropped.
pub(super) struct Events {
    pub(super) application: String,
    listeners: Listeners,
    task: JoinHandle<()>,
}

impl Events {
    pub(super) fn start(application: String, socket: WebSocketStream<Box<dyn Stream>>) -> Self {
        let listeners = Arc::new(Mutex::new(Some(HashMap::new())));
        Self { application, task: tokio::spawn(distribute(socket, Arc::clone(&listeners))), listeners }
    }

    pub(super) fn is_open(&self) -> bool {
        self.listeners.lock().is_some()
    }

    /// Returns the events of a call. They end with the connection.
    pub(super) fn listen(&self, call: &str) -> mpsc::Receiver<Event> {
        let (sender, receiver) = mpsc::channel(EVENTS_MAX);
        if let Some(listeners) = &mut *self.listeners.lock() {
            listeners.retain(|_, listener| !listener.is_closed());
            listeners.insert(call.to_owned(), sender);
        }
        receiver
    }
}

impl Drop for Events {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn distribute(mut socket: WebSocketStream<Box<dyn Stream>>, listeners: Listeners) {
    let mut is_silent = false;
    loop {
        match tokio::time::timeout(PING_INTERVAL, socket.next()).await {
            Ok(Some(Ok(message))) => {
                is_silent = false;
                if let Some((call, event)) = parse_event(&message.into_data())
                    && let Some(listener) = listeners.lock().as_ref().and_then(|all| all.get(&call))
                    && (listener.capacity() > EVENTS_MAX / 2 || !matches!(event, Event::Key(_)))
                {
                    let _call_ended = listener.try_send(event);
                }
            }
            Err(_) if !is_silent && socket.send(Message::Ping("alphorn".into())).await.is_ok() => {
                is_silent = true;
            }
            _ => break,
        }
    }
    *listeners.lock() = None;
}
