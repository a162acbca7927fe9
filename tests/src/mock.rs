//! An HTTP server whose responses a test decides. It records all requests.

use std::{
    io,
    net::{Ipv4Addr, SocketAddr},
    sync::{Arc, Mutex, PoisonError},
};

use http::{HeaderMap, Request, Response};
use http_body_util::BodyExt as _;
use hyper::{body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::TokioIo;
use tokio::{net::TcpListener, task::JoinHandle};

/// A request that was received.
#[derive(Debug, Clone)]
pub struct Call {
    /// The method and the target, as in the request line.
    pub line: String,
    /// The headers.
    pub headers: HeaderMap,
    /// The body.
    pub body: String,
    /// The status of the response; 0 if there was none.
    pub status: u16,
}

/// The status and body of the response to a request. With status 0, it never comes.
type Responder = Box<dyn Fn(&Call) -> (u16, String) + Send>;

struct State {
    respond: Responder,
    calls: Vec<Call>,
}

/// A server, which runs until it is dropped.
pub struct Mock {
    /// The address on which it listens.
    pub address: SocketAddr,
    state: Arc<Mutex<State>>,
    task: JoinHandle<()>,
}

impl Mock {
    /// Starts a server that accepts everything.
    ///
    /// # Errors
    /// If no port is free.
    pub async fn start() -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let state = State { respond: Box::new(|_| (200, "{}".to_owned())), calls: Vec::new() };
        let (address, state) = (listener.local_addr()?, Arc::new(Mutex::new(state)));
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

    /// Decides the further responses.
    pub fn respond_with(&self, respond: impl Fn(&Call) -> (u16, String) + Send + 'static) {
        self.state.lock().unwrap_or_else(PoisonError::into_inner).respond = Box::new(respond);
    }

    /// Gives all further requests the same response.
    pub fn respond(&self, status: u16, body: &'static str) {
        self.respond_with(move |_| (status, body.to_owned()));
    }

    /// The requests so far whose line or body contains a text.
    #[must_use]
    pub fn calls(&self, text: &str) -> Vec<Call> {
        let state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        state
            .calls
            .iter()
            .filter(|call| call.line.contains(text) || call.body.contains(text))
            .cloned()
            .collect()
    }

    /// Returns true if a request with this text has succeeded.
    #[must_use]
    pub fn has_accepted(&self, text: &str) -> bool {
        self.calls(text).iter().any(|call| (200..300).contains(&call.status))
    }
}

impl Drop for Mock {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn respond(request: Request<Incoming>, state: Arc<Mutex<State>>) -> io::Result<Response<String>> {
    let (parts, body) = request.into_parts();
    let body =
        String::from_utf8_lossy(&body.collect().await.map_err(io::Error::other)?.to_bytes()).into_owned();
    let call =
        Call { line: format!("{} {}", parts.method, parts.uri), headers: parts.headers, body, status: 0 };
    let (status, body) = {
        let mut state = state.lock().unwrap_or_else(PoisonError::into_inner);
        let (status, body) = (state.respond)(&call);
        state.calls.push(Call { status, ..call });
        (status, body)
    };
    if status == 0 {
        std::future::pending::<()>().await;
    }
    Response::builder()
        .status(status)
        .header("content-type", "application/json")
        .body(body)
        .map_err(io::Error::other)
}
