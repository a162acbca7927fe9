//! Transfers the entries of the emergency journal to the log. Every node that has an entry tries that, and the precondition
//! of the record lets one succeed.

use std::{
    collections::BTreeSet,
    sync::{Arc, atomic::Ordering::SeqCst},
    time::Duration,
};

use alphorn_alert_tables::prelude::*;
use alphorn_engine::{Engine, Fallback as _, ReadError, budget::Subject};
use alphorn_model::{
    Aggregate, Fact,
    fact::{AlertProgressFact, JournalFact},
};
use alphorn_store::Reader;

use super::{CURRENT, Journal};

const RETRY_INTERVAL: Duration = Duration::from_millis(250);

/// Appends entries to the log whenever it accepts records, and removes them from the journal. Never returns.
pub(crate) async fn transfer(engine: &Engine, journal: &Arc<Journal>) {
    let (mut changes, mut pruned_at) = (journal.changes(), None);
    loop {
        while journal.is_empty() && changes.changed().await.is_ok() {}
        let source = Arc::clone(journal);
        let transfer =
            engine.decide(Aggregate::Journal, move |reader| Ok((next_facts(reader, &source)?, ())));
        let is_transferred = !engine.is_behind()
            && transfer
                .await
                .inspect_err(|error| tracing::warn!(%error, "could not transfer the alert journal, retrying"))
                .is_ok();
        // A node that cannot write may still receive the records of others.
        let applied = Some(engine.notifier().applied());
        if is_transferred || pruned_at != applied {
            pruned_at = journal.run(Subject::Server, Journal::prune).await.ok().and(applied);
        }
        if journal.freshness.load(SeqCst) != CURRENT {
            journal.changes.send_replace(());
        }
        if !is_transferred || pruned_at.is_none() {
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }
}

fn next_facts(reader: &Reader<'_>, journal: &Journal) -> Result<Vec<Fact>, ReadError> {
    let all = journal.all();
    let (batch, _) = journal.batch_after(0);
    let mut facts = Vec::new();
    for entry in &batch {
        if !reader.has_alert_record(&entry.header.id)? {
            facts.extend(entry.log_facts());
        }
    }
    let mut alerts = BTreeSet::new();
    for entry in all.iter().skip(batch.len()) {
        alerts.extend(&entry.header.alert);
        alerts.extend(entry.facts.iter().filter_map(|fact| match fact {
            Fact::AlertProgress(AlertProgressFact::AttemptEnded(key, _)) => Some(&key.alert),
            _ => None,
        }));
    }
    if !facts.is_empty() && !alerts.is_empty() {
        facts.push(Fact::Journal(JournalFact::Truncated { alerts: alerts.into_iter().cloned().collect() }));
    }
    Ok(facts)
}
