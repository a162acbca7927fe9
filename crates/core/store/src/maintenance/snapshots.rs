//! Checks of databases before they are used: snapshots of another node's store, and stores that may be damaged.

use std::path::Path;

use alphorn_model::{Digest, Seq};

use super::remove_database;
use crate::{
    Reader, Result, StoreError,
    connection::open_reader,
    digest::{digest_of, stored_digest},
    initial_load,
    progress::{Reporter, Task},
};

/// The latest records that a quick check reads.
const PROBED_RECORDS: Seq = 16_384;

/// The result of a quick check of a database.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DatabaseProbe {
    /// It does not exist.
    Absent,
    /// It can be read and ends with this record. A complete check takes longer.
    Readable(Seq),
    /// It is damaged, or not a database.
    Damaged(String),
    /// It cannot be read for another reason, which opening it will report.
    Unreadable,
}

/// Checks quickly whether the database at `path` can be read.
#[must_use]
pub fn probe_database(path: &Path) -> DatabaseProbe {
    if !path.exists() {
        return DatabaseProbe::Absent;
    }
    let probe = || -> Result<Seq> {
        let connection = open_reader(path)?;
        // An empty file is an empty database without tables.
        let tables: u64 =
            connection
                .query_row("SELECT count(*) FROM sqlite_master WHERE name = 'log'", [], |row| row.get(0))?;
        if tables == 0 {
            return Ok(0);
        }
        // A node reads these records when it starts.
        let reader = Reader::new(&connection, None);
        let applied = reader.applied()?;
        reader.compacted()?;
        for seq in applied.saturating_sub(PROBED_RECORDS)..=applied {
            reader.stored_body(seq)?.map(|body| body.json(seq)).transpose()?;
        }
        Ok(applied)
    };
    match probe() {
        Ok(applied) => DatabaseProbe::Readable(applied),
        Err(error) if error.is_damage() => DatabaseProbe::Damaged(error.to_string()),
        Err(_) => DatabaseProbe::Unreadable,
    }
}

/// Returns the last record in a snapshot, and the stored digest of the log up to that record.
///
/// # Errors
/// If it cannot be read, or is not the store of a node.
pub fn snapshot_digest(path: &Path) -> Result<(Seq, Digest)> {
    let connection = open_reader(path)?;
    let applied = Reader::new(&connection, None).applied()?;
    Ok((applied, stored_digest(&connection)?))
}

/// Reads every page of the database at `path`, and returns the first fault of its structure.
///
/// # Errors
/// If it cannot be read.
pub fn find_damage(path: &Path) -> Result<Option<String>> {
    let result: String = open_reader(path)?.query_row("PRAGMA quick_check(1)", [], |row| row.get(0))?;
    Ok((result != "ok").then(|| format!("SQLite: {result}")))
}

