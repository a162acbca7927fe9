//! The emergency journal: records about alerts that the log has not accepted in time. See `docs/decisions/0048`.
//!
//! While it has entries, an engine with this [`Fallback`] reads an overlay of the store and adds all
//! further records about alerts to the journal, so that none reaches the log before those on which it depends.

mod file;
#[cfg(test)]
mod tests;
mod transfer;

use std::{
    collections::{BTreeMap, HashSet},
    io,
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicU8, Ordering::SeqCst},
    },
    time::{Duration, Instant},
};

use alphorn_alert_tables::{AlertOverlay, prelude::*};
use alphorn_engine::{Erased, FairQueue, Fallback, Notifier, Query, ReadError, budget::Subject};
use alphorn_model::{
    Aggregate, ErrorCode, Fact, Record, Refusal, TimestampMs,
    alert::Severity,
    fact::{AlertFact, EntryHeader},
    journal::JournalEntry,
};
use alphorn_store::{Reader, Store, StoreError};
use parking_lot::Mutex;
use tokio::sync::watch;

use self::file::JournalFile;
pub(crate) use self::file::Seal;
pub(crate) use self::transfer::transfer;

/// Most bytes of all entries. An alert needs about 300 bytes for each message and each answer.
const BYTES_MAX: usize = 128 << 20;

/// From this size on, only critical alerts can be raised. It is low, because the messages and answers of an alert follow later.
const ORDINARY_BYTES_MAX: usize = BYTES_MAX / 4;

/// The limits of one entry, which has to fit into a record of the log.
const ENTRY_BYTES_MAX: usize = 4 << 20;
const ENTRY_FACTS_MAX: usize = 4_000;

/// Entries are sent to other nodes and to the log in batches of this size, unless a single one is larger.
const BATCH_BYTES: usize = 512 << 10;

/// What the log has and the overlay lacks: nothing, progress of alerts, or something that the next read has to see.
const CURRENT: u8 = 0;
const LAGGING: u8 = 1;
const OUTDATED: u8 = 2;

/// A lagging overlay is used for this multiple of the time that it took to build it.
const LAG_FACTOR: u32 = 4;

/// The entries, each after those on which it depends.
#[derive(Default)]
struct Entries {
    /// Each entry with its size, by a number that counts from 1 since this node started.
    by_number: BTreeMap<u64, (Arc<JournalEntry>, usize)>,
    ids: HashSet<String>,
    last: u64,
    bytes: usize,
}

impl Entries {
    fn push(&mut self, entry: JournalEntry, bytes: usize) {
        if self.ids.insert(entry.header.id.clone()) {
            self.last += 1;
            self.bytes += bytes;
            self.by_number.insert(self.last, (Arc::new(entry), bytes));
        }
    }

    fn remove(&mut self, ids: &HashSet<String>) {
        self.ids.retain(|id| !ids.contains(id));
        self.by_number.retain(|_, (entry, _)| !ids.contains(&entry.header.id));
        self.bytes = self.by_number.values().map(|(_, bytes)| bytes).sum();
    }
}

/// What only threads that may block use.
struct Storage {
    file: JournalFile,
    /// The overlay, and until when it may lag.
    overlay: Option<(AlertOverlay, Instant)>,
}

/// The emergency journal of this node.
pub(crate) struct Journal {
    store: Store,
    /// Changed only while `storage` is locked.
    entries: Mutex<Entries>,
    storage: Mutex<Storage>,
    freshness: Arc<AtomicU8>,
    queue: FairQueue,
    changes: watch::Sender<()>,
}

fn size_of_entry(entry: &JournalEntry) -> usize {
    serde_json::to_vec(entry).map_or(0, |bytes| bytes.len())
}

impl Journal {
    pub(crate) fn open(
        path: PathBuf,
        seal: Box<dyn Seal>,
        store: Store,
        notifier: &Notifier,
    ) -> io::Result<Self> {
        let (file, found) = JournalFile::open(path, seal)?;
        let mut entries = Entries::default();
        for entry in found {
            let bytes = size_of_entry(&entry);
            entries.push(entry, bytes);
        }
        let freshness = Arc::new(AtomicU8::new(CURRENT));
        let hooked = Arc::clone(&freshness);
        notifier.add_record_hook(move |record| {
            let effects = record.facts.iter().map(|fact| match fact {
                Fact::Alert(_) => OUTDATED,
                Fact::AlertProgress(_) => LAGGING,
                _ => CURRENT,
            });
            hooked.fetch_max(effects.max().unwrap_or(CURRENT), SeqCst);
        });
        Ok(Self {
            store,
            entries: Mutex::new(entries),
            storage: Mutex::new(Storage { file, overlay: None }),
            freshness,
            queue: FairQueue::default(),
            changes: watch::Sender::new(()),
        })
    }

