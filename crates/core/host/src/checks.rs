//! The one list of checks. Features add theirs when they start, and the first page, `alphorn doctor`, `alphorn cluster status`,
//! the metrics and the announcements show it (`docs/decisions/0127-one-list-of-checks.md`).

use std::collections::BTreeMap;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use alphorn_config::Config;
use alphorn_model::Refusal;
use alphorn_worker::{NextRound, Worker, clock::Instant};
use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, join_all};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::doctor::{Finding, Grade};

/// The path of [`ServerFindings`] at the control socket.
pub const CONTROL_PATH: &str = "/_alphorn/local/v1/checks";

/// How a check is run.
#[derive(Clone, Copy)]
pub struct Check {
    /// Unique among the checks.
    pub name: &'static str,
    /// The runbook of its findings.
    pub runbook: &'static str,
    /// How often it runs while nobody asks.
    pub interval: Duration,
    /// How long its result serves those who ask.
    pub reuse: Duration,
    /// How long a finding has to be bad before it is announced.
    pub patience: Duration,
    /// Whether each node of a cluster has its own result.
    pub is_local: bool,
}

impl Check {
    /// A cheap check of something that can fail at any time.
    #[must_use]
    pub const fn often(name: &'static str, runbook: &'static str) -> Self {
        let (interval, patience) = (Duration::from_secs(15), Duration::from_secs(25));
        Self { name, runbook, interval, reuse: Duration::ZERO, patience, is_local: false }
    }

    /// A costly check of something that changes slowly.
    #[must_use]
    pub const fn rarely(name: &'static str, runbook: &'static str) -> Self {
        Self {
            interval: Duration::from_secs(300),
            patience: Duration::from_secs(400),
            ..Self::often(name, runbook)
        }
    }

    /// The same, with a result for each node.
    #[must_use]
    pub const fn local(self) -> Self {
        Self { is_local: true, ..self }
    }

    /// Adds the runbook and the node to findings.
    #[must_use]
    pub fn complete(&self, mut findings: Vec<Finding>, node: Option<u32>) -> Vec<Finding> {
        for finding in &mut findings {
            if finding.runbook.is_empty() {
                self.runbook.clone_into(&mut finding.runbook);
            }
            finding.node = node.filter(|_| self.is_local);
            finding.id.extend(finding.node.map(|node| format!("@{node}")));
        }
        findings
    }
}

/// The last result of a check.
#[derive(Clone, Serialize, Deserialize)]
pub struct CheckResult {
    /// The name of the check.
    pub name: String,
    /// The node, for a local check in a cluster.
    pub node: Option<u32>,
    /// See [`Check::patience`].
    pub patience: Duration,
    /// False if the check could not run, so that it does not show the end of anything.
    pub is_conclusive: bool,
    /// What it found.
    pub findings: Vec<Finding>,
}

type Examination = Box<dyn Fn() -> BoxFuture<'static, Result<Vec<Finding>, Refusal>> + Send + Sync>;

struct Entry {
    check: Check,
    node: Option<u32>,
    examine: Examination,
    /// When the last run began. It is locked during a run, so that one that hangs is not started again.
    began_at: Arc<tokio::sync::Mutex<Option<Instant>>>,
    result: Mutex<Option<CheckResult>>,
    changed: watch::Sender<()>,
}

impl Entry {
    fn result_of(&self, findings: Result<Vec<Finding>, String>) -> CheckResult {
        let (check, is_conclusive) = (&self.check, findings.is_ok());
        let findings = findings.unwrap_or_else(|why| {
            vec![
                Finding::fault(
                    check.name,
                    format!("it could not be checked: {why}"),
                    "ask again in a minute",
                )
                .about("unchecked"),
            ]
        });
        let (name, findings) = (check.name.to_owned(), check.complete(findings, self.node));
        CheckResult { name, node: self.node, patience: check.patience, is_conclusive, findings }
    }

    fn note(&self, findings: Result<Vec<Finding>, String>) {
        *self.result.lock() = Some(self.result_of(findings));
        self.changed.send_replace(());
    }

    /// Runs the check, unless a run has begun within `age`. The run continues if the caller stops waiting.
    async fn refresh(self: Arc<Self>, age: Duration) {
        let asked_at = Instant::now();
        let mut began_at = Arc::clone(&self.began_at).lock_owned().await;
        if began_at.is_some_and(|at| at + age >= asked_at) {
            return;
        }
        let run = tokio::spawn(async move {
            *began_at = Some(Instant::now());
            let mut examination = AssertUnwindSafe((self.examine)()).catch_unwind();
            let found = match tokio::time::timeout(HANGS_AFTER, &mut examination).await {
                Ok(found) => found,
                Err(_) => {
                    self.note(Err("the check hangs".to_owned()));
                    examination.await
                }
            };
            let found = found.unwrap_or_else(|_| Err(Refusal::internal()));
            self.note(found.map_err(|refusal| refusal.message));
        });
        drop(run.await);
    }
}

