//! Tells the administrators once when a finding turns bad, and once when that has ended. An episode is saved before its message
//! is sent, and messages have its key, so neither a restart nor another node repeats or loses one.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use alphorn_engine::{AdministratorAlerts, CursorError, Cursors};
use alphorn_host::checks::CheckResult;
use alphorn_host::doctor::{Announcement, Finding, Grade, Nature};
use alphorn_model::{Refusal, TimestampMs};
use serde::{Deserialize, Serialize};

use super::{CheckList, marked};

alphorn_texts::fields!(Texts);

const CURSOR: &str = "episodes";
const INTERVAL: Duration = Duration::from_secs(2);
const EPISODES_MAX: usize = 200;
/// How long a finding has to be good before its end is announced.
const CALM: Duration = Duration::from_secs(10);
/// If it fails again within this time, it then has to be good for as long. That limits the messages about a flapping service.
const RELAPSE: Duration = Duration::from_secs(1_800);

/// The time in which a finding is bad.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Episode {
    key: String,
    /// The name and node of the check that can end it.
    source: (String, Option<u32>),
    title: String,
    text: String,
    /// What has ended, for the last message.
    summary: String,
    grade: Grade,
    with_officers: bool,
    is_announced: bool,
    is_relapse: bool,
    has_ended: bool,
}

impl Episode {
    fn new(result: &CheckResult, finding: &Finding, texts: &Texts, now_ms: TimestampMs) -> Self {
        let own_text =
            if let Announcement::Officers(text) = &finding.announcement { Some(text) } else { None };
        let (title, found) = (texts.began.replace("{}", &finding.check), finding.describe());
        Self {
            key: format!("check {} {now_ms}", finding.id),
            source: (result.name.clone(), result.node),
            text: own_text
                .map_or_else(|| format!("{found}\n{}\n{}", finding.remedy, texts.hint), |_| String::new()),
            title: own_text.cloned().unwrap_or(title),
            summary: own_text.cloned().unwrap_or_else(|| format!("{}: {found}", finding.check)),
            grade: finding.grade,
            with_officers: own_text.is_some(),
            is_announced: finding.announcement == Announcement::EndOnly,
            is_relapse: false,
            has_ended: false,
        }
    }

    async fn send(&self, alerts: &dyn AdministratorAlerts) -> Result<(), Refusal> {
        let Self { key, title, text, summary, with_officers, .. } = self;
        if !self.is_announced {
            match self.grade == Grade::Problem && !with_officers {
                true => alerts.alert(key, title, text).await?,
                false => alerts.inform(key, format!("{title}\n{text}").trim_end(), *with_officers).await?,
            }
        }
        if self.has_ended {
            let note = Texts::of(alerts.language()).ended.replace("{}", summary);
            if !alerts.end(key, &note).await? {
                alerts.inform(&format!("end of {key}"), &note, *with_officers).await?;
            }
        }
        Ok(())
    }
}

#[derive(Default)]
struct Tracker {
    episodes: BTreeMap<String, Episode>,
    /// Since when a finding differs from what was announced.
    changed_at: BTreeMap<String, Instant>,
    ended_at: BTreeMap<String, Instant>,
    /// A gap is news only if it was closed before.
    were_good: BTreeSet<String>,
}

impl Tracker {
    fn observe(&mut self, results: &[CheckResult], texts: &Texts, (now, now_ms): (Instant, TimestampMs)) {
        let before = std::mem::take(&mut self.changed_at);
        let mut has_lasted = |id: &String, time: Duration| {
            *self.changed_at.entry(id.clone()).or_insert(before.get(id).copied().unwrap_or(now)) + time <= now
                && self.changed_at.remove(id).is_some()
        };
        self.ended_at.retain(|_, at| *at + RELAPSE > now);
        for result in results {
            for finding @ Finding { id, .. } in &result.findings {
                self.were_good.extend((finding.grade == Grade::Good).then(|| id.clone()));
                let is_news = finding.is_open()
                    && finding.announcement != Announcement::Nobody
                    && (finding.nature == Nature::Fault || self.were_good.contains(id));
                let is_worse = |known: &Episode| finding.grade > known.grade && !known.with_officers;
                let is_unknown = self.episodes.get(id).map_or(self.episodes.len() < EPISODES_MAX, is_worse);
                let patience =
                    if result.is_conclusive { result.patience } else { result.patience.max(CALM * 6) };
                if is_news && is_unknown && has_lasted(id, patience) {
                    tracing::warn!(check = id, found = finding.found, "a check has turned bad");
                    let is_relapse = self.ended_at.contains_key(id);
                    self.episodes.insert(
                        id.clone(),
                        Episode { is_relapse, ..Episode::new(result, finding, texts, now_ms) },
                    );
                }
            }
            for (id, episode) in &mut self.episodes {
                let is_bad = |one: &Finding| one.id == *id && (one.is_open() || one.accepted);
                let is_over = result.is_conclusive
                    && (&episode.source.0, episode.source.1) == (&result.name, result.node)
                    && !result.findings.iter().any(is_bad);
                if is_over && has_lasted(id, if episode.is_relapse { RELAPSE } else { CALM }) {
                    episode.has_ended = true;
                    self.ended_at.insert(id.clone(), now);
                }
            }
        }
    }
}

/// Announces until the future is dropped. One node at a time runs this.
pub(super) async fn run(list: CheckList, alerts: Arc<dyn AdministratorAlerts>, cursors: Arc<dyn Cursors>) {
    let mut tracker = Tracker::default();
    loop {
        let Err(error) = follow(&list, &mut tracker, &*alerts, &*cursors).await;
        tracing::warn!(%error, "could not tell the administrators of a check, retrying");
        tokio::time::sleep(CALM).await;
    }
}

async fn follow(
    list: &CheckList,
    tracker: &mut Tracker,
    alerts: &dyn AdministratorAlerts,
    cursors: &dyn Cursors,
) -> Result<std::convert::Infallible, CursorError> {
    let (text, mut revision) = cursors.load(CURSOR).await?.unwrap_or_default();
    let mut saved: BTreeMap<String, Episode> = serde_json::from_str(&text).unwrap_or_default();
    // What could not be saved, as on a full disk, is announced late rather than never.
    for (id, episode) in &saved {
        tracker.episodes.entry(id.clone()).or_insert_with(|| episode.clone());
    }
    loop {
        tokio::time::sleep(INTERVAL).await;
        let mut results = list.checks.last_results();
        for result in &mut results {
            result.findings = marked(&list.settings, std::mem::take(&mut result.findings));
        }
        tracker.observe(&results, Texts::of(alerts.language()), (Instant::now(), list.engine.now_ms()));
        if tracker.episodes != saved {
            revision = cursors.save(CURSOR, serde_json::to_string(&tracker.episodes)?, revision).await?;
            saved.clone_from(&tracker.episodes);
        }
        for episode in tracker.episodes.values_mut() {
            episode.send(alerts).await?;
            episode.is_announced = true;
        }
        tracker.episodes.retain(|_, episode| !episode.has_ended);
    }
}
