//! The store: a database file with one writer and a bounded pool of connections for reading.

use std::{
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use alphorn_model::{Seq, TimestampMs};
use parking_lot::{Condvar, Mutex};
use rusqlite::Connection;

use crate::{
    Compaction, CompactionLimit, Observer, Reader, Result, StoreError, Writer,
    cache::Caches,
    connection::{Durability, execute_cached, open_reader, open_writer},
    damage::check_table,
    deadline::Deadline,
    initial_load::{self, InitialLoad},
    maintenance::{self, LogEnd},
    markers::Kind,
};

/// Most connections for reading. The engine limits how many requests read at the same time. The remaining connections
/// are for rooms that decide commands and for health checks, which must not wait.
const READERS_MAX: usize = 12;

/// A connection with the deadline of its current read.
struct PooledConnection {
    connection: Connection,
    deadline: Arc<Deadline>,
}

struct Pool {
    idle: Vec<PooledConnection>,
    open: usize,
}

/// A connection from the pool, which is returned when the guard is dropped.
struct ConnectionGuard<'a> {
    shared: &'a Shared,
    /// `None` until it is open.
    pooled: Option<PooledConnection>,
}

impl Drop for ConnectionGuard<'_> {
    fn drop(&mut self) {
        // After a panic, the state of the connection is unknown. It is closed, and replaced when needed.
        let reusable = self.pooled.take().filter(|pooled| {
            pooled.deadline.set(None);
            let connection = &pooled.connection;
            !std::thread::panicking()
                && (connection.is_autocommit() || execute_cached(connection, "ROLLBACK").is_ok())
        });
        let mut pool = self.shared.pool.lock();
        match reusable {
            Some(pooled) => pool.idle.push(pooled),
            None => pool.open -= 1,
        }
        drop(pool);
        self.shared.returned.notify_one();
    }
}

pub(crate) struct Shared {
    path: PathBuf,
    caches: Arc<Caches>,
    pool: Mutex<Pool>,
    returned: Condvar,
}

/// A handle on the store for reading. Cheap to clone.
#[derive(Clone)]
pub struct Store(pub(crate) Arc<Shared>);

impl Store {
    /// Opens or creates the database at `path`, and returns the handle for reading and the only writer. With `durable`,
    /// writes are flushed to disk before they return, because the database is the log. Otherwise a power failure may
    /// lose the latest writes, which are then read from the cluster's log again.
    ///
    /// # Errors
    /// If the database cannot be opened, has a higher feature level, or its initial load was not finished.
    pub fn open(path: &Path, durable: bool, observer: Arc<dyn Observer>) -> Result<(Self, Writer)> {
        if initial_load::is_unfinished(path) {
            let why = "the initial load from the cluster's log was not finished";
            return Err(StoreError::Inconsistent(why.to_owned()));
        }
        let initial_load = if durable || path.exists() { None } else { Some(InitialLoad::begin(path)?) };
        let durability = match (durable, &initial_load) {
            (true, _) => Durability::Acknowledged,
            (false, None) => Durability::Consistent,
            (false, Some(_)) => Durability::Nothing,
        };
        let connection = open_writer(path, durability)?;
        let caches = Arc::new(Caches::new(Reader::new(&connection, None).applied()?));
        let writer = Writer::new(connection, Arc::clone(&caches), observer, initial_load)?;
        let shared = Arc::new(Shared {
            path: path.to_owned(),
            caches,
            pool: Mutex::new(Pool { idle: Vec::new(), open: 0 }),
            returned: Condvar::new(),
        });
        Ok((Self(shared), writer))
    }

