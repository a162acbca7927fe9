//! Sends the text messages, one at a time and behind those of alerts. A code is created just before its message, so its ten minutes are
//! not spent in a queue. If the node stops in between, the next one sends a new code, and only that one works.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use alphorn_alert_channels::provider::{Envelope, Provider, ProviderError, with_timeout};
use alphorn_alert_channels::sms::{format::count_parts, presets::SmsPreset};
use alphorn_alert_tables::prelude::*;
use alphorn_engine::ReadError;
use alphorn_mail::saved::Form as _;
use alphorn_model::alert::Channel;
use alphorn_model::entry::{EntryCode, EntryState};
use alphorn_model::fact::{AdministrationFact, AlertSetupFact};
use alphorn_model::{Aggregate, Fact, Refusal};
use alphorn_store::Reader;
use alphorn_worker::{Backoff, NextRound, Outcome, Worker, clock, next_change};

use super::newcomers::{Judge, Prospect};
use super::{Opening, SETTING, changed, is_due, members, new_link};
use crate::providers::sms_form::SmsGatewaySettings;
use crate::service::Alerts;
use crate::texts::{EntryTexts, Texts};

const RETRY: Backoff = Backoff::new(Duration::from_secs(2), Duration::from_secs(60));
const PAUSE: Duration = Duration::from_secs(1);
/// People also come to qualify when a lock ends, or when their number gets older.
const LOOK_INTERVAL: Duration = Duration::from_secs(60);
/// A round ends after this time, so that those who wait for another link are not behind everybody else.
const ROUND_TIME: Duration = Duration::from_secs(15);
const MINUTE: Duration = Duration::from_secs(60);
/// These attempts take at least a quarter of an hour. They end, because a gateway can deliver a message although it reports a failure.
const FAILURES_MAX: u8 = 20;
/// The id of a message continues with the beginning of its code's hash. That is in hexadecimal, because gateways limit the characters.
const ID_START: &str = "entry";
const ID_HASH_CHARS: usize = 12;
/// The setting with the name that begins a message, so that it does not look like phishing.
const ORGANISATION: &str = "organisation_name";
const NAME_CHARS_MAX: usize = 40;
/// The longest message has this many parts.
const PARTS: u32 = 2;

/// Somebody who waits for a text message.
struct Addressee {
    user: String,
    number: String,
    before: Option<EntryCode>,
}

fn is_news(fact: &Fact) -> bool {
    match fact {
        Fact::Administration(AdministrationFact::SettingsChanged { changes }) => {
            changes.contains_key(SETTING) || changes.contains_key(SmsGatewaySettings::SETTING)
        }
        Fact::AlertSetup(AlertSetupFact::EntryChanged(code)) => {
            code.state == EntryState::Due && code.hash.is_none()
        }
        _ => false,
    }
}

/// Runs until the future is dropped.
pub(crate) async fn run(alerts: &Alerts) {
    let changes = alerts.engine.changes(is_news);
    let last_working = AtomicUsize::new(0);
    Worker::new("text messages for newcomers")
        .error_backoff(RETRY)
        .on_change(&changes)
        .retry_on(|| next_change(&changes))
        .run(|| round(alerts, &last_working))
        .await;
}

fn pause_after(provider: &dyn Provider, parts: u32) -> Duration {
    let pace = provider.pace();
    let part_time = if pace.may_be_modem { SmsPreset::SmsEagle.part_time("") } else { pace.part_time };
    (part_time * parts).max(pace.spare_per_minute_max().map_or(Duration::ZERO, |most| MINUTE / most.max(1)))
}

/// Returns how long the first gateway needs for a number of messages, as far as its limits are known.
pub(crate) fn expected_time(alerts: &Alerts, messages: u32) -> Duration {
    alerts
        .settings
        .sms
        .current()
        .next()
        .map_or(Duration::ZERO, |provider| pause_after(&**provider, PARTS) * messages)
}

fn addressees(reader: &Reader<'_>, alerts: &Alerts, opening: &Opening) -> Result<Vec<Addressee>, ReadError> {
    let judge = Judge::new(reader, alerts)?;
    let mut waiting = Vec::new();
    for user in members(reader, &opening.groups, alerts.engine.now_ms())? {
        let before = opening.code_of(reader, &user)?;
        if is_due(before.as_ref(), alerts.engine.now_ms())
            && let Prospect::ByText(number) = judge.prospect(&user)?
        {
            waiting.push(Addressee { user, number, before });
        }
    }

    // Who has asked for another link is looking at her phone. A message that has failed must not hold up the others.
    waiting.sort_by_key(|one| {
        one.before.as_ref().map_or((0, true), |code| (code.failures, code.hash.is_some()))
    });
    Ok(waiting)
}

async fn round(alerts: &Alerts, last_working: &AtomicUsize) -> Outcome {
    let now = alerts.engine.now_ms();
    let Some(opening) = alerts.read(move |reader| Opening::current(reader, now)).await? else {
        return Ok(NextRound::OnTrigger);
    };
    // The rules for signing in say who is protected.
    if !alerts.is_connected() {
        return Ok(NextRound::After(PAUSE));
    }

    let (service, current) = (alerts.clone(), opening.clone());
    let waiting = alerts.read(move |reader| addressees(reader, &service, &current)).await?;
    let start = clock::Instant::now();
    for addressee in waiting {
        let now = alerts.engine.now_ms();
        if !alerts.read(move |reader| Ok(reader.due_deliveries(Channel::Sms, now, 1, 1)?)).await?.is_empty() {
            return Ok(NextRound::After(PAUSE));
        }
        if start.elapsed() > ROUND_TIME {
            return Ok(NextRound::Now);
        }
        send(alerts, (&opening, last_working), addressee).await?;
    }
    Ok(NextRound::Within(LOOK_INTERVAL))
}

