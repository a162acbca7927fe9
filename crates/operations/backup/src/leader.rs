//! The tasks of the node with the lease: it follows the current plan, and raises alarms.

use std::{collections::HashSet, path::Path, sync::atomic::Ordering, time::Duration};

use alphorn_host::os::on_own_thread;
use alphorn_model::alert::Language;
use alphorn_worker::{Backoff, Failure, NextRound, Outcome, Worker, clock::TimeAwake, next_change};

use crate::{
    alarm::{self, Alarm},
    error::Result,
    follower::Follower,
    history,
    plan::Plan,
    service::{Backups, RETRY},
    status::stall_ms,
    target::{MARKER, Target},
    time::DAY_MS,
};

const FOLDER_CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// How often the plan is read again without a change.
const PLAN_CHECK_INTERVAL: Duration = Duration::from_secs(60);

/// The pause after backups could not be started.
const START_RETRY: Backoff = Backoff::constant(Duration::from_secs(10));

impl Backups {
    /// Makes backups and raises alarms until the future is dropped. Only one node of a cluster runs this.
    pub async fn run(&self) {
        self.engine.catch_up("backups").await;
        tokio::join!(Box::pin(self.follow_plans()), Box::pin(self.raise_alarms()));
    }

    /// Resolves when this machine does not have the folder of the plan. Another node may have mounted it.
    pub(crate) async fn until_folder_is_missing(&self) {
        let round = || async {
            let next = NextRound::After(FOLDER_CHECK_INTERVAL);
            let Some(Plan { target, .. }) = self.plan_unless_paused().await? else { return Ok(next) };

            let marker = Path::new(&target).join(MARKER);
            let is_missing = !Target::is_bucket(&target)
                && matches!(on_own_thread("target", move || marker.try_exists()).await, Some(Ok(false)));
            self.lacks_folder.store(is_missing, Ordering::Relaxed);
            if !is_missing {
                return Ok(next);
            }

            tracing::warn!(target, "backup folder is not mounted, leaving backups to another node");
            Ok(NextRound::Never)
        };
        Worker::new("folder of backups").first_after(FOLDER_CHECK_INTERVAL).run(round).await;
    }

    async fn follow_plans(&self) {
        let worker = Worker::new("backups").waits_for_others().on_change(&self.changes);
        worker.error_backoff(START_RETRY).retry_on(|| next_change(&self.changes)).run(|| self.follow()).await;
    }

    /// Makes backups until the plan, the epoch or the chain changes.
    async fn follow(&self) -> Outcome {
        let read = || async {
            let broken = self.engine.read(|reader| Ok(history::broken_chain(reader)?)).await?;
            Ok((self.plan_unless_paused().await?, self.engine.epochs().current(), broken))
        };
        let current = Worker::new("plan of backups").error_backoff(RETRY).until_ok(read).await;
        let (Some(plan), epoch, _) = &current else { return Ok(NextRound::OnTrigger) };

        let changed = Worker::new("plan of backups").on_change(&self.changes).run(|| async {
            let found: std::result::Result<_, Failure> = read().await;
            Ok(if found? == current { NextRound::Every(PLAN_CHECK_INTERVAL) } else { NextRound::Never })
        });
        let following = async {
            Follower::resume(self.clone(), plan.clone(), *epoch).await?.run().await;
            Ok(NextRound::Now)
        };
        tokio::select! {
            () = changed => Ok(NextRound::Now),
            outcome = Box::pin(following) => outcome,
        }
    }

    async fn raise_alarms(&self) {
        let awake = &parking_lot::Mutex::new(TimeAwake::default());
        let raised = &parking_lot::Mutex::new(HashSet::new());
        self.observe("alarms of backups", |status| async move {
            // A server that was stopped or paused first gets time to catch up.
            let grace =
                Duration::from_millis(status.plan.as_ref().map_or(0, |plan| stall_ms(plan.interval_seconds)));
            // If no node has the folder, none keeps the lease for that long.
            let is_due =
                awake.lock().note_round(grace / 2) > grace || self.lacks_folder.load(Ordering::Relaxed);
            for alarm in status.alarms.iter().filter(|alarm| **alarm != Alarm::Stalled || is_due) {
                let last = status.rehearsals.first().filter(|_| *alarm == Alarm::RehearsalFailed);
                // Each failed rehearsal is one alert. Other problems are repeated every day.
                let key = format!(
                    "backup {alarm:?} {}",
                    last.map_or(self.engine.now_ms() / DAY_MS, |last| last.finished_at_ms)
                );
                if raised.lock().contains(&key) {
                    continue;
                }
                let error = status.errors.first().filter(|_| *alarm == Alarm::Stalled);
                let detail = last.and_then(|last| last.problem.as_deref()).or(error.map(String::as_str));
                let (language, detail) = (self.alerts.language(), detail.unwrap_or_default());
                let text = format!("{}\n{detail}", alarm::hint(language));
                if self.alerts.alert(&key, alarm.title(language), text.trim_end()).await.is_ok() {
                    tracing::warn!(problem = alarm.title(Language::En), detail, "backups need attention");
                    raised.lock().insert(key);
                }
            }
        })
        .await;
    }

    pub(crate) async fn plan_unless_paused(&self) -> Result<Option<Plan>> {
        let read = self
            .engine
            .read(|reader| Ok(if history::is_paused(reader)? { None } else { Plan::read(reader)? }));
        Ok(read.await?)
    }
}
