//! After an unplanned promotion, the previous site may have accepted alerts and answers that this one lacks. As soon as that site
//! responds, they become entries of the emergency journal, whose merge adds them to the log. The administrators learn what else was
//! lost. See `docs/decisions/0167-sites-are-witnesses.md`.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use alphorn_alert_tables::prelude::*;
use alphorn_config::Config;
use alphorn_engine::Engine;
use alphorn_host::checks::Check;
use alphorn_host::doctor::Finding;
use alphorn_host::node::Node;
use alphorn_log::jetstream::{Cluster, ClusterHandle, Losses};
use alphorn_model::alert::Channel;
use alphorn_model::fact::{AlertFact, AlertProgressFact, EntryHeader, JournalFact};
use alphorn_model::journal::JournalEntry;
use alphorn_model::{Aggregate, DAY_MS, Fact, Record, Refusal, Seq, TimestampMs};
use alphorn_worker::{Backoff, NextRound, Outcome, Worker};
use serde::{Deserialize, Serialize};

use crate::journal::Journal;

const NAME: &str = "lost-records";
const RETRY: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(5));
const ENTRIES_PER_BATCH: usize = 500;
/// How long the report stays in the list of checks.
const REPORT_MS: TimestampMs = 30 * DAY_MS;

/// What was found on the previous site's log. It is a shared value of the cluster.
#[derive(Default, Serialize, Deserialize)]
struct Report {
    epoch: u32,
    at: TimestampMs,
    alerts: usize,
    answers: usize,
    losses: Vec<String>,
}

#[derive(Clone)]
struct CarryOver {
    engine: Engine,
    config: Arc<Config>,
    link: ClusterHandle,
    journal: Arc<Journal>,
}

pub(crate) fn start(node: &Node, link: &ClusterHandle, journal: &Arc<Journal>) {
    let config = Arc::new(node.config.clone());
    let work =
        CarryOver { engine: node.engine.clone(), config, link: link.clone(), journal: Arc::clone(journal) };
    let check =
        Check { patience: Duration::ZERO, ..Check::often(NAME, "operate/switch-sites.md#what-was-lost") };
    node.checks.add(check, &work, CarryOver::findings);

    node.start_on_one_node(NAME, move |_| {
        let work = work.clone();
        async move {
            let epochs = work.engine.changes(|fact| matches!(fact, Fact::Log(_)));
            let worker = Worker::new("alerts of the previous site").backoff(RETRY).on_change(&epochs);
            worker.run_with((&work, None), |(work, cluster)| Box::pin(work.round(cluster))).await;
        }
    });
}

impl CarryOver {
    async fn report(&self) -> anyhow::Result<(Report, u64)> {
        let Some((text, revision)) = self.link.shared_values().get(NAME).await? else {
            return Ok((Report::default(), 0));
        };
        Ok((serde_json::from_str(&text)?, revision))
    }

    async fn round(&self, connection: &mut Option<Cluster>) -> Outcome {
        let Some(epoch) = self.engine.epochs().all().pop().filter(|epoch| epoch.records_lost) else {
            return Ok(NextRound::OnTrigger);
        };
        let (last, revision) = self.report().await?;
        if last.epoch == epoch.number {
            return Ok(NextRound::OnTrigger);
        }

        let cluster = match connection.take() {
            Some(cluster) => cluster,
            None => Cluster::connect(alphorn_host::cluster::settings(&self.config.cluster, "")?).await?,
        };
        match cluster.previous_site_responds().await? {
            None => return Ok(NextRound::OnTrigger),
            Some(true) => {}
            Some(false) => {
                *connection = Some(cluster);
                return Ok(NextRound::BackOff);
            }
        }

        let report = Report {
            epoch: epoch.number,
            at: self.engine.now_ms(),
            ..self.carry(&cluster, epoch.first).await?
        };
        tracing::warn!(
            report.alerts,
            report.answers,
            "alerts that only the previous site had were carried over"
        );
        self.link.shared_values().replace(NAME, &serde_json::to_string(&report)?, revision).await?;
        Ok(NextRound::Now)
    }

