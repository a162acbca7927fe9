//! Repeats the rounds of a worker.
//!
//! Triggers are armed before a round and awaited after it, so a change during the round causes another one. The loop is not
//! generic, because the program has about a hundred workers.

use std::fmt::Display;
use std::future::pending;
use std::panic::AssertUnwindSafe;
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, select_all};
use parking_lot::Mutex;
use tokio::sync::{Notify, watch};

use crate::clock::{self, Instant};
use crate::status::Status;
use crate::{Backoff, activity};

/// The pauses after failures, unless a worker has its own.
const BACKOFF: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(5));

/// The pause before a supervised task restarts after a panic.
const RESTART_DELAY: Duration = Duration::from_secs(5);

/// A round that waits for others counts as a success when it has lasted this long.
const RECOVERY_TIME: Duration = Duration::from_secs(120);

/// When a worker has its next round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NextRound {
    /// At once.
    Now,
    /// At a trigger, or after this time.
    Within(Duration),
    /// At a trigger, or when the present period of this length ends. Workers with such periods wake up together.
    Every(Duration),
    /// After this time, whatever happens meanwhile.
    After(Duration),
    /// At a trigger.
    OnTrigger,
    /// After the next pause of the backoff. Another system has failed, which its feature reports itself.
    BackOff,
    /// The work is complete.
    Never,
}

impl NextRound {
    /// At once if there is more to do, and otherwise at this time.
    #[must_use]
    pub const fn or_now_if(self, has_more: bool) -> Self {
        if has_more { Self::Now } else { self }
    }
}

/// Why a round has failed. It appears in the log and in the list of checks, so it contains no secrets and no content.
#[derive(Debug)]
pub struct Failure(String);

impl<E: Display> From<E> for Failure {
    fn from(error: E) -> Self {
        Self(format!("{error:#}"))
    }
}

/// The result of a round.
pub type Outcome = Result<NextRound, Failure>;

/// Returns a future that resolves at the next change after this call.
type Trigger<'a> = Box<dyn Fn() -> BoxFuture<'a, ()> + Send + Sync + 'a>;

/// One piece of background work, with what wakes it.
#[must_use]
pub struct Worker<'a> {
    name: &'static str,
    triggers: Vec<Trigger<'a>>,
    retry_triggers: Vec<Trigger<'a>>,
    backoff: Backoff,
    error_backoff: Backoff,
    first_pause: Duration,
    gathering: Duration,
    waits_for_others: bool,
}

impl<'a> Worker<'a> {
    /// Creates a worker without triggers. Administrators see its name when it keeps failing.
    pub fn new(name: &'static str) -> Self {
        Self {
            name,
            triggers: Vec::new(),
            retry_triggers: Vec::new(),
            backoff: BACKOFF,
            error_backoff: BACKOFF,
            first_pause: Duration::ZERO,
            gathering: Duration::ZERO,
            waits_for_others: false,
        }
    }

