//! Prepares a node's store at start: quarantines a damaged one, and fetches a snapshot if too much is missing.

use std::fs::File;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use alphorn_log::jetstream::{Cluster, ClusterHandle, DIVERGED, Description, Settings, State};
use alphorn_model::{Clock, Seq};
use alphorn_store::{
    StoreError,
    maintenance::{self, DatabaseProbe},
};
use tokio::time::Instant;

use crate::snapshot::{self, FetchedSnapshot, SnapshotError};

/// The file that tells the next start why the store must be quarantined.
const QUARANTINE_MARKER: &str = "store-distrusted";
/// Quarantined stores have the name of the database, this suffix and the time.
const QUARANTINE_SUFFIX: &str = ".aside-";
/// A machine with more quarantined stores than this needs an administrator.
pub(crate) const QUARANTINED_MAX: usize = 3;
/// A snapshot has the name of the database and this suffix until it is complete.
const INCOMING_SUFFIX: &str = ".incoming";
/// How long to wait for a description of the cluster's log. Without it, the node continues with the store that it has.
const LOG_STATE_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a node waits for a mirror that receives no records, and how often it asks.
const MIRROR_TIMEOUT: Duration = Duration::from_secs(30 * 60);
const MIRROR_INTERVAL: Duration = Duration::from_millis(200);

/// Why a node has no store with which it can start.
#[derive(Debug, thiserror::Error)]
pub enum BootstrapError {
    /// The database failed.
    #[error("cannot {0} the store: {1}")]
    Store(&'static str, #[source] StoreError),
    /// A file cannot be read, written or renamed.
    #[error("cannot {what} {path}: {source}")]
    File {
        /// The failed operation.
        what: &'static str,
        /// The file.
        path: PathBuf,
        /// The error of the operating system.
        source: io::Error,
    },
    /// The log no longer has the records that this node lacks.
    #[error(
        "this node has applied {applied} records, and the log begins at record {first}. It needs a snapshot of another \
         node's store, but {why}. Start it while another node is ready, or restore a newer backup"
    )]
    SnapshotRequired {
        /// The last record that this node has applied.
        applied: Seq,
        /// The first record of the log.
        first: Seq,
        /// Why there is no snapshot.
        why: String,
    },
    /// Several stores have been quarantined already.
    #[error(
        "the store must be quarantined ({why}), like {count} others before it. Check this machine's disk and memory, and \
         delete the files {database}{QUARANTINE_SUFFIX}* once you no longer need them"
    )]
    TooManyQuarantined {
        /// Why the store must be quarantined.
        why: String,
        /// The number of quarantined stores.
        count: usize,
        /// The path of the database.
        database: String,
    },
}

/// The preparation of a node's store, before it is opened.
pub struct StoreBootstrap<'a> {
    /// The path of the database.
    pub database: &'a Path,
    /// How to reach the cluster's log.
    pub settings: Settings,
    /// The secret that all nodes share.
    pub secret: &'a str,
    /// Number of missing records from which a snapshot is fetched.
    pub snapshot_from_records: u64,
    /// The clock.
    pub clock: &'a dyn Clock,
}

/// Whether a node needs a snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum SnapshotNeed {
    /// The missing records are read from the log.
    None,
    /// A snapshot is faster than reading the log.
    Optional,
    /// The log no longer has the missing records.
    Required,
}

impl SnapshotNeed {
    fn of(log: &Description, applied: Seq, snapshot_from_records: u64) -> Self {
        let missing = log.last.saturating_sub(applied);
        if missing > 0 && log.first > applied + 1 {
            return Self::Required;
        }
        // A snapshot also contains the records that this node already has.
        if missing > snapshot_from_records && missing > applied { Self::Optional } else { Self::None }
    }
}