/// Runs `work`, while another thread searches all pages of the database at `path` for a fault. Returns both results.
pub fn find_damage_during<T>(path: &Path, work: impl FnOnce() -> T) -> (T, Result<Option<String>>) {
    std::thread::scope(|scope| {
        let search = scope.spawn(|| find_damage(path));
        (work(), search.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
    })
}

/// Checks a complete snapshot, which must have the log up to `applied` with this digest. Returns a problem, or `None`
/// if the snapshot is valid.
///
/// # Errors
/// If it cannot be read.
pub fn find_snapshot_problem(path: &Path, applied: Seq, digest: &Digest) -> Result<Option<String>> {
    let connection = open_reader(path)?;
    let mut reporter = Reporter::begin(path, Task::VerifySnapshot);
    let (found, damage) =
        find_damage_during(path, || digest_of(&connection, |seq| reporter.show(seq, applied)));
    if let Some(problem) = damage? {
        return Ok(Some(problem));
    }
    let (horizon, _) = Reader::new(&connection, None).compacted()?;
    let (last, count): (Option<Seq>, Seq) =
        connection.query_row("SELECT max(seq), count(*) FROM log WHERE seq > ?1", [horizon], |row| {
            row.try_into()
        })?;
    if (last, horizon + count) != (Some(applied), applied) {
        return Ok(Some(format!("expected records {} to {applied}, found {count} records", horizon + 1)));
    }
    if found? != *digest {
        return Ok(Some("its records differ from the log".to_owned()));
    }
    Ok(None)
}

/// Moves a snapshot to the path of the store. There must be no store with records.
///
/// # Errors
/// If there is a store with records, or the files cannot be renamed.
pub fn install_snapshot(snapshot: &Path, database: &Path) -> Result<()> {
    if !matches!(probe_database(database), DatabaseProbe::Absent | DatabaseProbe::Readable(0)) {
        return Err(StoreError::Inconsistent("a store with records already exists".to_owned()));
    }
    // Remaining files of an empty database would be mistaken for a part of the snapshot.
    remove_database(database)?;
    std::fs::rename(snapshot, database)?;
    if let Some(folder) = database.parent() {
        std::fs::File::open(folder)?.sync_all()?;
    }
    Ok(())
}

/// Removes an incomplete database. A failure is only logged; it will be reported again when the next database is
/// created.
pub fn discard(path: &Path) {
    if let Err(error) = remove_database(path) {
        tracing::warn!(%error, path = %path.display(), "could not remove an incomplete database");
    }
}

/// Removes the database if its initial load was not finished. Returns true if that was the case.
///
/// # Errors
/// If its files cannot be removed.
pub fn remove_unfinished(path: &Path) -> Result<bool> {
    let unfinished = initial_load::is_unfinished(path);
    if unfinished {
        remove_database(path)?;
    }
    Ok(unfinished)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use alphorn_model::{Aggregate, LogEntry, Record, RecordId, RecordSink as _, record::RECORD_VERSION};

    use super::*;
    use crate::{Store, maintenance};

    fn filled(path: &Path, records: Seq) {
        let (_store, mut writer) = Store::open(path, false, Arc::new(())).unwrap();
        for seq in 1..=records {
            let record = Record {
                v: RECORD_VERSION,
                id: RecordId(format!("id{seq}")),
                aggregate: Aggregate::Node(1),
                prev: None,
                node: 1,
                time: 1,
                facts: Vec::new(),
            };
            let body = serde_json::to_vec(&record).unwrap().into();
            writer.apply(&[LogEntry { seq, record: Arc::new(record), body }]).unwrap();
        }
        writer.mark_caught_up().unwrap();
    }

    #[test]
    fn invalid_snapshots_are_refused() {
        let folder = tempfile::tempdir().unwrap();
        let (from, snapshot, store) = (
            folder.path().join("from.db"),
            folder.path().join("snapshot.db"),
            folder.path().join("store.db"),
        );
        filled(&from, 20);
        maintenance::backup(&from, &snapshot).unwrap();
        let (applied, digest) = snapshot_digest(&snapshot).unwrap();
        assert_eq!(applied, 20);
        assert_eq!(find_snapshot_problem(&snapshot, applied, &digest).unwrap(), None);
        assert!(
            find_snapshot_problem(&snapshot, 21, &digest).unwrap().is_some(),
            "another number of records"
        );
        assert!(find_snapshot_problem(&snapshot, applied, &[7; 32]).unwrap().is_some(), "another log");
        filled(&store, 3);
        assert!(install_snapshot(&snapshot, &store).is_err(), "a store with records is not replaced");
        std::fs::rename(&store, folder.path().join("aside.db")).unwrap();
        install_snapshot(&snapshot, &store).unwrap();
        assert_eq!(probe_database(&store), DatabaseProbe::Readable(20));
    }

    #[test]
    fn a_changed_byte_in_a_record_is_found() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("store.db");
        filled(&path, 20);
        let (applied, digest) = snapshot_digest(&path).unwrap();
        let connection = rusqlite::Connection::open(&path).unwrap();
        connection
            .execute("UPDATE log SET body = CAST(replace(body, 'id7', 'id8') AS BLOB) WHERE seq = 7", [])
            .unwrap();
        drop(connection);
        assert!(
            find_snapshot_problem(&path, applied, &digest).unwrap().unwrap().contains("differ from the log")
        );
    }

    #[test]
    fn damaged_databases_are_recognised() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("store.db");
        assert_eq!(probe_database(&path), DatabaseProbe::Absent);
        std::fs::write(&path, "").unwrap();
        assert_eq!(probe_database(&path), DatabaseProbe::Readable(0));
        filled(&path, 2);
        assert_eq!(probe_database(&path), DatabaseProbe::Readable(2));
        let mut bytes = std::fs::read(&path).unwrap();
        bytes.iter_mut().take(4_096).for_each(|byte| *byte = 0x5A);
        std::fs::write(&path, bytes).unwrap();
        assert!(matches!(probe_database(&path), DatabaseProbe::Damaged(_)));
    }
}
