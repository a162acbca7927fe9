//! Keeps a tunnel open from this node to each edge of its site.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use alphorn_cluster::Members;
use alphorn_egress::{Destinations, Egress};
use alphorn_engine::Engine;
use alphorn_federation::config::host_and_port;
use alphorn_federation::organisation::{edges, is_change};
use alphorn_federation::pinning::{PinnedKey, TUNNEL_HOST};
use alphorn_host::checks::Check;
use alphorn_host::doctor::Finding;
use alphorn_host::node::{Node, after_unmute};
use alphorn_worker::{Backoff, NextRound, Worker};
use anyhow::Context as _;
use axum::body::Body;
use axum::response::{IntoResponse as _, Response};
use http::{Method, Request};
use hyper::body::Incoming;
use hyper::server::conn::http2::Builder;
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use parking_lot::Mutex;
use serde_json::json;
use tokio::net::TcpStream;
use tokio::task::AbortHandle;
use tokio_rustls::TlsConnector;

use crate::entrance::{Entrance, Gate};
use crate::protocol::{
    CONNECTIONS_MAX, NodeState, PING_INTERVAL, PING_TIMEOUT, STATE_HEADER, STREAM_WINDOW_BYTES,
    TUNNEL_WINDOW_BYTES,
};
use crate::route::Route;

const CHECK: &str = "edge";
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const RETRY: Backoff = Backoff::new(Duration::from_millis(500), Duration::from_secs(5));
/// Besides those of clients, the edge has a stream for the node's state.
const STREAMS_MAX: u32 = CONNECTIONS_MAX + 1;

/// For each edge, why there is no tunnel; `None` while there is one.
type Problems = Mutex<BTreeMap<String, Option<String>>>;

struct Dialler {
    engine: Engine,
    members: Option<Members>,
    gate: Gate,
    tls: TlsConnector,
    problems: Arc<Problems>,
}

/// Opens the tunnels, follows changes of the edges, and adds their check.
pub fn start(node: &Node, key: &PinnedKey, entrance: &Entrance) -> anyhow::Result<()> {
    let dialler = Arc::new(Dialler {
        engine: node.engine.clone(),
        members: node.members.clone(),
        gate: Gate::new(node, entrance)?,
        tls: Arc::new(key.client_config()?).into(),
        problems: Arc::default(),
    });
    let check = Check::often(CHECK, "operate/sites/edge.md#if-the-edge-is-not-reached").local();
    // The check must not own the dialler, whose router owns the checks: the database would never close.
    node.checks.add(check, &dialler.problems, |problems| std::future::ready(Ok(findings(&problems))));

    let public = node.config.public_base_url.as_deref().and_then(|url| Route::of(url, &key.fingerprint));
    let calls = entrance.calls.clone().zip(public);
    tokio::spawn(after_unmute(async move {
        let tasks = Mutex::new(BTreeMap::new());
        let round = || async {
            let wanted = dialler.engine.read(edges).await?;
            if let Some((calls, public)) = calls.as_ref().filter(|_| !wanted.is_empty()) {
                calls.offer_tls_address(&format!("{}:{}", public.host, public.port));
            }
            dialler.keep_only(&mut tasks.lock(), wanted);
            Ok(NextRound::OnTrigger)
        };
        Worker::new("edges").on_change(&dialler.engine.changes(is_change)).run(round).await;
    }));
    Ok(())
}

impl Dialler {
    fn keep_only(self: &Arc<Self>, tasks: &mut BTreeMap<String, AbortHandle>, wanted: Vec<String>) {
        tasks.extract_if(.., |edge, _| !wanted.contains(edge)).for_each(|(_, task)| task.abort());
        self.problems.lock().retain(|edge, _| wanted.contains(edge));

        for edge in wanted {
            self.problems
                .lock()
                .entry(edge.clone())
                .or_insert_with(|| Some("it is still connecting".to_owned()));
            tasks
                .entry(edge.clone())
                .or_insert_with(|| tokio::spawn(Arc::clone(self).keep_open(edge)).abort_handle());
        }
    }

