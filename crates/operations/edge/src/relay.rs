//! The edge itself. It writes no file, and its own key exists only in memory.

use std::collections::BTreeSet;
use std::io::Cursor;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use alphorn_config::Config;
use alphorn_engine::budget::{Pool, PoolShare, network};
use alphorn_federation::pinning::{PinnedKey, TUNNEL_HOST, fingerprint, fingerprint_in};
use alphorn_host::metrics::Metrics;
use alphorn_listener::http_server::{HttpServer, bind};
use alphorn_model::{SystemEntropy, secret};
use anyhow::Context as _;
use axum::Router;
use axum::response::{IntoResponse as _, Redirect};
use futures_util::future::join_all;
use http::{HeaderMap, StatusCode, Uri, header};
use rustls::server::Acceptor;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;

use crate::protocol::{CONNECTIONS_MAX, FOR_CLIENTS, FOR_SITES};
use crate::route::Route;
use crate::tunnels::Tunnels;

/// Mobile carriers put many phones behind one address.
const CONNECTIONS_OF_NETWORK_MAX: u64 = 1_000;
const HELLO_BYTES_MAX: usize = 16 << 10;
const HELLO_TIMEOUT: Duration = Duration::from_secs(10);
/// After this time, a client that takes no data gives its buffers up.
const STALL_TIMEOUT: Duration = Duration::from_secs(60);
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
const KEY_CHARS: usize = 43;
const HTTP_PORT: u16 = 80;
const HTTPS_PORT: u16 = 443;

struct Relay {
    routes: Vec<Route>,
    tls: TlsAcceptor,
    tunnels: Tunnels,
    connections: Arc<Pool<IpAddr>>,
}

/// Runs the edge without end.
pub(crate) async fn run(routes: Vec<Route>, listen: Option<IpAddr>) -> anyhow::Result<()> {
    let mut listeners = Vec::new();
    for port in BTreeSet::from_iter(routes.iter().map(|route| route.port)) {
        let context =
            || format!("cannot listen on port {port}: an edge needs a machine or an address of its own");
        listeners.push(open(listen, port).await.with_context(context)?);
    }
    let _never_stops = redirect_http(&routes, listen).await;

    let sites = BTreeSet::from_iter(routes.iter().map(|route| route.fingerprint.clone()));
    let key = PinnedKey::derive(secret::alphanumeric(&SystemEntropy, KEY_CHARS).as_bytes())?;
    let tls =
        key.server_config(move |own| fingerprint(own).is_some_and(|found| sites.contains(&found)), None)?;

    tracing::info!(hosts = ?Vec::from_iter(routes.iter().map(|route| &route.host)), "the edge waits for its sites");
    let connections = Pool::new(CONNECTIONS_OF_NETWORK_MAX, CONNECTIONS_MAX.into());
    let relay =
        Arc::new(Relay { routes, tls: Arc::new(tls).into(), tunnels: Tunnels::default(), connections });
    join_all(listeners.into_iter().map(|listener| Arc::clone(&relay).accept(listener))).await;
    Ok(())
}

async fn open(address: Option<IpAddr>, port: u16) -> std::io::Result<TcpListener> {
    match bind((address.unwrap_or(Ipv6Addr::UNSPECIFIED.into()), port).into()).await {
        Err(_) if address.is_none() => bind((Ipv4Addr::UNSPECIFIED, port).into()).await,
        bound => bound,
    }
}

/// Lets certificate authorities find the challenges of ACME, and people the site without `https://`. Both follow only to port 443.
async fn redirect_http(routes: &[Route], listen: Option<IpAddr>) -> Option<watch::Sender<bool>> {
    let hosts = BTreeSet::from_iter(
        routes.iter().filter(|route| route.port == HTTPS_PORT).map(|route| route.host.clone()),
    );
    hosts.first()?;
    let socket = open(listen, HTTP_PORT).await;
    let socket = socket
        .inspect_err(|error| tracing::warn!(%error, "without port 80, ACME fails through this edge"))
        .ok()?;

    let redirect = move |headers: HeaderMap, uri: Uri| {
        let host =
            headers.get(header::HOST).and_then(|host| hosts.get(&host.to_str().ok()?.to_ascii_lowercase()));
        let target = host
            .map(|host| format!("https://{host}{}", uri.path_and_query().map_or("/", |path| path.as_str())));
        std::future::ready(
            target.map(|target| Redirect::permanent(&target)).ok_or(StatusCode::NOT_FOUND).into_response(),
        )
    };
    let (stop, stopping) = watch::channel(false);
    let server = HttpServer::new(
        Router::new().fallback(redirect),
        &Config::default(),
        Arc::new(Metrics::new()),
        stopping,
    );
    tokio::spawn(server.ok()?.accept(socket, None));
    Some(stop)
}