    /// The path of the database.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.0.path
    }

    /// Begins a round of compaction, of which only one may run. Returns `None` until the upgrade to feature level 4 is finalised,
    /// and during the initial load.
    ///
    /// # Errors
    /// If the database fails, or is known to be damaged.
    pub fn compaction(&self, limit: CompactionLimit) -> Result<Option<Compaction>> {
        self.refuse_damage()?;
        if initial_load::is_unfinished(&self.0.path) {
            return Ok(None);
        }
        Compaction::begin(&self.0.path, Arc::clone(&self.0.caches.turn), limit)
    }

    /// Returns the first damage that was noticed since the store was opened.
    #[must_use]
    pub fn damage(&self) -> Option<&str> {
        self.0.caches.damage.get()
    }

    /// Remembers an error if it shows damage of this database.
    pub fn note_damage(&self, error: &StoreError) {
        self.0.caches.damage.note_error(error);
    }

    /// Writes a [verified copy](maintenance::copy_verified), and remembers the damage that this reveals. Blocks the thread.
    ///
    /// # Errors
    /// Damage of the log, or if one of the files fails.
    pub fn copy_verified(&self, to: &Path, known: Option<LogEnd>) -> Result<LogEnd> {
        let copy = maintenance::copy_verified(&self.0.path, to, known)
            .inspect_err(|error| self.note_damage(error))?;

        if let Some(difference) = copy.differences.into_iter().next() {
            self.note_damage(&StoreError::Damaged(difference));
        }
        Ok(copy.end)
    }

    /// Verifies the structure and the indexes of a table, before something is deleted because it lacks a row. Blocks the thread.
    ///
    /// # Errors
    /// If this or any other part of the database is damaged, or the database fails.
    pub fn check_table(&self, table: &str) -> Result<()> {
        check_table(&open_reader(&self.0.path)?, table).inspect_err(|error| self.note_damage(error))?;

        self.refuse_damage()
    }

    fn refuse_damage(&self) -> Result<()> {
        self.damage().map_or(Ok(()), |_| Err(StoreError::Damaged("the database is damaged".to_owned())))
    }

    /// Makes all commits so far survive a power failure, also if the store was not opened as durable. Blocks the thread.
    ///
    /// # Errors
    /// If the disk fails, or during the initial load.
    pub fn flush(&self) -> std::io::Result<()> {
        // Checkpoints flush the database itself. Closing a file releases its locks, but SQLite has none on this one.
        let mut write_ahead_log = self.0.path.clone().into_os_string();
        write_ahead_log.push("-wal");
        std::fs::File::open(write_ahead_log)?.sync_data()
    }

    /// Returns true if no record after `seq` has changed a pusher. It can also return false without a change.
    #[must_use]
    pub fn are_pushers_unchanged(&self, seq: Seq) -> bool {
        self.0.caches.markers.is_unchanged(Kind::Pushers.of_server(), seq)
    }

    /// Returns true if no record after `seq` has changed the row or the timeline of a room. It can also return false without a
    /// change.
    #[must_use]
    pub fn is_room_unchanged(&self, nid: i64, seq: Seq) -> bool {
        self.0.caches.markers.is_unchanged(Kind::Room.of_room(nid), seq)
    }

    /// Returns true if no record after `seq` has changed the outgoing index. It can also return false without a change.
    #[must_use]
    pub fn is_outgoing_unchanged(&self, seq: Seq) -> bool {
        self.0.caches.markers.is_unchanged(Kind::Outgoing.of_server(), seq)
    }

    /// Reads from one consistent snapshot, without a time limit, and including expired messages. Blocks the thread.
    ///
    /// # Errors
    /// The error of `read`, or a failure to open a connection.
    pub fn read<T, E: From<StoreError>>(
        &self,
        read: impl FnOnce(&Reader<'_>) -> std::result::Result<T, E>,
    ) -> std::result::Result<T, E> {
        self.read_as_of(None, None, read)
    }

    /// Like [`Store::read`], but without messages that have expired at the time `now`, and for at most `time_max`.
    ///
    /// # Errors
    /// The error of `read`, [`StoreError::Timeout`], or a failure to open a connection.
    pub fn read_at<T, E: From<StoreError>>(
        &self,
        now: TimestampMs,
        time_max: Duration,
        read: impl FnOnce(&Reader<'_>) -> std::result::Result<T, E>,
    ) -> std::result::Result<T, E> {
        self.read_as_of(Some(now), Some(time_max), read)
    }

    fn read_as_of<T, E: From<StoreError>>(
        &self,
        now: Option<TimestampMs>,
        time_max: Option<Duration>,
        read: impl FnOnce(&Reader<'_>) -> std::result::Result<T, E>,
    ) -> std::result::Result<T, E> {
        let guard = self.take()?;
        let Some(PooledConnection { connection, deadline }) = &guard.pooled else {
            return Err(StoreError::Inconsistent("the connection was not opened".to_owned()).into());
        };
        deadline.set(time_max);
        let reader = Reader::new(connection, Some(&self.0.caches)).until(deadline);
        read(&match now {
            Some(now) => reader.at(now),
            None => reader,
        })
    }

    fn take(&self) -> Result<ConnectionGuard<'_>> {
        let mut pool = self.0.pool.lock();
        while pool.idle.is_empty() && pool.open >= READERS_MAX {
            self.0.returned.wait(&mut pool);
        }
        if let Some(pooled) = pool.idle.pop() {
            return Ok(ConnectionGuard { shared: &self.0, pooled: Some(pooled) });
        }
        pool.open += 1;
        drop(pool);
        let mut guard = ConnectionGuard { shared: &self.0, pooled: None };
        let mut connection = open_reader(&self.0.path)?;
        let deadline = Deadline::install(&mut connection)?;
        guard.pooled = Some(PooledConnection { connection, deadline });
        Ok(guard)
    }
}

#[cfg(test)]
mod tests;
