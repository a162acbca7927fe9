//! Sending e-mail and text messages: at each provider's pace, and through the next provider if one fails.

use std::time::Duration;

use alphorn_alert_channels::{
    provider::{Envelope, Provider, ProviderError, with_timeout},
    sms::format::count_parts,
};
use alphorn_alert_tables::prelude::*;
use alphorn_model::fact::DeliveryKey;
use alphorn_model::{
    Refusal,
    alert::{Channel, DeliveryOutcome},
    fact::AlertProgressFact,
};
use alphorn_worker::{NextRound, clock::Instant};
use futures_util::future::{BoxFuture, join_all};
use tokio::sync::watch;

use super::lanes::{Lane, Lanes};
use super::{
    Carrier,
    outbox::{Batch, Demand, Job, Outbox, is_passed_over},
    pace::Pacer,
};
use crate::{
    health::{provider_states, usage_fact},
    service::Alerts,
};

/// Messages that a provider receives at the same time. After a crash, at most this many are repeated.
const JOBS_MAX: usize = 10;

/// The pause after a round in which all messages have to be tried again.
const FAILURE_PAUSE: Duration = Duration::from_secs(1);

/// If a batch takes longer, the other providers go on with the next ones.
const PATIENCE: Duration = Duration::from_secs(2);

/// How often providers that have no room are asked again.
const PACE_INTERVAL: Duration = Duration::from_millis(250);

/// A message with its result so far.
type Attempt = (Job, DeliveryOutcome);

impl Carrier for Lanes {
    fn carry<'a>(&'a self, outbox: &'a Outbox) -> BoxFuture<'a, Result<NextRound, Refusal>> {
        Box::pin(round(outbox, self, Vec::new()))
    }
}

/// Sends the next batch. `under_way` has the batches that slow providers are still working on.
async fn round(
    outbox: &Outbox,
    lanes: &Lanes,
    mut under_way: Vec<Vec<DeliveryKey>>,
) -> Result<NextRound, Refusal> {
    let Outbox { alerts, channel } = outbox.clone();
    let now = alerts.engine.now_ms();
    let states =
        outbox.alerts.read(move |reader| provider_states(reader, &alerts.settings, channel, now)).await?;
    let passed_over = Vec::from_iter(states.iter().map(|(_, health)| is_passed_over(health, now)));
    let has_failures = states.iter().any(|(_, health)| health.error.is_some());
    let set_up = Vec::from_iter(states.iter().filter_map(|(provider, _)| lanes.of(&**provider)));

    // A provider that fails must not set the pace for one that works.
    let best =
        set_up.iter().zip(&passed_over).map(|(lane, is_passed_over)| (!is_passed_over, lane.room())).max();
    let room = best.map_or(JOBS_MAX, |(_, room)| JOBS_MAX.min(room));
    if room == 0 {
        return Ok(NextRound::Within(PACE_INTERVAL));
    }

    let demand = Demand { all: room, each: room, taken: under_way.concat() };
    let Batch { mut jobs, mut results, providers, mut next_round } = outbox.take(demand).await?;
    if hold_back(&mut jobs, &set_up, &passed_over) {
        next_round = NextRound::Within(PACE_INTERVAL);
    }

    // The attempts are on the log first, so that a withdrawal reaches everybody who may have received the alert.
    results.extend(jobs.iter().map(|job| AlertProgressFact::AttemptStarted(job.key.clone())));
    outbox.record(results).await?;
    under_way.push(jobs.iter().map(|job| job.key.clone()).collect());
    let order: Vec<_> = providers.iter().filter_map(|provider| lanes.of(&**provider)).collect();
    let (sending, mut ended) = watch::channel(());
    let own = async move {
        let _until_it_ends = sending;
        send_batch(outbox, &order, jobs).await
    };
    let others = async {
        let mut pause = if has_failures { PACE_INTERVAL } else { PATIENCE };
        while under_way.len() < set_up.len() && tokio::time::timeout(pause, ended.changed()).await.is_err() {
            let is_held_up = lanes.0.iter().any(|lane| lane.pacer.try_lock().is_err());
            let has_more = is_held_up
                && matches!(Box::pin(round(outbox, lanes, under_way.clone())).await?, NextRound::Now);
            pause = if has_more { Duration::ZERO } else { PACE_INTERVAL };
        }
        Ok(next_round)
    };
    let (own, others) = tokio::join!(own, others);
    own.and(others)
}

/// Removes the messages that are not urgent, as far as no provider has room to spare. Returns true if there were any.
fn hold_back(jobs: &mut Vec<Job>, lanes: &[&Lane], passed_over: &[bool]) -> bool {
    let (all, mut ordinary) = (jobs.len(), 0);
    jobs.retain(|job| {
        let usable = lanes.iter().zip(passed_over).filter(|(lane, _)| job.may_use(&*lane.provider));
        let best = usable.map(|(lane, is_passed_over)| (!is_passed_over, lane.spare_room())).max();
        let fits = best.is_none_or(|(_, spare)| ordinary < spare);
        ordinary += usize::from(fits && !job.priority.is_urgent());
        fits || job.priority.is_urgent()
    });
    jobs.len() < all
}

