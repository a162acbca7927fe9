//! Tells the administrators once when a finding turns bad, and once when that has ended. An episode is saved before its message
//! is sent, and messages have its key, so neither a restart nor another node repeats or loses one.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use alphorn_engine::AdministratorAlerts;
use alphorn_host::checks::CheckResult;
use alphorn_host::doctor::{Announcement, Finding, Grade, Nature};
use alphorn_model::{Refusal, TimestampMs};
use alphorn_worker::{
    Backoff, Cursor, CursorError, Cursors, NextRound, Outcome, Worker,
    clock::{Instant, TimeAwake},
};
use serde::{Deserialize, Serialize};

use super::{CheckList, marked};

alphorn_texts::fields!(Texts);

const CURSOR: &str = "episodes";
/// The pause between rounds while a finding waits to be announced.
const INTERVAL: Duration = Duration::from_secs(2);
const EPISODES_MAX: usize = 200;
/// Most checks end within this time of each other.
const GATHERING: Duration = Duration::from_millis(500);
/// Checks have results much more often, unless the machine was paused.
const GAP_MAX: Duration = Duration::from_secs(60);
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
    let worker = Worker::new("announcements of checks").on_change(&list.checks.changes()).gather(GATHERING);
    let announcer = Announcer {
        list,
        alerts,
        cursors,
        tracker: Tracker::default(),
        awake: TimeAwake::default(),
        saved: None,
    };
    worker
        .error_backoff(Backoff::constant(CALM))
        .run_with(announcer, |announcer| Box::pin(announcer.round()))
        .await;
}

struct Announcer {
    list: CheckList,
    alerts: Arc<dyn AdministratorAlerts>,
    cursors: Arc<dyn Cursors>,
    tracker: Tracker,
    awake: TimeAwake,
    /// The saved episodes, which are loaded again after a failure.
    saved: Option<(Cursor, BTreeMap<String, Episode>)>,
}

impl Announcer {
    async fn round(&mut self) -> Outcome {
        let (mut cursor, mut saved) = match self.saved.take() {
            Some(saved) => saved,
            None => self.load().await?,
        };
        let Self { list, alerts, tracker, awake, .. } = self;

        // A finding has not lasted through a time in which nobody has checked it.
        if awake.note_round(GAP_MAX).is_zero() {
            tracker.changed_at.clear();
        }

        let mut results = list.checks.last_results();
        for result in &mut results {
            result.findings = marked(&list.settings, std::mem::take(&mut result.findings));
        }
        tracker.observe(&results, Texts::of(alerts.language()), (Instant::now(), list.engine.now_ms()));
        if tracker.episodes != saved {
            cursor.save(serde_json::to_string(&tracker.episodes)?).await?;
            saved.clone_from(&tracker.episodes);
        }

        for episode in tracker.episodes.values_mut() {
            episode.send(&**alerts).await?;
            episode.is_announced = true;
        }
        tracker.episodes.retain(|_, episode| !episode.has_ended);

        let is_settled = tracker.changed_at.is_empty();
        let has_sent = tracker.episodes != saved;
        self.saved = Some((cursor, saved));
        Ok(if is_settled { NextRound::OnTrigger } else { NextRound::Within(INTERVAL) }.or_now_if(has_sent))
    }

    async fn load(&mut self) -> Result<(Cursor, BTreeMap<String, Episode>), CursorError> {
        let (cursor, text) = Cursor::load(&self.cursors, CURSOR).await?;
        let saved: BTreeMap<String, Episode> =
            serde_json::from_str(&text.unwrap_or_default()).unwrap_or_default();

        // What could not be saved, as on a full disk, is announced late rather than never.
        for (id, episode) in &saved {
            self.tracker.episodes.entry(id.clone()).or_insert_with(|| episode.clone());
        }
        Ok((cursor, saved))
    }
}
