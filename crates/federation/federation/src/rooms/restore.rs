//! After a restore from a backup, or a failover that lost records, other sites know more about shared rooms than this
//! server. Clients cannot write in such a room until one of them has said what it has, for at most a minute.

use std::{
    collections::HashSet,
    sync::atomic::{AtomicU32, Ordering::Relaxed},
    time::Duration,
};

use alphorn_http::federation::FederationError;
use alphorn_model::{Aggregate, Fact, OwnedRoomId, OwnedServerName, Refusal, ServerName, fact::LogFact};
use futures_util::future::join_all;
use parking_lot::Mutex;
use tokio::time::{sleep, timeout};

use crate::rooms::{Shared, digests::CHECK_INTERVAL, fetch::FetchError};

/// After this time, a site goes on without those that it cannot reach.
const WAIT_MAX: Duration = Duration::from_secs(60);

/// How long a client's request waits for the other sites.
const CLIENT_TIMEOUT: Duration = Duration::from_secs(4);

/// What this node has compared since records were lost.
#[derive(Default)]
pub(crate) struct Restore {
    /// The latest epoch in which nothing waits any more.
    resumed: AtomicU32,
    /// The rooms that are writable in an epoch that still waits.
    compared: Mutex<HashSet<(u32, OwnedRoomId)>>,
}

/// Returns true if a site runs other software, which cannot compare rooms.
fn is_unsupported(result: &Result<(), FetchError>) -> bool {
    matches!(result, Err(FetchError::Remote(error)) if FederationError::is_unsupported(error))
}

impl Shared {
    /// Returns the current epoch if writing has not resumed in it.
    async fn waiting_epoch(&self) -> Result<Option<u32>, Refusal> {
        let epoch = self.engine().epochs().current();
        if self.restore.resumed.load(Relaxed) >= epoch || self.federation.sites().is_empty() {
            return Ok(None);
        }
        let waiting = self.engine().read(|reader| Ok(reader.epoch_to_resume()?)).await?;
        if waiting.is_none() {
            self.restore.resumed.fetch_max(epoch, Relaxed);
        }
        Ok(waiting.map(|_| epoch))
    }

    /// Compares all rooms with all sites when records were lost, and then lets all nodes resume writing.
    pub(crate) async fn compare_after_restores(&self) {
        loop {
            if let Ok(Some(epoch)) = self.waiting_epoch().await {
                let sites = self.federation.sites().iter().map(|site| self.compare_until_done(&site.server));
                if timeout(WAIT_MAX, join_all(sites)).await.is_err() {
                    tracing::warn!(
                        "not all sites have said what was lost here: shared rooms go on without them"
                    );
                }
                self.restore.resumed.fetch_max(epoch, Relaxed);
                self.restore.compared.lock().clear();
                let resumed = vec![Fact::Log(LogFact::WritingResumed { epoch })];
                if let Err(error) = self.engine().append_facts(Aggregate::Server, resumed).await {
                    tracing::debug!(%error, "could not record that writing has resumed");
                }
            }
            sleep(CHECK_INTERVAL).await;
        }
    }

    async fn compare_until_done(&self, site: &ServerName) {
        loop {
            let result = self.compare_rooms(site).await;
            if result.is_ok() || is_unsupported(&result) {
                return;
            }
            sleep(CHECK_INTERVAL).await;
        }
    }

    /// Returns when a client may write in a room.
    pub(crate) async fn await_comparison(&self, id: &OwnedRoomId) -> Result<(), Refusal> {
        let Some(epoch) = self.waiting_epoch().await? else { return Ok(()) };
        let key = (epoch, id.clone());
        let is_compared = self.restore.compared.lock().contains(&key);
        let sites = if is_compared { Vec::new() } else { self.sites_to_await(id).await? };
        if sites.is_empty() {
            return Ok(());
        }
        let ask = |site: OwnedServerName| {
            let ids = vec![id.clone()];
            let comparison = self.detached(|rooms| async move { Ok(rooms.compare_some(&site, ids).await) });
            async { timeout(CLIENT_TIMEOUT, comparison).await.ok()?.ok() }
        };
        let results = join_all(sites.into_iter().map(ask)).await;
        if results.iter().flatten().any(Result::is_ok)
            || results.iter().all(|result| result.as_ref().is_some_and(is_unsupported))
        {
            self.restore.compared.lock().insert(key);
            return Ok(());
        }
        Err(Refusal::writes_unavailable(
            "this server was restored, and waits for the other sites of this room",
        ))
    }

    /// Returns the other sites in a room, unless it is urgent.
    async fn sites_to_await(&self, id: &OwnedRoomId) -> Result<Vec<OwnedServerName>, Refusal> {
        let read = self.read_room(id, |reader, federation, stored| {
            let Some(stored) = stored.filter(|stored| stored.is_resident) else { return Ok(Vec::new()) };
            let mut sites = Vec::new();
            for site in federation.sites() {
                if reader.is_server_in_room(stored.nid, site.server.as_str())? {
                    sites.push(site.server.clone());
                }
            }
            Ok(if sites.is_empty() || reader.is_room_urgent(stored.nid)? { Vec::new() } else { sites })
        });
        read.await
    }
}