    fn note(&self, edge: &str, problem: Option<String>) -> Option<String> {
        std::mem::replace(self.problems.lock().get_mut(edge)?, problem)
    }

    async fn keep_open(self: Arc<Self>, edge: String) {
        let mut backoff = RETRY;
        loop {
            let ended = Box::pin(self.serve(&edge)).await;
            let problem =
                ended.map_or_else(|error| format!("{error:#}"), |()| "the connection has ended".to_owned());

            if self.note(&edge, Some(problem.clone())).is_none() {
                tracing::warn!(edge, problem, "the tunnel to an edge has ended");
                backoff.reset();
            }
            tokio::time::sleep(backoff.next_pause()).await;
        }
    }

    async fn serve(self: &Arc<Self>, edge: &str) -> anyhow::Result<()> {
        let (host, port) = host_and_port(edge).context("its address is invalid")?;
        let stream = Egress::new(Destinations::All, CONNECT_TIMEOUT, None)?.open_tcp(&host, port).await?;
        stream.set_nonblocking(true)?;
        stream.set_nodelay(true)?;
        let handshake = self.tls.connect(TUNNEL_HOST.try_into()?, TcpStream::from_std(stream)?);
        let stream =
            tokio::time::timeout(CONNECT_TIMEOUT, handshake).await.context("it does not respond")??;

        let mut builder = Builder::new(TokioExecutor::new());
        builder.timer(TokioTimer::new()).max_concurrent_streams(STREAMS_MAX);
        builder
            .initial_stream_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(TUNNEL_WINDOW_BYTES);
        builder.keep_alive_interval(PING_INTERVAL).keep_alive_timeout(PING_TIMEOUT);
        // Clients that give up must not end the tunnel of all others.
        builder.max_pending_accept_reset_streams(STREAMS_MAX as usize);

        let service =
            service_fn(|request| std::future::ready(Ok::<_, Infallible>(self.respond(edge, request))));
        let mut connection = std::pin::pin!(builder.serve_connection(TokioIo::new(stream), service));
        let served = match tokio::time::timeout(CONNECT_TIMEOUT, &mut connection).await {
            Ok(served) => served,
            // Pings begin only after the edge has spoken.
            Err(_) if self.problems.lock().get(edge) != Some(&None) => {
                anyhow::bail!("it is silent, and may be no edge")
            }
            Err(_) => connection.await,
        };
        served.context("it has ended the connection, or has no route for this site")
    }

    fn respond(&self, edge: &str, request: Request<Incoming>) -> Response {
        if request.method() == Method::CONNECT {
            let mut response = Response::new(Body::empty());
            *response.status_mut() = self.gate.admit(request);
            return response;
        }

        if self.note(edge, None).is_some() {
            tracing::info!(edge, "the tunnel to an edge is open");
        }
        [(STATE_HEADER, json!(self.state()).to_string())].into_response()
    }

    fn state(&self) -> NodeState {
        let members = self.members.as_ref();
        NodeState {
            is_serving: !members.is_some_and(Members::is_fenced),
            epoch: self.engine.epochs().current(),
            is_active: members.is_none_or(Members::is_active),
            is_ready: members
                .is_none_or(|members| members.nodes().iter().any(|node| node.here && node.ready)),
        }
    }
}

fn findings(problems: &Problems) -> Vec<Finding> {
    let finding = |(edge, problem): (&String, &Option<String>)| match problem {
        None => Finding::good(CHECK, format!("the tunnel to the edge at {edge} is open")).about(edge),
        Some(problem) => {
            let found = format!("people outside cannot connect through the edge at {edge}: {problem}");
            let remedy = "check that machine and the line to it; `alphorn edge add` prints the command that starts the edge";
            Finding::fault(CHECK, found, remedy).about(edge)
        }
    };
    problems.lock().iter().map(finding).collect()
}
