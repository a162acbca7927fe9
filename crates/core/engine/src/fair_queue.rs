//! A fair queue for expensive work. Little work runs at the same time, because the server has few cores and database
//! connections. The next turn goes to the waiting [`Subject`] that has used the least time, and no subject has all turns:
//! an account with a hundred expensive requests only delays itself.

use std::{
    collections::{BTreeSet, HashMap, VecDeque},
    sync::Arc,
    time::{Duration, Instant},
};

use alphorn_model::{ErrorCode, Refusal};
use parking_lot::Mutex;
use tokio::{
    sync::oneshot,
    task::{JoinSet, spawn_blocking},
};

use crate::budget::Subject;

/// Most turns at the same time.
const TURNS_MAX: usize = 4;

/// Most turns of one subject at the same time, so that others never wait for it alone.
const TURNS_PER_SUBJECT_MAX: usize = 2;

/// Most requests of one account that wait.
const WAITING_PER_ACCOUNT_MAX: usize = 1_000;

/// Most requests of any other subject that wait, such as all unauthenticated clients or the server's own tasks.
const WAITING_PER_GROUP_MAX: usize = 10_000;

/// The least time that a turn is charged for, because starting it takes time, too.
const COST_MIN: Duration = Duration::from_micros(50);

/// When clients should repeat a request that found no place in the queue.
const RETRY_AFTER_MS: u64 = 2_000;

/// The queue.
#[derive(Clone, Default)]
pub struct FairQueue(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    running: usize,
    lanes: HashMap<Subject, Lane>,
    /// Subjects that can have the next turn, by the time that they have used.
    ready: BTreeSet<(Duration, Subject)>,
    /// The time with which new subjects start. It grows by an equal share of each turn, so that a stream of new subjects does not
    /// starve one that has already worked.
    initial_used: Duration,
}

/// The requests of one subject.
#[derive(Default)]
struct Lane {
    used: Duration,
    running: usize,
    waiting: VecDeque<oneshot::Sender<Turn>>,
}

/// The permission to work now, until it is dropped.
pub struct Turn {
    queue: FairQueue,
    /// `None` after the turn was returned.
    subject: Option<Subject>,
    started: Instant,
}

/// The place of a request in the queue.
enum Place {
    Running(Turn),
    Waiting(oneshot::Receiver<Turn>),
}

impl FairQueue {
    /// Waits for a turn.
    ///
    /// # Errors
    /// `M_LIMIT_EXCEEDED` if too many requests of the same subject are waiting.
    pub(crate) async fn wait_for_turn(&self, subject: Subject) -> Result<Turn, Refusal> {
        match self.enter(subject)? {
            Place::Running(turn) => Ok(turn),
            Place::Waiting(turn) => turn.await.map_err(|error| Refusal::caused_by(&error)),
        }
    }

    /// Runs blocking work in its turn, unless the future is dropped before.
    ///
    /// The work starts and returns its turn even if the caller does not poll the future meanwhile. Otherwise, a task that
    /// pauses some requests and awaits another one would wait for its own turns.
    ///
    /// # Errors
    /// `M_LIMIT_EXCEEDED` if too many requests of the same subject are waiting, or an internal error after a panic.
    pub async fn run_blocking<T: Send + 'static>(
        &self,
        subject: Subject,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Refusal> {
        let start = |turn: Turn| {
            spawn_blocking(move || {
                let _turn = turn;
                work()
            })
        };
        let result = match self.enter(subject)? {
            Place::Running(turn) => Some(start(turn).await),
            Place::Waiting(turn) => {
                // Dropping the set cancels the task.
                let mut task = JoinSet::new();
                task.spawn(async move { Some(start(turn.await.ok()?).await) });
                task.join_next().await.and_then(Result::ok).flatten()
            }
        };
        // Work is only cancelled when the program stops, which is no error.
        if matches!(&result, Some(Err(error)) if error.is_panic()) {
            // The panic message may contain user data. The panic hook has logged the location.
            tracing::error!("blocking task panicked");
        }
        result.and_then(Result::ok).ok_or_else(|| Refusal::new(ErrorCode::Unknown, "internal server error"))
    }

    /// Returns the number of subjects that wait for others.
    pub(crate) fn waiting_subjects(&self) -> usize {
        self.0.lock().ready.len()
    }

