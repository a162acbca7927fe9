//! Sending e-mail and text messages: within the channel's budget, and through the next provider if one fails.

use std::{collections::HashMap, sync::Arc, time::Duration};

use alphorn_alert_channels::{
    provider::{Envelope, Provider, ProviderError, with_timeout},
    sms::format::count_parts,
};
use alphorn_alert_tables::{Alert, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::fact::DeliveryKey;
use alphorn_model::{
    Refusal, TimestampMs,
    alert::{Channel, DeliveryOutcome, Notice},
    fact::AlertProgressFact,
    feature_level,
};
use alphorn_store::Reader;
use futures_util::future::join_all;
use tokio::sync::watch;
use tokio::time::Instant;

use super::lanes::{Lane, Lanes};
use super::{Batch, Job, is_withdrawal, pace::Pacer};
use crate::queries::ProviderHealth;
use crate::queries::Queries as _;
use crate::{
    commands::is_emergency,
    follower::NextRound,
    health::{ordinary_budget, provider_states, usage_fact},
    service::{Alerts, Settings},
};

/// Messages that a provider receives at the same time. After a crash, at most this many are repeated.
const JOBS_MAX: usize = 10;

/// How long a provider that failed is tried only after the others.
const PASSED_OVER_MS: TimestampMs = 5 * 60_000;

/// The pause after a round in which all messages have to be tried again.
const FAILURE_PAUSE: Duration = Duration::from_secs(1);

/// If a batch takes longer, the other providers go on with the next ones.
const PATIENCE: Duration = Duration::from_secs(2);

/// How often providers that have no room are asked again.
const PACE_INTERVAL: Duration = Duration::from_millis(250);

/// Sources can use a quarter of the budget, and each of them a tenth, so that a noisy one silences nobody else.
const ALL_SOURCES_DIVISOR: u32 = 4;
const ONE_SOURCE_DIVISOR: u32 = 10;

/// A message with its result so far.
type Attempt = (Job, DeliveryOutcome);

fn is_passed_over(health: &ProviderHealth, now: TimestampMs) -> bool {
    health.error.is_some() && health.checked_at > Some(now.saturating_sub(PASSED_OVER_MS))
}

pub(crate) async fn send_external(
    alerts: &Alerts,
    channel: Channel,
    lanes: &Lanes,
) -> Result<NextRound, Refusal> {
    round(alerts, channel, lanes, Vec::new()).await
}

/// Sends the next batch. `under_way` has the batches that slow providers are still working on.
async fn round(
    alerts: &Alerts,
    channel: Channel,
    lanes: &Lanes,
    mut under_way: Vec<Vec<DeliveryKey>>,
) -> Result<NextRound, Refusal> {
    let (settings, now) = (Arc::clone(&alerts.settings), alerts.engine.now_ms());
    let (rooms, taken) = (Vec::from_iter(lanes.0.iter().map(Lane::room)), under_way.concat());
    let read = alerts.read(move |reader| {
        // A provider that fails must not set the pace for one that works.
        let states = provider_states(reader, &settings, channel, now)?;
        let working = states.iter().zip(&rooms).filter(|((_, health), _)| !is_passed_over(health, now));
        let jobs_max = working
            .map(|(_, room)| room)
            .max()
            .or(rooms.iter().max())
            .map_or(JOBS_MAX, |room| JOBS_MAX.min(*room));
        let batch = (jobs_max > 0)
            .then(|| read_batch(reader, &settings, channel, now, (jobs_max, &taken)))
            .transpose()?;
        let passed_over = Vec::from_iter(states.iter().map(|(_, health)| is_passed_over(health, now)));
        Ok((
            batch,
            reader.feature_level()?,
            passed_over,
            states.iter().any(|(_, health)| health.error.is_some()),
        ))
    });
    let (
        Some((Batch { mut jobs, mut results, mut next_round }, providers)),
        level,
        passed_over,
        has_failures,
    ) = read.await?
    else {
        return Ok(NextRound::Within(PACE_INTERVAL));
    };
    if hold_back(&mut jobs, &lanes.0, &passed_over) {
        next_round = NextRound::Within(PACE_INTERVAL);
    }
    log_given_up(channel, &results);
    // The attempts are on the log first, so that a withdrawal reaches everybody who may have received the alert.
    results.extend(jobs.iter().map(|job| AlertProgressFact::AttemptStarted(job.key.clone())));
    alerts.record(results).await?;
    under_way.push(jobs.iter().map(|job| job.key.clone()).collect());
    let order: Vec<_> = providers.iter().filter_map(|provider| lanes.of(&**provider)).collect();
    let (sending, mut ended) = watch::channel(());
    let own = async move {
        let _until_it_ends = sending;
        send_batch(alerts, (channel, level), &order, jobs).await
    };
    let others = async {
        let mut pause = if has_failures { PACE_INTERVAL } else { PATIENCE };
        while under_way.len() < lanes.0.len() && tokio::time::timeout(pause, ended.changed()).await.is_err() {
            let is_held_up = lanes.0.iter().any(|lane| lane.pacer.try_lock().is_err());
            let has_more = is_held_up
                && matches!(
                    Box::pin(round(alerts, channel, lanes, under_way.clone())).await?,
                    NextRound::Now
                );
            pause = if has_more { Duration::ZERO } else { PACE_INTERVAL };
        }
        Ok(next_round)
    };
    let (own, others) = tokio::join!(own, others);
    own.and(others)
}

/// Removes the messages that are not urgent, as far as no provider has room to spare. Returns true if there were any.
fn hold_back(jobs: &mut Vec<Job>, lanes: &[Lane], passed_over: &[bool]) -> bool {
    let (all, mut ordinary) = (jobs.len(), 0);
    jobs.retain(|job| {
        let usable = lanes.iter().zip(passed_over).filter(|(lane, _)| job.may_use(&*lane.provider));
        let best = usable.map(|(lane, is_passed_over)| (!is_passed_over, lane.spare_room())).max();
        let fits = best.is_none_or(|(_, spare)| ordinary < spare);
        ordinary += usize::from(fits && !job.is_urgent);
        fits || job.is_urgent
    });
    jobs.len() < all
}

/// Offers messages to one provider after the other, and records the results.
async fn send_batch(
    alerts: &Alerts,
    (channel, level): (Channel, u32),
    lanes: &[&Lane],
    jobs: Vec<Job>,
) -> Result<(), Refusal> {
    let (count, mut facts) = (jobs.len(), Vec::new());
    // A message is given up only if all providers refuse it permanently.
    let mut unsent: Vec<Attempt> = jobs.into_iter().map(|job| (job, DeliveryOutcome::Refused)).collect();
    for Lane { provider, pacer } in lanes {
        let mut offered: Vec<_>;
        (offered, unsent) = without_cancelled(alerts, unsent)
            .await?
            .into_iter()
            .partition(|(job, _)| job.may_use(&**provider));
        let mut pacer = pacer.try_lock().ok();
        offered.sort_by_key(|(job, _)| !job.is_urgent);
        let (pace, now, urgent) =
            (provider.pace(), Instant::now(), offered.partition_point(|(job, _)| job.is_urgent));
        let room = pacer
            .as_mut()
            .map_or(0, |pacer| pacer.room(pace, now).min(pacer.spare_room(pace, now).max(urgent)));
        let excess = offered.split_off(offered.len().min(room));
        if let Some(pacer) = pacer.as_mut().filter(|_| !offered.is_empty()) {
            unsent.extend(hand_over(&**provider, (channel, pacer), offered, &mut facts).await);
        }
        // A provider that is busy now may be the only one that takes them.
        unsent.extend(excess.into_iter().map(|(job, _)| (job, DeliveryOutcome::Throttled)));
    }
    let is_known =
        |outcome: &DeliveryOutcome| *outcome != DeliveryOutcome::Throttled || level >= feature_level::THIRD;
    facts.extend(unsent.iter().map(|(job, outcome)| {
        job.ended(Some(*outcome).filter(is_known).unwrap_or(DeliveryOutcome::Retrying))
    }));
    log_given_up(channel, &facts);
    alerts.record(facts).await?;
    if count > 0
        && unsent.iter().filter(|(_, outcome)| *outcome == DeliveryOutcome::Retrying).count() == count
    {
        tokio::time::sleep(FAILURE_PAUSE).await;
    }
    Ok(())
}

fn log_given_up(channel: Channel, facts: &[AlertProgressFact]) {
    for outcome in [
        DeliveryOutcome::Refused,
        DeliveryOutcome::NoAddress,
        DeliveryOutcome::OverBudget,
        DeliveryOutcome::Expired,
    ] {
        let count = facts
            .iter()
            .filter(|fact| matches!(fact, AlertProgressFact::AttemptEnded(_, found) if *found == outcome))
            .count();
        if count > 0 {
            tracing::warn!(?channel, ?outcome, count, "messages of an alert were not sent");
        }
    }
}

/// Returns the next messages, and the providers in the order in which they are tried.
pub(super) fn read_batch(
    reader: &Reader<'_>,
    settings: &Settings,
    channel: Channel,
    now: TimestampMs,
    (jobs_max, taken): (usize, &[DeliveryKey]),
) -> Result<(Batch, Vec<Arc<dyn Provider>>), ReadError> {
    let route = settings.route(channel);
    let mut states = provider_states(reader, settings, channel, now)?;
    let mut used = reader.used_alert_budget(channel, now)? + u32::try_from(taken.len()).unwrap_or(0);
    let mut by_source: HashMap<_, _> = reader.used_source_budgets(channel, now)?.into_iter().collect();
    let admit = |alert: &Alert, notice| {
        // Withdrawals are limited by the messages that they correct, and the duty officer receives one per alert.
        let budget = match is_emergency(&alert.plan, alert.drill) || alert.inside.is_some() {
            _ if notice == Notice::Shortfall || is_withdrawal(alert, notice) => return Ok(()),
            true => route.messages_per_day_max,
            false => ordinary_budget(route),
        };
        if used >= budget {
            return Err(DeliveryOutcome::OverBudget);
        }
        if alert.is_from_source() {
            let share = |divisor| route.messages_per_day_max.div_ceil(divisor);
            let all: u32 = by_source.values().sum();
            let own = by_source.entry(alert.sender.clone()).or_default();
            if all >= share(ALL_SOURCES_DIVISOR) || *own >= share(ONE_SOURCE_DIVISOR) {
                return Err(DeliveryOutcome::OverBudget);
            }
            *own += 1;
        }
        used += 1;
        Ok(())
    };
    let batch = Batch::read(reader, settings, channel, now, (jobs_max, taken), admit)?;
    states.sort_by_key(|(_, health)| is_passed_over(health, now));
    Ok((batch, states.into_iter().map(|(provider, _)| provider).collect()))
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
        to: job.address.clone(),
        subject: job.message.headline.clone(),
        text: job.message.text.clone(),
        is_urgent: job.is_urgent,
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
