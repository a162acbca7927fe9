//! Signs requests and sends them over connections that are kept open.

use std::{
    collections::HashMap,
    net::SocketAddr,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    },
    time::{Duration, Instant},
};

use alphorn_domain::Signer;
use alphorn_egress::Destinations;
use alphorn_engine::budget::Caller;
use alphorn_http::federation::{FederationError, FederationRequest};
use alphorn_http::gzip::{self, GZIP};
use alphorn_model::{Clock, OwnedServerName, RawJson, ServerName, json};
use axum::body::Body;
use bytes::Bytes;
use http::{Method, Request, Response, header};
use hyper::body::Incoming;
use lru::LruCache;
use parking_lot::Mutex;
use rustls::ClientConfig;
use tokio::sync::{Notify, Semaphore};

use crate::{
    authorization::RequestLine,
    canonical::{Numbers, canonicalise},
    compression,
    connection::{Connection, Connector, Route, SLOW_LINK_FACTOR, describe},
    discovery::discover,
    health::{Health, clock_skew_ms},
    pinning::{PinnedKey, host_of},
    settings::{Settings, SiteSettings, bare_host},
    site_memory::Memory,
    tls::{SiteTls, TlsError},
};

/// The most servers outside the table of sites whose routes and health are remembered.
const PEERS_MAX: usize = 16_384;

/// The most requests to one server that wait for the head of their response.
const REQUESTS_MAX: usize = 64;

/// How many of them clients and strangers can cause. The others are left for transactions and probes.
const CALLER_REQUESTS_MAX: usize = 48;

const AVOIDED_MAX: usize = 32;
const IDLE_CONNECTIONS_MAX: usize = 4;
const IDLE_TIMEOUT: Duration = Duration::from_secs(90);

/// A route that fails is discovered again after this time, even if it has not expired.
const REDISCOVERY_DELAY: Duration = Duration::from_secs(120);

/// A request ends this long before the caller's timeout, so that the failure is recorded.
const TIMEOUT_MARGIN: Duration = Duration::from_millis(50);

/// Larger bodies are not processed on a thread of the runtime.
pub(crate) const LARGE_BODY_BYTES: usize = 64 * 1024;

/// The state for one other server.
pub(crate) struct Peer {
    pub(crate) health: Mutex<Health>,
    /// Notified when the server sends a request, or responds again.
    pub(crate) contact: Notify,
    /// Notified when a request to it fails.
    pub(crate) failure: Notify,
    /// The discovered route, with the times of its discovery and its expiry.
    route: tokio::sync::Mutex<Option<(Route, Instant, Instant)>>,
    /// Connections that can take a request, with the time of their last use.
    connections: Mutex<Vec<(Connection, Instant)>>,
    /// The addresses that have failed, the latest one last.
    avoided: Mutex<Vec<SocketAddr>>,
    requests: Semaphore,
    caller_requests: Semaphore,
    accepts_gzip: AtomicBool,
}

impl Peer {
    fn new() -> Arc<Self> {
        Arc::new(Self {
            health: Mutex::default(),
            contact: Notify::new(),
            failure: Notify::new(),
            route: tokio::sync::Mutex::default(),
            connections: Mutex::default(),
            avoided: Mutex::default(),
            requests: Semaphore::new(REQUESTS_MAX),
            caller_requests: Semaphore::new(CALLER_REQUESTS_MAX),
            accepts_gzip: AtomicBool::new(false),
        })
    }

    fn take_connection(&self) -> Option<Connection> {
        let mut connections = self.connections.lock();
        connections.retain(|(connection, _)| !connection.is_closed());
        let (connection, _) = connections.pop()?;
        connections.extend(connection.share().map(|shared| (shared, Instant::now())));
        Some(connection)
    }

    fn keep_connection(&self, connection: Connection) {
        let mut connections = self.connections.lock();
        if connections.len() < IDLE_CONNECTIONS_MAX {
            connections.push((connection, Instant::now()));
        }
    }

    /// Lets the next request open a new connection, if possible to another address.
    fn avoid(&self, address: SocketAddr) {
        let mut avoided = self.avoided.lock();
        avoided.retain(|known| *known != address);
        avoided.push(address);
        if avoided.len() > AVOIDED_MAX {
            avoided.remove(0);
        }
        self.connections.lock().retain(|(connection, _)| connection.address != address);
    }