impl Relay {
    async fn accept(self: Arc<Self>, listener: TcpListener) {
        loop {
            let Ok((stream, peer)) = listener.accept().await else {
                self.connections.revoke_one();
                tokio::time::sleep(ACCEPT_PAUSE).await;
                continue;
            };
            let peer = SocketAddr::new(peer.ip().to_canonical(), peer.port());
            let Ok(share) = self.connections.take(&network(peer.ip()), 1) else { continue };

            let relay = Arc::clone(&self);
            tokio::spawn(async move {
                if let Err(error) = relay.serve(stream, peer, share).await {
                    tracing::debug!(error = format!("{error:#}"), "a connection has ended");
                }
            });
        }
    }

    async fn serve(
        &self,
        mut stream: TcpStream,
        peer: SocketAddr,
        share: PoolShare<IpAddr>,
    ) -> anyhow::Result<()> {
        stream.set_nodelay(true)?;
        socket2::SockRef::from(&stream).set_tcp_user_timeout(Some(STALL_TIMEOUT))?;

        let (start, host) = tokio::select! {
            hello = tokio::time::timeout(HELLO_TIMEOUT, Box::pin(read_hello(&mut stream))) => hello??,
            () = share.revoked() => return Ok(()),
        };
        if host == TUNNEL_HOST {
            return Box::pin(self.admit_tunnel(stream, start, peer, share)).await;
        }

        let (site, listener) = match fingerprint_in(&host) {
            Some(site) => (site, FOR_SITES),
            None => {
                let route =
                    self.routes.iter().find(|route| route.host == host).context("no route has this host")?;
                (route.fingerprint.as_str(), FOR_CLIENTS)
            }
        };
        let tunnel = self.tunnels.choose(site, peer.ip()).context("the site has no tunnel")?;
        let mut dismissals = tunnel.dismissals.subscribe();

        let forward = async {
            let mut inner =
                tokio::time::timeout(HELLO_TIMEOUT, Box::pin(tunnel.connect(listener, peer))).await??;
            inner.write_all(&start).await?;
            drop(start);
            share.set_busy(true);
            pipe(&mut stream, inner).await
        };
        tokio::select! {
            ended = forward => ended,
            _ = dismissals.changed() => Ok(()),
            () = share.revoked() => Ok(()),
        }
    }

    async fn admit_tunnel(
        &self,
        stream: TcpStream,
        start: Vec<u8>,
        peer: SocketAddr,
        share: PoolShare<IpAddr>,
    ) -> anyhow::Result<()> {
        let (reading, writing) = stream.into_split();
        let handshake = self.tls.accept(tokio::io::join(Cursor::new(start).chain(reading), writing));
        let stream = tokio::time::timeout(HELLO_TIMEOUT, handshake).await??;
        let site = stream.get_ref().1.peer_certificates().and_then(|chain| fingerprint(chain.first()?));

        // No flood of clients can displace a tunnel.
        drop(share);
        self.tunnels.serve(&site.context("the node has no certificate")?, peer, stream).await
    }
}

/// Reads the first message of a TLS handshake. Returns its bytes, and the host name in it.
async fn read_hello(stream: &mut TcpStream) -> anyhow::Result<(Vec<u8>, String)> {
    let mut acceptor = Acceptor::default();
    let mut start = Vec::with_capacity(HELLO_BYTES_MAX / 4);
    loop {
        let known = start.len();
        anyhow::ensure!(
            known < HELLO_BYTES_MAX && stream.read_buf(&mut start).await? > 0,
            "no TLS handshake"
        );

        let mut new = start.split_at(known).1;
        while !new.is_empty() {
            anyhow::ensure!(acceptor.read_tls(&mut new)? > 0, "no TLS handshake");
            if let Some(accepted) = acceptor.accept().map_err(|(error, _)| error)? {
                let host =
                    accepted.client_hello().server_name().context("the client names no host")?.to_owned();
                return Ok((start, host.trim_end_matches('.').to_ascii_lowercase()));
            }
        }
    }
}

/// Copies both directions until the site has finished. The site closes connections that are idle or dead.
async fn pipe(
    client: &mut TcpStream,
    site: impl tokio::io::AsyncRead + tokio::io::AsyncWrite,
) -> anyhow::Result<()> {
    let (mut from_client, mut to_client) = client.split();
    let (mut from_site, mut to_site) = tokio::io::split(site);
    let inwards = async {
        tokio::io::copy(&mut from_client, &mut to_site).await?;
        to_site.shutdown().await?;
        std::future::pending().await
    };

    tokio::select! {
        ended = inwards => ended,
        ended = tokio::io::copy(&mut from_site, &mut to_client) => Ok(ended.map(drop)?),
    }
}
