//! The health of providers: their results, and regular tests.

use std::{sync::Arc, time::Duration};

use alphorn_alert_channels::provider::{Provider, ProviderError, Route, test_message, with_timeout};
use alphorn_alert_tables::REFUSES_ALL;
use alphorn_alert_tables::prelude::*;
use alphorn_engine::{Engine, ReadError};
use alphorn_model::{Aggregate, Fact, Refusal, TimestampMs, alert::Channel, fact::AlertProgressFact};
use alphorn_store::Reader;
use alphorn_worker::{NextRound, Worker};
use serde_json::json;

use crate::queries::ProviderHealth;
use crate::queries::Queries as _;
use crate::{
    access, rooms,
    service::{Alerts, Settings},
};

/// The channels that have providers.
pub(crate) const CHANNELS: [Channel; 3] = [Channel::Email, Channel::Sms, Channel::Voice];

const WATCH_INTERVAL: Duration = Duration::from_secs(5);
const HOUR_MS: TimestampMs = 3_600_000;
const CONTACT_INTERVAL_MS: TimestampMs = 10 * 60_000;

/// How often a provider that does not work is tested: with a message, and without one.
const RETEST_INTERVAL_MS: TimestampMs = 4 * 60_000;
const RECONNECT_INTERVAL_MS: TimestampMs = 30_000;

/// A provider that refuses this many messages at once, and accepts none, is misconfigured or has blocked the sender.
const REFUSALS_MIN: u32 = 3;

/// Most failing push gateways that are read.
pub(crate) const GATEWAYS_MAX: usize = 50;

/// How the error of a phone system begins if a call has shown it, and not a test of the connection.
const CALLS_FAIL: &str = "calls fail: ";

/// Longest error that is stored, in characters.
const ERROR_CHARS_MAX: usize = 200;

/// A provider with what is known about it.
pub(crate) type ProviderState = (Arc<dyn Provider>, ProviderHealth);

/// The part of a channel's budget that is not reserved for critical alerts.
pub(crate) const fn ordinary_budget(route: &Route) -> u32 {
    route.messages_per_day_max / 2
}

/// Returns the providers of a channel, in the order of preference.
pub(crate) fn provider_states(
    reader: &Reader<'_>,
    settings: &Settings,
    channel: Channel,
    now: TimestampMs,
) -> Result<Vec<ProviderState>, ReadError> {
    let providers = settings.route(channel).current();
    providers
        .map(|provider| Ok((Arc::clone(provider), reader.provider_health(channel, provider.name(), now)?)))
        .collect()
}

/// Mail servers quote addresses, which must be neither stored nor logged.
pub(crate) fn error_text(error: &impl ToString) -> String {
    let words: Vec<_> = error
        .to_string()
        .split_whitespace()
        .map(|word| if word.contains('@') { "…" } else { word }.to_owned())
        .collect();
    words.join(" ").chars().take(ERROR_CHARS_MAX).collect()
}

/// The error of a real message, as it is stored.
fn message_error(channel: Channel, error: &impl std::fmt::Display) -> String {
    error_text(&format!("{}{error}", if channel == Channel::Voice { CALLS_FAIL } else { "" }))
}

/// The fact about the results of messages. Refusals of single messages do not mean that the provider fails.
pub(crate) fn usage_fact(
    channel: Channel,
    provider: &dyn Provider,
    results: &[Result<(), ProviderError>],
) -> AlertProgressFact {
    let sent = results.iter().map(|result| u32::from(result.is_ok())).sum();
    let failed = results.iter().map(|result| u32::from(result.is_err())).sum();
    let mut errors = results.iter().filter_map(|result| result.as_ref().err());
    let refuses_all = sent == 0 && failed >= REFUSALS_MIN;
    let is_failure = |error: &&ProviderError| {
        refuses_all || (sent < failed && matches!(error, ProviderError::Unavailable(_)))
    };
    let error = errors.find(is_failure).map(|error| message_error(channel, error));
    if let Some(error) = &error {
        tracing::warn!(?channel, provider = provider.name(), error, "a provider for alerts fails");
    }
    AlertProgressFact::ProviderUsed { channel, provider: provider.name().to_owned(), sent, failed, error }
}

/// Tests a provider, with a message if there is an address, and records the result.
pub(crate) async fn test(
    alerts: &Alerts,
    channel: Channel,
    provider: &dyn Provider,
    to: Option<&str>,
) -> Result<(), Refusal> {
    let envelope = to.map(|to| test_message(alerts.engine.entropy(), alerts.settings.language, to));
    let Some(request) =
        envelope.as_ref().map(|envelope| provider.send(envelope)).or_else(|| provider.check())
    else {
        return Ok(());
    };
    let error = with_timeout(request).await.err().map(|error| error.to_string());
    record_test(&alerts.engine, (channel, provider.name()), to.is_some(), error).await
}

