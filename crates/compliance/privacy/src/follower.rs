//! Carries erasures out, in bounded steps. The store knows what is left of each, so any node can continue after a crash.

use std::time::Duration;

use alphorn_engine::{DeleteBlob, Engine, ReadError};
use alphorn_model::{
    Aggregate, Fact, Position, Refusal, TimestampMs, UserId,
    data_map::Category,
    fact::{Actor, AdministrationFact, AuditAction, PrivacyFact},
};
use alphorn_store::{AuditFilter, Erasure, KeepRules, PersonEntry, Reader};
use alphorn_worker::{NextRound, Outcome, Worker, clock::Instant};

use crate::announcer::Announcer;

/// The shortest pause between two rounds.
const ROUND_INTERVAL: Duration = Duration::from_secs(2);

/// Deferred erasures are examined again when a hold is released. Otherwise that happens after this many times as long as
/// it took, and at least once a day.
const PAUSE_FACTOR: u32 = 200;
const PAUSE_MAX: Duration = Duration::from_secs(24 * 3_600);

/// Erasures in one read. They share one compaction of the search index.
const ERASURES_PER_READ_MAX: usize = 100;

/// Entries that are examined in one read, and erased in one step.
const ENTRIES_PER_READ_MAX: usize = 1_000;
const ENTRIES_PER_STEP_MAX: usize = 50;

/// How long an erasure leaves addresses to the task that removes them from identity servers.
const UNBIND_WAIT_MS: TimestampMs = 3_600_000;

/// How long before its message a file can have been uploaded.
const UPLOAD_LEAD_MS: TimestampMs = 24 * 3_600_000;

/// Erases until the future is dropped. Only one node of a cluster may run this.
pub async fn run_erasures(engine: Engine, delete_blob: DeleteBlob) {
    let eraser = Eraser { engine: &engine, delete_blob: &delete_blob };
    let announcer = Announcer::default();
    let erasures = Erasures { eraser, announcer, examine_at: Instant::now(), known_release: None };

    let worker = Worker::new("erasures").on(|| engine.next_record()).gather(ROUND_INTERVAL);
    worker.run_with(erasures, |erasures| Box::pin(erasures.round())).await;
}

/// The worker that erases.
struct Erasures<'a> {
    eraser: Eraser<'a>,
    announcer: Announcer,
    /// When deferred erasures are examined again.
    examine_at: Instant,
    known_release: Option<u64>,
}

impl Erasures<'_> {
    /// Erasing comes first, so that the announcer finds a message together with its edits.
    async fn round(&mut self) -> Outcome {
        let is_erasing = self.erase().await;
        let is_announcing = self.announcer.round(self.eraser.engine).await;

        let is_busy = is_erasing? | is_announcing?;
        Ok(if is_busy { NextRound::After(ROUND_INTERVAL) } else { NextRound::OnTrigger })
    }

    /// Continues the open erasures. Returns false if there are none.
    async fn erase(&mut self) -> Result<bool, Refusal> {
        let engine = self.eraser.engine;
        if engine.read(|reader| Ok(reader.open_erasures("", 1)?.is_empty())).await? {
            return Ok(false);
        }

        let started = std::time::Instant::now();
        let release = engine.read(last_release).await?;
        let with_deferred = Instant::now() >= self.examine_at || release != self.known_release;
        let result = self.eraser.round(with_deferred).await;

        self.known_release = release;
        if with_deferred {
            self.examine_at = Instant::now() + (started.elapsed() * PAUSE_FACTOR).min(PAUSE_MAX);
        }
        result.map(|()| true)
    }
}

/// Returns the entry of the audit log with the last release of a hold.
fn last_release(reader: &Reader<'_>) -> Result<Option<u64>, ReadError> {
    let filter = AuditFilter { action: Some("holds.release".to_owned()), ..AuditFilter::default() };
    Ok(reader.audit_before(&filter, None, 1, 1)?.0.first().map(|found| found.entry))
}

/// Erases people.
pub(crate) struct Eraser<'a> {
    pub(crate) engine: &'a Engine,
    pub(crate) delete_blob: &'a DeleteBlob,
}

/// The progress of one examination of a person's entries.
#[derive(Default)]
struct Pass {
    deferred: u64,
    has_erased: bool,
    /// The time of the oldest message that must be kept.
    kept_since: Option<TimestampMs>,
}

