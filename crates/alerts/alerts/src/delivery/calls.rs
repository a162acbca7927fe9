//! Calling people. A call stays in the outbox until it has ended, and only a key proves that a person has heard it.

use std::{
    collections::HashMap,
    sync::{Arc, atomic::Ordering::SeqCst},
    time::Duration,
};

use alphorn_alert_channels::{
    provider::ProviderError,
    voice::{Call, NO_AUDIO, PhoneSystem, Reaction, Recording},
};
use alphorn_alert_tables::prelude::*;
use alphorn_model::{
    Refusal,
    alert::{Answer, AnswerWay, Channel, DeliveryOutcome, Notice, Stage},
    fact::{AlertProgressFact, DeliveryKey},
};
use futures_util::future::join_all;
use tokio::{
    sync::Mutex,
    task::{Id, JoinSet},
};

use super::{EXAMINED_MAX, Job, POLL_INTERVAL, external::read_batch};
use crate::{
    answers,
    commands::is_emergency,
    follower::{NextRound, Trigger, follow},
    health::usage_fact,
    service::Alerts,
    texts::{PhoneTexts, Texts},
};

/// How often the message is spoken if no key is pressed.
const READINGS: usize = 2;

/// The time for a key after each reading.
const KEY_PAUSE: Duration = Duration::from_secs(4);

/// The time after a confirmation in which a wrong key can be corrected.
const CORRECTION_PAUSE: Duration = Duration::from_secs(2);

/// Most keys in one call.
const KEYS_MAX: usize = 5;

/// The calls under way.
#[derive(Default)]
struct Lines {
    tasks: JoinSet<()>,
    jobs: HashMap<Id, Arc<Job>>,
}

fn is_ordinary(job: &Job) -> bool {
    !is_emergency(&job.alert.plan, job.alert.drill)
}

impl Lines {
    /// Half of the lines are reserved for critical alerts, and a phone receives one call at a time.
    fn admits(&self, job: &Job, calls_max: usize) -> bool {
        let ordinary = self.jobs.values().filter(|other| is_ordinary(other)).count();
        self.jobs.len() < calls_max
            && (!is_ordinary(job) || ordinary < calls_max.div_ceil(2))
            && self.jobs.values().all(|other| other.address != job.address && other.key != job.key)
    }

    /// Ends a drill or a less serious call that keeps a critical one from its phone.
    fn make_way_for(&self, job: &Job) {
        for other in self.jobs.values().filter(|other| other.address == job.address) {
            other.is_displaced.fetch_or(is_ordinary(other) && !is_ordinary(job), SeqCst);
        }
    }

    fn is_calling(&self, key: &DeliveryKey) -> bool {
        self.jobs.values().any(|job| job.key == *key)
    }
}

/// Makes the calls of the outbox until the future is dropped.
pub(crate) async fn make_calls(alerts: &Alerts) {
    let lines = Mutex::default();
    follow(alerts, Trigger::AlertFacts, || start_calls(alerts, &lines)).await;
}

async fn start_calls(alerts: &Alerts, lines: &Mutex<Lines>) -> Result<NextRound, Refusal> {
    let (voice, mut lines) = (&alerts.settings.voice, lines.lock().await);
    // Lines are freed before the outbox is read, so that it contains the results of their calls.
    while let Some(ended) = lines.tasks.try_join_next_with_id() {
        lines.jobs.remove(&ended.map_or_else(|error| error.id(), |(id, ())| id));
    }
    if lines.jobs.len() >= voice.calls_max() {
        return Ok(NextRound::Within(POLL_INTERVAL));
    }
    let (settings, now) = (Arc::clone(&alerts.settings), alerts.engine.now_ms());
    // The batch includes the calls under way, so they count against the budget.
    let read =
        alerts.read(move |reader| read_batch(reader, &settings, Channel::Voice, now, (EXAMINED_MAX, &[])));
    let (mut batch, providers) = read.await?;
    let systems: Vec<_> =
        providers.iter().filter_map(|provider| voice.system(provider.name()).cloned()).collect();
    let mut is_waiting = false;
    batch.jobs.sort_by_key(|job| !job.in_doubt);
    for job in batch.jobs.into_iter().map(Arc::new) {
        if lines.admits(&job, voice.calls_max()) {
            let task =
                lines.tasks.spawn(Box::pin(deliver(alerts.clone(), Arc::clone(&job), systems.clone())));
            lines.jobs.insert(task.id(), job);
        } else {
            lines.make_way_for(&job);
            is_waiting |= !lines.is_calling(&job.key);
        }
    }
    // People who wait for a line may answer in another way, and leave their part of the budget to the next ones.
    batch.results.retain(|result| {
        !matches!(result, AlertProgressFact::AttemptEnded(key, outcome)
        if lines.is_calling(key) || (is_waiting && *outcome == DeliveryOutcome::OverBudget))
    });
    alerts.record(batch.results).await?;
    Ok(match batch.next_round {
        NextRound::Now => NextRound::Within(POLL_INTERVAL),
        later => later,
    })
}