    /// The number of entries that are not known to be on the log.
    pub(crate) fn len(&self) -> usize {
        self.entries.lock().ids.len()
    }

    /// The number of the last entry since this node started.
    pub(crate) fn last_number(&self) -> u64 {
        self.entries.lock().last
    }

    /// Returns a batch of the entries after a number, and the number with which to continue.
    pub(crate) fn batch_after(&self, after: u64) -> (Vec<Arc<JournalEntry>>, u64) {
        let entries = self.entries.lock();
        let (mut batch, mut bytes, mut facts) = (Vec::new(), 0, 0);
        for (number, (entry, size)) in entries.by_number.range(after.saturating_add(1)..) {
            bytes += size;
            facts += entry.facts.len() + 1;
            if !batch.is_empty() && (bytes > BATCH_BYTES || facts > ENTRY_FACTS_MAX) {
                return (batch, number - 1);
            }
            batch.push(Arc::clone(entry));
        }
        (batch, entries.last)
    }

    fn all(&self) -> Vec<Arc<JournalEntry>> {
        self.entries.lock().by_number.values().map(|(entry, _)| Arc::clone(entry)).collect()
    }

    /// Stores entries of another node durably, unless the journal or the log has them.
    ///
    /// # Errors
    /// If the journal is full or cannot be written.
    pub(crate) async fn receive(self: &Arc<Self>, entries: Vec<JournalEntry>) -> Result<(), Refusal> {
        self.run(Subject::Server, |journal| journal.add(entries)).await
    }

