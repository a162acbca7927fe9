//! The push server: what its endpoints and background tasks share.

use std::{
    ops::Deref,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

use alphorn_engine::{
    Engine, ReadError,
    budget::{Pool, Subject},
};
use alphorn_http::App;
use alphorn_model::{
    Refusal,
    alert::{Channel, Language},
    reach::Obstacle,
};
use alphorn_store::Reader;
use futures_util::future::BoxFuture;
use http::{HeaderMap, Uri, header};

use crate::alerts::AlertLookup;
use crate::server::{hub::Hub, mailboxes::Mailboxes, peers::Peers, status::Statuses};

/// Connections of one account, or of one network without any pusher.
const CONNECTIONS_EACH_MAX: u64 = 500;

/// The configuration of the push server.
pub struct Settings {
    /// Whether messages of other apps and websites are passed on.
    pub other_apps: bool,
    /// Maximum number of connections to this node.
    pub connections_max: u64,
    /// The silence after which a WebSocket receives a ping.
    pub keepalive: Duration,
}

/// What the push server needs from the alert service.
pub trait AlertService: Send + Sync + 'static {
    /// Returns the queries about alerts.
    fn lookup(&self) -> &'static dyn AlertLookup;

    /// Sends a test message to a person's alert room.
    fn send_test<'a>(&'a self, user: &'a str, language: Language) -> BoxFuture<'a, Result<(), Refusal>>;

    /// Returns the channels of this server, and what keeps them from reaching each of some people.
    ///
    /// # Errors
    /// If the store fails.
    fn obstacles(
        &self,
        reader: &Reader<'_>,
        users: &[&str],
    ) -> Result<(Vec<Channel>, Vec<Vec<Obstacle>>), ReadError>;

    /// Records a person's answer to an alert.
    fn answer<'a>(&'a self, alert: &'a str, user: &'a str, choice: u8) -> BoxFuture<'a, Result<(), Refusal>>;

    /// Records that an alert is on a person's device.
    fn confirm_receipt<'a>(&'a self, alert: &'a str, user: &'a str) -> BoxFuture<'a, Result<(), Refusal>>;
}

/// Figures of this node.
pub struct Statistics {
    /// Open connections.
    pub connections: usize,
    /// Messages that were sent to devices.
    pub messages: u64,
}

/// Reads the figures of a push server, as long as it runs.
pub type StatisticsSource = Box<dyn Fn() -> Option<Statistics> + Send + Sync>;

/// The push server of this node. Cheap to clone.
#[derive(Clone)]
pub struct PushServer(Arc<Shared>);

/// The state of a [`PushServer`].
pub struct Shared {
    pub(crate) app: App,
    pub(crate) settings: Settings,
    pub(crate) alerts: Box<dyn AlertService>,
    pub(crate) hub: Hub,
    /// Connections with a pusher are busy and belong to its account, so that many phones can share one address.
    pub(crate) connections: Arc<Pool<Subject>>,
    pub(crate) mailboxes: Mailboxes,
    pub(crate) statuses: Statuses,
    pub(crate) peers: Peers,
    pub(crate) message_count: AtomicU64,
}

impl Deref for PushServer {
    type Target = Shared;
    fn deref(&self) -> &Shared {
        &self.0
    }
}

impl PushServer {
    /// Creates the push server.
    #[must_use]
    pub fn new(app: App, settings: Settings, alerts: Box<dyn AlertService>) -> Self {
        Self(Arc::new(Shared {
            connections: Pool::new(CONNECTIONS_EACH_MAX, settings.connections_max),
            hub: Hub::default(),
            mailboxes: Mailboxes::default(),
            statuses: Statuses::default(),
            peers: Peers::default(),
            message_count: AtomicU64::new(0),
            app,
            settings,
            alerts,
        }))
    }

    /// Closes all connections, so that devices look for a node that receives new records.
    pub fn disconnect_all(&self) {
        self.hub.close_all();
    }

    /// Returns a function that reads the figures of this node. It does not keep the engine from stopping.
    pub fn statistics(&self) -> StatisticsSource {
        let shared = Arc::downgrade(&self.0);
        Box::new(move || {
            let shared = shared.upgrade()?;
            Some(Statistics {
                connections: shared.hub.connection_count(),
                messages: shared.message_count.load(Relaxed),
            })
        })
    }

    pub(crate) fn engine(&self) -> &Engine {
        self.app.engine()
    }

    /// Returns the URL at which the client of a request reaches this server.
    pub(crate) fn base_url(&self, headers: &HeaderMap, uri: &Uri) -> String {
        self.app.config().public_base_url.clone().unwrap_or_else(|| {
            let host = headers.get(header::HOST).and_then(|host| host.to_str().ok());
            let host = host.or_else(|| uri.authority().map(|authority| authority.as_str()));
            let host = host.filter(|host| host.len() <= 255).unwrap_or("localhost");
            let is_loopback = matches!(host.split(':').next(), Some("localhost" | "127.0.0.1"));
            format!("{}://{host}", if is_loopback { "http" } else { "https" })
        })
    }
}
