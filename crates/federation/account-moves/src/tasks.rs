//! Runs the moves that are under way, also after a restart or on another node.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use alphorn_engine::Engine;
use alphorn_model::{Aggregate, Fact, OwnedUserId, Refusal, UserId, fact::AccountFact};
use alphorn_worker::{Backoff, NextRound, Worker};
use futures_util::{StreamExt as _, stream::FuturesUnordered};
use parking_lot::Mutex;
use tokio::sync::{Notify, Semaphore};

use crate::{
    Moves,
    state::{Arrival, Departure, State as _},
};

/// The most steps that run at once.
const STEPS_AT_ONCE: usize = 4;

/// The accounts that are read at once when the task starts.
const ACCOUNTS_PER_READ: usize = 500;

/// The pauses after a failure.
const RETRY_MIN: Duration = Duration::from_millis(250);
const RETRY_MAX: Duration = Duration::from_secs(30);

/// A task that waits looks at the clock and its state again after this time.
const WAIT_MAX: Duration = Duration::from_hours(1);

/// What follows a step.
pub(crate) enum Next {
    Continue,
    Wait(Duration),
    End,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Side {
    Departure,
    Arrival,
}

const SIDES: [(&str, Side); 2] = [(Departure::TYPE, Side::Departure), (Arrival::TYPE, Side::Arrival)];

type Job = (OwnedUserId, Side);

/// The moves whose state has changed. It has at most two entries for each account that has taken part in one.
#[derive(Default)]
pub(crate) struct Changes {
    jobs: Mutex<BTreeSet<Job>>,
    added: Notify,
}

impl Changes {
    pub(crate) fn follow(engine: &Engine) -> Arc<Self> {
        let changes = Arc::new(Self::default());
        let shared = Arc::clone(&changes);
        engine.notifier().add_record_hook(move |record| {
            let Aggregate::User(user) = &record.aggregate else { return };
            for fact in &record.facts {
                if let Fact::Account(AccountFact::AccountDataSet { room: None, kind, .. }) = fact
                    && let Some((_, side)) = SIDES.iter().find(|(known, _)| known == kind)
                {
                    shared.add(user, *side);
                }
            }
        });
        changes
    }

    fn add(&self, user: &str, side: Side) {
        self.jobs.lock().extend(UserId::parse(user).ok().map(|user| (user, side)));
        self.added.notify_one();
    }
}

impl Moves {
    /// Runs until the future is dropped. In a cluster, one node at a time runs it.
    pub async fn run(self) {
        let find = Worker::new("account moves").until_ok(|| async { Ok(self.find_jobs().await?) });
        tokio::join!(find, self.run_jobs());
    }

    async fn find_jobs(&self) -> Result<(), Refusal> {
        let mut after = Some(String::new());
        while let Some(start) = after {
            let changes = Arc::clone(&self.changes);
            let read = self.engine().read(move |reader| {
                let accounts = reader.accounts_after(&start, ACCOUNTS_PER_READ)?;
                for account in &accounts {
                    for (kind, side) in SIDES {
                        if reader.account_datum_seq(&account.user, "", kind)? != 0 {
                            changes.add(&account.user, side);
                        }
                    }
                }
                Ok(accounts.get(ACCOUNTS_PER_READ - 1).map(|last| last.user.clone()))
            });
            after = read.await?;
        }
        Ok(())
    }

    async fn run_jobs(&self) {
        let turns = Semaphore::new(STEPS_AT_ONCE);
        let (mut running, mut names) = (FuturesUnordered::new(), BTreeSet::new());
        loop {
            // A job that has changed while it runs stays in the set, and runs again afterwards.
            self.changes.jobs.lock().retain(|job| {
                let is_new = names.insert(job.clone());
                if is_new {
                    running.push(self.run_job(job.clone(), &turns));
                }
                !is_new
            });
            tokio::select! {
                Some(job) = running.next() => drop(names.take(&job)),
                () = self.changes.added.notified() => {}
            }
        }
    }

    async fn run_job(&self, (user, side): Job, turns: &Semaphore) -> Job {
        let round = || async {
            let _turn = turns.acquire().await;
            let next = match side {
                Side::Departure => Box::pin(self.advance_departure(&user)).await,
                Side::Arrival => Box::pin(self.advance_arrival(&user)).await,
            };
            Ok(match next {
                Ok(Next::End) => NextRound::Never,
                Ok(Next::Continue) => NextRound::Now,
                Ok(Next::Wait(time)) => NextRound::After(time.min(WAIT_MAX)),
                Err(refusal) => {
                    tracing::info!(%user, %refusal, "the move of an account waits");
                    NextRound::BackOff
                }
            })
        };
        Worker::new("account moves").backoff(Backoff::new(RETRY_MIN, RETRY_MAX)).run(round).await;
        (user, side)
    }
}
