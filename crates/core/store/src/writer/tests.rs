//! Applying a cluster's log, in one transaction or several.

use alphorn_model::{RecordId, record::RECORD_VERSION};
use std::path::Path;

use tempfile::TempDir;

use super::*;
use crate::{Store, initial_load, maintenance};

fn entry(seq: Seq, prev: Option<Seq>) -> LogEntry {
    let record = Record {
        v: RECORD_VERSION,
        id: RecordId(format!("id{seq}")),
        aggregate: Aggregate::Server,
        prev,
        node: 1,
        time: 1,
        facts: Vec::new(),
    };
    let body = serde_json::to_vec(&record).unwrap().into();
    LogEntry { seq, record: Arc::new(record), body }
}

fn begin() -> (TempDir, Store, Writer) {
    let folder = tempfile::tempdir().unwrap();
    let (store, writer) = Store::open(&folder.path().join("store.db"), false, Arc::new(())).unwrap();
    (folder, store, writer)
}

/// Opens a store that has caught up with an empty log.
fn open() -> (TempDir, Store, Writer) {
    let (folder, store, mut writer) = begin();
    writer.mark_caught_up().unwrap();
    (folder, store, writer)
}

fn applied(store: &Store) -> Seq {
    store.read(|reader| reader.applied()).unwrap()
}

#[test]
fn bulk_records_are_visible_after_the_transaction_ends() {
    let (_folder, store, mut writer) = open();
    let ahead = writer.apply_bulk(&[entry(1, Some(0)), entry(2, Some(1))]).unwrap();
    assert_eq!(ahead.len(), 2);
    assert_eq!((writer.applied(), applied(&store)), (0, 0));
    // Records that were applied already are skipped.
    assert!(writer.apply_bulk(&[entry(2, Some(1))]).unwrap().is_empty());
    assert!(writer.apply(&[]).unwrap().is_empty());
    assert_eq!((writer.applied(), applied(&store)), (2, 2));
}

#[test]
fn digests_and_outcomes_do_not_depend_on_transactions() {
    // Record 3 conflicts with record 2.
    let log = [entry(1, Some(0)), entry(2, Some(1)), entry(3, Some(1)), entry(4, Some(2))];
    let (_folder, _store, mut one) = open();
    let mut together = one.apply_bulk(log.get(..2).unwrap()).unwrap();
    together.extend(one.apply(log.get(2..).unwrap()).unwrap());
    let (_folder, _store, mut other) = open();
    let apart: Vec<_> =
        log.iter().flat_map(|record| other.apply(std::slice::from_ref(record)).unwrap()).collect();
    assert_eq!(together, apart);
    assert_eq!(apart.iter().map(|verdict| verdict.accepted).collect::<Vec<_>>(), [true, true, false, true]);
}

#[test]
fn a_failure_rolls_back_the_open_transaction() {
    let (_folder, store, mut writer) = open();
    writer.apply(&[entry(1, Some(0))]).unwrap();
    writer.apply_bulk(&[entry(2, Some(1))]).unwrap();
    assert!(writer.apply_bulk(&[entry(4, Some(2))]).is_err(), "a gap");
    assert_eq!((writer.applied(), applied(&store)), (1, 1));
    assert!(writer.apply(&[]).is_err(), "a broken store accepts no more records");
}

fn kept(path: &Path) -> Option<Seq> {
    match maintenance::probe_database(path) {
        maintenance::DatabaseProbe::Readable(applied) => Some(applied),
        _ => None,
    }
}

#[test]
fn an_interrupted_initial_load_starts_over() {
    let (folder, store, mut writer) = begin();
    let path = folder.path().join("store.db");
    let marker = initial_load::marker(&path);
    let log: Vec<_> = (1..=BULK_RECORDS as Seq).map(|seq| entry(seq, Some(seq - 1))).collect();
    assert_eq!(writer.apply_bulk(&log).unwrap().len(), log.len());
    assert_eq!(writer.applied(), log.len() as Seq, "the initial load does not wait for a commit");
    // Reading the log was interrupted and continues.
    writer.apply(&[]).unwrap();
    assert!(marker.exists(), "the initial load is not finished");
    drop((store, writer));
    assert!(Store::open(&path, false, Arc::new(())).is_err());
    assert!(maintenance::remove_unfinished(&path).unwrap());
    assert!(!path.exists() && !marker.exists());

    let (store, mut writer) = Store::open(&path, false, Arc::new(())).unwrap();
    writer.apply_bulk(&log).unwrap();
    let last = log.len() as Seq + 1;
    writer.apply(&[entry(last, Some(last - 1))]).unwrap();
    assert!(marker.exists(), "more records may be missing");
    writer.mark_caught_up().unwrap();
    assert!(!marker.exists(), "the initial load is finished");
    let setting = |name: &str| {
        writer
            .connection
            .query_row(&format!("PRAGMA {name}"), [], |row| row.get::<_, rusqlite::types::Value>(0))
    };
    assert_eq!(setting("journal_mode").unwrap(), "wal".to_owned().into());
    assert_eq!(setting("synchronous").unwrap(), 1_i64.into());
    assert_eq!(applied(&store), last);
    drop((store, writer));
    assert!(!maintenance::remove_unfinished(&path).unwrap());
    assert_eq!(kept(&path), Some(last));
}

/// An observer that panics.
struct PanickingObserver;

impl Observer for PanickingObserver {
    fn applied(&self, _: &[(Seq, Arc<Record>)], _: Seq) {
        std::panic::panic_any("the observer panics");
    }
}

#[test]
fn one_invalid_record_does_not_affect_the_others() {
    let folder = tempfile::tempdir().unwrap();
    let (store, mut writer) =
        Store::open(&folder.path().join("store.db"), true, Arc::new(PanickingObserver)).unwrap();
    let record = |id: &str, pdu: &str| Record {
        v: RECORD_VERSION,
        id: RecordId(id.to_owned()),
        aggregate: Aggregate::Room("!a:b".to_owned()),
        prev: None,
        node: 1,
        time: 1,
        facts: vec![
            Fact::Room(RoomFact::Opened { version: "12".to_owned() }),
            Fact::Room(RoomFact::Event(alphorn_model::fact::EventFact {
                event_id: alphorn_model::EventId::parse(format!("${id}")).unwrap(),
                pdu: alphorn_model::RawJson::from_text(pdu.to_owned()).unwrap(),
                placement: alphorn_model::fact::Placement::Timeline,
                transaction: None,
                resolved: Vec::new(),
                original_time: None,
                graph: None,
                kept_pdu: None,
                is_purged: false,
            })),
        ],
    };
    let good = r#"{"type":"x","sender":"@a:b","content":{}}"#;
    let batch = vec![record("a", good), record("b", "1"), record("c", good)];
    let proposals = writer.append_batch(batch.into_iter().map(Arc::new).collect()).unwrap();
    assert_eq!(
        proposals,
        [AppendOutcome::Committed(1), AppendOutcome::Rejected, AppendOutcome::Committed(2)]
    );
    assert_eq!((writer.applied(), applied(&store)), (2, 2));
    writer.check().unwrap();
    assert_eq!(writer.append_batch(vec![record("d", good).into()]).unwrap(), [AppendOutcome::Committed(3)]);
}