impl StoreBootstrap<'_> {
    /// Quarantines a store that must not be used, and fetches a snapshot if the node needs one.
    ///
    /// # Errors
    /// If the node cannot start without an administrator.
    pub async fn run(self) -> Result<(), BootstrapError> {
        // If the store cannot be read, opening it reports why.
        let Some(mut applied) = self.check()? else { return Ok(()) };
        let described = tokio::time::timeout(LOG_STATE_TIMEOUT, async {
            let cluster = Cluster::connect(self.settings.clone()).await?;
            let log = cluster.describe().await?;
            Ok::<_, alphorn_log::jetstream::ClusterError>((cluster, log))
        });
        // Opening the log reports what is wrong with it.
        let Ok(Ok((cluster, Some(log)))) = described.await else { return Ok(()) };
        if applied > 0 && log.standby.is_some() && self.has_diverged(&log, applied) {
            self.quarantine(DIVERGED)?;
            applied = 0;
        }
        match SnapshotNeed::of(&log, applied, self.snapshot_from_records) {
            SnapshotNeed::None => Ok(()),
            need => self.replace(&cluster, &log, applied, need).await,
        }
    }

    /// Whether a later epoch of the log has used the numbers of the store's last records again.
    fn has_diverged(&self, log: &Description, applied: Seq) -> bool {
        let Ok(epochs) = maintenance::epochs_at(self.database) else { return false };
        let own = epochs.iter().map(|epoch| epoch.number).max().unwrap_or(1);
        log.epochs.iter().any(|(epoch, first)| *epoch > own && *first <= applied)
    }

    /// The last record in the store, after a store that must not be used was quarantined; `None` if it is unreadable.
    fn check(&self) -> Result<Option<Seq>, BootstrapError> {
        let interrupted = maintenance::remove_unfinished(self.database);
        if interrupted.map_err(|error| BootstrapError::Store("delete an incomplete version of", error))? {
            tracing::warn!("initial load of the store was interrupted: starting over");
        }
        let marker = marker(self.database);
        let reason = match std::fs::read_to_string(&marker) {
            Ok(reason) => Some(reason),
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            Err(source) => return Err(BootstrapError::File { what: "read", path: marker, source }),
        };
        match (maintenance::probe_database(self.database), reason) {
            (DatabaseProbe::Absent, reason) => {
                // The reason concerns a store that was deleted, not the next one.
                if reason.is_some() {
                    remove_marker(self.database)?;
                }
                Ok(Some(0))
            }
            (DatabaseProbe::Unreadable, _) => Ok(None),
            (DatabaseProbe::Damaged(why), _) => {
                self.quarantine(&format!("it is damaged: {why}")).map(|()| Some(0))
            }
            (DatabaseProbe::Readable(_), Some(why)) => self.quarantine(&why).map(|()| Some(0)),
            (DatabaseProbe::Readable(applied), None) => Ok(Some(applied)),
        }
    }

    /// Replaces the store by a snapshot of another node's.
    async fn replace(
        &self,
        cluster: &Cluster,
        log: &Description,
        applied: Seq,
        need: SnapshotNeed,
    ) -> Result<(), BootstrapError> {
        let incoming = with_suffix(self.database, INCOMING_SUFFIX);
        let minimum = (applied + 1).max(log.first.saturating_sub(1));
        let mut fetched = snapshot::fetch(
            cluster.client(),
            cluster.names(),
            self.secret,
            minimum,
            need == SnapshotNeed::Required,
            &incoming,
        )
        .await;
        if need == SnapshotNeed::Required && matches!(fetched, Ok(None)) {
            fetched = Box::pin(self.fetch_from_active_site(cluster, log, minimum, &incoming)).await;
        }
        let FetchedSnapshot { node, applied: snapshot_applied, bytes, confirmations } = match fetched {
            Ok(Some(fetched)) => fetched,
            other => {
                maintenance::discard(&incoming);
                let why =
                    other.err().map_or_else(|| "no other node has one".to_owned(), |error| error.to_string());
                if need == SnapshotNeed::Required {
                    return Err(BootstrapError::SnapshotRequired { applied, first: log.first, why });
                }
                tracing::info!(why, "no snapshot available: replaying the log from the beginning");
                return Ok(());
            }
        };
        if applied > 0 {
            self.quarantine("it lacks too many records")?;
        }
        maintenance::install_snapshot(&incoming, self.database)
            .map_err(|error| BootstrapError::Store("use the snapshot as", error))?;
        tracing::info!(
            node,
            applied = snapshot_applied,
            megabytes = bytes / 1_000_000,
            confirmations,
            "starting with a snapshot of another node's store"
        );
        Ok(())
    }

    /// The first node of a standby site has no other source for the records that were trimmed.
    async fn fetch_from_active_site(
        &self,
        cluster: &Cluster,
        log: &Description,
        minimum: Seq,
        target: &Path,
    ) -> Result<Option<FetchedSnapshot>, SnapshotError> {
        let names = log.source.as_deref().and_then(|stream| cluster.names().of_stream(stream));
        let Some(names) = names else { return Ok(None) };
        let fetched = snapshot::fetch(cluster.client(), &names, self.secret, minimum, true, target).await?;
        let Some(fetched) = fetched else { return Ok(None) };
        // A node whose store is ahead of its log fences itself.
        tracing::info!(applied = fetched.applied, "waiting until this site has the records of the snapshot");
        let last_record = || async move { cluster.describe().await.ok().flatten().map(|log| log.last) };
        wait_for_mirror(fetched.applied, MIRROR_TIMEOUT, last_record).await?;
        Ok(Some(fetched))
    }

    /// Renames the store. Nothing is deleted.
    fn quarantine(&self, why: &str) -> Result<(), BootstrapError> {
        let count = count_quarantined(self.database)?;
        if count >= QUARANTINED_MAX {
            let database = self.database.display().to_string();
            return Err(BootstrapError::TooManyQuarantined { why: why.to_owned(), count, database });
        }
        let target = with_suffix(self.database, &format!("{QUARANTINE_SUFFIX}{}", self.clock.now_ms()));
        // The database itself is last: until then, an interrupted quarantine is repeated at the next start.
        for suffix in ["-wal", "-shm", ""] {
            let (from, to) = (with_suffix(self.database, suffix), with_suffix(&target, suffix));
            match std::fs::rename(&from, &to) {
                Err(source) if source.kind() != io::ErrorKind::NotFound => {
                    return Err(BootstrapError::File { what: "rename", path: from, source });
                }
                _ => {}
            }
        }
        remove_marker(self.database)?;
        tracing::warn!(why, renamed_to = %target.display(), "store quarantined: rebuilding it from the cluster");
        Ok(())
    }
}