impl Eraser<'_> {
    async fn round(&self, with_deferred: bool) -> Result<(), Refusal> {
        let mut after = String::new();
        loop {
            let page =
                self.engine.read(move |reader| Ok(reader.open_erasures(&after, ERASURES_PER_READ_MAX)?));
            let mut page = page.await?;
            let Some(last) = page.last() else { return Ok(()) };
            after = last.user.clone();
            page.retain(|erasure| with_deferred || erasure.due.is_some());
            let mut examined = Vec::new();
            for erasure in page {
                // One erasure that fails must not delay the others.
                match self.prepare_and_erase(&erasure).await {
                    Ok(deferred) => examined.extend(deferred.map(|deferred| (erasure, deferred))),
                    Err(error) => tracing::warn!(%error, "an erasure failed, retrying"),
                }
            }
            self.end(examined).await?;
        }
    }

    /// Returns the number of deferred entries, or `None` if the erasure has to wait.
    async fn prepare_and_erase(&self, erasure: &Erasure) -> Result<Option<u64>, Refusal> {
        if erasure.due.is_some() {
            // Leaving rooms adds entries, so it comes first.
            let user = UserId::parse(&erasure.user).map_err(|error| Refusal::caused_by(&error))?;
            self.engine.admin(Actor::server()).deactivate(&user, true).await?;
            let is_bound =
                self.engine.read(move |reader| Ok(!reader.bindings(user.as_str())?.is_empty())).await?;
            if is_bound && self.engine.now_ms() < erasure.requested_at.saturating_add(UNBIND_WAIT_MS) {
                return Ok(None);
            }
        }
        self.erase(&erasure.user).await.map(Some)
    }

    /// Erases all that need not be kept, and returns the number of other entries.
    pub(crate) async fn erase(&self, user: &str) -> Result<u64, Refusal> {
        // The store leaves out what a hold has covered meanwhile. So only a pass that erases nothing knows the number.
        let mut pass = self.pass(user, true).await?;
        if pass.has_erased {
            pass = self.pass(user, false).await?;
        }
        Ok(pass.deferred)
    }

    async fn pass(&self, user: &str, may_erase: bool) -> Result<Pass, Refusal> {
        let (mut pass, mut after) = (Pass::default(), None);
        loop {
            let (name, now) = (user.to_owned(), self.engine.now_ms());
            let entries = self.engine.read(move |reader| examine(reader, &name, after, now)).await?;
            let Some((last, _)) = entries.last() else { return Ok(pass) };
            after = Some((last.category, last.position));
            let mut positions = Vec::new();
            for (entry, is_kept) in entries {
                if is_kept && entry.category == Category::Messages {
                    pass.kept_since = Some(pass.kept_since.map_or(entry.time, |since| since.min(entry.time)));
                }
                if may_erase && !is_kept && self.remove_file(&entry, pass.kept_since).await? {
                    positions.push(entry.position);
                } else {
                    pass.deferred += 1;
                }
            }
            for positions in positions.chunks(ENTRIES_PER_STEP_MAX) {
                self.append(user, PrivacyFact::ContentErased { positions: positions.to_vec() }).await?;
                pass.has_erased = true;
            }
        }
    }

    /// Deletes the file of an entry, if it has one. Returns false if the file must be kept.
    async fn remove_file(
        &self,
        entry: &PersonEntry,
        kept_since: Option<TimestampMs>,
    ) -> Result<bool, Refusal> {
        if entry.category != Category::Files {
            return Ok(true);
        }
        // The server cannot see to which files encrypted messages refer.
        if kept_since.is_some_and(|since| entry.time.saturating_add(UPLOAD_LEAD_MS) >= since) {
            return Ok(false);
        }
        let seq = entry.position.seq();
        let record = self.engine.read(move |reader| Ok(reader.record(seq)?)).await?;
        let Some(Aggregate::Media(id)) = record.map(|record| record.aggregate.clone()) else {
            return Ok(true);
        };
        let media_id = id.clone();
        let removed = self.engine.decide(Aggregate::Media(id.clone()), move |reader| {
            if reader.media_row(&media_id)?.is_some_and(|file| file.is_adopted()) {
                return Ok((Vec::new(), None));
            }
            let removal = reader.media_removal(&media_id)?;
            Ok((removal.facts, removal.object))
        });
        if let Some(object) = removed.await? {
            (self.delete_blob)(object).await;
        }
        self.engine
            .read(move |reader| {
                Ok(reader.media_row_even_if_hidden(&id)?.is_none_or(|file| file.is_adopted()))
            })
            .await
    }

    /// Removes erased words from the search index, and records how far each erasure has come.
    pub(crate) async fn end(&self, mut examined: Vec<(Erasure, u64)>) -> Result<(), Refusal> {
        examined.retain(|(erasure, deferred)| erasure.due.is_some() || erasure.deferred != *deferred);
        let Some((first, _)) = examined.first() else { return Ok(()) };
        while self.engine.read(|reader| Ok(reader.needs_search_compaction()?)).await? {
            self.append(&first.user, PrivacyFact::SearchCompacted {}).await?;
        }
        for (erasure, deferred) in examined {
            let up_to = erasure.due.unwrap_or(Position::START);
            let mut facts = vec![Fact::Privacy(PrivacyFact::ErasureEnded { up_to, deferred })];
            if deferred == 0 {
                let action =
                    AuditAction::new(Actor::server(), "privacy.erased").on_target(erasure.user.as_str());
                facts.push(Fact::Administration(AdministrationFact::Acted(action)));
            }
            self.engine.append_facts(Aggregate::User(erasure.user), facts).await?;
        }
        Ok(())
    }

    async fn append(&self, user: &str, fact: PrivacyFact) -> Result<(), Refusal> {
        self.engine.append_facts(Aggregate::User(user.to_owned()), vec![Fact::Privacy(fact)]).await.map(drop)
    }
}

/// Returns the next entries that are not erased yet, and whether each must be kept.
fn examine(
    reader: &Reader<'_>,
    user: &str,
    after: Option<(Category, Position)>,
    now: TimestampMs,
) -> Result<Vec<(PersonEntry, bool)>, ReadError> {
    let mut rules = KeepRules::read(reader, user)?;
    let entries = reader.person_entries(user, after, true, ENTRIES_PER_READ_MAX)?;
    entries.into_iter().map(|entry| Ok((entry, rules.keeps(reader, &entry, now)?))).collect()
}
