//! Rooms that several servers share. `endpoints` serves the Server-Server API of rooms, `membership` and
//! `submission` make the requests that local commands need, and `gaps`, `held` and `digests` fetch what is missing.
//! The engine decides where each event belongs; this module only moves and verifies events.

mod backfill;
mod bounded_list;
mod contents;
mod delivery;
mod digests;
mod early;
mod endpoints;
mod fetch;
mod gaps;
mod held;
mod holes;
mod join;
mod join_state;
mod membership;
mod outliers;
mod purged;
mod residency_audit;
mod restore;
mod room;
mod side_branches;
mod submission;
mod unsigned_invites;
mod verification;

use std::{
    num::NonZeroUsize,
    ops::Deref,
    sync::{Arc, Weak},
};

use alphorn_domain::server_access::residency_labels;
use alphorn_engine::{Engine, KeyedLocks, RemoteMembership, RemoteRooms};
use alphorn_http::{
    App,
    federation::{EduReceiver, Federation, FederationError},
};
use alphorn_model::{OwnedEventId, OwnedRoomId, Position, RawJson, Refusal, ServerName, fact::EventFact};
use alphorn_worker::supervise;
use axum::{Router, extract::FromRef};
use futures_util::{FutureExt as _, future::BoxFuture};
use tokio::sync::{Semaphore, watch};

pub(crate) use digests::Difference;

/// Most responses with the whole state of a room that are built at once.
const STATE_RESPONSES_MAX: usize = 2;

/// Most requests for missing events that continue after their transaction was answered, for sites and for others.
const BACKGROUND_FILLS_MAX: usize = 32;

/// The settings of shared rooms.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Options {
    /// Whether servers that are not sites can invite local users.
    pub(crate) invites_from_strangers: bool,
}

/// The parts of [`SharedRooms`].
pub(crate) struct Shared {
    app: App,
    federation: Arc<dyn Federation>,
    options: Options,
    residency_audit: residency_audit::Budget,
    invite_results: alphorn_http::TtlCache<bool>,
    receive_edus: EduReceiver,
    this: Weak<Self>,
    /// One transaction at a time, by origin.
    transactions: KeyedLocks,
    /// One join at a time, by room. Events that arrive meanwhile wait for it.
    joins: KeyedLocks,
    /// One gap filler at a time, by room and server.
    fills: KeyedLocks,
    /// One backfill at a time, by room.
    backfills: KeyedLocks,
    site_fills: Arc<Semaphore>,
    stranger_fills: Arc<Semaphore>,
    state_responses: Semaphore,
    /// Threads that verify signatures. Origins take turns.
    verifiers: Semaphore,
    /// A join is complete, so events that arrived during it can be placed.
    joined: watch::Sender<()>,
    differences: digests::Differences,
    waiting: early::WaitingMessages,
    restore: restore::Restore,
    slow_holes: alphorn_http::TtlCache<()>,
}

/// Rooms that several servers share. Cheap to clone.
#[derive(Clone)]
pub(crate) struct SharedRooms(Arc<Shared>);

impl Deref for SharedRooms {
    type Target = Shared;

    fn deref(&self) -> &Shared {
        &self.0
    }
}

impl FromRef<SharedRooms> for App {
    fn from_ref(rooms: &SharedRooms) -> Self {
        rooms.app.clone()
    }
}