/// Records the result of a provider's test.
///
/// # Errors
/// If the log takes no writes.
pub async fn record_test(
    engine: &Engine,
    (channel, provider): (Channel, &str),
    has_message: bool,
    error: Option<String>,
) -> Result<(), Refusal> {
    let (sent, failed) =
        (u32::from(has_message && error.is_none()), u32::from(has_message && error.is_some()));
    let (provider, error) = (
        provider.to_owned(),
        error.map(|error| if has_message { message_error(channel, &error) } else { error_text(&error) }),
    );
    let fact = AlertProgressFact::ProviderUsed { channel, provider, sent, failed, error };
    engine.append_facts(Aggregate::AlertProgress, vec![Fact::AlertProgress(fact)]).await.map(drop)
}

/// Tests providers that fail or were not used for an hour, until the future is dropped. One that hangs delays no other.
pub(crate) async fn watch(alerts: &Alerts) {
    let mut watchers = Vec::new();
    for channel in CHANNELS {
        for provider in &alerts.settings.route(channel).providers {
            watchers.push(Worker::new("alert providers").first_after(WATCH_INTERVAL).run(
                move || async move {
                    test_if_due(alerts, channel, &**provider).await?;
                    Ok(NextRound::Every(WATCH_INTERVAL))
                },
            ));
        }
    }
    futures_util::future::join_all(watchers).await;
}

/// Tests the connection to a phone system. That it responds does not clear failed calls: only a phone that rings does. If it does
/// not respond, that explains calls which got no response either.
pub(crate) async fn check_phone_system(alerts: &Alerts, system: &dyn Provider) -> Result<(), Refusal> {
    let Some(request) = system.check() else { return Ok(()) };
    let found = with_timeout(request).await.err().map(|error| error.to_string());

    let name = system.name().to_owned();
    let now = alerts.engine.now_ms();
    let known =
        alerts.read(move |reader| Ok(reader.provider_health(Channel::Voice, &name, now)?.error)).await?;
    let lasting =
        known.filter(|error| error == REFUSES_ALL || (error.starts_with(CALLS_FAIL) && found.is_none()));
    record_test(&alerts.engine, (Channel::Voice, system.name()), false, lasting.or(found)).await
}

async fn test_if_due(alerts: &Alerts, channel: Channel, provider: &dyn Provider) -> Result<(), Refusal> {
    if !provider.is_set_up() {
        return Ok(());
    }

    let (name, now) = (provider.name().to_owned(), alerts.engine.now_ms());
    let read = alerts.read(move |reader| {
        Ok((reader.provider_health(channel, &name, now)?, !reader.alert_role_holders("", 1)?.is_empty()))
    });
    let ((health, is_in_use), to) = (read.await?, alerts.settings.test_address(channel));
    let to = to.as_deref();
    // A gateway that cannot be tested has at least to respond.
    let contact =
        health.checked_at.filter(|_| to.is_none()).and_then(|_| provider.reconnect(health.error.as_deref()));
    let interval = match (&health.error, to) {
        (None, _) if contact.is_some() => CONTACT_INTERVAL_MS,
        (None, _) => HOUR_MS,
        (Some(_), Some(_)) => RETEST_INTERVAL_MS,
        (Some(_), None) => RECONNECT_INTERVAL_MS,
    };
    if !is_in_use || health.checked_at.is_some_and(|at| now.abs_diff(at) < interval) {
        return Ok(());
    }
    if channel == Channel::Voice {
        return check_phone_system(alerts, provider).await;
    }
    let Some(request) = contact else {
        return test(alerts, channel, provider, to).await;
    };
    let error = with_timeout(request).await.err().map(|error| error.to_string());
    record_test(&alerts.engine, (channel, provider.name()), false, error).await
}

pub(crate) async fn warn_officers(alerts: &Alerts, id: &str, text: &str) -> Result<(), Refusal> {
    let service = alerts.user.clone();
    let officers = alerts.read(move |reader| {
        let mut officers = Vec::new();
        for user in access::officers(reader)? {
            officers.push((rooms::find(reader, &service, &user)?, user));
        }
        Ok(officers)
    });
    for (room, user) in officers.await? {
        let content = json!({ "msgtype": "m.text", "body": text, "m.mentions": { "user_ids": [user] } });
        let room = rooms::open(alerts, &user, room).await?;
        rooms::send(alerts, &room, "m.room.message", id.to_owned(), &content).await?;
    }
    Ok(())
}
