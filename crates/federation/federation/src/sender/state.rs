//! What every node knows about sending: the backlog of a server, and figures for metrics.

use std::sync::{Arc, atomic::AtomicU64};

use alphorn_engine::Engine;
use alphorn_http::{App, federation::Federation};
use alphorn_model::{Refusal, ServerName, TimestampMs};
use alphorn_worker::Cursors;

use crate::sender::checkpoint::Checkpoint;

/// Sends transactions to other servers.
pub(crate) struct Sender {
    pub(crate) engine: Engine,
    pub(crate) federation: Arc<dyn Federation>,
    pub(crate) cursors: Arc<dyn Cursors>,
    pub(crate) copies_fallback_keys: bool,
    pub(crate) statistics: Arc<Statistics>,
}

/// What this node has sent since it started.
#[derive(Debug, Default)]
pub(crate) struct Statistics {
    /// Transactions that were accepted.
    pub(crate) transactions: AtomicU64,
    /// Transactions that failed.
    pub(crate) failures: AtomicU64,
    /// Events in accepted transactions.
    pub(crate) pdus: AtomicU64,
    /// EDUs in accepted transactions.
    pub(crate) edus: AtomicU64,
    /// Events and EDUs that were left out, because their destination refuses them.
    pub(crate) set_aside: AtomicU64,
    /// Servers for which something waits now.
    pub(crate) destinations: AtomicU64,
}

/// The events that wait for a server.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Backlog {
    /// Their number.
    pub(crate) events: u64,
    /// When the oldest one was written.
    pub(crate) oldest: Option<TimestampMs>,
}

impl Sender {
    /// Creates a sender. It sends while [`crate::sender::send_transactions`] runs.
    #[must_use]
    pub(crate) fn new(app: &App, federation: Arc<dyn Federation>, cursors: Arc<dyn Cursors>) -> Arc<Self> {
        let (engine, copies_fallback_keys) = (app.engine().clone(), app.config().copy_fallback_keys);
        Arc::new(Self { engine, federation, cursors, copies_fallback_keys, statistics: Arc::default() })
    }

    /// The figures of this node.
    #[must_use]
    pub(crate) fn statistics(&self) -> Arc<Statistics> {
        Arc::clone(&self.statistics)
    }

    /// Returns the events that wait for a server. Any node knows them from the saved cursors, which are up to a second
    /// old.
    ///
    /// # Errors
    /// If the cursors or the store cannot be read.
    pub(crate) async fn backlog(&self, server: &ServerName) -> Result<Backlog, Refusal> {
        let (saved, _) = Checkpoint::load(&*self.cursors).await.map_err(|error| {
            tracing::debug!(%error, "could not load the cursors of federation");
            Refusal::node_behind()
        })?;
        let Some(saved) = saved else { return Ok(Backlog::default()) };
        let after = saved.behind.get(server).map_or(saved.dispatched, |progress| progress.cursor.events);
        let server = server.to_string();
        let count = self.engine.read(move |reader| Ok(reader.outgoing_events_count(&server, after)?));
        count.await.map(|(events, oldest)| Backlog { events, oldest })
    }
}
