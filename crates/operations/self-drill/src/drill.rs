//! The stages of one drill and its verdict, as pure functions.

#[cfg(test)]
mod tests;

use alphorn_model::TimestampMs;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    conditions::{Condition, Unmet},
    plan::Kind,
    protocol::{Report, Task, Totals},
};

/// A drill that is this late does not start, because nobody expects it any more.
pub(crate) const DELAY_MS_MAX: u64 = 15 * 60_000;
/// The time for a judge to begin.
const JUDGE_TIMEOUT_MS: u64 = 60_000;
/// The time for the node to inject the fault, after the judge has begun.
const START_TIMEOUT_MS: u64 = 30_000;
/// The time for the operator's command to promote the standby site.
const PROMOTION_TIMEOUT_MS: u64 = 60_000;
/// The time for the machine to be up to date again.
const RETURN_TIMEOUT_MS: u64 = 5 * 60_000;
/// The time for the judge to report its totals.
const RESULT_TIMEOUT_MS: u64 = 2 * 60_000;

/// How far a drill is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// The duty officer has not been told yet.
    Requested,
    /// The duty officer was told, and the drill waits for its time.
    Announced,
    /// A judge has to begin.
    AwaitingJudge,
    /// The judge writes, and the node checks the preconditions again.
    Ready,
    /// The fault was injected, and the machine has to return.
    Running,
    /// The fault is undone, and the judge has to report.
    Judging,
    /// The result has to be published.
    Finished,
}

/// The verdict.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// The judge has found no loss and no pause above the limit, and the machine has returned.
    Passed,
    /// The pause was too long, messages were lost, or the machine has not returned.
    Failed,
    /// The judge has reported no result.
    Unknown,
    /// Somebody has ended it early.
    Stopped,
    /// Somebody has stopped it before the fault.
    Cancelled,
    /// A precondition was not met.
    Skipped,
}

/// The direction of a drill that changes the site.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SiteChange {
    /// The site that was active before. The first site has no name.
    pub from: String,
    /// The standby site.
    pub to: String,
    /// Whether the previous change went in the opposite direction, and has passed.
    pub is_return: bool,
    /// Whether the standby site has become the active one.
    pub has_happened: bool,
}

/// The result of a drill.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DrillResult {
    /// The id of the drill.
    pub id: u64,
    /// The fault.
    pub kind: Kind,
    /// When the fault was injected, or else when the drill was given up.
    pub at_ms: TimestampMs,
    /// The verdict.
    pub outcome: Outcome,
    /// The node that was chosen.
    pub node: Option<u32>,
    /// The direction of a change of site.
    pub site_change: Option<SiteChange>,
    /// The source of the watcher that judged.
    pub judge: Option<String>,
    /// The longest time without an acknowledged write (RTO).
    pub pause_ms: Option<u64>,
    /// Twice the usual pause.
    pub limit_ms: u64,
    /// Whether the pause was longer than that.
    pub exceeded_limit: bool,
    /// The number of the judge's messages that were acknowledged.
    pub acknowledged: Option<u64>,
    /// How many of them are missing (RPO).
    pub lost: Option<u64>,
    /// Whether the machine was not up to date again within five minutes.
    pub node_missing: bool,
    /// Why it did not start.
    pub unmet: Vec<Unmet>,
}

/// The drill that is in progress.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Drill {
    /// The time of the request.
    pub(crate) id: u64,
    pub(crate) kind: Kind,
    pub(crate) stage: Stage,
    /// When the stage began.
    pub(crate) since_ms: TimestampMs,
    pub(crate) due_ms: TimestampMs,
    pub(crate) limit_ms: u64,
    /// The duty officers who have received the announcement, and when.
    pub(crate) told: Vec<String>,
    pub(crate) told_at_ms: Option<TimestampMs>,
    pub(crate) node: Option<u32>,
    pub(crate) site_change: Option<SiteChange>,
    /// The source of the judge, and its room.
    judge: Option<(String, String)>,
    /// When the fault was injected, and by which run of the node.
    pub(crate) start: Option<(TimestampMs, String)>,
    is_stopped: bool,
    exceeded_limit: bool,
    node_missing: bool,
    /// The longest pause, and the totals.
    measurement: Option<(u64, Totals)>,
    unmet: Vec<Unmet>,
}

impl Drill {
    pub(crate) const fn new(kind: Kind, due_ms: TimestampMs, limit_ms: u64, now: TimestampMs) -> Self {
        Self {
            id: now,
            kind,
            stage: Stage::Requested,
            since_ms: now,
            due_ms,
            limit_ms,
            told: Vec::new(),
            told_at_ms: None,
            node: None,
            site_change: None,
            judge: None,
            start: None,
            is_stopped: false,
            exceeded_limit: false,
            node_missing: false,
            measurement: None,
            unmet: Vec::new(),
        }
    }

    pub(crate) const fn enter(&mut self, stage: Stage, now: TimestampMs) {
        self.stage = stage;
        self.since_ms = now;
    }

    /// Ends a drill whose fault was not injected.
    pub(crate) fn skip(&mut self, unmet: Vec<Unmet>, now: TimestampMs) {
        (self.unmet, self.start) = (unmet, None);
        self.enter(Stage::Finished, now);
    }

