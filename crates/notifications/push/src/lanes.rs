//! Limits on the connections to gateways. Gateways that hang must not use up those of the others, and repeated attempts not
//! those of new notifications, so each kind has its own.

use std::{
    hash::{BuildHasher as _, RandomState},
    num::NonZeroUsize,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
};

use lru::LruCache;
use parking_lot::Mutex;
use tokio::sync::Semaphore;

const URLS_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(49_999);

/// Connections of one kind to one URL.
const URL_CONNECTIONS_MAX: usize = 128;

/// Connections to all URLs whose last request has succeeded.
const PROVEN_CONNECTIONS_MAX: usize = 2_048;

/// Connections of one kind to all other URLs.
const OTHER_CONNECTIONS_MAX: usize = 512;

/// Why a notification is sent.
#[derive(Clone, Copy)]
pub(crate) enum Kind {
    /// It is new.
    New,
    /// It is new, and the last attempt for its pusher has failed.
    AfterFailure,
    /// It has waited.
    Repetition,
}

struct Limits([Semaphore; 3]);

impl Limits {
    fn new(connections: usize) -> Self {
        Self([(); 3].map(|()| Semaphore::new(connections)))
    }

    const fn of(&self, kind: Kind) -> &Semaphore {
        let [new, after_failure, repetition] = &self.0;
        match kind {
            Kind::New => new,
            Kind::AfterFailure => after_failure,
            Kind::Repetition => repetition,
        }
    }
}

struct Lane {
    limits: Limits,
    is_proven: AtomicBool,
}

pub(crate) struct Lanes {
    by_url: Mutex<LruCache<u64, Arc<Lane>>>,
    hasher: RandomState,
    proven: Semaphore,
    others: Limits,
}

impl Default for Lanes {
    fn default() -> Self {
        Self {
            by_url: Mutex::new(LruCache::sparse(URLS_MAX)),
            hasher: RandomState::new(),
            proven: Semaphore::new(PROVEN_CONNECTIONS_MAX),
            others: Limits::new(OTHER_CONNECTIONS_MAX),
        }
    }
}

impl Lanes {
    /// Makes a request when it has its turn.
    pub(crate) async fn run<E, F: Future<Output = Result<(), E>>>(
        &self,
        url: &str,
        kind: Kind,
        request: impl FnOnce() -> F,
    ) -> Result<(), E> {
        let new =
            || Arc::new(Lane { limits: Limits::new(URL_CONNECTIONS_MAX), is_proven: AtomicBool::new(false) });
        let lane = Arc::clone(self.by_url.lock().get_or_insert(self.hasher.hash_one(url), new));
        let _own = lane.limits.of(kind).acquire().await;
        let shared = if lane.is_proven.load(Relaxed) { &self.proven } else { self.others.of(kind) };
        let _shared = shared.acquire().await;
        let result = Box::pin(request()).await;
        lane.is_proven.store(result.is_ok(), Relaxed);
        result
    }
}