/// Waits until a mirror has the record `target`. A slow link can need hours, so only time without progress counts.
async fn wait_for_mirror<F: Future<Output = Option<Seq>>>(
    target: Seq,
    timeout: Duration,
    mut last_record: impl FnMut() -> F,
) -> Result<(), SnapshotError> {
    let (mut highest, mut deadline) = (0, Instant::now() + timeout);
    loop {
        match tokio::time::timeout(timeout, last_record()).await {
            Ok(Some(last)) if last >= target => return Ok(()),
            Ok(Some(last)) if last > highest => (highest, deadline) = (last, Instant::now() + timeout),
            _ if Instant::now() >= deadline => return Err(SnapshotError::Timeout),
            _ => {}
        }
        tokio::time::sleep(MIRROR_INTERVAL).await;
    }
}

/// Waits until this node's store must be quarantined, and leaves a marker for the next start. Returns true if the node can
/// restart now.
pub async fn watch_quarantine(cluster: ClusterHandle, database: PathBuf) -> bool {
    let mut state = cluster.state();
    let fenced = state.wait_for(|state| matches!(state, State::Fenced(_))).await;
    let why = match fenced.as_deref() {
        Ok(State::Fenced(why)) if cluster.is_store_quarantined() => why.clone(),
        _ => return false,
    };
    match write_marker(&database, &why) {
        Ok(()) => {
            tracing::error!(why, "restarting to rebuild the store");
            true
        }
        Err(error) => {
            tracing::error!(%error, "could not write the quarantine marker");
            false
        }
    }
}