    fn skip_for(&mut self, condition: Condition, detail: &str, now: TimestampMs) {
        self.skip(vec![Unmet::new(condition, detail)], now);
    }

    /// Cancels the drill, or ends its fault. Returns false if that is over already.
    pub(crate) const fn stop(&mut self, now: TimestampMs) -> bool {
        match self.stage {
            Stage::Judging | Stage::Finished => return false,
            Stage::Running => self.enter(Stage::Judging, now),
            _ => self.enter(Stage::Finished, now),
        }
        self.is_stopped = true;
        true
    }

    /// Notes that a site is active. If the drill changes to it, the judge can finish.
    pub(crate) fn notice_active_site(&mut self, site: &str, now: TimestampMs) {
        let Some(change) = &mut self.site_change else { return };
        if change.to == site && self.start.is_some() {
            change.has_happened = true;
            if self.stage == Stage::Running {
                self.enter(Stage::Judging, now);
            }
        }
    }

    /// Ends a stage that has lasted too long.
    pub(crate) fn expire(&mut self, now: TimestampMs) {
        let age_ms = now.saturating_sub(self.since_ms);
        match self.stage {
            Stage::Requested | Stage::Announced if now.saturating_sub(self.due_ms) > DELAY_MS_MAX => {
                self.skip_for(Condition::DutyOfficer, "the announced time has passed", now);
            }
            Stage::AwaitingJudge if age_ms > JUDGE_TIMEOUT_MS => {
                let detail = "no watcher has begun to write: check `watch.username`, and the watcher's log";
                self.skip_for(Condition::Judge, detail, now);
            }
            Stage::Ready if age_ms > START_TIMEOUT_MS => {
                self.skip_for(Condition::Nodes, "the chosen node has not begun", now);
            }
            Stage::Running if self.kind == Kind::ChangeSite && age_ms > PROMOTION_TIMEOUT_MS => {
                self.skip_for(
                    Condition::Operator,
                    "`alphorn drill promote` has not promoted the standby site",
                    now,
                );
            }
            Stage::Running if age_ms > RETURN_TIMEOUT_MS => {
                self.node_missing = true;
                self.enter(Stage::Judging, now);
            }
            Stage::Judging if age_ms > RESULT_TIMEOUT_MS => self.enter(Stage::Finished, now),
            _ => {}
        }
    }

    /// Takes the report of a judge, and returns its next task. Only the judge that wrote before the fault counts.
    pub(crate) fn hear(&mut self, source: &str, report: Option<&Report>, now: TimestampMs) -> Task {
        let Some(report) = report else {
            return if self.stage == Stage::AwaitingJudge { Task::Write } else { Task::Rest };
        };
        if report.drill != self.id {
            return Task::Rest;
        }
        let judge = Some((source.to_owned(), report.room.clone()));
        if self.stage == Stage::AwaitingJudge {
            self.judge.clone_from(&judge);
            self.enter(Stage::Ready, now);
        }
        if self.judge != judge {
            return Task::Rest;
        }
        let exceeds_limit = report.pause_ms > self.limit_ms;
        match self.stage {
            Stage::Ready if exceeds_limit => {
                let detail = format!("writes paused for {} ms without a fault", report.pause_ms);
                self.skip_for(Condition::Judge, &detail, now);
            }
            Stage::Running if exceeds_limit => {
                self.exceeded_limit = true;
                self.enter(Stage::Judging, now);
            }
            Stage::Judging => {
                self.exceeded_limit |= exceeds_limit;
                if let Some(totals) = report.totals {
                    self.measurement = Some((report.pause_ms, totals));
                    self.enter(Stage::Finished, now);
                }
            }
            _ => {}
        }
        match self.stage {
            Stage::Ready | Stage::Running => Task::Write,
            Stage::Judging => Task::Finish,
            _ => Task::Rest,
        }
    }

    const fn outcome(&self) -> Outcome {
        let lacks_promotion = matches!(self.site_change, Some(SiteChange { has_happened: false, .. }));
        match (self.start.is_some() && !lacks_promotion, self.measurement) {
            (false, _) if self.is_stopped => Outcome::Cancelled,
            (false, _) => Outcome::Skipped,
            _ if self.exceeded_limit || self.node_missing => Outcome::Failed,
            (_, None) => Outcome::Unknown,
            (_, Some((_, totals))) if totals.lost > 0 => Outcome::Failed,
            _ if self.is_stopped => Outcome::Stopped,
            _ => Outcome::Passed,
        }
    }

    /// The result of a finished drill.
    pub(crate) fn result(&self) -> DrillResult {
        DrillResult {
            id: self.id,
            kind: self.kind,
            at_ms: self.start.as_ref().map_or(self.since_ms, |(at, _)| *at),
            outcome: self.outcome(),
            node: self.node,
            site_change: self.site_change.clone(),
            judge: self.judge.as_ref().map(|(source, _)| source.clone()),
            pause_ms: self.measurement.map(|(pause_ms, _)| pause_ms),
            limit_ms: self.limit_ms,
            exceeded_limit: self.exceeded_limit,
            acknowledged: self.measurement.map(|(_, totals)| totals.acknowledged),
            lost: self.measurement.map(|(_, totals)| totals.lost),
            node_missing: self.node_missing,
            unmet: self.unmet.clone(),
        }
    }
}
