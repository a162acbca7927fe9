//! The outbox of one channel: it hands out messages that are ready to be sent, and takes their outcomes.

use std::{
    collections::{BTreeMap, BTreeSet, btree_map::Entry},
    sync::Arc,
    time::Duration,
};

use alphorn_alert_channels::provider::Provider;
use alphorn_alert_tables::{Alert, Delivery, Priority, outcome_at_level, prelude::*, recipient_handle};
use alphorn_engine::ReadError;
use alphorn_model::{
    Refusal, TimestampMs,
    alert::{Channel, DeliveryOutcome, Ending, Notice},
    fact::{AlertProgressFact, DeliveryKey},
};
use alphorn_store::Reader;
use alphorn_worker::NextRound;
use serde_json::json;

use super::budget::Budget;
use crate::sms::receipts::NOTICE_MARKS;
use crate::{
    health::provider_states,
    link::short_hash,
    locations::{needs_internet, provider_id},
    message::{Message, Occasion, compose},
    people::addresses,
    queries::{ProviderHealth, Queries as _},
    service::{Alerts, Settings},
};

/// Messages of one rank that are examined in one round.
const EXAMINED_MAX: usize = 200;

/// How long e-mail, text messages and calls are tried if an attempt fails. A gateway that fails to respond may still deliver, and
/// charge for, every attempt.
const EXTERNAL_LIFETIME_MS: TimestampMs = 3_600_000;

/// How long withdrawals, written all-clears and chat messages other than the alert itself are tried.
const NOTICE_LIFETIME_MS: TimestampMs = 24 * 3_600_000;

/// How long a provider that failed is tried only after the others.
const PASSED_OVER_MS: TimestampMs = 5 * 60_000;

/// How often the outbox is read while it has only postponed messages.
pub(super) const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// A message that is ready to be sent.
pub(super) struct Job {
    pub(super) key: DeliveryKey,
    pub(super) alert: Arc<Alert>,
    /// At least one. Only calls try the others.
    pub(super) addresses: Vec<String>,
    pub(super) message: Message,
    pub(super) priority: Priority,
    pub(super) queued_at: TimestampMs,
    /// The number of earlier attempts that have failed.
    pub(super) failures: u32,
    /// Whether an earlier attempt has no result.
    pub(super) in_doubt: bool,
    /// How long it is worth delivering.
    pub(super) lifetime: Duration,
    /// The gateways that have lost it, unless all have.
    lost_by: BTreeSet<String>,
}

impl Job {
    /// The id of all attempts to send this message.
    pub(super) fn id(&self) -> String {
        let DeliveryKey { alert, user, channel, notice, .. } = &self.key;
        // A delivery receipt contains only the id, which therefore names the recipient.
        let start = match (channel, notice) {
            (Channel::Sms, _)
                if let Some((_, mark)) = NOTICE_MARKS.iter().find(|(known, _)| known == notice) =>
            {
                format!("{alert}{}{mark}", recipient_handle(alert, user))
            }
            _ => String::new(),
        };
        format!("{:.32}", start + &short_hash(&json!(self.key).to_string(), 32))
    }

    pub(super) fn may_use(&self, provider: &dyn Provider) -> bool {
        self.alert.may_use(&provider_id(self.key.channel, provider))
            && !self.lost_by.contains(provider.name())
    }

    pub(super) fn ended(&self, outcome: DeliveryOutcome) -> AlertProgressFact {
        AlertProgressFact::AttemptEnded(self.key.clone(), outcome)
    }
}

/// How many messages a carrier has room for.
pub(super) struct Demand {
    pub(super) all: usize,
    /// Of one alert and rank.
    pub(super) each: usize,
    /// The messages that it is still working on.
    pub(super) taken: Vec<DeliveryKey>,
}

/// The work of one round.
pub(super) struct Batch {
    /// The most important one first.
    pub(super) jobs: Vec<Job>,
    /// The outcomes of messages that cannot be sent.
    pub(super) results: Vec<AlertProgressFact>,
    /// In the order in which they are tried.
    pub(super) providers: Vec<Arc<dyn Provider>>,
    pub(super) next_round: NextRound,
}

#[derive(Clone)]
pub(super) struct Outbox {
    pub(super) alerts: Alerts,
    pub(super) channel: Channel,
}

impl Outbox {
    pub(super) async fn take(&self, demand: Demand) -> Result<Batch, Refusal> {
        let outbox = self.clone();
        self.alerts.read(move |reader| outbox.read(reader, &demand)).await
    }

    /// Writes attempts and outcomes to the log.
    pub(super) async fn record(&self, mut facts: Vec<AlertProgressFact>) -> Result<(), Refusal> {
        if facts.is_empty() {
            return Ok(());
        }
        log_given_up(self.channel, &facts);

        let level = self.alerts.read(|reader| Ok(reader.feature_level()?)).await?;
        for fact in &mut facts {
            if let AlertProgressFact::AttemptEnded(_, outcome) = fact {
                *outcome = outcome_at_level(*outcome, level);
            }
        }
        self.alerts.record(facts).await
    }

