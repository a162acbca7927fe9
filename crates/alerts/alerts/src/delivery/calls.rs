//! Calling people and places.
//!
//! One attempt to deliver a message calls the numbers of its recipient one after the other, until a key is pressed on a phone of
//! their own. Each round gives the free lines to the next numbers ([`lines`]), and each call is a task ([`call`]). Their outcomes
//! meet in a [`CallLog`], through which one call to a shared phone serves all who have its number.

mod call;
mod call_log;
mod lines;

use std::{
    collections::HashMap,
    sync::{Arc, atomic::Ordering::SeqCst},
};

use alphorn_model::{
    Refusal, TimestampMs,
    alert::DeliveryOutcome,
    fact::{AlertProgressFact, DeliveryKey},
};
use alphorn_worker::NextRound;
use futures_util::future::BoxFuture;
use tokio::{
    sync::Mutex,
    task::{Id, JoinSet},
};

use self::{
    call::OutgoingCall,
    call_log::CallLog,
    lines::{Lines, Occupant},
};
use super::{
    Carrier,
    outbox::{Batch, Demand, Job, Outbox, POLL_INTERVAL},
};
use crate::phone_book::PhoneBook;

/// Messages that are examined in one round.
const EXAMINED_MAX: usize = 2_000;

/// How many more messages of one alert than there are lines are prepared, because some wait for the same phone.
const SPARE_JOBS: usize = 30;

/// A number that somebody has just entered is known to be shared after this time at the latest.
const PHONE_BOOK_AGE_MS_MAX: TimestampMs = 60_000;

#[derive(Default)]
pub(super) struct Calls(Mutex<State>);

impl Carrier for Calls {
    fn carry<'a>(&'a self, outbox: &'a Outbox) -> BoxFuture<'a, Result<NextRound, Refusal>> {
        Box::pin(async { self.0.lock().await.round(outbox).await })
    }
}

#[derive(Default)]
struct State {
    tasks: JoinSet<()>,
    running: HashMap<Id, Arc<OutgoingCall>>,
    log: Arc<CallLog>,
    phone_book: PhoneBook,
    phone_book_read_at: TimestampMs,
}

impl State {
    async fn round(&mut self, outbox: &Outbox) -> Result<NextRound, Refusal> {
        // Lines are freed before the outbox is read, so that it contains the results of their calls.
        while let Some(ended) = self.tasks.try_join_next_with_id() {
            self.running.remove(&ended.map_or_else(|error| error.id(), |(id, ())| id));
        }

        // The batch includes the calls under way, so they count against the budget.
        let each = outbox.alerts.settings.voice.calls_max() + SPARE_JOBS;
        let mut batch = outbox.take(Demand { all: EXAMINED_MAX, each, taken: Vec::new() }).await?;
        batch.jobs.retain(|job| !self.is_calling(&job.key));
        self.refresh_phone_book(outbox, &batch.jobs).await?;
        let is_anybody_waiting = self.start_calls(outbox, &mut batch);

        // People who wait for a line may answer in another way, and leave their part of the budget to the next ones.
        batch.results.retain(|result| match result {
            AlertProgressFact::AttemptEnded(_, DeliveryOutcome::OverBudget) if is_anybody_waiting => false,
            AlertProgressFact::AttemptEnded(key, _) => !self.is_calling(key),
            _ => true,
        });
        outbox.record(batch.results).await?;

        if matches!(batch.next_round, NextRound::OnTrigger) && self.running.is_empty() {
            self.log.forget_outcomes();
            return Ok(NextRound::OnTrigger);
        }
        Ok(NextRound::Within(POLL_INTERVAL))
    }

    fn is_calling(&self, key: &DeliveryKey) -> bool {
        self.running.values().any(|call| call.job.key == *key)
    }

    async fn refresh_phone_book(&mut self, outbox: &Outbox, jobs: &[Job]) -> Result<(), Refusal> {
        let now = outbox.alerts.engine.now_ms();
        let is_old = now.abs_diff(self.phone_book_read_at) > PHONE_BOOK_AGE_MS_MAX;

        if jobs.iter().any(|job| is_old || (self.phone_book_read_at..=now).contains(&job.queued_at)) {
            let country_code = outbox.alerts.settings.country_code();
            self.phone_book = outbox.alerts.read(move |reader| PhoneBook::read(reader, country_code)).await?;
            self.phone_book_read_at = now;
        }
        Ok(())
    }

    /// Starts the calls that get a line, and ends those that lose theirs. Returns true if a message has to wait.
    fn start_calls(&mut self, outbox: &Outbox, batch: &mut Batch) -> bool {
        let voice = &outbox.alerts.settings.voice;
        let staying = self.running.values().filter(|call| !call.is_displaced.load(SeqCst));
        let mut lines =
            Lines::new(voice.calls_max(), staying.map(|call| occupant(&call.job, &call.number)).collect());
        let mut is_anybody_waiting = false;

        // A call that has outlived its node has a line already.
        batch.jobs.sort_by_key(|job| (job.priority, !job.in_doubt));
        for job in batch.jobs.drain(..) {
            if let Some(outcome) = self.log.settle(&job) {
                batch
                    .results
                    .extend([AlertProgressFact::AttemptStarted(job.key.clone()), job.ended(outcome)]);
                continue;
            }

            // The line is promised even while a displaced call still occupies it.
            let number =
                self.log.due_numbers(&job).into_iter().find(|number| lines.claim(occupant(&job, number)));
            let is_free = |number: &String| {
                self.running.len() < voice.calls_max()
                    && self.running.values().all(|call| call.number != *number)
            };
            let Some(number) = number.filter(is_free) else {
                is_anybody_waiting = true;
                continue;
            };

            let systems = batch.providers.iter().filter_map(|provider| voice.system(provider.name()));
            let systems =
                systems.filter(|system| job.may_use(*system) && system.allows(&number)).cloned().collect();
            let owners = self.phone_book.owners(&number);
            let call = Arc::new(OutgoingCall {
                outbox: outbox.clone(),
                job,
                number,
                owners,
                systems,
                is_displaced: false.into(),
            });
            let task = self.tasks.spawn(Box::pin(Arc::clone(&call).run(Arc::clone(&self.log))));
            self.running.insert(task.id(), call);
        }

        for call in self.running.values().filter(|call| !lines.has(&occupant(&call.job, &call.number))) {
            call.is_displaced.store(true, SeqCst);
        }
        is_anybody_waiting
    }
}

fn occupant(job: &Job, number: &str) -> Occupant {
    let is_critical = crate::commands::is_emergency(&job.alert.plan, job.alert.drill);
    Occupant { alert: job.key.alert.clone(), number: number.to_owned(), priority: job.priority, is_critical }
}