    /// Returns a turn if the subject does not have to wait for it.
    pub(crate) fn try_turn(&self, subject: Subject) -> Option<Turn> {
        let is_started = self.0.lock().try_start(&subject);
        is_started.then(|| Turn::start(self, subject))
    }

    fn enter(&self, subject: Subject) -> Result<Place, Refusal> {
        let mut state = self.0.lock();
        if state.try_start(&subject) {
            return Ok(Place::Running(Turn::start(self, subject)));
        }
        let lane = state.lane(&subject);
        let waiting_max = match subject {
            Subject::User(_) => WAITING_PER_ACCOUNT_MAX,
            _ => WAITING_PER_GROUP_MAX,
        };
        if lane.waiting.len() >= waiting_max {
            return Err(Refusal::new(ErrorCode::LimitExceeded, "too many requests at once")
                .with("retry_after_ms", RETRY_AFTER_MS));
        }
        let (sender, turn) = oneshot::channel();
        lane.waiting.push_back(sender);
        let ready = (lane.running < TURNS_PER_SUBJECT_MAX).then_some((lane.used, subject));
        state.ready.extend(ready);
        Ok(Place::Waiting(turn))
    }

    /// Starts as many turns as possible.
    fn start_turns(&self) {
        loop {
            let next = self.0.lock().next();
            let Some((subject, sender)) = next else { return };
            // The request may have been cancelled in the meantime.
            if let Err(turn) = sender.send(Turn::start(self, subject)) {
                turn.cancel();
            }
        }
    }
}

impl State {
    fn lane(&mut self, subject: &Subject) -> &mut Lane {
        let used = self.initial_used;
        self.lanes.entry(subject.clone()).or_insert_with(|| Lane { used, ..Lane::default() })
    }

    /// Counts a turn as running, unless the subject has to wait.
    fn try_start(&mut self, subject: &Subject) -> bool {
        let must_wait = |lane: &Lane| lane.running >= TURNS_PER_SUBJECT_MAX || !lane.waiting.is_empty();
        if self.running >= TURNS_MAX || self.lanes.get(subject).is_some_and(must_wait) {
            return false;
        }
        self.lane(subject).running += 1;
        self.running += 1;
        true
    }

    /// Counts the next turn as running, and returns its subject and the request that waits for it.
    fn next(&mut self) -> Option<(Subject, oneshot::Sender<Turn>)> {
        while self.running < TURNS_MAX {
            let (used, subject) = self.ready.pop_first()?;
            let Some(lane) = self.lanes.get_mut(&subject) else { continue };
            // Skips cancelled requests.
            let next = std::iter::from_fn(|| lane.waiting.pop_front()).find(|sender| !sender.is_closed());
            if let Some(sender) = next {
                lane.running += 1;
                self.running += 1;
                self.initial_used = self.initial_used.max(used);
                self.update(&subject);
                return Some((subject, sender));
            }
            self.update(&subject);
        }
        None
    }

    /// Ends a turn, and charges its subject for the time.
    fn end(&mut self, subject: &Subject, cost: Duration) {
        self.running -= 1;
        self.initial_used += cost / u32::try_from(self.lanes.len().max(1)).unwrap_or(u32::MAX);
        if let Some(lane) = self.lanes.get_mut(subject) {
            self.ready.remove(&(lane.used, subject.clone()));
            lane.running -= 1;
            lane.used += cost;
        }
        self.update(subject);
    }

    /// Marks a subject as ready if it can have the next turn, and removes it if it has no requests.
    fn update(&mut self, subject: &Subject) {
        let Some(lane) = self.lanes.get(subject) else { return };
        if !lane.waiting.is_empty() && lane.running < TURNS_PER_SUBJECT_MAX {
            self.ready.insert((lane.used, subject.clone()));
        } else if lane.waiting.is_empty() && lane.running == 0 {
            self.lanes.remove(subject);
        }
    }
}

impl Turn {
    fn start(queue: &FairQueue, subject: Subject) -> Self {
        Self { queue: queue.clone(), subject: Some(subject), started: Instant::now() }
    }

    /// Returns an unused turn, without starting others: the caller does that.
    fn cancel(mut self) {
        if let Some(subject) = self.subject.take() {
            self.queue.0.lock().end(&subject, Duration::ZERO);
        }
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        if let Some(subject) = self.subject.take() {
            self.queue.0.lock().end(&subject, self.started.elapsed().max(COST_MIN));
            self.queue.start_turns();
        }
    }
}

#[cfg(test)]
mod tests;