    /// Runs blocking work. Callers share the overlay fairly, and do not delay reads of the store.
    async fn run<T: Send + 'static>(
        self: &Arc<Self>,
        subject: Subject,
        work: impl FnOnce(&Self) -> Result<T, ReadError> + Send + 'static,
    ) -> Result<T, Refusal> {
        let journal = Arc::clone(self);
        self.queue.run_blocking(subject, move || work(&journal)).await?.map_err(ReadError::into_refusal)
    }

    /// Takes the overlay out of the storage, so that it is built again after a failure.
    fn take_overlay(&self, storage: &mut Storage) -> Result<(AlertOverlay, Instant), StoreError> {
        let (freshness, start) = (self.freshness.load(SeqCst), Instant::now());
        let is_usable = |until| freshness == CURRENT || (freshness == LAGGING && start < until);
        if let Some(usable) = storage.overlay.take().filter(|(_, until)| is_usable(*until)) {
            return Ok(usable);
        }
        self.freshness.store(CURRENT, SeqCst);
        let overlay = AlertOverlay::open(&self.store, self.all().iter().map(Arc::as_ref))?;
        self.changes.send_replace(());
        Ok((overlay, Instant::now() + start.elapsed() * LAG_FACTOR))
    }

    /// The ids of those entries that the log has.
    fn on_log<'a>(
        &self,
        entries: impl Iterator<Item = &'a JournalEntry>,
    ) -> Result<HashSet<String>, StoreError> {
        self.store.read(|reader| {
            let mut ids = HashSet::new();
            for JournalEntry { header, .. } in entries {
                if reader.has_alert_record(&header.id)? {
                    ids.insert(header.id.clone());
                }
            }
            Ok(ids)
        })
    }

    /// Adds an entry of this node. Those of other nodes can use the reserve, because they are acknowledged already.
    fn add_own(&self, entry: JournalEntry) -> Result<(), ReadError> {
        let is_ordinary_alert = entry.facts.iter().any(|fact| {
            matches!(fact, Fact::Alert(AlertFact::Raised { plan, drill, .. }) if *drill || plan.severity != Severity::Critical)
        });
        if is_ordinary_alert && self.entries.lock().bytes >= ORDINARY_BYTES_MAX {
            let message = "the rest of the alert journal is reserved for critical alerts";
            return Err(Refusal::writes_unavailable(message).into());
        }
        self.add(vec![entry])
    }

    fn add(&self, mut new: Vec<JournalEntry>) -> Result<(), ReadError> {
        let mut storage = self.storage.lock();
        new.retain(|entry| !self.entries.lock().ids.contains(&entry.header.id));
        if self.on_log(new.iter())?.len() == new.len() {
            return Ok(());
        }
        let sizes: Vec<usize> = new.iter().map(size_of_entry).collect();
        if new
            .iter()
            .zip(&sizes)
            .any(|(entry, bytes)| entry.facts.len() > ENTRY_FACTS_MAX || *bytes > ENTRY_BYTES_MAX)
        {
            return Err(Refusal::new(ErrorCode::TooLarge, "request too large").into());
        }
        if self.entries.lock().bytes + sizes.iter().sum::<usize>() > BYTES_MAX {
            return Err(Refusal::writes_unavailable("the alert journal is full").into());
        }
        // Entries are applied first, so that the journal never has one that cannot be applied.
        let mut overlay = self.take_overlay(&mut storage)?;
        let on_log = self.on_log(new.iter())?;
        for entry in new.iter().filter(|entry| !on_log.contains(&entry.header.id)) {
            overlay.0.apply(entry)?;
        }
        storage.file.append(&new.iter().collect::<Vec<_>>()).map_err(|error| {
            tracing::error!(%error, "could not write the alert journal");
            Refusal::writes_unavailable("the alert journal cannot be written")
        })?;
        storage.overlay = on_log.is_empty().then_some(overlay);
        if self.is_empty() {
            tracing::warn!("alerts use the alert journal until the log has their records");
        }
        new.into_iter().zip(sizes).for_each(|(entry, bytes)| self.entries.lock().push(entry, bytes));
        self.changes.send_replace(());
        Ok(())
    }

    /// Removes the entries that the log has.
    fn prune(&self) -> Result<(), ReadError> {
        let on_log = self.on_log(self.all().iter().map(Arc::as_ref))?;
        if on_log.is_empty() {
            return Ok(());
        }
        let mut storage = self.storage.lock();
        self.entries.lock().remove(&on_log);
        self.changes.send_replace(());
        let remaining = self.all();
        if remaining.is_empty() {
            storage.overlay = None;
            tracing::info!("the log has all records of the alert journal");
        }
        if storage.file.lines > 2 * remaining.len() {
            let remaining: Vec<_> = remaining.iter().map(Arc::as_ref).collect();
            storage.file.replace(&remaining).map_err(StoreError::from)?;
        }
        Ok(())
    }
}

impl Fallback for Journal {
    fn covers_decisions(&self, aggregate: &Aggregate) -> bool {
        matches!(aggregate, Aggregate::Alert(_))
    }

    fn covers_appends(&self, aggregate: &Aggregate) -> bool {
        matches!(aggregate, Aggregate::AlertProgress)
    }

    fn is_empty(&self) -> bool {
        self.len() == 0
    }

    fn changes(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }

    fn queue(&self) -> &FairQueue {
        &self.queue
    }

    fn read(&self, now: TimestampMs, time_max: Duration, read: Box<Query>) -> Result<Erased, ReadError> {
        let mut storage = self.storage.lock();
        if self.is_empty() {
            drop(storage);
            return self.store.read_at(now, time_max, read);
        }
        let overlay = self.take_overlay(&mut storage)?;
        let result = overlay.0.read_at(now, time_max, read);
        storage.overlay = Some(overlay);
        result
    }

    /// The number of steps that the alert has taken.
    fn stage(&self, reader: &Reader<'_>, aggregate: &Aggregate) -> Result<usize, StoreError> {
        let Aggregate::Alert(id) = aggregate else { return Ok(0) };
        Ok(reader.alert(id)?.map_or(0, |alert| alert.steps_at.len()))
    }

    fn keep(&self, record: Record, steps_taken: usize) -> Result<(), ReadError> {
        let Record { id, aggregate, node, time, facts, .. } = record;
        let alert = if let Aggregate::Alert(alert) = aggregate { Some(alert) } else { None };
        self.add_own(JournalEntry { header: EntryHeader { id: id.0, node, time, alert, steps_taken }, facts })
    }

    fn note_commit(&self) {
        self.freshness.store(OUTDATED, SeqCst);
    }
}