    /// The journal and the log recognise entries that they have, so this can be repeated.
    async fn carry(&self, cluster: &Cluster, first_of_epoch: Seq) -> anyhow::Result<Report> {
        let mut entries = Vec::new();
        let mut losses = Losses::default();
        let reading = cluster.read_lost_records(|lost| {
            losses.add(&lost.record);
            entries.extend(entries_of(lost.record));
        });
        Box::pin(reading).await?;

        let count = |is_kind: fn(&Fact) -> bool| {
            entries.iter().flat_map(|entry| &entry.facts).filter(|fact| is_kind(fact)).count()
        };
        let report = Report {
            alerts: count(|fact| matches!(fact, Fact::Alert(AlertFact::Raised { .. }))),
            answers: count(|fact| matches!(fact, Fact::AlertProgress(AlertProgressFact::Answered { .. }))),
            losses: losses.lines(),
            ..Report::default()
        };

        for batch in self.number_steps(entries, first_of_epoch).await?.chunks(ENTRIES_PER_BATCH) {
            self.journal.receive(batch.to_vec()).await?;
        }
        Ok(report)
    }

    /// Notes for each entry how many steps its alert had taken at the previous site, so that no step counts twice.
    async fn number_steps(
        &self,
        mut entries: Vec<JournalEntry>,
        first_of_epoch: Seq,
    ) -> Result<Vec<JournalEntry>, Refusal> {
        let numbered = self.engine.read(move |reader| {
            let promoted_at = reader.record(first_of_epoch)?.map_or(TimestampMs::MAX, |record| record.time);
            let mut steps = HashMap::new();
            for JournalEntry { header, facts } in &mut entries {
                let Some(id) = &header.alert else { continue };
                let shared = reader
                    .alert(id)?
                    .map_or(0, |alert| alert.steps_at.iter().filter(|at| **at < promoted_at).count());

                let taken = steps.entry(id.clone()).or_insert(shared);
                header.steps_taken = *taken;
                *taken += facts
                    .iter()
                    .filter(|fact| matches!(fact, Fact::Alert(AlertFact::StepTaken { .. })))
                    .count();
            }
            Ok(entries)
        });
        numbered.await
    }

    async fn findings(self) -> Result<Vec<Finding>, Refusal> {
        if !self.engine.epochs().lost_records() {
            return Ok(Vec::new());
        }
        // Other checks report a log that is away.
        let Ok((Report { epoch, at, alerts, answers, losses }, _)) = self.report().await else {
            return Ok(Vec::new());
        };
        if self.engine.now_ms().saturating_sub(at) > REPORT_MS {
            return Ok(Vec::new());
        }

        let carried = format!(
            "from the site before the promotion, alerts were carried over: {alerts}, and answers: {answers}"
        );
        let finding = match losses.as_slice() {
            [] => Finding::good(
                "promotion",
                format!("{carried}; no message, file or change of an account was lost"),
            ),
            _ => {
                let remedy =
                    "do again what still matters, above all locks and deactivations; then accept this gap";
                Finding::warning(
                    "promotion",
                    format!("{carried}. This was lost: {}", losses.join("; ")),
                    remedy,
                )
            }
        };
        Ok(vec![finding.about(epoch)])
    }
}

/// Returns the entries for a record about alerts.
fn entries_of(Record { id, aggregate, node, time, facts, .. }: Record) -> Vec<JournalEntry> {
    let begin = |alert| JournalEntry {
        header: EntryHeader { id: id.0.clone(), node, time, alert, steps_taken: 0 },
        facts: Vec::new(),
    };
    let mut entries = match aggregate {
        Aggregate::Alert(alert) => vec![begin(Some(alert))],
        Aggregate::AlertProgress => vec![begin(None)],
        Aggregate::Journal => Vec::new(),
        _ => return Vec::new(),
    };

    for fact in facts {
        match (fact, entries.last_mut()) {
            (Fact::Journal(JournalFact::EntryBegan(header)), _) => {
                entries.push(JournalEntry { header, facts: Vec::new() });
            }
            (fact, Some(entry)) => entry.facts.extend(valid_here(fact)),
            (_, None) => {}
        }
    }
    entries.retain(|entry| !entry.facts.is_empty());
    entries
}

/// Chat messages are lost with their rooms, and so have to be sent again. Positions mean something else on this log.
fn valid_here(fact: Fact) -> Option<Fact> {
    use AlertProgressFact::{Answered, AttemptEnded, AttemptStarted, RepliesProcessed};

    match fact {
        Fact::AlertProgress(AttemptStarted(key) | AttemptEnded(key, _)) if key.channel == Channel::Chat => {
            None
        }
        Fact::AlertProgress(RepliesProcessed { .. }) => None,
        Fact::AlertProgress(Answered { alert, user, answer, .. }) => {
            Some(Fact::AlertProgress(Answered { alert, user, answer, event: None }))
        }
        fact => Some(fact).filter(JournalEntry::can_contain),
    }
}
