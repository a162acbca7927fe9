//! The tunnels that nodes have opened to this edge, and the choice among them.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use axum::body::Body;
use http::{Request, StatusCode};
use hyper::client::conn::http2::{Builder, SendRequest};
use hyper::upgrade::Upgraded;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::watch;

use crate::protocol::{
    CLIENT_HEADER, NodeState, PING_INTERVAL, PING_TIMEOUT, STATE_HEADER, STATE_URL, STREAM_WINDOW_BYTES,
    TUNNEL_WINDOW_BYTES,
};

const STATE_INTERVAL: Duration = Duration::from_secs(1);
const STATE_BYTES_MAX: usize = 1_024;
const TUNNELS_OF_SITE_MAX: usize = 32;
const SEND_BUFFER_BYTES: usize = 32 << 10;

/// The tunnel of one node.
pub(crate) struct Tunnel {
    sender: SendRequest<Body>,
    address: SocketAddr,
    state: Mutex<NodeState>,
    /// Changes when its clients have to connect again, because another site serves them better.
    pub(crate) dismissals: watch::Sender<()>,
}

impl Tunnel {
    /// Opens a stream to one of the node's listeners.
    pub(crate) async fn connect(
        &self,
        listener: &str,
        client: SocketAddr,
    ) -> anyhow::Result<TokioIo<Upgraded>> {
        let request =
            Request::connect(listener).header(CLIENT_HEADER, client.to_string()).body(Body::empty())?;
        let response = self.sender.clone().send_request(request).await?;
        anyhow::ensure!(response.status() == StatusCode::OK, "the site refuses: {}", response.status());
        Ok(TokioIo::new(hyper::upgrade::on(response).await?))
    }

    async fn ask_state(&self) -> anyhow::Result<()> {
        let response = self.sender.clone().send_request(Request::get(STATE_URL).body(Body::empty())?).await?;
        let state = response.headers().get(STATE_HEADER).filter(|state| state.len() <= STATE_BYTES_MAX);
        *self.state.lock() = serde_json::from_slice(state.context("the node tells no state")?.as_bytes())?;
        Ok(())
    }
}

/// The tunnels, by the fingerprint of their site.
#[derive(Default)]
pub(crate) struct Tunnels {
    by_site: Mutex<HashMap<String, Vec<Arc<Tunnel>>>>,
    hasher: RandomState,
}

impl Tunnels {
    /// Returns the best tunnel of a site. A client keeps its node, because a call's signalling and sound must meet there.
    pub(crate) fn choose(&self, site: &str, client: IpAddr) -> Option<Arc<Tunnel>> {
        let by_site = self.by_site.lock();
        let rank =
            |tunnel: &&Arc<Tunnel>| (*tunnel.state.lock(), self.hasher.hash_one((client, tunnel.address)));
        by_site.get(site)?.iter().max_by_key(rank).cloned()
    }

    /// Uses a connection of a node as a tunnel until it fails.
    pub(crate) async fn serve(
        &self,
        site: &str,
        address: SocketAddr,
        stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    ) -> anyhow::Result<()> {
        let mut builder = Builder::new(TokioExecutor::new());
        builder.timer(TokioTimer::new()).max_send_buf_size(SEND_BUFFER_BYTES);
        builder
            .initial_stream_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(TUNNEL_WINDOW_BYTES);
        builder
            .keep_alive_interval(PING_INTERVAL)
            .keep_alive_timeout(PING_TIMEOUT)
            .keep_alive_while_idle(true);
        let (sender, connection) = builder.handshake(TokioIo::new(stream)).await?;

        let tunnel =
            Arc::new(Tunnel { sender, address, state: Mutex::default(), dismissals: watch::Sender::new(()) });
        self.add(site, &tunnel)?;
        tracing::info!(site, %address, "a node has opened a tunnel");

        let ended = tokio::select! {
            ended = connection => ended.map_err(anyhow::Error::from),
            ended = self.follow(site, &tunnel) => ended,
        };

        self.by_site.lock().entry(site.to_owned()).or_default().retain(|other| !Arc::ptr_eq(other, &tunnel));
        tunnel.dismissals.send_replace(());
        tracing::warn!(site, %address, "the tunnel of a node has ended");
        ended
    }

    fn add(&self, site: &str, tunnel: &Arc<Tunnel>) -> anyhow::Result<()> {
        let mut by_site = self.by_site.lock();
        let tunnels = by_site.entry(site.to_owned()).or_default();
        anyhow::ensure!(tunnels.len() < TUNNELS_OF_SITE_MAX, "the site has {TUNNELS_OF_SITE_MAX} tunnels");
        tunnels.push(Arc::clone(tunnel));
        Ok(())
    }

    async fn follow(&self, site: &str, tunnel: &Tunnel) -> anyhow::Result<()> {
        loop {
            tunnel.ask_state().await?;

            // A node that only pauses for an election, or hands its calls over before it stops, keeps its clients.
            let rank = |tunnel: &Tunnel| NodeState { is_ready: false, ..*tunnel.state.lock() };
            let best = self.choose(site, tunnel.address.ip());
            if best.is_some_and(|best| rank(&best) > rank(tunnel)) {
                tunnel.dismissals.send_replace(());
            }
            tokio::time::sleep(STATE_INTERVAL).await;
        }
    }
}