async fn deliver(alerts: Alerts, job: Arc<Job>, mut systems: Vec<PhoneSystem>) {
    systems.retain(|system| job.may_use(system) && system.allows(&job.address));
    // The line stays occupied until the log has the result. Otherwise, the person would be called again.
    let record = async |facts: Vec<AlertProgressFact>| {
        while let Err(error) = alerts.record(facts.clone()).await {
            tracing::warn!(%error, "could not record a call, retrying");
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    record(vec![AlertProgressFact::AttemptStarted(job.key.clone())]).await;
    let (mut facts, id) = (Vec::new(), job.id());
    let lookups = systems
        .iter()
        .map(|system| async { (system.clone(), if job.in_doubt { system.resume(&id).await } else { None }) });
    let mut attempts = join_all(lookups).await;
    attempts.sort_by_key(|(_, call)| call.is_none());
    let (mut outcome, mut was_silent) = (DeliveryOutcome::Refused, false);
    for (system, call) in attempts {
        let Some(result) = attempt(&alerts, &job, &system, call).await.transpose() else {
            return record(facts).await;
        };
        let result = match result {
            Ok(Reaction::NoAudio) => {
                was_silent = true;
                Err(ProviderError::Unavailable(NO_AUDIO.to_owned()))
            }
            // It says nothing about the system, and costs nothing.
            Ok(Reaction::Busy) => {
                outcome = DeliveryOutcome::Retrying;
                continue;
            }
            Ok(_) => {
                outcome = DeliveryOutcome::Sent;
                Ok(())
            }
            Err(error @ ProviderError::Refused(_)) => Err(error),
            Err(error) => {
                outcome = DeliveryOutcome::Retrying;
                Err(error)
            }
        };
        facts.push(usage_fact(Channel::Voice, &system, &[result]));
        if outcome == DeliveryOutcome::Sent {
            break;
        }
    }
    // Further attempts would make the phone ring again and again, outside the budget.
    if was_silent && outcome == DeliveryOutcome::Retrying {
        outcome = DeliveryOutcome::Refused;
    }
    if outcome == DeliveryOutcome::Sent && job.is_displaced.load(SeqCst) {
        outcome = DeliveryOutcome::Retrying;
    }
    facts.push(job.ended(outcome));
    record(facts).await;
}

async fn is_cancelled(alerts: &Alerts, job: &Job) -> bool {
    let key = job.key.clone();
    alerts.read(move |reader| Ok(!reader.is_delivery_pending(&key)?)).await.unwrap_or(false)
}

/// Runs a part of a call, unless an answer, the end of the alert or a critical alert ends the call first.
async fn unless_cancelled<T>(alerts: &Alerts, job: &Job, part: impl Future<Output = T>) -> Option<T> {
    let cancelled = async {
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            if job.is_displaced.load(SeqCst) || is_cancelled(alerts, job).await {
                return;
            }
        }
    };
    tokio::select! {
        biased;
        result = part => Some(result),
        () = cancelled => None,
    }
}

/// Makes or continues the call through one system. `None` if it is no longer needed.
async fn attempt(
    alerts: &Alerts,
    job: &Job,
    system: &PhoneSystem,
    under_way: Option<Call>,
) -> Result<Option<Reaction>, ProviderError> {
    let message = alerts.settings.voice.speech.record(job.alert.plan.language, &job.message.text).await?;
    let mut call = match under_way {
        Some(call) => call,
        None if is_cancelled(alerts, job).await => return Ok(None),
        None => system.dial(&job.id(), &job.address, &message).await?,
    };
    let result = Box::pin(converse(alerts, job, &mut call, &message)).await;
    call.hang_up().await;
    result.map(Some)
}

/// Returns the last reaction.
async fn converse(
    alerts: &Alerts,
    job: &Job,
    call: &mut Call,
    message: &Recording,
) -> Result<Reaction, ProviderError> {
    let pickup =
        unless_cancelled(alerts, job, call.wait_for_pickup(None)).await.unwrap_or(Ok(Reaction::HungUp))?;
    let pause = if job.key.notice == Notice::Alert { KEY_PAUSE } else { Duration::ZERO };
    let (mut reaction, mut readings, mut keys) = (pickup, 0, 0);
    loop {
        reaction = match reaction {
            Reaction::Silence if readings < READINGS => {
                readings += 1;
                unless_cancelled(alerts, job, call.say(message, pause))
                    .await
                    .unwrap_or(Ok(Reaction::HungUp))?
            }
            Reaction::Key(key) if keys < KEYS_MAX => {
                keys += 1;
                if let Some(response) = record_key(alerts, job, key).await {
                    readings = READINGS;
                    let response =
                        alerts.settings.voice.speech.record(job.alert.plan.language, &response).await?;
                    call.say(&response, CORRECTION_PAUSE).await?
                } else {
                    readings = READINGS - 1;
                    Reaction::Silence
                }
            }
            last => return Ok(last),
        };
    }
}

/// Records a key, and returns the response if it is an answer. An answer is confirmed only when it is on the log.
async fn record_key(alerts: &Alerts, Job { alert, key, .. }: &Job, choice: u8) -> Option<String> {
    let (texts, phone) = (Texts::of(alert.plan.language), PhoneTexts::of(alert.plan.language));
    let Some(text) = usize::from(choice).checked_sub(1).and_then(|index| alert.plan.answers.get(index))
    else {
        let reached = AlertProgressFact::Reached {
            alert: alert.id.clone(),
            user: key.user.clone(),
            stage: Stage::Seen,
        };
        if let Err(error) = alerts.record(vec![reached]).await {
            tracing::warn!(%error, "could not record a key");
        }
        return None;
    };
    let answer = Answer { choice, way: AnswerWay::Voice, at: alerts.engine.now_ms(), by: None };
    let response = match answers::record(&alerts.engine, &alert.id, &key.user, answer, Vec::new()).await {
        Ok(()) => texts.labelled(phone.recorded, text),
        Err(_) => phone.not_recorded.to_owned(),
    };
    Some(if alert.drill { format!("{} - {response}", texts.drill) } else { response })
}
