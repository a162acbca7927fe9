//! Tells the log for which pushers notifications wait. The cursor can then move on, and after a restart only these pushers
//! receive earlier notifications. Every node learns from it which gateways fail.

use std::time::Duration;

use alphorn_model::{Aggregate, Fact, Position, Refusal, Seq, fact::PushFact, feature_level};
use alphorn_worker::{NextRound, Worker, clock::Instant};

use crate::queries::Queries as _;
use crate::{
    delivery::{Deliveries, Sender},
    notification::PusherKey,
    queues::{Batches, Queue},
};

const INTERVAL: Duration = Duration::from_secs(1);

/// Most queues are empty again within this time, and are never recorded.
const DELAY_MIN: Duration = Duration::from_secs(3);

/// Most pushers in one record or read.
const PUSHERS_MAX: usize = 2_000;

/// Starts to deliver what waited when the cursor was saved.
pub(crate) async fn resume(deliveries: &Deliveries, cursor: Seq) {
    let (sender, mut after) = (&deliveries.sender, Position::START);
    loop {
        let read = || async move {
            Ok(sender.engine.read(move |reader| Ok(reader.delayed_pushers(after, PUSHERS_MAX)?)).await?)
        };
        let pushers = Worker::new("waiting push notifications").until_ok(read).await;
        let Some(last) = pushers.last() else { return };
        after = last.position;
        for pusher in pushers {
            let key = PusherKey { user: pusher.user, app_id: pusher.app_id, pushkey: pusher.pushkey };
            let range = (pusher.after, Position::end_of(cursor));
            let needs_task = sender.queues.lock().resume(&key, pusher.position, range, pusher.failure);
            if needs_task {
                deliveries.start(key);
            }
        }
    }
}

/// Keeps the log up to date, until the future is dropped.
pub(crate) async fn record(sender: &Sender) {
    let worker = Worker::new("waiting push notifications").on_notify(&sender.queued);

    worker
        .run_with((sender, Vec::new()), |(sender, unwritten)| {
            Box::pin(async move {
                if unwritten.is_empty() && sender.queues.lock().by_pusher.is_empty() {
                    return Ok(NextRound::OnTrigger);
                }
                write_changes(sender, unwritten).await?;
                Ok(NextRound::After(INTERVAL))
            })
        })
        .await;
}

/// Returns what the log has to learn about a queue. From then on, the queue acts as if the log knew it.
fn change(queue: &mut Queue, now: Instant) -> Option<PushFact> {
    let Some(after) = queue.delayed_after() else {
        return queue.recorded.take().map(|_| PushFact::CaughtUp(queue.pusher));
    };
    let is_due = match &queue.recorded {
        None => now >= queue.created_at + DELAY_MIN,
        Some((_, failure)) => failure.is_some() != queue.failure.is_some(),
    };
    is_due.then(|| {
        queue.recorded = Some((after, queue.failure.clone()));
        PushFact::Delayed { pusher: queue.pusher, after, failure: queue.failure.clone() }
    })
}

/// `unwritten` has the facts that are not on the log yet, each with the batches that wait for it.
async fn write_changes(sender: &Sender, unwritten: &mut Vec<(Fact, Batches)>) -> Result<(), Refusal> {
    if sender.engine.feature_level().await? < feature_level::THIRD {
        return Ok(());
    }
    if unwritten.is_empty() {
        let now = Instant::now();
        sender.queues.lock().by_pusher.retain(|_, queue| {
            let fact = change(queue, now);
            let is_over = matches!(fact, Some(PushFact::CaughtUp(_))) && !queue.has_task;
            unwritten.extend(fact.map(|fact| (Fact::Push(fact), std::mem::take(&mut queue.batches))));
            !is_over
        });
    }
    while !unwritten.is_empty() {
        let start = unwritten.len().saturating_sub(PUSHERS_MAX);
        let facts = unwritten.iter().skip(start).map(|(fact, _)| fact.clone()).collect();
        sender.engine.append_facts(Aggregate::Server, facts).await?;
        unwritten.truncate(start);
    }
    Ok(())
}