impl SharedRooms {
    /// Lets the engine use other servers for as long as this value, its routes or its task exist.
    #[must_use]
    pub(crate) fn start(
        app: App,
        federation: Arc<dyn Federation>,
        options: Options,
        receive_edus: EduReceiver,
    ) -> Self {
        let shared = Arc::new_cyclic(|this| Shared {
            app,
            federation,
            options,
            residency_audit: residency_audit::Budget::default(),
            invite_results: unsigned_invites::results(),
            receive_edus,
            this: Weak::clone(this),
            transactions: KeyedLocks::default(),
            joins: KeyedLocks::default(),
            fills: KeyedLocks::default(),
            backfills: KeyedLocks::default(),
            site_fills: Arc::new(Semaphore::new(BACKGROUND_FILLS_MAX)),
            stranger_fills: Arc::new(Semaphore::new(BACKGROUND_FILLS_MAX)),
            state_responses: Semaphore::new(STATE_RESPONSES_MAX),
            verifiers: Semaphore::new(cores()),
            joined: watch::Sender::new(()),
            differences: digests::Differences::default(),
            waiting: early::WaitingMessages::default(),
            restore: restore::Restore::default(),
            slow_holes: holes::slow_holes(),
        });
        shared.engine().set_remote_rooms(Weak::clone(&shared.this) as Weak<dyn RemoteRooms>);
        Self(shared)
    }

    /// Returns the routes of this package.
    pub(crate) fn routes(&self) -> Router<App> {
        endpoints::routes().with_state(self.clone())
    }

    /// Places held events, and compares rooms with the other sites, until the future is dropped. Every node runs this.
    pub(crate) async fn run(self) {
        tokio::join!(
            supervise("held events", || self.place_held_events()),
            supervise("early messages", || self.show_waiting_messages()),
            supervise("restores", || self.compare_after_restores()),
            supervise("digests", || self.compare_with_sites())
        );
    }
}

fn cores() -> usize {
    // Asking the system reads several files.
    static CORES: std::sync::OnceLock<usize> = std::sync::OnceLock::new();
    *CORES.get_or_init(|| std::thread::available_parallelism().map_or(1, NonZeroUsize::get))
}

impl Shared {
    fn engine(&self) -> &Engine {
        self.app.engine()
    }

    fn is_site(&self, server: &ServerName) -> bool {
        self.federation.site(server).is_some()
    }

    /// Runs work in a task of its own. It continues if the client disconnects, and the client is not charged for it.
    async fn detached<T, F>(&self, work: impl FnOnce(SharedRooms) -> F) -> Result<T, Refusal>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, Refusal>> + Send + 'static,
    {
        let this = self.this.upgrade().ok_or_else(|| Refusal::internal())?;
        tokio::spawn(work(SharedRooms(this))).await.map_err(|error| Refusal::caused_by(&error))?
    }
}

impl RemoteRooms for Shared {
    fn check_server(&self, server: &ServerName) -> Result<(), Refusal> {
        match self.federation.is_allowed(server) {
            true => Ok(()),
            false => Err(FederationError::NotAllowed(server.to_owned()).into_refusal()),
        }
    }

    fn check_residency(&self, content: &RawJson) -> Result<(), Refusal> {
        self.check_own_labels(residency_labels(&serde_json::from_str(content.get()).unwrap_or_default()))
    }

    fn change_membership(&self, request: RemoteMembership) -> BoxFuture<'_, Result<OwnedEventId, Refusal>> {
        self.detached(|rooms| async move { rooms.change_remote_membership(request).await }).boxed()
    }

    fn submit(&self, room: OwnedRoomId, event: EventFact) -> BoxFuture<'_, Result<OwnedEventId, Refusal>> {
        self.submit_own_event(room, event).boxed()
    }

    fn backfill(&self, room: OwnedRoomId) -> BoxFuture<'_, bool> {
        self.backfill_for_client(room).boxed()
    }

    fn fill_hole(&self, room: OwnedRoomId, hole: Position) -> BoxFuture<'_, bool> {
        self.fill_hole_for_client(room, hole).boxed()
    }

    fn fetch_purged(&self, room: OwnedRoomId, messages: Vec<OwnedEventId>) -> BoxFuture<'_, ()> {
        self.fetch_purged_for_client(room, messages).boxed()
    }

    fn await_restored<'a>(&'a self, room: &'a OwnedRoomId) -> BoxFuture<'a, Result<(), Refusal>> {
        self.await_comparison(room).boxed()
    }
}