    /// Adds a trigger. `arm` is called before each round, and its future is awaited after it.
    pub fn on<F: Future + Send + 'a>(mut self, arm: impl Fn() -> F + Send + Sync + 'a) -> Self {
        self.triggers.push(Box::new(move || arm().map(drop).boxed()));
        self
    }

    /// Wakes the worker when a channel changes.
    pub fn on_change<T: Send + Sync + 'a>(self, changes: &watch::Receiver<T>) -> Self {
        let changes = changes.clone();
        self.on(move || next_change(&changes))
    }

    /// Wakes the worker when it is notified.
    pub fn on_notify(self, notify: &'a Notify) -> Self {
        self.on(move || notify.notified())
    }

    /// Adds a trigger that ends the pause after a failure, which the others do not. `arm` is called when the pause begins.
    pub fn retry_on<F: Future + Send + 'a>(mut self, arm: impl Fn() -> F + Send + Sync + 'a) -> Self {
        self.retry_triggers.push(Box::new(move || arm().map(drop).boxed()));
        self
    }

    /// Sets the pauses after failed rounds.
    pub fn error_backoff(self, error_backoff: Backoff) -> Self {
        Self { error_backoff, ..self }
    }

    /// Sets the pauses of [`NextRound::BackOff`].
    pub fn backoff(self, backoff: Backoff) -> Self {
        Self { backoff, ..self }
    }

    /// Delays the first round.
    pub fn first_after(self, first_pause: Duration) -> Self {
        Self { first_pause, ..self }
    }

    /// Sets a short pause between a round and the next one that a trigger begins. It limits the reads on a busy server.
    pub fn gather(self, gathering: Duration) -> Self {
        Self { gathering, ..self }
    }

    /// Declares that a round mostly waits: for a long poll, or for workers that it runs itself. Nobody waits for its end.
    pub fn waits_for_others(self) -> Self {
        Self { waits_for_others: true, ..self }
    }

    /// Repeats a round until it returns [`NextRound::Never`] or the future is dropped.
    pub fn run<'r, F>(self, round: impl Fn() -> F + Send + 'r) -> BoxFuture<'r, ()>
    where
        'a: 'r,
        F: Future<Output = Outcome> + Send + 'r,
    {
        let round: Box<dyn Fn() -> BoxFuture<'r, Outcome> + Send + 'r> = Box::new(move || round().boxed());
        self.run_with(round, |round| round())
    }

    /// Like [`Worker::run`], for rounds that share a state. After a failure or a panic, the next round has the same state.
    pub fn run_with<'r, S: Send + 'r>(
        self,
        state: S,
        round: for<'s> fn(&'s mut S) -> BoxFuture<'s, Outcome>,
    ) -> BoxFuture<'r, ()>
    where
        'a: 'r,
    {
        self.repeat(Box::new(Stateful { state, round }))
    }

    /// Repeats an attempt until it succeeds, and returns its value.
    pub async fn until_ok<T: Send, F>(self, attempt: impl Fn() -> F + Send + Sync) -> T
    where
        F: Future<Output = Result<T, Failure>> + Send,
    {
        let found = Mutex::new(None);
        let round = || async {
            let value = attempt().await?;
            *found.lock() = Some(value);
            Ok(NextRound::Never)
        };
        self.run(round).await;

        match found.into_inner() {
            Some(value) => value,
            None => pending().await,
        }
    }

    fn repeat<'r>(mut self, mut job: Box<dyn Job + 'r>) -> BoxFuture<'r, ()>
    where
        'a: 'r,
    {
        Box::pin(async move {
            let mut status = Status::new(self.name);
            clock::sleep(self.first_pause).await;

            while !activity::is_stopping() {
                let triggered = arm(&self.triggers);
                match self.attempt(&mut *job, &mut status).await {
                    Ok(next) => {
                        status.succeed();
                        if next == NextRound::Never {
                            return;
                        }
                        self.wait(next, triggered).await;
                    }
                    Err(Failure(error)) => {
                        status.fail(error);
                        clock::timeout(self.error_backoff.next_pause(), arm(&self.retry_triggers)).await;
                    }
                }
            }

            // The caller would take a return for the end of the work.
            pending::<()>().await;
        })
    }

    /// Runs one round. A panic is a failure.
    async fn attempt(&self, job: &mut (dyn Job + '_), status: &mut Status) -> Outcome {
        let _working = (!self.waits_for_others).then(activity::working);
        let mut round = AssertUnwindSafe(async { job.round().await }).catch_unwind().boxed();

        let mut result = None;
        if self.waits_for_others && status.has_failed() {
            result = clock::timeout(RECOVERY_TIME, &mut round).await;
            if result.is_none() {
                status.succeed();
            }
        }

        let result = match result {
            Some(result) => result,
            None => round.await,
        };
        result.unwrap_or_else(|_| Err("an internal error (panic); the log names its place".into()))
    }

    async fn wait(&mut self, next: NextRound, triggered: BoxFuture<'a, ()>) {
        self.error_backoff.reset();
        if next != NextRound::BackOff {
            self.backoff.reset();
        }

        let ended_at = Instant::now();
        let timeout = match next {
            // Short reads do not yield.
            NextRound::Now | NextRound::Never => return tokio::task::yield_now().await,
            NextRound::After(pause) => return clock::sleep(pause).await,
            NextRound::BackOff => {
                clock::timeout(self.backoff.next_pause(), arm(&self.retry_triggers)).await;
                return;
            }
            NextRound::Within(timeout) => timeout,
            NextRound::Every(period) => ended_at.next_multiple_of(period) - ended_at,
            NextRound::OnTrigger => Duration::MAX,
        };
        clock::timeout(timeout, triggered).await;

        let _gathering = activity::gathering();
        clock::sleep_until(ended_at + self.gathering).await;
        tokio::task::coop::consume_budget().await;
    }
}

/// Returns a future that resolves at the next change of a channel after this call.
pub fn next_change<T>(changes: &watch::Receiver<T>) -> impl Future<Output = ()> + use<T> {
    let mut changes = changes.clone();
    changes.mark_unchanged();
    async move {
        if changes.changed().await.is_err() {
            pending::<()>().await;
        }
    }
}

/// Returns a future that resolves when any of the triggers fires.
fn arm<'a>(triggers: &[Trigger<'a>]) -> BoxFuture<'a, ()> {
    match triggers {
        [] => pending().boxed(),
        [trigger] => trigger(),
        _ => select_all(triggers.iter().map(|trigger| trigger())).map(drop).boxed(),
    }
}

/// A round with its state, whatever their types.
trait Job: Send {
    fn round(&mut self) -> BoxFuture<'_, Outcome>;
}

struct Stateful<S> {
    state: S,
    round: for<'s> fn(&'s mut S) -> BoxFuture<'s, Outcome>,
}

impl<S: Send> Job for Stateful<S> {
    fn round(&mut self) -> BoxFuture<'_, Outcome> {
        (self.round)(&mut self.state)
    }
}

/// Runs a task that has no rounds, such as one that receives messages or runs workers, and restarts it after a panic.
pub fn supervise<'a, F>(name: &'static str, start: impl Fn() -> F + Send + 'a) -> BoxFuture<'a, ()>
where
    F: Future<Output = ()> + Send + 'a,
{
    let worker = Worker::new(name).waits_for_others().error_backoff(Backoff::constant(RESTART_DELAY));
    worker.run(move || start().map(|()| Ok(NextRound::Never)))
}

#[cfg(test)]
mod tests;
