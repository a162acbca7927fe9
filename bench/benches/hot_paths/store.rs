//! The store: writing a batch of messages in one transaction, and reading a timeline.

use std::sync::Arc;

use alphorn_model::{AppendOutcome, Position, Record, RecordSink as _};
use alphorn_store::{Store, Writer};
use criterion::{BatchSize, Criterion, Throughput};

use crate::fixture::Room;

/// A room in its own store.
struct StoredRoom {
    room: Room,
    writer: Writer,
    store: Store,
    records: u64,
    _folder: tempfile::TempDir,
}

impl StoredRoom {
    fn new(members: usize, durable: bool) -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        alphorn_store::register_table_sets(&[]);
        let (store, writer) =
            Store::open(&folder.path().join("bench.db"), durable, Arc::new(())).expect("a store");
        let mut stored =
            Self { room: Room::with_members(members), writer, store, records: 0, _folder: folder };
        let history = std::mem::take(&mut stored.room.history);
        let records = history.into_iter().map(|facts| stored.record(facts)).collect();
        stored.append(records);
        stored
    }

    fn record(&mut self, facts: Vec<alphorn_model::Fact>) -> Record {
        self.records += 1;
        self.room.record(facts, self.records, None)
    }

    /// Decides the next messages, each against the state after the previous one, and returns their records.
    fn next_batch(&mut self, size: usize) -> Vec<Record> {
        let mut records = Vec::with_capacity(size);
        for _ in 0..size {
            let facts = self.room.decide_next();
            self.room.apply(facts.clone());
            records.push(self.record(facts));
        }
        self.room.history.clear();
        records
    }

    fn append(&mut self, records: Vec<Record>) {
        let outcomes = self
            .writer
            .append_batch(records.into_iter().map(Arc::new).collect())
            .expect("the store accepts the records");
        assert!(
            outcomes.iter().all(|outcome| matches!(outcome, AppendOutcome::Committed(_))),
            "a record was not committed"
        );
    }
}

/// Appends a batch of messages in one transaction, with flushing and without, which shows the processor time
/// alone.
pub(crate) fn append(criterion: &mut Criterion) {
    for (name, durable) in [("flushed", true), ("not flushed", false)] {
        let mut group = criterion.benchmark_group(format!("store: one transaction, {name}"));
        for size in [1_usize, 16, 64] {
            let stored = std::cell::RefCell::new(StoredRoom::new(100, durable));
            group.throughput(Throughput::Elements(u64::try_from(size).expect("small")));
            group.bench_function(format!("{size} messages"), |bencher| {
                bencher.iter_batched(
                    || stored.borrow_mut().next_batch(size),
                    |records| stored.borrow_mut().append(records),
                    BatchSize::PerIteration,
                );
            });
        }
        group.finish();
    }
}

/// Reads the newest twenty events of a room, as each sync does.
pub(crate) fn timeline(criterion: &mut Criterion) {
    let mut stored = StoredRoom::new(100, false);
    for _ in 0..20 {
        let batch = stored.next_batch(100);
        stored.append(batch);
    }
    let (store, id) = (stored.store.clone(), stored.room.id.to_string());
    criterion.bench_function("store: read the newest 20 events", |bencher| {
        bencher.iter(|| {
            let events = store.read(|reader| {
                let room = reader.room(&id)?.expect("the room");
                reader
                    .timeline_backwards(room.nid, Position::START, Position::END, 20)?
                    .collect::<Result<Vec<_>, _>>()
            });
            let events = events.unwrap_or_else(|error: alphorn_store::StoreError| panic!("{error}"));
            assert_eq!(events.len(), 20);
        });
    });
}
