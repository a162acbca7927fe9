//! The followers that work off the outbox. A message stays in it until its result is on the log, so after a crash it is
//! sent again, with the same id.

mod calls;
mod chat;
mod external;
mod lanes;
mod pace;

use std::collections::BTreeSet;
use std::{
    collections::HashMap,
    sync::{Arc, atomic::AtomicBool},
    time::Duration,
};

use alphorn_alert_channels::provider::Provider;
use alphorn_alert_tables::{Alert, Delivery, prelude::*, recipient_handle};
use alphorn_engine::ReadError;
use alphorn_model::{
    Refusal, TimestampMs,
    alert::{Channel, DeliveryOutcome, Ending, Notice},
    fact::{AlertProgressFact, DeliveryKey},
};
use alphorn_store::Reader;
use serde_json::json;

use crate::locations::{needs_internet, provider_id};
use crate::queries::Queries as _;
use crate::{
    follower::NextRound,
    link::short_hash,
    message::{Message, compose},
    people::address,
    service::Settings,
};

pub(crate) use calls::make_calls;
pub(crate) use chat::send_chat;
pub(crate) use external::send_external;
pub(crate) use lanes::Lanes;

/// Messages that are examined in one round.
const EXAMINED_MAX: usize = 200;

/// How long e-mail and SMS are tried if an attempt fails. A gateway that fails to respond may still deliver, and charge for, every attempt.
const EXTERNAL_LIFETIME_MS: TimestampMs = 3_600_000;

/// How long withdrawals are tried, and chat messages other than the alert itself.
const NOTICE_LIFETIME_MS: TimestampMs = 24 * 3_600_000;

/// How often the outbox is read while it has only postponed messages.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// A message that is ready to be sent.
struct Job {
    key: DeliveryKey,
    alert: Arc<Alert>,
    address: String,
    message: Message,
    /// Whether an earlier attempt has no result.
    in_doubt: bool,
    /// Whether this call has to end, because a critical alert waits for the same phone.
    is_displaced: AtomicBool,
    is_urgent: bool,
    /// How long it is worth delivering.
    lifetime: Duration,
    /// The gateways that have lost it, unless all have.
    lost_by: BTreeSet<String>,
}

impl Job {
    /// The id of all attempts to send this message.
    fn id(&self) -> String {
        let DeliveryKey { alert, user, channel, notice, .. } = &self.key;
        // A delivery receipt contains only the id, which therefore names the recipient.
        let start = match (channel, notice) {
            (Channel::Sms, Notice::Alert) => format!("{alert}{}", recipient_handle(alert, user)),
            _ => String::new(),
        };
        format!("{:.32}", start + &short_hash(&json!(self.key).to_string(), 32))
    }

    fn may_use(&self, provider: &dyn Provider) -> bool {
        self.alert.may_use(&provider_id(self.key.channel, provider))
            && !self.lost_by.contains(provider.name())
    }

    fn ended(&self, outcome: DeliveryOutcome) -> AlertProgressFact {
        AlertProgressFact::AttemptEnded(self.key.clone(), outcome)
    }
}

fn lost_by(
    reader: &Reader<'_>,
    settings: &Settings,
    key: &DeliveryKey,
) -> Result<BTreeSet<String>, ReadError> {
    let recipient = if (key.channel, key.notice) == (Channel::Sms, Notice::Alert) {
        reader.recipient(&key.alert, &key.user)?
    } else {
        None
    };
    Ok(recipient
        .map(|recipient| recipient.lost_by)
        .filter(|names| names.len() < settings.sms.providers.len())
        .unwrap_or_default())
}

fn is_withdrawal(alert: &Alert, notice: Notice) -> bool {
    notice == Notice::Closure
        && alert.closure.as_ref().is_some_and(|closure| closure.ending == Ending::Withdrawn)
}

/// The time from which a message is no longer sent.
fn deadline(alert: &Alert, Delivery { key, queued_at, has_failed, .. }: &Delivery) -> TimestampMs {
    let after = |lifetime_ms| queued_at.saturating_add(lifetime_ms);
    let end = if key.notice == Notice::Alert { alert.expires_at() } else { after(NOTICE_LIFETIME_MS) };
    let only_waits = key.notice == Notice::Alert && !has_failed;
    if key.channel == Channel::Chat || only_waits || is_withdrawal(alert, key.notice) {
        end
    } else {
        end.min(after(EXTERNAL_LIFETIME_MS))
    }
}

/// The work of one round.
struct Batch {
    jobs: Vec<Job>,
    /// The results of messages that cannot be sent.
    results: Vec<AlertProgressFact>,
    next_round: NextRound,
}

impl Batch {
    /// Reads at most `jobs_max` messages that are due and not `taken`. `admit` can give one a result without sending it.
    fn read(
        reader: &Reader<'_>,
        settings: &Settings,
        channel: Channel,
        now: TimestampMs,
        (jobs_max, taken): (usize, &[DeliveryKey]),
        mut admit: impl FnMut(&Alert, Notice) -> Result<(), DeliveryOutcome>,
    ) -> Result<Self, ReadError> {
        let mut due = reader.due_deliveries(channel, now, EXAMINED_MAX)?;
        due.retain(|delivery| !taken.contains(&delivery.key));
        let next_round = match reader.pending_deliveries(channel, 1)? {
            0 => NextRound::OnTrigger,
            _ if due.is_empty() => NextRound::Within(POLL_INTERVAL),
            _ => NextRound::Now,
        };
        let mut batch = Self { jobs: Vec::new(), results: Vec::new(), next_round };
        let mut alerts: HashMap<String, Arc<Alert>> = HashMap::new();
        for delivery in due {
            let key = delivery.key.clone();
            let alert = match alerts.get(&key.alert) {
                Some(alert) => Arc::clone(alert),
                None => Arc::new(reader.alert(&key.alert)?.ok_or_else(|| Refusal::internal())?),
            };
            alerts.insert(key.alert.clone(), Arc::clone(&alert));
            let is_configured = channel == Channel::Chat || settings.route(channel).is_set_up();
            let admitted = match address(reader, settings, &key.user, channel)? {
                _ if !is_configured => Err(DeliveryOutcome::NotConfigured),
                _ if now >= deadline(&alert, &delivery) => Err(DeliveryOutcome::Expired),
                None => Err(DeliveryOutcome::NoAddress),
                Some(_) if needs_internet(settings, &alert, channel) => Err(DeliveryOutcome::NeedsInternet),
                Some(address) => admit(&alert, key.notice).map(|()| address),
            };
            match admitted {
                Ok(address) => {
                    let message = compose(reader, settings, &alert, &delivery)?;
                    let (in_doubt, is_displaced) = (delivery.in_doubt, AtomicBool::new(false));
                    let (is_urgent, lost_by) = (delivery.is_urgent, lost_by(reader, settings, &key)?);
                    let lifetime = Duration::from_millis(deadline(&alert, &delivery) - now);
                    batch.jobs.push(Job {
                        key,
                        alert,
                        address,
                        message,
                        in_doubt,
                        is_displaced,
                        is_urgent,
                        lifetime,
                        lost_by,
                    });
                }
                Err(outcome) => batch.results.push(AlertProgressFact::AttemptEnded(key, outcome)),
            }
            if batch.jobs.len() == jobs_max {
                break;
            }
        }
        Ok(batch)
    }
}
