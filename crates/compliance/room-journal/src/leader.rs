//! The tasks of the node with the lease: it follows the current plan, and raises alarms. The log is their queue: while the
//! target fails, nothing accumulates anywhere else.

use std::{collections::HashSet, time::Duration};

use alphorn_engine::TrustedClock;
use alphorn_model::alert::Language;
use alphorn_worker::{
    NextRound, Worker,
    clock::{Instant, TimeAwake},
};
use parking_lot::Mutex;

use crate::{
    DAY_MS,
    alarm::Alarm,
    error::Result,
    service::Journal,
    session::Session,
    status::{DISPOSAL, Failure, PROBING, Progress, SEGMENTS, TIMESTAMPS, stall_ms},
};

/// The longest pause after a failure, and between two looks at tasks that cost little.
const SHORT_PAUSE: Duration = Duration::from_secs(30);

/// The rounds between two examinations of old segments.
const ROUNDS_PER_DISPOSAL: u32 = 6;

/// The tasks of one plan. They are independent, so that neither the authority nor a disposal delays a segment.
struct Follower<'a> {
    journal: &'a Journal,
    session: &'a Session,
    progress: tokio::sync::Mutex<Progress>,
}

impl Follower<'_> {
    async fn write_segments(&self) {
        let interval = self.session.plan.interval();
        let round = || async {
            let started_at_ms = self.journal.engine.now_ms();
            let result = Box::pin(self.session.write_round()).await;
            let pause = match result {
                Ok(true) => Duration::ZERO,
                Ok(false) => interval,
                Err(_) => interval.min(SHORT_PAUSE),
            };
            let is_complete = matches!(result, Ok(false));
            self.note(SEGMENTS, result.map(drop), is_complete.then_some(started_at_ms)).await;
            Ok(NextRound::After(pause))
        };
        Worker::new("segments of the journal").run(round).await;
    }

    async fn fetch_timestamps(&self) {
        let round = || async {
            let result = Box::pin(self.session.fetch_timestamps()).await;
            let has_more = matches!(result, Ok(true));
            self.note(TIMESTAMPS, result.map(drop), None).await;
            Ok(NextRound::After(self.session.plan.interval().min(SHORT_PAUSE)).or_now_if(has_more))
        };
        Worker::new("timestamps of the journal").run(round).await;
    }

    async fn probe_lock(&self) {
        let round = || async {
            self.note(PROBING, Box::pin(self.session.probe_lock()).await, None).await;
            Ok(NextRound::After(self.session.plan.interval()))
        };
        Worker::new("lock of the journal").run(round).await;
    }

    async fn dispose(&self, clock: &mut TrustedClock) {
        Worker::new("disposal of the journal")
            .run_with((self, clock), |(this, clock)| {
                Box::pin(async move {
                    let Journal { engine, other_clocks, .. } = this.journal;
                    let now = clock.now(engine.now_ms(), Instant::now(), other_clocks());
                    this.note(DISPOSAL, Box::pin(this.session.dispose(now)).await, None).await;
                    Ok(NextRound::After(this.session.plan.interval() * ROUNDS_PER_DISPOSAL))
                })
            })
            .await;
    }

    /// Records whether a task fails, and logs changes.
    async fn note(&self, task: &str, result: Result<()>, complete_until_ms: Option<u64>) {
        let mut saved = self.progress.lock().await;
        let mut progress = saved.clone();
        progress.complete_until_ms = complete_until_ms.or(progress.complete_until_ms);
        let before = progress.failures.remove(task);
        match (&result, &before) {
            (Err(error), None) => tracing::warn!(task, %error, "journal failed, retrying"),
            (Ok(()), Some(_)) => tracing::info!(task, "journal works again"),
            _ => {}
        }
        if let Err(error) = result {
            let since_ms = before.map_or_else(|| self.journal.engine.now_ms(), |before| before.since_ms);
            progress.failures.insert(task.to_owned(), Failure { since_ms, error: error.to_string() });
        }
        if progress != *saved {
            match progress.save(&*self.journal.cursors).await {
                Ok(()) => *saved = progress,
                Err(error) => tracing::debug!(%error, "could not save the progress of the journal"),
            }
        }
    }
}

impl Journal {
    /// Writes the journal and raises alarms until the future is dropped. Only one node of a cluster runs this.
    pub async fn run(&self) {
        tokio::join!(Box::pin(self.follow_plans()), Box::pin(self.raise_alarms()));
    }

    async fn follow_plans(&self) {
        let round = || async {
            if !matches!(self.plan().await?, Some((_, false))) {
                return Ok(NextRound::OnTrigger);
            }
            Box::pin(self.follow()).await?;
            Ok(NextRound::Now)
        };
        Worker::new("journal").waits_for_others().on_change(&self.changes).run(round).await;
    }

    /// Runs until the plan changes.
    async fn follow(&self) -> Result<()> {
        self.engine.read_barrier().await?;
        let (session, is_paused) = self.session().await?;
        if is_paused {
            return Ok(());
        }
        let last = self.engine.read(|reader| Ok(reader.record(reader.applied()?)?)).await?;
        let mut clock = TrustedClock::new(last.map_or(0, |record| record.time), Instant::now());
        let progress = Progress::load(&*self.cursors).await?.into();
        let follower = Follower { journal: self, session: &session, progress };
        let unchanged = Some((session.plan.clone(), false));
        let changed = Worker::new("plan of the journal").on_change(&self.changes).run(|| async {
            Ok(if self.plan().await? == unchanged { NextRound::OnTrigger } else { NextRound::Never })
        });
        tokio::select! {
            () = changed => {}
            () = follower.write_segments() => {}
            () = follower.fetch_timestamps() => {}
            () = follower.probe_lock() => {}
            () = follower.dispose(&mut clock) => {}
        }
        Ok(())
    }

    async fn raise_alarms(&self) {
        let (awake, raised) = (&Mutex::new(TimeAwake::default()), &Mutex::new(HashSet::new()));
        self.observe("alarms of the journal", |status| async move {
            // A server that was stopped or paused first gets time to catch up.
            let grace = Duration::from_millis(status.plan.map_or(0, |plan| stall_ms(plan.interval_seconds)));
            let is_catching_up = awake.lock().note_round(grace / 2) < grace;
            for alarm in status.alarms {
                // A problem is reported again every day.
                let key = format!("journal {alarm:?} {}", self.engine.now_ms() / DAY_MS);
                if raised.lock().contains(&key) || (alarm == Alarm::Stalled && is_catching_up) {
                    continue;
                }
                let language = self.alerts.language();
                let text = format!("{}\n{}", crate::alarm::hint(language), status.errors.join("\n"));
                if self.alerts.alert(&key, alarm.title(language), text.trim_end()).await.is_ok() {
                    tracing::warn!(problem = alarm.title(Language::En), "the journal needs attention");
                    raised.lock().insert(key);
                }
            }
        })
        .await;
    }
}
