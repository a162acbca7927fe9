//! The resources of a connection: its share of the connection limits, and whether it is idle. Idle connections are
//! closed first.

use std::net::IpAddr;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, OnceLock};

use alphorn_engine::budget::{PoolFull, PoolShare, network};
use alphorn_federation::ClientCertificate;
use hyper::body::Incoming;
use parking_lot::Mutex;

use crate::http_server::HttpServer;

/// Request headers up to this length are not counted. Almost all are shorter.
const SHORT_HEADERS_BYTES: u64 = 4 * 1024;

/// The resources of a connection.
pub(super) struct ConnectionSlot {
    pub(super) server: Arc<HttpServer>,
    /// Its share of the limits; `None` for trusted proxies.
    shares: Option<Shares>,
    /// The number of requests that are complete and whose responses are not sent yet.
    requests: Mutex<u32>,
    /// The verified certificate of another site.
    pub(super) certificate: OnceLock<ClientCertificate>,
}

struct Shares {
    connection: PoolShare<IpAddr>,
    headers: PoolShare<IpAddr>,
    header_bytes: AtomicU64,
    /// Whether a request body is being received. Its memory is counted by the handler.
    in_body: AtomicBool,
    /// Whether the connection is a WebSocket, on which no more requests arrive.
    is_upgraded: AtomicBool,
}

impl ConnectionSlot {
    /// Reserves the resources for a connection from this address. Returns `None` if its network has reached the limit.
    /// Trusted proxies have no limit, because they serve many clients.
    pub(super) fn take(server: &Arc<HttpServer>, address: IpAddr) -> Option<Arc<Self>> {
        let trusted = server.trusted_proxies.iter().any(|network| network.contains(address));
        let shares = match trusted {
            true => None,
            false => Some(Shares {
                connection: server.connections.take(&network(address), 1).ok()?,
                headers: server.header_memory.take(&network(address), 0).ok()?,
                header_bytes: AtomicU64::new(0),
                in_body: AtomicBool::new(false),
                is_upgraded: AtomicBool::new(false),
            }),
        };
        server.open.send_modify(|open| *open = open.saturating_add(1));
        Some(Arc::new(Self {
            server: Arc::clone(server),
            shares,
            requests: Mutex::new(0),
            certificate: OnceLock::new(),
        }))
    }

    /// Waits until the connection must be closed to free its resources.
    pub(super) async fn revoked(&self) {
        match &self.shares {
            None => std::future::pending().await,
            Some(shares) => tokio::select! {
                () = shares.connection.revoked() => {}
                () = shares.headers.revoked() => {}
            },
        }
    }

    /// Counts received bytes if they belong to request headers.
    ///
    /// # Errors
    /// If the memory for headers is used up.
    pub(super) fn count_header_bytes(&self, bytes: usize) -> Result<(), PoolFull> {
        let Some(shares) = self.shares.as_ref().filter(|shares| !shares.in_body.load(Relaxed)) else {
            return Ok(());
        };
        let bytes = u64::try_from(bytes).unwrap_or(u64::MAX);
        let before = shares.header_bytes.fetch_add(bytes, Relaxed);
        if before.saturating_add(bytes) > SHORT_HEADERS_BYTES { shares.headers.grow(bytes) } else { Ok(()) }
    }

    /// The headers of a request are complete.
    pub(super) fn headers_received(&self) {
        let Some(shares) = &self.shares else { return };
        shares.in_body.store(true, Relaxed);
        if shares.header_bytes.swap(0, Relaxed) > SHORT_HEADERS_BYTES {
            shares.headers.empty();
        }
    }

    /// The response was sent. The next bytes are the headers of the next request.
    fn request_ended(&self) {
        if let Some(shares) = &self.shares {
            shares.in_body.store(shares.is_upgraded.load(Relaxed), Relaxed);
        }
    }

    fn change_requests(&self, change: impl FnOnce(u32) -> u32) {
        let Some(shares) = &self.shares else { return };
        let mut requests = self.requests.lock();
        let before = *requests;
        *requests = change(before);
        if (before == 0) != (*requests == 0) {
            shares.connection.set_busy(*requests > 0);
        }
    }
}

impl Drop for ConnectionSlot {
    fn drop(&mut self) {
        self.server.open.send_modify(|open| *open = open.saturating_sub(1));
    }
}

/// A request on a connection. The connection is busy from the time when the request is complete until this is dropped.
pub(super) struct Activity {
    slot: Arc<ConnectionSlot>,
    is_received: AtomicBool,
    /// Whether the handler has read the body to its end.
    is_complete: AtomicBool,
    /// The part of the request body that the handler did not read.
    unread_body: Mutex<Option<Incoming>>,
}

impl Activity {
    /// Starts a request whose headers are complete.
    pub(super) const fn new(slot: Arc<ConnectionSlot>) -> Self {
        Self {
            slot,
            is_received: AtomicBool::new(false),
            is_complete: AtomicBool::new(false),
            unread_body: Mutex::new(None),
        }
    }

    /// The request body is complete, or the handler does not read the rest, which is `unread_body`.
    pub(super) fn request_received(&self, unread_body: Option<Incoming>) {
        self.is_complete.store(unread_body.is_none(), Relaxed);
        *self.unread_body.lock() = unread_body;
        if !self.is_received.swap(true, Relaxed) {
            self.slot.change_requests(|requests| requests.saturating_add(1));
        }
    }
}

impl Activity {
    /// The connection becomes a WebSocket.
    pub(super) fn upgraded(&self) {
        if let Some(shares) = &self.slot.shares {
            shares.is_upgraded.store(true, Relaxed);
        }
    }

    /// Returns true if the whole request was read from the connection. It stays false while a refused body is discarded.
    pub(super) fn is_request_complete(&self) -> bool {
        self.is_complete.load(Relaxed)
    }

    /// The part of the request body that the handler did not read.
    pub(super) fn take_unread_body(&self) -> Option<Incoming> {
        self.unread_body.lock().take()
    }
}

impl Drop for Activity {
    fn drop(&mut self) {
        if self.is_received.load(Relaxed) {
            self.slot.change_requests(|requests| requests.saturating_sub(1));
        }
        self.slot.request_ended();
    }
}