fn marker(database: &Path) -> PathBuf {
    database.with_file_name(QUARANTINE_MARKER)
}

/// Lets the next start quarantine the store.
///
/// # Errors
/// If the disk fails.
pub fn write_marker(database: &Path, why: &str) -> io::Result<()> {
    let path = marker(database);
    let mut file = File::create(&path)?;
    file.write_all(why.as_bytes())?;
    file.sync_all()?;
    path.parent().map_or(Ok(()), |folder| File::open(folder)?.sync_all())
}

fn remove_marker(database: &Path) -> Result<(), BootstrapError> {
    let path = marker(database);
    match std::fs::remove_file(&path) {
        Err(source) if source.kind() != io::ErrorKind::NotFound => {
            Err(BootstrapError::File { what: "delete", path, source })
        }
        _ => Ok(()),
    }
}

pub(crate) fn count_quarantined(database: &Path) -> Result<usize, BootstrapError> {
    let folder = database.parent().unwrap_or(Path::new("."));
    let failed = |source| BootstrapError::File { what: "read", path: folder.to_owned(), source };
    let name = database.file_name().unwrap_or_default().to_string_lossy();
    let prefix = format!("{name}{QUARANTINE_SUFFIX}");
    let mut count = 0;
    for entry in std::fs::read_dir(folder).map_err(failed)? {
        let name = entry.map_err(failed)?.file_name().to_string_lossy().into_owned();
        count += usize::from(name.starts_with(&prefix) && !name.ends_with("-wal") && !name.ends_with("-shm"));
    }
    Ok(count)
}

fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut path = path.as_os_str().to_owned();
    path.push(suffix);
    PathBuf::from(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log(first: Seq, last: Seq) -> Description {
        Description { first, last, ..Description::default() }
    }

    #[test]
    fn a_snapshot_is_fetched_if_it_is_faster_or_the_log_was_trimmed() {
        let need = |log: &Description, applied| SnapshotNeed::of(log, applied, 1_000);
        assert_eq!(need(&log(1, 100), 0), SnapshotNeed::None);
        assert_eq!(need(&log(1, 5_000), 0), SnapshotNeed::Optional);
        assert_eq!(need(&log(1, 5_000), 4_500), SnapshotNeed::None);
        assert_eq!(need(&log(1, 5_000), 3_000), SnapshotNeed::None, "most records are here already");
        assert_eq!(need(&log(50, 100), 49), SnapshotNeed::None);
        assert_eq!(need(&log(50, 100), 48), SnapshotNeed::Required);
        assert_eq!(need(&log(101, 100), 100), SnapshotNeed::None, "the log is empty");
        assert_eq!(need(&log(101, 100), 0), SnapshotNeed::Required, "all records were trimmed");
        assert_eq!(need(&log(0, 0), 0), SnapshotNeed::None);
    }

    #[tokio::test]
    async fn a_node_waits_as_long_as_its_mirror_makes_progress() {
        let mut records = 1..;
        let slow = wait_for_mirror(4, MIRROR_INTERVAL, || std::future::ready(records.next())).await;
        assert!(slow.is_ok());
        for last in [Some(3), None] {
            let stalled = wait_for_mirror(4, MIRROR_INTERVAL, || std::future::ready(last)).await;
            assert!(matches!(stalled, Err(SnapshotError::Timeout)));
        }
    }

    #[test]
    fn a_marker_of_a_deleted_store_is_removed() {
        let folder = tempfile::tempdir().unwrap();
        let database = folder.path().join("alphorn.db");
        write_marker(&database, "other nodes have a different log").unwrap();
        assert!(folder.path().join(QUARANTINE_MARKER).exists());
        remove_marker(&database).unwrap();
        remove_marker(&database).unwrap();
        assert!(!folder.path().join(QUARANTINE_MARKER).exists());
        std::fs::write(folder.path().join("alphorn.db.aside-1"), "").unwrap();
        std::fs::write(folder.path().join("alphorn.db.aside-1-wal"), "").unwrap();
        assert_eq!(count_quarantined(&database).unwrap(), 1);
    }
}
