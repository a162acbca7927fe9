//! Somebody calls back, hears their alerts, and answers them.

use std::{cmp::Reverse, time::Duration};

use alphorn_alert_channels::voice::{Call, Passage, Reaction, SipCall};
use alphorn_alert_tables::{Alert, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::{
    DAY_MS, Position, TimestampMs,
    alert::{Channel, DeliveryOutcome, Notice},
    fact::{AlertProgressFact, DeliveryKey},
    place::is_place,
};
use alphorn_sip::IncomingCall;
use alphorn_store::Reader;

use super::{CONFERENCE_KEY, Caller, Switchboard};
use crate::{
    conferences::DialIn,
    conversation::{Conversation, KEY_PAUSE},
    message::{Message, Occasion, compose, key_prompts},
    people::is_active,
    queries::Queries as _,
    service::Alerts,
    texts::PhoneTexts,
};

/// Most alerts in one call, and most owners of a phone whose alerts are looked up.
const ALERTS_MAX: usize = 5;
const OWNERS_MAX: usize = 200;

struct News {
    alert: Alert,
    user: String,
    message: Message,
}

pub(super) async fn take(
    switchboard: &Switchboard,
    caller: &Caller,
    call: IncomingCall,
    has_dial_in: bool,
) -> anyhow::Result<()> {
    let alerts = &switchboard.alerts;
    let mut call = SipCall::answer(call).await?;

    if has_dial_in {
        let language = alerts.settings.language;
        let texts = PhoneTexts::of(language);
        let menu = key_prompts(language, [texts.hear_alerts, texts.join_conference]);
        let menu = alerts.settings.voice.speech.record(&[Passage::Text(language, menu)]).await?;

        match call.say(&menu, KEY_PAUSE).await? {
            Reaction::Key(CONFERENCE_KEY) => {
                switchboard.dial_in(DialIn::Answered(call), &caller.number);
                return Ok(());
            }
            Reaction::HungUp => return Ok(()),
            _ => call.ignore_early_keys(),
        }
    }
    tell(alerts, caller, call).await
}

pub(super) async fn tell(alerts: &Alerts, caller: &Caller, call: SipCall) -> anyhow::Result<()> {
    let mut call = Call::Sip(call);
    let service = alerts.clone();
    let owners = caller.owners.clone();
    let read = alerts.read(move |reader| {
        let language = reader.language_of(owners.first().map_or("", String::as_str))?;
        Ok((news(reader, &service, &owners)?, language.unwrap_or(service.settings.language)))
    });
    let (news, language) = read.await?;

    if news.is_empty() {
        let text = [Passage::Text(language, PhoneTexts::of(language).no_alert.to_owned())];
        call.say(&*alerts.settings.voice.speech.record(&text).await?, Duration::ZERO).await?;
    }

    let mut offer = None;
    for News { alert, user, message } in &news {
        // From now on, the updates and the end come by phone too.
        alerts
            .record(vec![AlertProgressFact::CalledBack { alert: alert.id.clone(), user: user.clone() }])
            .await?;

        let conversation = Conversation::prepare(alerts, alert, message, user, &caller.owners).await?;
        let reaction = conversation.hold(&mut call).await?;
        if alert.closure.is_some() && conversation.outcome() == DeliveryOutcome::Sent {
            alerts.record(vec![heard_end(alert, user)]).await?;
        }
        if reaction == Reaction::HungUp {
            return Ok(());
        }
        offer = offer.or_else(|| conversation.offer(&caller.number, false));
    }

    // The conference comes last, so that the caller misses no alert.
    if let (Call::Sip(call), Some(offer), Some(conferences)) = (call, offer, alerts.conferences()) {
        conferences.offer(call, offer).await;
    }
    Ok(())
}

/// The fact that takes somebody off the list of those whom the end has not reached. No message of the outbox has caused it.
fn heard_end(alert: &Alert, user: &str) -> AlertProgressFact {
    let key = DeliveryKey {
        alert: alert.id.clone(),
        user: user.to_owned(),
        channel: Channel::Voice,
        notice: Notice::Closure,
        cause: Position::START,
    };
    AlertProgressFact::AttemptEnded(key, DeliveryOutcome::Sent)
}

/// Returns the open alerts of a phone's owners, real and unanswered ones first. Unless one of them is serious, the last one
/// that has ended today follows.
fn news(reader: &Reader<'_>, alerts: &Alerts, owners: &[String]) -> Result<Vec<News>, ReadError> {
    let now = alerts.engine.now_ms();
    let ended_at =
        |alert: &Alert| -> Option<TimestampMs> { alert.closure.as_ref().map(|closure| closure.at) };

    let mut found = Vec::new();
    for user in owners.iter().take(OWNERS_MAX) {
        if is_place(user) || is_active(reader, user)? {
            for alert in
                [reader.open_alerts_to(user, ALERTS_MAX)?, reader.recent_alerts_to(user, ALERTS_MAX)?]
                    .concat()
            {
                let is_answered =
                    reader.recipient(&alert.id, user)?.is_some_and(|recipient| recipient.answer.is_some());
                found.push((alert, user, is_answered));
            }
        }
    }
    found.retain(|(alert, ..)| ended_at(alert).is_none_or(|at| now.abs_diff(at) < DAY_MS));
    found.sort_by_key(|(alert, _, is_answered)| {
        (ended_at(alert).map(Reverse), alert.drill, *is_answered, Reverse(alert.plan.severity))
    });

    let is_minor = |known: &News| known.alert.closure.is_none() && !known.alert.is_serious();
    let mut news: Vec<News> = Vec::new();
    for (alert, user, is_answered) in found {
        let notice = match alert.closure {
            _ if news.len() == ALERTS_MAX => break,
            _ if news.iter().any(|known| known.alert.id == alert.id) => continue,
            Some(_) if news.iter().all(is_minor) => Notice::Closure,
            Some(_) => break,
            None if alert.filled && !is_answered => Notice::Filled,
            None => Notice::Alert,
        };
        let occasion = Occasion { user, channel: Channel::Voice, notice, since: 0, in_doubt: false };
        let message = compose(reader, &alerts.settings, &alert, occasion)?;
        news.push(News { alert, user: user.clone(), message });
    }
    Ok(news)
}