    /// Forgets connections and failures, because the site has moved to other machines.
    pub(crate) fn start_afresh(&self) {
        self.avoided.lock().clear();
        self.connections.lock().clear();
        self.failure.notify_waiters();
    }
}

/// Sends requests to other servers.
pub struct Client {
    pub(crate) settings: Settings,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) site_tls: Option<Arc<SiteTls>>,
    /// For servers outside the table of sites. Only it applies the address filter.
    public: Connector,
    /// For sites without and with mutual TLS.
    partners: Connector,
    mutual: Option<Connector>,
    /// For sites that have joined with a token.
    pinned: Connector,
    pub(crate) memory: Memory,
    sites: HashMap<OwnedServerName, Arc<Peer>>,
    others: Mutex<LruCache<OwnedServerName, Arc<Peer>>>,
    pub(crate) sent: AtomicU64,
    pub(crate) failed: AtomicU64,
}

impl Client {
    /// Creates a client. `public_tls` and `destinations` apply to servers without mutual TLS.
    ///
    /// # Errors
    /// If the TLS library rejects the settings.
    pub(crate) fn new(
        settings: Settings,
        (site_tls, key): (Option<Arc<SiteTls>>, &PinnedKey),
        memory: Memory,
        public_tls: &ClientConfig,
        destinations: Destinations,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, TlsError> {
        let mutual = site_tls.as_ref().map(SiteTls::client_config).transpose()?;
        Ok(Self {
            public: Connector::new(public_tls.clone(), destinations),
            partners: Connector::new(public_tls.clone(), Destinations::All),
            mutual: mutual.map(|tls| Connector::new(tls, Destinations::All)),
            pinned: Connector::new(key.client_config()?, Destinations::All),
            memory,
            sites: settings.sites.iter().map(|entry| (entry.site.server.clone(), Peer::new())).collect(),
            others: Mutex::new(LruCache::unbounded()),
            settings,
            clock,
            site_tls,
            sent: AtomicU64::new(0),
            failed: AtomicU64::new(0),
        })
    }

    /// Returns the state for a server, and creates it if necessary.
    pub(crate) fn peer(&self, server: &ServerName) -> Arc<Peer> {
        if let Some(peer) = self.known_peer(server) {
            return peer;
        }
        let mut others = self.others.lock();
        let peer = Arc::clone(others.get_or_insert(server.to_owned(), Peer::new));
        // Servers for which a task waits stay, so that it is notified.
        for _ in 0..others.len().saturating_sub(PEERS_MAX).min(8) {
            if let Some((name, oldest)) = others.pop_lru().filter(|(_, peer)| Arc::strong_count(peer) > 1) {
                others.put(name, oldest);
            }
        }
        peer
    }

    pub(crate) fn known_peer(&self, server: &ServerName) -> Option<Arc<Peer>> {
        self.sites.get(server).cloned().or_else(|| self.others.lock().get(server).cloned())
    }

    pub(crate) fn health(&self, server: &ServerName) -> Health {
        self.known_peer(server).map(|peer| peer.health.lock().clone()).unwrap_or_default()
    }

    /// Closes unused connections, except those to sites.
    pub(crate) fn close_idle_connections(&self) {
        for (_, peer) in &*self.others.lock() {
            peer.connections.lock().retain(|(_, used_at)| used_at.elapsed() < IDLE_TIMEOUT);
        }
    }

    /// Signs and sends a request, and records the outcome.
    pub(crate) async fn exchange(
        &self,
        signer: &Signer,
        destination: &ServerName,
        request: &FederationRequest,
    ) -> Result<Response<Body>, FederationError> {
        if !self.settings.allows(destination) || destination == signer.server_name() {
            return Err(FederationError::NotAllowed(destination.to_owned()));
        }
        let unreachable = |why: String| FederationError::Unreachable(destination.to_owned(), why);
        let (peer, site) = (self.peer(destination), self.settings.site(destination));
        let deadline = tokio::time::Instant::now() + request.timeout.saturating_sub(TIMEOUT_MARGIN);
        let mut signed = sign(signer, destination, request).map_err(unreachable)?;
        let compresses = site.is_some_and(|entry| entry.site.is_slow && entry.has_mutual_tls);
        if compresses {
            compress_request(&peer, &mut signed).await;
        }
        let turn = async {
            let has_caller = Caller::current().is_some_and(|caller| !caller.is_exempt());
            let of_caller = if has_caller { peer.caller_requests.acquire().await.ok() } else { None };
            (of_caller, peer.requests.acquire().await)
        };
        let _turn = tokio::time::timeout_at(deadline, turn)
            .await
            .map_err(|_| unreachable("too many requests are waiting".to_owned()))?;
        let (sent_at, mut address) = (self.clock.now_ms(), None);
        let sending = Box::pin(self.send(&peer, destination, signed, &mut address));
        let outcome = tokio::time::timeout_at(deadline, sending).await;
        let outcome = outcome.unwrap_or_else(|_| Err("the request timed out".to_owned()));
        // Another node of a cluster may work.
        let has_failed = outcome.as_ref().map_or(true, |response| response.status() == 503);
        if let Some(address) = address.filter(|_| has_failed) {
            peer.avoid(address);
        }
        self.record(&peer, &outcome, sent_at, address);
        let mut response = outcome.map_err(unreachable)?.map(Body::new);
        if compresses && compression::has_gzip(response.headers(), &header::CONTENT_ENCODING) {
            response.headers_mut().remove(header::CONTENT_ENCODING);
            response.headers_mut().remove(header::CONTENT_LENGTH);
            response = response.map(|body| compression::inflated(body, request.response_bytes_max));
        }
        Ok(response)
    }

    /// Sends a request, and returns the JSON of a response with status 200.
    pub(crate) async fn fetch_json(
        &self,
        signer: &Signer,
        destination: &ServerName,
        mut request: FederationRequest,
    ) -> Result<RawJson, FederationError> {
        if self.settings.site(destination).is_some_and(|entry| entry.site.is_slow) {
            request.timeout *= SLOW_LINK_FACTOR;
        }
        let deadline = tokio::time::Instant::now() + request.timeout;
        let invalid = |why: String| FederationError::InvalidResponse(destination.to_owned(), why);
        let (head, body) = self.exchange(signer, destination, &request).await?.into_parts();
        let body =
            tokio::time::timeout_at(deadline, axum::body::to_bytes(body, request.response_bytes_max)).await;
        let body = body.map_err(describe).and_then(|body| body.map_err(describe)).map_err(invalid)?;
        match head.status.as_u16() {
            200 => json::parse(&body).map_err(|refusal| invalid(refusal.message)),
            status => Err(FederationError::from_response(destination, status, &body)),
        }
    }

    fn record(
        &self,
        peer: &Peer,
        outcome: &Result<Response<Incoming>, String>,
        sent_at: u64,
        address: Option<SocketAddr>,
    ) {
        let (mut health, now) = (peer.health.lock(), self.clock.now_ms());
        match outcome {
            Ok(response) => {
                self.sent.fetch_add(1, Relaxed);
                peer.accepts_gzip
                    .store(compression::has_gzip(response.headers(), &header::ACCEPT_ENCODING), Relaxed);
                health.clock_skew_ms = clock_skew_ms(response.headers(), sent_at, now);
                health.last_address = address.map(|address| address.ip());
                (health.last_response_at, health.last_error) = (Some(now), None);
                if health.unreachable_since.take().is_some() {
                    peer.contact.notify_waiters();
                }
            }
            Err(error) => {
                self.failed.fetch_add(1, Relaxed);
                // If another request has succeeded meanwhile, only this one was slow.
                if health.last_response_at.is_none_or(|at| at <= sent_at) {
                    health.unreachable_since.get_or_insert(sent_at);
                    health.last_error = Some(error.clone());
                    peer.failure.notify_waiters();
                }
            }
        }
    }

    /// Sends a request, and sets `address` to where it went.
    async fn send(
        &self,
        peer: &Arc<Peer>,
        destination: &ServerName,
        mut request: Request<Bytes>,
        address: &mut Option<SocketAddr>,
    ) -> Result<Response<Incoming>, String> {
        let site = self.settings.site(destination);
        let (connector, route) = match site {
            Some(entry) => (self.connector_of(entry)?, self.route_of(entry)),
            None => (&self.public, self.discovered_route(peer, destination).await),
        };
        *request.uri_mut() =
            format!("https://{}{}", route.authority, request.uri()).parse().map_err(describe)?;
        if let Some(connection) = peer.take_connection() {
            *address = Some(connection.address);
            match send_on(peer, connection, request.clone()).await {
                // The server may have closed the idle connection at the same time. Only `POST` cannot be repeated.
                Err(error)
                    if request.method() != Method::POST || error.is_canceled() || error.is_closed() =>
                {
                    peer.connections.lock().clear();
                }
                outcome => return outcome.map_err(describe),
            }
        }
        let avoided = peer.avoided.lock().clone();
        let connection =
            connector.connect(&route, &avoided, site.is_some_and(|entry| entry.site.is_slow)).await?;
        *address = Some(connection.address);
        if let Some(shared) = connection.share() {
            *peer.connections.lock() = vec![(shared, Instant::now())];
        }
        send_on(peer, connection, request).await.map_err(describe)
    }

    pub(crate) fn connector_of(&self, entry: &SiteSettings) -> Result<&Connector, String> {
        if entry.fingerprint.is_some() {
            return Ok(&self.pinned);
        }
        let connector = if entry.has_mutual_tls { self.mutual.as_ref() } else { Some(&self.partners) };
        connector.ok_or_else(|| "this server has no certificate for mutual TLS".to_owned())
    }

    pub(crate) fn route_of(&self, entry: &SiteSettings) -> Route {
        let server = &entry.site.server;
        Route {
            targets: self.memory.addresses(entry),
            certificate_name: entry
                .fingerprint
                .as_deref()
                .map_or_else(|| bare_host(server).to_owned(), host_of),
            authority: server.to_string(),
        }
    }

    /// Returns the cached route to a server. One request at a time discovers a new one.
    async fn discovered_route(&self, peer: &Peer, server: &ServerName) -> Route {
        let mut cached = peer.route.lock().await;
        let is_failing = peer.health.lock().unreachable_since.is_some();
        if let Some((route, found_at, expires_at)) = &*cached
            && Instant::now() < *expires_at
            && !(is_failing && found_at.elapsed() > REDISCOVERY_DELAY)
        {
            return route.clone();
        }
        let (route, lifetime) = discover(&self.public, server).await;
        let previous = cached.replace((route.clone(), Instant::now(), Instant::now() + lifetime));
        if previous.is_some_and(|(previous, ..)| previous != route) {
            peer.connections.lock().clear();
        }
        route
    }
}

async fn send_on(
    peer: &Arc<Peer>,
    mut connection: Connection,
    request: Request<Bytes>,
) -> hyper::Result<Response<Incoming>> {
    let response = connection.send(request).await?;
    if connection.share().is_none() {
        // With HTTP/1.1, the connection is free when the caller has read the body.
        let peer = Arc::clone(peer);
        tokio::spawn(async move { connection.ready().await.map(|()| peer.keep_connection(connection)) });
    }
    Ok(response)
}

async fn compress_request(peer: &Peer, request: &mut Request<Bytes>) {
    request.headers_mut().insert(header::ACCEPT_ENCODING, GZIP);
    if peer.accepts_gzip.load(Relaxed)
        && request.body().len() >= gzip::BODY_BYTES_MIN
        && let Ok(compressed) = gzip::compress(request.body().clone()).await
    {
        request.headers_mut().insert(header::CONTENT_ENCODING, GZIP);
        *request.body_mut() = compressed;
    }
}

/// Creates a request with a relative URL and the signature of this server.
fn sign(
    signer: &Signer,
    destination: &ServerName,
    request: &FederationRequest,
) -> Result<Request<Bytes>, String> {
    let (origin, key) = (signer.server_name().as_str(), signer.key_id());
    let line = RequestLine {
        method: request.method.as_str(),
        uri: &request.path,
        origin,
        destination: destination.as_str(),
    };
    let text = request.body.as_ref().map(|body| body.get().as_bytes());
    let sign = || {
        let body = text.map(|text| canonicalise(text, Numbers::Stable)).transpose()?;
        Ok((signer.sign_canonical(&line.signed_bytes(body.as_deref())), body))
    };
    let is_large = text.is_some_and(|text| text.len() > LARGE_BODY_BYTES);
    let signed: Result<_, crate::canonical::CanonicalError> =
        if is_large { tokio::task::block_in_place(sign) } else { sign() };
    let (signature, body) = signed.map_err(describe)?;
    let authorization =
        format!(r#"X-Matrix origin="{origin}",destination="{destination}",key="{key}",sig="{signature}""#);
    let mut builder = Request::builder()
        .method(&request.method)
        .uri(&request.path)
        .header(header::AUTHORIZATION, authorization);
    if body.is_some() {
        builder = builder.header(header::CONTENT_TYPE, "application/json");
    }
    let mut signed = builder.body(Bytes::from(body.unwrap_or_default())).map_err(describe)?;
    signed.headers_mut().extend(request.headers.clone());
    Ok(signed)
}
