//! Reads always return their connection, and have a time limit.

use std::panic::{AssertUnwindSafe, catch_unwind};

use tempfile::TempDir;

use super::*;

fn store() -> (Store, Writer, TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let (store, writer) = Store::open(&folder.path().join("a.db"), true, Arc::new(())).unwrap();
    (store, writer, folder)
}

const TIME_LIMIT: Duration = Duration::from_millis(50);

#[test]
fn connections_are_returned_after_panics_and_failures() {
    let (store, _writer, _folder) = store();
    for n in 0..3 * READERS_MAX {
        let read = || {
            store.read(|reader| -> Result<()> {
                reader.applied()?;
                assert!(n % 2 == 0, "a read panics");
                Err(StoreError::Inconsistent(String::new()))
            })
        };
        assert_eq!(catch_unwind(AssertUnwindSafe(read)).is_err(), n % 2 == 1);
    }
    assert_eq!(store.read(|reader| reader.applied()).unwrap(), 0);
    assert!(store.0.pool.lock().open <= 1);
}

#[test]
fn a_read_ends_at_its_deadline() {
    let (store, _writer, _folder) = store();
    let endless = "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT max(i) FROM n";
    let statement =
        store.read_at(1, TIME_LIMIT, |reader| reader.one(endless, [], |row| row.get::<_, i64>(0)));
    assert!(matches!(statement, Err(StoreError::Timeout)), "{statement:?}");
    let questions: Result<()> = store.read_at(1, TIME_LIMIT, |reader| {
        loop {
            reader.meta("format")?;
        }
    });
    assert!(matches!(questions, Err(StoreError::Timeout)), "{questions:?}");
    let require = |time| store.read_at(1, Duration::from_secs(60), |reader| reader.require_time(time));
    assert!(require(TIME_LIMIT).is_ok());
    assert!(matches!(require(Duration::from_secs(61)), Err(StoreError::Timeout)));
    // The next read on the same connection has its own deadline.
    assert_eq!(store.read(|reader| reader.applied()).unwrap(), 0);
}
