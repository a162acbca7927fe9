//! The services of this server, which each node reads from its store when a record has changed them.

use std::{
    collections::HashSet,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
};

use alphorn_egress::Egress;
use alphorn_engine::Engine;
use alphorn_http::{Appservice, AppserviceRegistry, Namespaces as _};
use alphorn_model::{Aggregate, Fact, Refusal, fact::AppserviceFact};
use alphorn_store::StoreError;
use alphorn_worker::Cursors;
use futures_util::{FutureExt as _, future::BoxFuture};
use parking_lot::RwLock;
use tokio::sync::watch;

use crate::queries::Queries as _;
use crate::queries::StoredAppservice;
use crate::service::Service;

/// The application services.
pub struct Registry {
    pub(crate) engine: Engine,
    pub(crate) cursors: Arc<dyn Cursors>,
    /// Counts the records that changed a service.
    pub(crate) changes: watch::Receiver<u64>,
    pub(crate) transactions_sent: AtomicU64,
    pub(crate) transactions_failed: AtomicU64,
    egress: Arc<Egress>,
    loaded: RwLock<Arc<Snapshot>>,
}

/// What this node has sent since it started.
#[derive(Debug, Clone, Copy)]
pub struct Statistics {
    /// Transactions that a service confirmed.
    pub transactions_sent: u64,
    /// Attempts that failed.
    pub transactions_failed: u64,
}

#[derive(Default)]
struct Snapshot {
    /// The value of `changes` before the store was read.
    change: u64,
    services: Vec<Arc<Service>>,
    summaries: Arc<[Appservice]>,
    /// The ids of paused and removed services.
    disabled: HashSet<String>,
}

impl Registry {
    /// Creates the registry. `egress` must allow private addresses, where bridges usually run.
    #[must_use]
    pub fn new(engine: Engine, egress: Egress, cursors: Arc<dyn Cursors>) -> Arc<Self> {
        let (sender, changes) = watch::channel(1);
        let changes_service = |fact: &Fact| matches!(fact, Fact::Appservice(fact) if !matches!(fact, AppserviceFact::RoomListed { .. }));
        engine.notifier().add_record_hook(move |record| {
            if record.aggregate == Aggregate::Server && record.facts.iter().any(changes_service) {
                sender.send_modify(|count| *count += 1);
            }
        });
        Arc::new(Self {
            engine,
            cursors,
            changes,
            transactions_sent: AtomicU64::new(0),
            transactions_failed: AtomicU64::new(0),
            egress: Arc::new(egress),
            loaded: RwLock::default(),
        })
    }

    /// The numbers for metrics.
    #[must_use]
    pub fn statistics(&self) -> Statistics {
        Statistics {
            transactions_sent: self.transactions_sent.load(Relaxed),
            transactions_failed: self.transactions_failed.load(Relaxed),
        }
    }

    fn snapshot(&self) -> Arc<Snapshot> {
        let change = *self.changes.borrow();
        let loaded = Arc::clone(&self.loaded.read());
        if loaded.change >= change {
            return loaded;
        }
        // Changes are rare and the table is small, so requests can wait for this read.
        let mut loaded = self.loaded.write();
        if loaded.change < change {
            match self.engine.store().read(|reader| reader.appservices()) {
                Ok(stored) => *loaded = Arc::new(self.load(change, stored, &loaded)),
                Err::<_, StoreError>(error) => {
                    tracing::error!(%error, "could not read the application services");
                }
            }
        }
        Arc::clone(&loaded)
    }

    fn load(&self, change: u64, stored: Vec<StoredAppservice>, previous: &Snapshot) -> Snapshot {
        let is_disabled = |stored: &&StoredAppservice| stored.paused || stored.sealed.is_none();
        let disabled = stored.iter().filter(is_disabled).map(|stored| stored.id.clone()).collect();
        let open =
            |stored: StoredAppservice| match previous.services.iter().find(|known| known.stored == stored) {
                Some(unchanged) => Some(Arc::clone(unchanged)),
                None => Service::open(&self.engine, &self.egress, stored).map(Arc::new),
            };
        let services: Vec<_> = stored.into_iter().filter_map(open).collect();
        let summaries = services.iter().map(|service| service.summary()).collect();
        Snapshot { change, services, summaries, disabled }
    }

    pub(crate) fn services(&self) -> Vec<Arc<Service>> {
        self.snapshot().services.clone()
    }

    pub(crate) fn service(&self, id: &str) -> Result<Arc<Service>, Refusal> {
        let found = self.snapshot().services.iter().find(|service| service.id() == id).cloned();
        found.ok_or_else(|| Refusal::not_found("application service not found"))
    }

    /// Returns true if no record has changed the service.
    pub(crate) fn is_current(&self, service: &Arc<Service>) -> bool {
        self.snapshot().services.iter().any(|current| Arc::ptr_eq(current, service))
    }

    /// Returns the services that can be asked about a user id or alias.
    pub(crate) fn responsible_for(&self, id: &str) -> Vec<Arc<Service>> {
        let mut services = self.services();
        services.retain(|service| service.is_listening() && service.namespaces.contains(id));
        services
    }

    async fn provision_missing(&self, id: &str) -> Result<(), Refusal> {
        let services = self.responsible_for(id);
        if services.is_empty() || id.starts_with('!') {
            return Ok(());
        }
        let name = id.to_owned();
        let exists = self
            .engine
            .read(move |reader| Ok(reader.account(&name)?.is_some() || reader.alias(&name)?.is_some()));
        if exists.await? {
            return Ok(());
        }
        for service in services {
            if service.provision_for_client(id).await {
                // The service may have used another node.
                return self.engine.read_barrier().await;
            }
        }
        Ok(())
    }
}

impl AppserviceRegistry for Registry {
    fn all(&self) -> Arc<[Appservice]> {
        Arc::clone(&self.snapshot().summaries)
    }

    fn is_disabled(&self, id: &str) -> bool {
        self.snapshot().disabled.contains(id)
    }

    fn provision<'a>(&'a self, id: &'a str) -> BoxFuture<'a, ()> {
        // After a failure, the client learns that the user or alias does not exist.
        self.provision_missing(id).map(drop).boxed()
    }
}
