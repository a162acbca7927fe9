//! A phone system for tests, with the part of Asterisk's REST interface that alerts use. The test operates the phones.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use futures_util::{SinkExt as _, StreamExt as _};
use http::{Request, Response};
use http_body_util::BodyExt as _;
use hyper::{body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use tokio::{net::TcpListener, sync::mpsc};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::{Message, handshake::derive_accept_key, protocol::Role};

use super::until;

/// A speech program whose samples are the bytes of the language and the text, so that tests can read what is said.
pub const SPEECH_COMMAND: &str = r#"speech_command = ['sh', '-c', 'printf "RIFF0000WAVEfmt \20\0\0\0\1\0\1\0\100\37\0\0\200\76\0\0\2\0\20\0data0000{language} "; cat']"#;

/// Returns the server's configuration for a phone system.
#[must_use]
pub fn config(name: &str, address: SocketAddr) -> String {
    format!(
        "[[alerts.voice.asterisk]]\nname = '{name}'\nurl = 'http://{address}/ari'\nuser = 'alphorn'\n\
         password = 'ari-secret'\nendpoint = 'PJSIP/{{to}}@trunk'\ncaller_id = '+41445550100'\n"
    )
}

/// A call.
#[derive(Debug, Clone, Default)]
pub struct Call {
    id: String,
    application: String,
    /// What was dialled.
    pub endpoint: String,
    /// `Ringing`, `Up` or `Ended`.
    pub state: &'static str,
    /// The ids and media of its playbacks.
    pub playbacks: Vec<(String, String)>,
}

#[derive(Default)]
struct State {
    calls: Vec<Call>,
    applications: HashMap<String, mpsc::Sender<Value>>,
}

/// A phone system. Calls are numbered from 0.
#[derive(Clone)]
pub struct PhoneSystem {
    /// Where it listens.
    pub address: SocketAddr,
    state: Arc<Mutex<State>>,
}

impl PhoneSystem {
    /// Starts a phone system, which runs until the test ends.
    pub async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let system = Self { address: listener.local_addr().unwrap(), state: Arc::default() };
        let shared = system.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let system = shared.clone();
                let service = service_fn(move |request| system.clone().respond(request));
                tokio::spawn(
                    http1::Builder::new().serve_connection(TokioIo::new(stream), service).with_upgrades(),
                );
            }
        });
        system
    }

    /// All calls so far.
    #[must_use]
    pub fn calls(&self) -> Vec<Call> {
        self.state.lock().unwrap().calls.clone()
    }

    /// Waits until a call is in a state.
    pub async fn wait_for(&self, call: usize, state: &str) -> Call {
        until(&format!("call {call}: {state}"), async || {
            self.calls().get(call).is_some_and(|call| call.state == state)
        })
        .await;
        self.calls().remove(call)
    }

    /// Reports an event of a call, which is then in this state.
    pub fn report(&self, call: usize, new_state: &'static str, mut event: Value) {
        let State { calls, applications } = &mut *self.state.lock().unwrap();
        calls[call].state = new_state;
        event["channel"] = json!({ "id": calls[call].id, "state": new_state });
        let _disconnected = applications[&calls[call].application].try_send(event);
    }

    async fn respond(self, request: Request<Incoming>) -> http::Result<Response<String>> {
        assert_eq!(request.headers()["authorization"], "Basic YWxwaG9ybjphcmktc2VjcmV0");
        let (method, uri) = (request.method().clone(), request.uri().clone());
        if uri.path() == "/ari/events" {
            let accept = derive_accept_key(request.headers()["sec-websocket-key"].as_bytes());
            let (sender, events) = mpsc::channel(100);
            self.state.lock().unwrap().applications.insert(uri.query().unwrap().replace("app=", ""), sender);
            tokio::spawn(forward(request, events));
            let response = Response::builder()
                .status(101)
                .header("connection", "upgrade")
                .header("upgrade", "websocket");
            return response.header("sec-websocket-accept", accept).body(String::new());
        }
        let body = request.collect().await.map(|body| body.to_bytes()).unwrap_or_default();
        let path: Vec<_> = uri.path().split('/').skip(2).collect();
        let response =
            self.execute(method.as_str(), &path, &serde_json::from_slice(&body).unwrap_or_default());
        Response::builder()
            .status(if response.is_some() { 200 } else { 404 })
            .body(json!(response).to_string())
    }

    fn execute(&self, method: &str, path: &[&str], body: &Value) -> Option<Value> {
        let ["channels", id, rest @ ..] = path else { return Some(json!({})) };
        let (text, mut state) =
            (|name: &str| body[name].as_str().unwrap().to_owned(), self.state.lock().unwrap());
        if method == "POST" && rest.is_empty() {
            let (id, application, endpoint) = ((*id).to_owned(), text("app"), text("endpoint"));
            let ringing = json!({ "type": "Dial", "dialstatus": "RINGING", "peer": { "id": id } });
            state.applications[&application].try_send(ringing).ok()?;
            state.calls.push(Call { id, application, endpoint, state: "Ringing", playbacks: Vec::new() });
        }
        let call = state.calls.iter_mut().find(|call| call.id == *id && call.state != "Ended")?;
        match (method, rest) {
            ("DELETE", []) => call.state = "Ended",
            ("POST", ["play", playback]) => call.playbacks.push(((*playback).to_owned(), text("media"))),
            ("GET", ["variable"]) => return Some(json!({ "value": call.application })),
            _ => {}
        }
        Some(json!({ "state": call.state }))
    }
}

async fn forward(request: Request<Incoming>, mut events: mpsc::Receiver<Value>) -> Option<()> {
    let stream = TokioIo::new(hyper::upgrade::on(request).await.ok()?);
    let mut socket = WebSocketStream::from_raw_socket(stream, Role::Server, None).await;
    loop {
        tokio::select! {
            event = events.recv() => socket.send(Message::text(event?.to_string())).await.ok()?,
            ping = socket.next() => drop(ping?.ok()?),
        }
    }
}
