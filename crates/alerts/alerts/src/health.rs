//! The health of providers: regular tests, and warnings to the officers.

use std::{collections::HashSet, sync::Arc, time::Duration};

use alphorn_alert_tables::prelude::*;
use alphorn_engine::{Engine, ReadError};
use alphorn_model::{
    Aggregate, Entropy, Fact, Refusal, TimestampMs,
    alert::{Channel, Language},
    fact::AlertProgressFact,
    secret,
};
use alphorn_store::Reader;
use serde_json::json;

use crate::queries::ProviderHealth;
use crate::queries::Queries as _;
use crate::{
    access,
    provider::{Envelope, Provider, ProviderError, Route, with_timeout},
    rooms,
    service::{Alerts, Settings},
    texts::{DeliveryTexts, Texts},
};

/// The channels that have providers.
pub(crate) const CHANNELS: [Channel; 3] = [Channel::Email, Channel::Sms, Channel::Voice];

const WATCH_INTERVAL: Duration = Duration::from_secs(5);
const HOUR_MS: TimestampMs = 3_600_000;

/// How often a provider that does not work is tested.
const RETEST_INTERVAL_MS: TimestampMs = 4 * 60_000;

/// A provider that refuses this many messages at once, and accepts none, is misconfigured or has blocked the sender.
const REFUSALS_MIN: u32 = 3;

/// Most failing push gateways that are read, and that a warning names.
pub(crate) const GATEWAYS_MAX: usize = 50;
const NAMED_GATEWAYS_MAX: usize = 3;

/// Officers are not warned of shorter failures of a push gateway.
const GATEWAY_FAILURE_MS_MIN: TimestampMs = 15_000;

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
    let providers = settings.route(channel).providers.iter();
    providers
        .map(|provider| Ok((Arc::clone(provider), reader.provider_health(channel, provider.name(), now)?)))
        .collect()
}

/// Mail servers quote addresses, which must be neither stored nor logged.
fn error_text(error: &impl ToString) -> String {
    let words: Vec<_> = error
        .to_string()
        .split_whitespace()
        .map(|word| if word.contains('@') { "…" } else { word }.to_owned())
        .collect();
    words.join(" ").chars().take(ERROR_CHARS_MAX).collect()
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
    let error = errors.find(is_failure).map(error_text);
    if let Some(error) = &error {
        tracing::warn!(?channel, provider = provider.name(), error, "a provider for alerts fails");
    }
    AlertProgressFact::ProviderUsed { channel, provider: provider.name().to_owned(), sent, failed, error }
}

/// Returns the message with which a provider is tested.
pub fn test_message(entropy: &dyn Entropy, language: Language, to: &str) -> Envelope {
    let text = Texts::of(language).test.to_owned();
    Envelope { id: secret::alphanumeric(entropy, 32), to: to.to_owned(), subject: text.clone(), text }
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
    let (provider, error) = (provider.to_owned(), error.as_ref().map(error_text));
    let fact = AlertProgressFact::ProviderUsed { channel, provider, sent, failed, error };
    engine.append_facts(Aggregate::AlertProgress, vec![Fact::AlertProgress(fact)]).await.map(drop)
}

/// Tests providers that were not used for an hour, and warns the officers, until the future is dropped.
pub(crate) async fn watch(alerts: &Alerts) {
    let mut warned = CHANNELS.map(|channel| (channel, HashSet::new()));
    let mut warned_gateways = HashSet::new();
    loop {
        tokio::time::sleep(WATCH_INTERVAL).await;
        if let Err(error) = Box::pin(watch_gateways(alerts, &mut warned_gateways)).await {
            tracing::warn!(%error, "could not check the push gateways");
        }
        for (channel, warned) in &mut warned {
            if !alerts.settings.route(*channel).providers.is_empty()
                && let Err(error) = Box::pin(watch_channel(alerts, *channel, warned)).await
            {
                tracing::warn!(%error, "could not check the providers of alerts");
            }
        }
    }
}

/// Users choose their gateways, so there is at most one warning per hour, however many fail.
async fn watch_gateways(alerts: &Alerts, warned: &mut HashSet<String>) -> Result<(), Refusal> {
    let (now, language) = (alerts.engine.now_ms(), alerts.settings.language);
    let mut failing = alerts.read(|reader| Ok(reader.failing_gateways(NAMED_GATEWAYS_MAX)?)).await?;
    failing.retain(|gateway| gateway.since.saturating_add(GATEWAY_FAILURE_MS_MIN) <= now);
    let Some(id) =
        failing.iter().map(|gateway| gateway.since / HOUR_MS).max().map(|hour| format!("push {hour}"))
    else {
        warned.clear();
        return Ok(());
    };
    if !warned.contains(&id) {
        let people: u32 = failing.iter().map(|gateway| gateway.people).sum();
        let mut text =
            Texts::of(language).labelled(DeliveryTexts::of(language).gateway_failing, &people.to_string());
        text.extend(
            failing.iter().map(|gateway| format!("\n{}: {}", gateway.failure.gateway, gateway.failure.error)),
        );
        warn_officers(alerts, &id, &text).await?;
        warned.insert(id);
    }
    Ok(())
}

/// `warned` has the ids of the current warnings. It only saves work: rooms recognise a warning that is sent again.
async fn watch_channel(
    alerts: &Alerts,
    channel: Channel,
    warned: &mut HashSet<String>,
) -> Result<(), Refusal> {
    let (settings, now) = (Arc::clone(&alerts.settings), alerts.engine.now_ms());
    let read = alerts.read(move |reader| {
        let is_in_use = !reader.alert_role_holders("", 1)?.is_empty();
        let states = if is_in_use { provider_states(reader, &settings, channel, now)? } else { Vec::new() };
        Ok((states, reader.used_alert_budget(channel, now)?))
    });
    let ((states, used), route) = (read.await?, alerts.settings.route(channel));
    let texts = Texts::of(alerts.settings.language);
    let name = match channel {
        Channel::Sms => "SMS",
        Channel::Voice => "Asterisk",
        _ => "SMTP",
    };
    let mut warnings = Vec::new();
    for (provider, health) in &states {
        let interval = if health.error.is_some() { RETEST_INTERVAL_MS } else { HOUR_MS };
        if health.checked_at.is_none_or(|at| at.saturating_add(interval) <= now) {
            test(alerts, channel, &**provider, route.test_address.as_deref()).await?;
        }
        if let Some(since) = health.failing_since {
            // A provider that fails again and again causes one warning per hour.
            let provider = format!("{} ({name})", provider.name());
            warnings.push((
                format!("{provider} {}", since / HOUR_MS),
                texts.labelled(texts.provider_failing, &provider),
            ));
        }
    }
    if used >= route.messages_per_day_max.max(1) {
        warnings.push((
            format!("{name} reserve {}", now / HOUR_MS / 24),
            texts.labelled(texts.budget_used_up, name),
        ));
    } else if used >= ordinary_budget(route).max(1) {
        warnings
            .push((format!("{name} budget {}", now / HOUR_MS / 24), texts.labelled(texts.budget_low, name)));
    }
    for (id, text) in warnings.iter().filter(|(id, _)| !warned.contains(id)) {
        tracing::warn!(warning = text, "a channel for alerts needs attention");
        warn_officers(alerts, id, text).await?;
    }
    *warned = warnings.into_iter().map(|(id, _)| id).collect();
    Ok(())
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