const HANGS_AFTER: Duration = Duration::from_secs(90);
/// The results of a node that is silent for this long are dropped. Its silence is a finding itself.
const PEER_LIFETIME: Duration = Duration::from_secs(30);

/// The checks of this node, and the local results of the others.
#[derive(Default)]
pub struct Checks {
    node: Option<u32>,
    entries: Mutex<Vec<Arc<Entry>>>,
    peers: Mutex<BTreeMap<u32, (Instant, Vec<CheckResult>)>>,
    changed: watch::Sender<()>,
}

impl Checks {
    /// Begins an empty list.
    #[must_use]
    pub fn new(config: &Config) -> Self {
        Self { node: node_of(config), ..Self::default() }
    }

    /// Adds a check, and runs it regularly in a task of its own. `examine` gets a copy of `context`.
    pub fn add<C, F>(&self, check: Check, context: &C, examine: impl Fn(C) -> F + Send + Sync + 'static)
    where
        C: Clone + Send + Sync + 'static,
        F: Future<Output = Result<Vec<Finding>, Refusal>> + Send + 'static,
    {
        let context = context.clone();
        self.add_boxed(check, Box::new(move || examine(context.clone()).boxed()));
    }

    fn add_boxed(&self, check: Check, examine: Examination) {
        let node = self.node.filter(|_| check.is_local);
        let entry = Arc::new(Entry {
            check,
            node,
            examine,
            began_at: Arc::default(),
            result: Mutex::default(),
            changed: self.changed.clone(),
        });
        self.entries.lock().push(Arc::clone(&entry));
        tokio::spawn(async move {
            let round = || {
                Arc::clone(&entry).refresh(check.interval / 2).map(|()| Ok(NextRound::Every(check.interval)))
            };
            Worker::new("checks").first_after(check.interval).run(round).await;
        });
    }

    /// Returns a channel that changes with each result.
    #[must_use]
    pub fn changes(&self) -> watch::Receiver<()> {
        self.changed.subscribe()
    }

    /// Returns the results that there are, without waiting.
    pub fn last_results(&self) -> Vec<CheckResult> {
        let own: Vec<_> =
            self.entries.lock().iter().filter_map(|entry| entry.result.lock().clone()).collect();
        own.into_iter().chain(self.of_peers()).collect()
    }

    /// Runs the checks whose names are wanted, and returns their findings with those of the other nodes. After `wait`, a check
    /// that is still running contributes its last result.
    pub async fn run(&self, wait: Duration, is_wanted: impl Fn(&str) -> bool) -> Vec<Finding> {
        let entries: Vec<_> =
            self.entries.lock().iter().filter(|entry| is_wanted(entry.check.name)).cloned().collect();
        let runs: Vec<_> =
            entries.iter().map(|entry| Arc::clone(entry).refresh(entry.check.reuse).boxed()).collect();
        drop(tokio::time::timeout(wait, join_all(runs)).await);
        let result = |entry: &Arc<Entry>| {
            entry
                .result
                .lock()
                .clone()
                .unwrap_or_else(|| entry.result_of(Err("the check is still running".to_owned())))
        };
        entries.iter().map(result).chain(self.of_peers()).flat_map(|result| result.findings).collect()
    }

    /// Returns what the other nodes cannot find out themselves.
    pub fn for_peers(&self) -> Vec<CheckResult> {
        let mut results = self.last_results();
        results.retain(|result| result.node == self.node);
        results.iter_mut().for_each(|result| result.findings.retain(|finding| finding.grade != Grade::Good));
        results
    }

    /// Stores the local results of another node.
    pub fn receive(&self, results: Vec<CheckResult>) {
        if let Some(node) =
            results.first().and_then(|result| result.node).filter(|node| Some(*node) != self.node)
        {
            self.peers.lock().insert(node, (Instant::now(), results));
            self.changed.send_replace(());
        }
    }

    fn of_peers(&self) -> Vec<CheckResult> {
        let mut peers = self.peers.lock();
        peers.retain(|_, (at, _)| at.elapsed() < PEER_LIFETIME);
        peers.values().flat_map(|(_, results)| results.clone()).collect()
    }
}

/// Returns the number of this node, if it belongs to a cluster.
#[must_use]
pub fn node_of(config: &Config) -> Option<u32> {
    crate::cluster::is_node(config).then_some(config.cluster.node)
}

/// The checks that a command wants the server to run.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Selection {
    /// Those with these names.
    Only(Vec<String>),
    /// All others.
    Except(Vec<String>),
}

/// What a running server tells the command line.
#[derive(Default, Serialize, Deserialize)]
pub struct ServerFindings {
    /// The findings.
    pub findings: Vec<Finding>,
    /// The ids of accepted gaps.
    pub accepted: Vec<String>,
}

impl ServerFindings {
    /// Returns the findings, with the accepted gaps marked.
    #[must_use]
    pub fn into_list(mut self) -> Vec<Finding> {
        for finding in &mut self.findings {
            finding.accepted = finding.is_gap() && self.accepted.contains(&finding.id);
        }
        self.findings
    }
}
