//! The tasks of the node with the lease: it follows the current plan, and raises alarms.

use std::{collections::HashSet, path::Path, sync::atomic::Ordering, time::Duration};

use alphorn_host::os::on_own_thread;
use alphorn_model::alert::Language;
use tokio::time::Instant;

use crate::{
    alarm::{self, Alarm},
    error::Result,
    follower::Follower,
    history,
    plan::Plan,
    service::{Backups, RETRY_INTERVAL, wait},
    status::stall_ms,
    target::{MARKER, Target},
    time::DAY_MS,
};

const FOLDER_CHECK_INTERVAL: Duration = Duration::from_secs(5);

impl Backups {
    /// Makes backups and raises alarms until the future is dropped. Only one node of a cluster runs this.
    pub async fn run(&self) {
        // A node that takes over the lease has to know everything that the previous one did.
        while self.engine.read_barrier().await.is_err() {
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
        tokio::join!(Box::pin(self.follow_plans()), Box::pin(self.raise_alarms()));
    }

    /// Resolves when this machine does not have the folder of the plan. Another node may have mounted it.
    pub(crate) async fn until_folder_is_missing(&self) {
        loop {
            tokio::time::sleep(FOLDER_CHECK_INTERVAL).await;
            let Ok(Some(Plan { target, .. })) = self.plan_unless_paused().await else { continue };
            let marker = Path::new(&target).join(MARKER);
            let is_missing = !Target::is_bucket(&target)
                && matches!(on_own_thread("target", move || marker.try_exists()).await, Some(Ok(false)));
            self.lacks_folder.store(is_missing, Ordering::Relaxed);
            if is_missing {
                return tracing::warn!(
                    target,
                    "backup folder is not mounted, leaving backups to another node"
                );
            }
        }
    }

    async fn follow_plans(&self) {
        let mut changes = self.changes.clone();
        loop {
            let Ok(plan) = self.plan_unless_paused().await else {
                tokio::time::sleep(RETRY_INTERVAL).await;
                continue;
            };
            let epoch = self.engine.epochs().current();
            let broken_chain = async || self.engine.read(|reader| Ok(history::broken_chain(reader)?)).await;
            let broken = broken_chain().await.unwrap_or_default();
            let changed = async {
                loop {
                    wait(&mut changes, plan.as_ref().map(|_| Duration::from_secs(60))).await;
                    if self.plan_unless_paused().await.is_ok_and(|now| now != plan)
                        || self.engine.epochs().current() != epoch
                        || broken_chain().await.is_ok_and(|now| now != broken)
                    {
                        return;
                    }
                }
            };
            tokio::select! {
                () = changed => {}
                () = Box::pin(self.follow(plan.clone(), epoch)) => {}
            }
        }
    }

    async fn follow(&self, plan: Option<Plan>, epoch: u32) {
        let Some(plan) = plan else { return std::future::pending().await };
        match Follower::resume(self.clone(), plan, epoch).await {
            Ok(follower) => follower.run().await,
            Err(error) => tracing::warn!(%error, "could not start the backup, retrying"),
        }
        tokio::time::sleep(RETRY_INTERVAL * 5).await;
    }

    async fn raise_alarms(&self) {
        let (start, raised) = (Instant::now(), &parking_lot::Mutex::new(HashSet::new()));
        self.observe(|status| async move {
            // A server that was stopped first gets time to catch up.
            let grace =
                Duration::from_millis(status.plan.as_ref().map_or(0, |plan| stall_ms(plan.interval_seconds)));
            // If no node has the folder, none keeps the lease for that long.
            let is_due = start.elapsed() > grace || self.lacks_folder.load(Ordering::Relaxed);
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