/// Replaces a person's code, unless it has changed or the opening has ended. Returns true if it has.
async fn replace(
    alerts: &Alerts,
    user: &str,
    (before, after): (Option<EntryCode>, EntryCode),
) -> Result<bool, Refusal> {
    let (user, now) = (user.to_owned(), alerts.engine.now_ms());
    let decision = alerts.engine.decide(Aggregate::User(user.clone()), move |reader| {
        let opening = Opening::current(reader, now)?.filter(|opening| opening.opened_at == after.opened_at);
        let is_same = opening
            .map(|opening| opening.code_of(reader, &user))
            .transpose()?
            .is_some_and(|code| code == before);
        Ok((Vec::from_iter(is_same.then(|| changed(after.clone()))), is_same))
    });
    decision.await
}

fn message_id(code: &EntryCode) -> String {
    let hash_start = code.hash.as_ref().and_then(|hash| hash.get(..ID_HASH_CHARS));
    format!("{ID_START}{}", hex::encode(hash_start.unwrap_or_default()))
}

/// Notes that a message has not arrived, if it has somebody's latest link. The link keeps working, in case the gateway errs.
pub(crate) async fn note_loss(alerts: &Alerts, id: &str) -> Result<(), Refusal> {
    let digits = id.strip_prefix(ID_START).and_then(|rest| rest.get(..2 * ID_HASH_CHARS));
    let hash_start = digits.and_then(|digits| String::from_utf8(hex::decode(digits).ok()?).ok());
    let Some(hash_start) = hash_start else { return Ok(()) };

    let wanted = hash_start.clone();
    let owner = alerts.engine.read(move |reader| Ok(reader.entry_code_owner_by_start(&wanted)?)).await?;
    let Some(user) = owner else { return Ok(()) };

    // The receipt can come before the sender has noted that the gateway has the message.
    let decision = alerts.engine.decide(Aggregate::User(user.clone()), move |reader| {
        let is_lost = |code: &EntryCode| code.hash.as_ref().is_some_and(|hash| hash.starts_with(&hash_start));
        let lost =
            reader.entry_code(&user)?.filter(|code| is_lost(code) && code.state != EntryState::Refused);
        Ok((Vec::from_iter(lost.map(|code| changed(EntryCode { state: EntryState::Refused, ..code }))), ()))
    });
    decision.await
}

async fn send(
    alerts: &Alerts,
    (opening, last_working): (&Opening, &AtomicUsize),
    Addressee { user, number, before }: Addressee,
) -> anyhow::Result<()> {
    let reader_user = user.clone();
    let read = alerts
        .read(move |reader| Ok((reader.language_of(&reader_user)?, reader.settings()?.remove(ORGANISATION))));
    let (language, organisation) = read.await?;
    let language = language.unwrap_or(alerts.settings.language);

    let (link, new) = new_link(alerts, opening, EntryState::Due);
    let (wrong_names, renewals, failures) =
        before.as_ref().map_or((0, 0, 0), |code| (code.wrong_names, code.renewals, code.failures));
    // The attempt counts as failed until a gateway has taken the message.
    let code = EntryCode { wrong_names, renewals, failures: failures.saturating_add(1), ..new };
    if !replace(alerts, &user, (before, code.clone())).await? {
        return Ok(());
    }

    let (texts, own) = (Texts::of(language), EntryTexts::of(language));
    let wifi = (!opening.wifi.is_empty()).then(|| texts.labelled(own.wifi, &opening.wifi));
    let sender = organisation.and_then(|name| Some(name.as_str()?.chars().take(NAME_CHARS_MAX).collect()));
    let lines = sender.into_iter().chain(wifi).chain([texts.labelled(own.enter, &link)]);
    let envelope = Envelope {
        id: message_id(&code),
        to: number,
        text: Vec::from_iter(lines).join("\n"),
        lifetime: Some(Duration::from_millis(code.expires_at.saturating_sub(alerts.engine.now_ms()))),
        ..Envelope::default()
    };

    let mut failure = None;
    let mut providers = Vec::from_iter(alerts.settings.sms.current().enumerate());
    providers.sort_by_key(|(index, _)| *index != last_working.load(Ordering::Relaxed));
    for (index, provider) in providers {
        match with_timeout(provider.send(&envelope)).await {
            Ok(()) => {
                last_working.store(index, Ordering::Relaxed);
                replace(
                    alerts,
                    &user,
                    (Some(code.clone()), EntryCode { state: EntryState::Sent, failures: 0, ..code }),
                )
                .await?;
                clock::sleep(pause_after(&**provider, count_parts(&envelope.text))).await;
                return Ok(());
            }
            Err(ProviderError::Refused(_)) => {}
            // A gateway's error can repeat the message with its code.
            Err(_) => failure = Some(format!("the SMS gateway {} does not take messages", provider.name())),
        }
    }
    if let Some(failure) = failure.filter(|_| code.failures < FAILURES_MAX) {
        anyhow::bail!(failure);
    }

    replace(alerts, &user, (Some(code.clone()), EntryCode { state: EntryState::Refused, ..code })).await?;
    Ok(())
}