/// Offers messages to one provider after the other, and records the results.
async fn send_batch(outbox: &Outbox, lanes: &[&Lane], jobs: Vec<Job>) -> Result<(), Refusal> {
    let (count, mut facts) = (jobs.len(), Vec::new());
    // A message is given up only if all providers refuse it permanently.
    let mut unsent: Vec<Attempt> = jobs.into_iter().map(|job| (job, DeliveryOutcome::Refused)).collect();
    for Lane { provider, pacer } in lanes {
        let mut offered: Vec<_>;
        (offered, unsent) = without_cancelled(&outbox.alerts, unsent)
            .await?
            .into_iter()
            .partition(|(job, _)| job.may_use(&**provider));
        let mut pacer = pacer.try_lock().ok();
        offered.sort_by_key(|(job, _)| !job.priority.is_urgent());
        let (pace, now, urgent) =
            (provider.pace(), Instant::now(), offered.partition_point(|(job, _)| job.priority.is_urgent()));
        let room = pacer
            .as_mut()
            .map_or(0, |pacer| pacer.room(pace, now).min(pacer.spare_room(pace, now).max(urgent)));
        let excess = offered.split_off(offered.len().min(room));
        if let Some(pacer) = pacer.as_mut().filter(|_| !offered.is_empty()) {
            unsent.extend(hand_over(&**provider, (outbox.channel, pacer), offered, &mut facts).await);
        }
        // A provider that is busy now may be the only one that takes them.
        unsent.extend(excess.into_iter().map(|(job, _)| (job, DeliveryOutcome::Throttled)));
    }
    facts.extend(unsent.iter().map(|(job, outcome)| job.ended(*outcome)));
    outbox.record(facts).await?;
    if count > 0
        && unsent.iter().filter(|(_, outcome)| *outcome == DeliveryOutcome::Retrying).count() == count
    {
        tokio::time::sleep(FAILURE_PAUSE).await;
    }
    Ok(())
}

/// Removes the messages that an answer or the end of the alert has cancelled in the meantime.
async fn without_cancelled(alerts: &Alerts, attempts: Vec<Attempt>) -> Result<Vec<Attempt>, Refusal> {
    if attempts.is_empty() {
        return Ok(attempts);
    }
    let read = alerts.read(|reader| {
        let mut pending = Vec::new();
        for attempt in attempts {
            if reader.is_delivery_pending(&attempt.0.key)? {
                pending.push(attempt);
            }
        }
        Ok(pending)
    });
    read.await
}

/// Sends messages through one provider, and returns those that it has not accepted.
async fn hand_over(
    provider: &dyn Provider,
    (channel, pacer): (Channel, &mut Pacer),
    attempts: Vec<Attempt>,
    facts: &mut Vec<AlertProgressFact>,
) -> Vec<Attempt> {
    let envelope = |(job, _): &Attempt| Envelope {
        id: job.id(),
        to: job.addresses[0].clone(),
        subject: job.message.headline.clone(),
        text: job.message.text.clone(),
        is_urgent: job.priority.is_urgent(),
        lifetime: Some(job.lifetime),
    };
    let envelopes: Vec<Envelope> = attempts.iter().map(envelope).collect();
    let results = join_all(envelopes.iter().map(|envelope| with_timeout(provider.send(envelope)))).await;
    let is_stalled = pacer.note(provider.pace(), &results, Instant::now());
    let queued =
        envelopes.iter().zip(&results).filter(|(envelope, result)| !envelope.is_urgent && result.is_ok());
    pacer.note_backlog(
        provider.pace(),
        queued.map(|(envelope, _)| count_parts(&envelope.text)).sum(),
        Instant::now(),
    );
    // A provider that only asks to wait has not failed.
    let judge = |result: &Result<(), ProviderError>| match result {
        Err(ProviderError::Deferred(reason, _)) => {
            is_stalled.then(|| Err(ProviderError::Unavailable(format!("it defers all messages: {reason}"))))
        }
        other => Some(other.clone()),
    };
    let judged: Vec<_> = results.iter().filter_map(judge).collect();
    facts.extend((!judged.is_empty()).then(|| usage_fact(channel, provider, &judged)));
    let mut unsent = Vec::new();
    for ((job, outcome), result) in attempts.into_iter().zip(results) {
        match result {
            Ok(()) => facts.push(job.ended(DeliveryOutcome::Sent)),
            Err(ProviderError::Refused(_)) => unsent.push((job, outcome)),
            Err(ProviderError::Deferred(..)) => unsent.push((job, DeliveryOutcome::Throttled)),
            Err(_) if outcome == DeliveryOutcome::Throttled => unsent.push((job, outcome)),
            Err(_) => unsent.push((job, DeliveryOutcome::Retrying)),
        }
    }
    unsent
}