    fn read(&self, reader: &Reader<'_>, demand: &Demand) -> Result<Batch, ReadError> {
        let settings = &self.alerts.settings;
        let now = self.alerts.engine.now_ms();
        let mut due = reader.due_deliveries(self.channel, now, EXAMINED_MAX.max(demand.all), EXAMINED_MAX)?;
        due.retain(|delivery| !demand.taken.contains(&delivery.key));

        let is_drill_call =
            |delivery: &Delivery| self.channel == Channel::Voice && delivery.priority >= Priority::SmallDrill;
        if due.iter().any(is_drill_call) && crate::lockdown::is_active(reader, now)? {
            due.retain(|delivery| !is_drill_call(delivery));
        }

        let next_round = match reader.pending_deliveries(self.channel, 1)? {
            0 => NextRound::OnTrigger,
            _ if due.is_empty() => NextRound::Within(POLL_INTERVAL),
            _ => NextRound::Now,
        };
        let mut states = provider_states(reader, settings, self.channel, now)?;
        states.sort_by_key(|(_, health)| is_passed_over(health, now));
        let providers = states.into_iter().map(|(provider, _)| provider).collect();
        let mut batch = Batch { jobs: Vec::new(), results: Vec::new(), providers, next_round };

        let mut budget =
            Budget::read(reader, settings.route(self.channel), self.channel, demand.taken.len(), now)?;
        let mut alerts = BTreeMap::new();
        for delivery in due {
            let (alert, count) = match alerts.entry((delivery.key.alert.clone(), delivery.priority)) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(new) => new.insert((
                    Arc::new(reader.alert(&delivery.key.alert)?.ok_or_else(|| Refusal::internal())?),
                    0,
                )),
            };
            if *count == demand.each || batch.jobs.len() == demand.all {
                continue;
            }

            match self.prepare(reader, alert, &delivery, &mut budget)? {
                Ok(job) => {
                    *count += 1;
                    batch.jobs.push(job);
                }
                Err(outcome) => batch.results.push(AlertProgressFact::AttemptEnded(delivery.key, outcome)),
            }
        }
        Ok(batch)
    }

    /// Returns a message that is ready, or why it cannot be sent.
    fn prepare(
        &self,
        reader: &Reader<'_>,
        alert: &Arc<Alert>,
        delivery: &Delivery,
        budget: &mut Budget<'_>,
    ) -> Result<Result<Job, DeliveryOutcome>, ReadError> {
        let Delivery { key, queued_at, in_doubt, failures, priority } = delivery.clone();
        let settings = &self.alerts.settings;
        let is_external = self.channel != Channel::Chat;
        if is_external && !settings.route(self.channel).is_set_up() {
            return Ok(Err(DeliveryOutcome::NotConfigured));
        }

        let lifetime =
            Duration::from_millis(deadline(alert, delivery).saturating_sub(self.alerts.engine.now_ms()));
        let addresses = addresses(reader, settings, &key.user, self.channel)?;
        Ok(if lifetime.is_zero() {
            Err(DeliveryOutcome::Expired)
        } else if addresses.is_empty() {
            Err(DeliveryOutcome::NoAddress)
        } else if needs_internet(settings, alert, self.channel) {
            Err(DeliveryOutcome::NeedsInternet)
        } else if is_external && !budget.charge(alert, key.notice) {
            Err(DeliveryOutcome::OverBudget)
        } else {
            // A call to the next number is no repetition.
            let is_repeated = in_doubt && (self.channel != Channel::Voice || addresses.len() == 1);
            let occasion = Occasion {
                user: &key.user,
                channel: key.channel,
                notice: key.notice,
                since: queued_at,
                in_doubt: is_repeated,
            };
            let message = compose(reader, settings, alert, occasion)?;
            let lost_by = lost_by(reader, settings, &key)?;
            Ok(Job {
                key,
                alert: Arc::clone(alert),
                addresses,
                message,
                priority,
                queued_at,
                failures,
                in_doubt,
                lifetime,
                lost_by,
            })
        })
    }
}

/// The time from which a message is no longer sent.
fn deadline(alert: &Alert, Delivery { key, queued_at, failures, .. }: &Delivery) -> TimestampMs {
    let last_update = alert.updates.last().filter(|_| key.notice == Notice::Update);
    let start = last_update.map_or(*queued_at, |update| update.at.max(*queued_at));
    let after = |lifetime_ms| start.saturating_add(lifetime_ms);
    let is_withdrawn = alert.closure.as_ref().is_some_and(|closure| closure.ending == Ending::Withdrawn);

    let (end, is_patient) = match key.notice {
        Notice::Alert | Notice::Update => (alert.expires_at(), *failures == 0),
        Notice::Closure => {
            (after(NOTICE_LIFETIME_MS), *failures == 0 || is_withdrawn || key.channel != Channel::Voice)
        }
        _ => (after(NOTICE_LIFETIME_MS), false),
    };
    if is_patient || key.channel == Channel::Chat { end } else { end.min(after(EXTERNAL_LIFETIME_MS)) }
}

fn lost_by(
    reader: &Reader<'_>,
    settings: &Settings,
    key: &DeliveryKey,
) -> Result<BTreeSet<String>, ReadError> {
    let recipient = if key.channel == Channel::Sms { reader.recipient(&key.alert, &key.user)? } else { None };
    Ok(recipient
        .map(|recipient| recipient.lost_by)
        .filter(|names| names.len() < settings.sms.providers.len())
        .unwrap_or_default())
}

pub(super) fn is_passed_over(health: &ProviderHealth, now: TimestampMs) -> bool {
    health.error.is_some() && health.checked_at > Some(now.saturating_sub(PASSED_OVER_MS))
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
