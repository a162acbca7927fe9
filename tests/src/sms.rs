//! An SMS gateway for tests. It records what it accepts, and can fail or hang.

use std::{
    io,
    net::{Ipv4Addr, SocketAddr},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use http::{Request, Response, StatusCode};
use http_body_util::BodyExt as _;
use hyper::{body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::TokioIo;
use serde_json::Value;
use tokio::{net::TcpListener, task::JoinHandle};

/// The credential that the gateway requires.
pub const API_KEY: &str = "a-gateway-key-for-tests";

/// A text message that was accepted.
#[derive(Debug, Clone)]
pub struct ReceivedSms {
    /// The idempotency key.
    pub id: String,
    /// The number.
    pub to: String,
    /// The text.
    pub text: String,
}

/// How the gateway treats requests.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Behaviour {
    /// It accepts messages.
    #[default]
    Accept,
    /// It responds with status 500.
    Fail,
    /// It responds with status 400.
    Refuse,
    /// It responds with status 429.
    Throttle,
    /// It closes connections.
    Die,
    /// It accepts messages, and never responds.
    Hang,
}

#[derive(Default)]
struct State {
    behaviour: Behaviour,
    messages: Vec<ReceivedSms>,
}

/// A gateway, which runs until it is dropped.
pub struct SmsGateway {
    /// The address on which it listens.
    pub address: SocketAddr,
    state: Arc<Mutex<State>>,
    task: JoinHandle<()>,
}

fn lock(state: &Mutex<State>) -> MutexGuard<'_, State> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}

impl SmsGateway {
    /// Starts a gateway.
    ///
    /// # Errors
    /// If no port is free.
    pub async fn start() -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let (address, state) = (listener.local_addr()?, Arc::<Mutex<State>>::default());
        let shared = Arc::clone(&state);
        let task = tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let state = Arc::clone(&shared);
                let service = service_fn(move |request| respond(request, Arc::clone(&state)));
                tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
            }
        });
        Ok(Self { address, state, task })
    }

    /// Returns the server's configuration for this gateway.
    #[must_use]
    pub fn config(&self, name: &str) -> String {
        let (address, body) = (self.address, r#"{"to": "{to}", "text": "{text}"}"#);
        format!(
            "[[alerts.sms_gateways]]\nname = '{name}'\nurl = 'http://{address}/send'\n\
             headers = ['X-Api-Key: {API_KEY}']\nbody = '{body}'\n"
        )
    }

    /// Changes how further requests are treated.
    pub fn set(&self, behaviour: Behaviour) {
        lock(&self.state).behaviour = behaviour;
    }

    /// The messages so far that contain a text.
    #[must_use]
    pub fn messages(&self, text: &str) -> Vec<ReceivedSms> {
        lock(&self.state).messages.iter().filter(|message| message.text.contains(text)).cloned().collect()
    }
}

impl Drop for SmsGateway {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn respond(request: Request<Incoming>, state: Arc<Mutex<State>>) -> io::Result<Response<String>> {
    let (parts, body) = request.into_parts();
    if parts.method == "HEAD" && lock(&state).behaviour == Behaviour::Accept {
        return Ok(Response::new(String::new()));
    }
    let header = |name| parts.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let body: Value = serde_json::from_slice(&body.collect().await.map_err(io::Error::other)?.to_bytes())?;
    let field = |name: &str| body[name].as_str().unwrap_or_default().to_owned();
    let behaviour = lock(&state).behaviour;
    let mut response = Response::new(String::new());
    if behaviour == Behaviour::Die {
        return Err(io::ErrorKind::ConnectionReset.into());
    }
    if matches!(behaviour, Behaviour::Refuse | Behaviour::Throttle) {
        *response.status_mut() = if behaviour == Behaviour::Refuse {
            StatusCode::BAD_REQUEST
        } else {
            StatusCode::TOO_MANY_REQUESTS
        };
        return Ok(response);
    }
    if behaviour == Behaviour::Fail || header("x-api-key") != API_KEY {
        *response.status_mut() = StatusCode::INTERNAL_SERVER_ERROR;
        return Ok(response);
    }
    let message =
        ReceivedSms { id: header("idempotency-key").to_owned(), to: field("to"), text: field("text") };
    lock(&state).messages.push(message);
    if behaviour == Behaviour::Hang {
        std::future::pending::<()>().await;
    }
    Ok(response)
}
